package dev.keelraft.host.internal.rest;

/** The same tests with hosts whose groups run on three threads. */
class RestingGroupsOnThreadsTest extends RestingGroupsTest {
    @Override
    int loops() {
        return 3;
    }
}
