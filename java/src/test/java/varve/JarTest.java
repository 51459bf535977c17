package varve;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.File;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The jar as other builds use it. */
public class JarTest extends World {
  private static String jars(String pattern) {
    return Arrays.stream(classPath().split(File.pathSeparator))
        .filter(entry -> entry.matches(".*/(" + pattern + ")[^/]*[.]jar"))
        .collect(Collectors.joining(File.pathSeparator));
  }

  @Test
  public void onTheModulePathItBringsItsLoggerAndFindsItsNativeLibrary() throws Exception {
    String example = classPath().split(File.pathSeparator)[0];
    run(tool(), "journal", "format", "file://" + path("data") + "/journal");
    String said =
        runJava(
            "--module-path", jars("varve|slf4j-api"), "--add-modules", "varve", "-cp", example,
            "Alone", path("data").toString());
    assertEquals("added; waiting", said.trim().replaceAll("(?s).*\n", ""), said);
    said = runJava("--module-path", jars("varve|slf4j-api"), "--describe-module", "varve");
    expect("\nrequires org.slf4j", said);
  }

  @Test
  public void aRelocatedCopySaysSo() throws Exception {
    String bytes =
        new String(
            Files.readAllBytes(Paths.get("build/java/classes/varve/internal/NativeLibrary.class")),
            ISO_8859_1);
    byte[] moved = bytes.replace("varve/internal/", "other/internal/").getBytes(ISO_8859_1);
    Class<?> type =
        new ClassLoader() {
          final Class<?> defined = defineClass(null, moved, 0, moved.length);
        }.defined;
    Object library =
        type.getConstructor(String.class, String.class, String.class).newInstance("", "", "");
    Throwable thrown =
        assertThrows(
            InvocationTargetException.class,
            () ->
                type.getMethod("load", Path.class, String.class, String.class)
                    .invoke(library, path(""), "library", "index"));
    expect("relocated or renamed, as in other.internal", thrown.getCause().getMessage());
  }
}
