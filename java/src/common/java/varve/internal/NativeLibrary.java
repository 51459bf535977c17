package varve.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Unpacks native libraries from the jar, loads them, and deletes the files again. */
public final class NativeLibrary {
  private final String folder;
  private final String buildCommand;
  private final String directoryOption;
  private final Set<String> loaded = new HashSet<>();

  /** The errors name the command that builds this jar, and the option for another directory. */
  public NativeLibrary(String jar, String buildCommand, String directoryOption) {
    folder = "/META-INF/native/" + jar + "/";
    this.buildCommand = buildCommand;
    this.directoryOption = directoryOption;
  }

  /** Loads a library once. The file `index` lists it, and all that it needs. */
  @SuppressWarnings("restricted") // the error names the option of the JVM
  public synchronized void load(Path parent, String library, String index) throws IOException {
    if (loaded.contains(library)) {
      return;
    }
    checkIsNotRelocated();
    Path directory = unpack(parent, index);
    try {
      System.load(directory.resolve(library).toString());
      loaded.add(library);
    } catch (UnsatisfiedLinkError e) {
      throw new IOException(
          String.format(
              "loading Varve's native library: %s. If this system is older than the one that"
                  + " built the jar, build it with `%s --portable`, for glibc 2.28 and"
                  + " newer. If %s is mounted noexec, name another directory in %s",
              e.getMessage(), buildCommand, parent, directoryOption),
          e);
    } catch (RuntimeException e) {
      throw new IOException(
          String.format(
              "loading Varve's native library: %s. Start the JVM with"
                  + " --enable-native-access=ALL-UNNAMED, or =varve on the module path",
              e),
          e);
    } finally {
      delete(directory);
    }
  }

  /** The brackets hide the name from the tool that relocates. */
  private static void checkIsNotRelocated() throws IOException {
    String name = NativeLibrary.class.getName();
    if (!name.matches("[v]arve[.]internal[.]NativeLibrary")) {
      throw new IOException(
          "Varve's classes were relocated or renamed, as in "
              + name
              + ". The native library knows them by their names, so exclude them from that step");
    }
  }

  public boolean has(String name) {
    return NativeLibrary.class.getResource(folder + platform() + "/" + name) != null;
  }

  /** Returns a new directory below `parent`, with the files that `index` lists. */
  public Path unpack(Path parent, String index) throws IOException {
    List<String> names = lines(open(index));
    Path directory;
    try {
      directory = Files.createTempDirectory(parent.toAbsolutePath(), "varve-native");
    } catch (IOException e) {
      throw new IOException(
          String.format(
              "unpacking Varve's native files: %s is no directory that this user may write to."
                  + " Make it, or name another one in %s",
              parent, directoryOption),
          e);
    }
    try {
      for (String name : names) {
        copy(name, directory.resolve(name).toFile());
      }
      return directory;
    } catch (IOException e) {
      delete(directory);
      throw e;
    }
  }

  /** Files.copy() would fail on a thread that is interrupted. */
  private void copy(String name, File to) throws IOException {
    try (InputStream in = open(name);
        OutputStream out = new FileOutputStream(to)) {
      byte[] buffer = new byte[1 << 16];
      for (int size; (size = in.read(buffer)) >= 0; ) {
        out.write(buffer, 0, size);
      }
    }
  }

  /** Deletes a directory of unpack(), as far as it can. */
  public static void delete(Path directory) {
    File[] files = directory.toFile().listFiles();
    if (files != null) {
      Arrays.stream(files).forEach(File::delete);
    }
    directory.toFile().delete();
  }

  private static List<String> lines(InputStream text) throws IOException {
    try (BufferedReader reader = new BufferedReader(new InputStreamReader(text, UTF_8))) {
      return reader.lines().collect(Collectors.toList());
    }
  }

  private static String platform() {
    String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
    return system + "-" + System.getProperty("os.arch").replace("amd64", "x86_64");
  }

  private InputStream open(String name) throws IOException {
    InputStream stream = NativeLibrary.class.getResourceAsStream(folder + platform() + "/" + name);
    if (stream == null) {
      InputStream built = NativeLibrary.class.getResourceAsStream(folder + "platform");
      if (built == null) {
        throw new IOException(
            "the class path lacks " + folder + ". Keep these files when you repack Varve's jar");
      }
      throw new IOException(
          String.format(
              "this jar of Varve has no native library for %s, but for %s. Varve runs only on"
                  + " Linux. Build the jar on a machine of this kind, with `%s`. The portable jar"
                  + " is only for linux-x86_64",
              platform(), String.join(", ", lines(built)), buildCommand));
    }
    return stream;
  }
}
