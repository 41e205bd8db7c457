package dev.keelraft.tool;

import dev.keelraft.host.fixtures.Release;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs the keel-tool of the last release in its own class loader, which shares only the JDK with the tests. */
final class ReleasedTool {
    private final ClassLoader loader;

    ReleasedTool() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Path entry : Release.lastClassPath()) {
            urls.add(entry.toUri().toURL());
        }
        loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    Call run(Object... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        try {
            Release.LAST.assertLoadedIn(
                    (String) method(Release.class, "sources").invoke(null));
            Method run = method(
                    KeelTool.class, "run", BufferedReader.class, PrintWriter.class, PrintWriter.class, String[].class);
            int exitCode = (int) run.invoke(
                    null,
                    new BufferedReader(Reader.nullReader()),
                    new PrintWriter(out),
                    new PrintWriter(err),
                    Stream.of(arguments).map(String::valueOf).toArray(String[]::new));
            return new Call(exitCode, out.toString(), err.toString());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot run the keel-tool of the last release", e);
        }
    }

    private Method method(Class<?> type, String name, Class<?>... parameters) throws ReflectiveOperationException {
        Method method = loader.loadClass(type.getName()).getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }
}
