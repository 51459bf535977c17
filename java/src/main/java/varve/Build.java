package varve;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.security.CodeSource;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.CRC32;
import java.util.zip.ZipFile;

/**
 * Makes the option `build`: a text that changes when the program's classes do. Times, paths and the
 * order of the class path do not count, because they differ between copies of one program.
 */
final class Build {
  private Build() {}

  /** Sums up the jars on the class path, and the machine's own classes. */
  static String of(StateMachine machine) {
    Class<?> type = machine.getClass();
    Set<Long> digests = new HashSet<>(); // the machine's jar may be on the class path too
    for (String entry : System.getProperty("java.class.path", "").split(File.pathSeparator)) {
      if (entry.endsWith(".jar")) {
        digests.add(ofJar(new File(entry)));
      }
    }
    try {
      digests.add(ofOwnClasses(type));
    } catch (IOException e) {
      Session.LOG.warn("The classes of {} are unreadable, so set the option `build`", type, e);
    }
    return type.getName() + " " + Long.toHexString(digests.stream().mapToLong(one -> one).sum());
  }

  /** Reads only the jar's directory, which has the CRC of each entry. */
  private static long ofJar(File file) {
    try (ZipFile jar = new ZipFile(file)) {
      return jar.stream().mapToLong(entry -> digest(entry.getName(), entry.getCrc())).sum();
    } catch (IOException unreadable) {
      return 0; // the JVM loads no class from it either
    }
  }

  private static long ofOwnClasses(Class<?> type) throws IOException {
    String own = "/" + type.getName().replace('.', '/') + ".class";
    File place = placeOf(type);
    if (place == null) {
      try (InputStream in = type.getResourceAsStream(own)) {
        CRC32 crc = new CRC32();
        for (int next; in != null && (next = in.read()) >= 0; ) {
          crc.update(next);
        }
        return crc.getValue();
      }
    }
    File[] classes =
        new File(place, own).getParentFile().listFiles((folder, name) -> name.endsWith(".class"));
    if (classes == null) {
      return ofJar(place);
    }
    long sum = 0;
    for (File file : classes) {
      sum += digest(file.getName(), Bytes.crcOf(Files.readAllBytes(file.toPath())));
    }
    return sum;
  }

  /** Returns null if the class comes from no file, as with a jar within a jar. */
  private static File placeOf(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    try {
      boolean isKnown = source != null && source.getLocation() != null;
      return isKnown ? new File(source.getLocation().toURI()) : null;
    } catch (URISyntaxException | IllegalArgumentException isNoFile) {
      return null;
    }
  }

  private static long digest(String name, long crc) {
    return (2L * name.hashCode() + 1) * crc;
  }
}
