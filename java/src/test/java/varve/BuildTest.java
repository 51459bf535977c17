package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;

/** Only the content of a program tells its build. */
public class BuildTest extends World {
  private String jar(String name, String content, long timeMs) throws Exception {
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(path(name)))) {
      ZipEntry entry = new ZipEntry("Rules.class");
      entry.setTime(timeMs);
      out.putNextEntry(entry);
      out.write(bytes(content));
    }
    return Files.setLastModifiedTime(path(name), FileTime.fromMillis(timeMs)).toString();
  }

  private static String buildOf(String... jars) {
    String before = System.setProperty("java.class.path", String.join(":", jars));
    try {
      return Build.of(new Notes());
    } finally {
      System.setProperty("java.class.path", before);
    }
  }

  @Test
  public void copiesWithOtherTimesPathsAndOrderAreOneBuild() throws Exception {
    assertEquals(
        buildOf(jar("a.jar", "1", 0), jar("b.jar", "2", 0)),
        buildOf(jar("c.jar", "2", 9000), jar("d.jar", "1", 9000), path("absent.jar").toString()));
  }

  @Test
  public void otherContentOfTheSameSizeAndTimeIsAnotherBuild() throws Exception {
    assertNotEquals(buildOf(jar("a.jar", "1", 0)), buildOf(jar("a.jar", "2", 0)));
  }
}
