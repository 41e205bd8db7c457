package dev.keelraft.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Puts the playground together: the page of the simulator, the compiled kernel, and what visitors can do. */
public final class PlaygroundPage {
    private PlaygroundPage() {}

    /**
     * Writes the page.
     *
     * @param args the directory of the style sheet and the script, the compiled kernel, and the page
     */
    public static void main(String[] args) throws IOException {
        Path web = Path.of(args[0]);
        // An end tag in a string would end the script element.
        String kernel = Files.readString(Path.of(args[1])).replace("</script", "<\\/script");
        String page = Page.with(
                "Keel playground",
                "",
                "",
                Files.readString(web.resolve("playground.css")),
                "const kernel = {};\n{ const exports = kernel;\n" + kernel + "\n}\n"
                        + Files.readString(web.resolve("actions.js")) + Files.readString(web.resolve("playground.js")));
        Files.writeString(Path.of(args[2]), page);
    }
}
