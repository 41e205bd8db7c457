name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          # The last one is the default.
          java-version: |
            25
            17
          cache: maven
      - uses: actions/setup-go@v5
        with:
          go-version-file: kernel/src/conformance/go/go.mod
          cache-dependency-path: "**/go.sum"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq etcd-client
      - run: JAVA_25_HOME="$JAVA_HOME_25_X64" .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: "**/target/test-logs*"
