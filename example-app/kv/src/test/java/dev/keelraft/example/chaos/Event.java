package dev.keelraft.example.chaos;

/** A change that a watcher was told of; the value is empty if the key was deleted. */
record Event(long revision, String key, String value) {}
