name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        # The argument of .ci/run. Without one, it runs the list for each change. The others run every night, and on request.
        stage: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '[""]' || '["", "full", "soak", "busy", "mutants", "coverage"]') }}
    name: .ci/run ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (matrix.stage == '' || matrix.stage == 'coverage') && 60 || 240 }}
    steps:
      - uses: actions/checkout@v6
        with:
          # The last release is built from its commit.
          fetch-depth: 0
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5.1
        with:
          maven-version: 3.10.3
      - uses: actions/setup-go@v6
        with:
          go-version-file: kernel/src/conformance/go/go.mod
          cache-dependency-path: "**/go.sum"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq etcd-client prometheus strace
      - run: .ci/run ${{ matrix.stage }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ matrix.stage || 'each-change' }}
          path: |
            **/target/test-logs*
            **/target/mutants.txt
            **/target/fuzz/**/crash-*
            example-app/kv/target/**/*.log
            target/soak
            target/busy

  other-systems:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5.1
        with:
          maven-version: 3.10.3
      - run: .ci/run system
        shell: bash
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ matrix.system }}
          path: "**/target/test-logs*"
