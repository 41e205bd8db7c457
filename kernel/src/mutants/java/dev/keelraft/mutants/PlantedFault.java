package dev.keelraft.mutants;

import dev.keelraft.search.Starts;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Loads the classes of this class path with one mutant in a separate class loader, to run simulations and searches
 * with it in this JVM.
 */
final class PlantedFault implements AutoCloseable {
    private final Path folder;
    private final URLClassLoader classes;
    private final Method run;

    /**
     * Plants a fault.
     *
     * @throws IllegalArgumentException if it does not compile
     */
    PlantedFault(Path root, Mutant mutant) throws IOException, ReflectiveOperationException {
        folder = Files.createTempDirectory("keel-mutant-" + mutant.number() + "-");
        Optional<String> broken = MutantRunner.compile(root, mutant, folder);
        if (broken.isPresent()) {
            MutantRunner.delete(folder);
            throw new IllegalArgumentException(mutant + ": " + broken.get());
        }
        List<URL> places = new ArrayList<>();
        places.add(folder.resolve("classes").toUri().toURL());
        for (String place : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            places.add(Path.of(place).toUri().toURL());
        }
        classes = new URLClassLoader(places.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        run = classes.loadClass(SimulationSearch.class.getName()).getDeclaredMethod("run", long.class);
        run.setAccessible(true);
    }

    /** Runs a seed as {@link SimulationSearch#run} does, and returns the violated rule, if any. */
    @SuppressWarnings("unchecked")
    Optional<String> run(long seed) throws IllegalAccessException, InvocationTargetException {
        return (Optional<String>) run.invoke(null, seed);
    }

    /** Searches a start as {@link Starts#violationOf} does, and returns the trace, if any. */
    @SuppressWarnings("unchecked")
    Optional<String> search(String start) throws ReflectiveOperationException {
        Method search = classes.loadClass(Starts.class.getName()).getMethod("violationOf", String.class);
        return (Optional<String>) search.invoke(null, start);
    }

    @Override
    public void close() throws IOException {
        classes.close();
        MutantRunner.delete(folder);
    }
}
