package dev.keelraft.mutants;

import java.util.ArrayList;
import java.util.List;

/**
 * An edit of one place in a source file. Lines are compared without indentation, so that reformatting does not
 * invalidate the edit.
 *
 * @param file the path of the file in the repository
 * @param before the lines to replace, at least one
 * @param after the new lines
 */
record Edit(String file, List<String> before, List<String> after) {
    Edit {
        before = List.copyOf(before);
        after = List.copyOf(after);
    }

    /** Returns the folder of the module that has the file. */
    String module() {
        return file.substring(0, file.indexOf("/src/"));
    }

    /**
     * Returns the edited source.
     *
     * @throws IllegalArgumentException if the lines to replace do not occur exactly once, or the edit changes nothing
     */
    List<String> applyTo(List<String> source) {
        List<Integer> places = places(source);
        if (places.size() != 1) {
            throw new IllegalArgumentException(
                    "expected these lines once in " + file + ", but found them " + places.size() + " times: " + before);
        }
        if (stripped(before).equals(stripped(after))) {
            throw new IllegalArgumentException("the edit of " + file + " changes nothing: " + before);
        }
        List<String> edited = new ArrayList<>(source.subList(0, places.get(0)));
        edited.addAll(after);
        edited.addAll(source.subList(places.get(0) + before.size(), source.size()));
        return edited;
    }

    private List<Integer> places(List<String> source) {
        List<String> wanted = stripped(before);
        List<String> there = stripped(source);
        List<Integer> places = new ArrayList<>();
        for (int i = 0; i + wanted.size() <= there.size(); i++) {
            if (there.subList(i, i + wanted.size()).equals(wanted)) {
                places.add(i);
            }
        }
        return places;
    }

    private static List<String> stripped(List<String> lines) {
        return lines.stream().map(String::strip).toList();
    }
}
