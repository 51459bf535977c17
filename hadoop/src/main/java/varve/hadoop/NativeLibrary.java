package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileUtil;

/** Unpacks the native libraries from the jar, loads them, and deletes the files again. */
final class NativeLibrary {
  private static final String MAIN = "libvarve_jni.so";
  private static final String FOLDER = "/META-INF/native/varve/";
  private static boolean loaded;

  private NativeLibrary() {}

  static synchronized void load(Path parent) throws IOException {
    if (loaded) {
      return;
    }
    Path directory = unpack(parent, "index");
    try {
      link(directory);
      loaded = true;
    } catch (UnsatisfiedLinkError e) {
      throw new IOException(
          String.format(
              "loading Varve's native library: %s. If this system is older than the one that"
                  + " built the jar, build it with `hadoop/build --portable`, for glibc 2.28 and"
                  + " newer. If %s is mounted noexec, name another directory in %snative-directory",
              e.getMessage(), parent, Settings.PREFIX),
          e);
    } finally {
      FileUtil.fullyDelete(directory.toFile());
    }
  }

  /** Returns a new directory below `parent`, with the files that `index` lists. */
  static Path unpack(Path parent, String index) throws IOException {
    List<String> names = lines(open(index));
    Path directory;
    try {
      directory = Files.createTempDirectory(parent.toAbsolutePath(), "varve-native");
    } catch (IOException e) {
      throw new IOException(
          String.format(
              "unpacking Varve's native files: %s is no directory that this user may write to."
                  + " Make it, or name another one in %snative-directory",
              parent, Settings.PREFIX),
          e);
    }
    try {
      for (String name : names) {
        try (InputStream library = open(name)) {
          Files.copy(library, directory.resolve(name));
        }
      }
      return directory;
    } catch (IOException e) {
      FileUtil.fullyDelete(directory.toFile());
      throw e;
    }
  }

  /**
   * Most JVMs have loaded the machine's C++ runtime. The spare one is for a machine without it. The
   * portable library needs neither.
   */
  private static void link(Path directory) {
    try {
      System.load(directory.resolve(MAIN).toString());
    } catch (UnsatisfiedLinkError e) {
      if (!e.getMessage().contains("libstdc++") && !e.getMessage().contains("libgcc_s")) {
        throw e;
      }
      for (String name : Arrays.asList("spare-libgcc_s.so.1", "spare-libstdc++.so.6", MAIN)) {
        System.load(directory.resolve(name).toString());
      }
    }
  }

  private static List<String> lines(InputStream text) throws IOException {
    try (BufferedReader reader = new BufferedReader(new InputStreamReader(text, UTF_8))) {
      return reader.lines().collect(Collectors.toList());
    }
  }

  private static InputStream open(String name) throws IOException {
    String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
    String platform = system + "-" + System.getProperty("os.arch").replace("amd64", "x86_64");
    InputStream stream = NativeLibrary.class.getResourceAsStream(FOLDER + platform + "/" + name);
    if (stream == null) {
      InputStream built = NativeLibrary.class.getResourceAsStream(FOLDER + "platform");
      throw new IOException(
          String.format(
              "this jar of Varve has no native library for %s%s. Build the jar on a machine of"
                  + " this kind, with `hadoop/build`. The portable jar is only for linux-x86_64",
              platform, built == null ? "" : ", but for " + String.join(", ", lines(built))));
    }
    return stream;
  }
}
