package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;

/** What the native threads of a replica or a client call: see java/native/java_call.h. */
class Peer {
  private final ClassLoader loader = Thread.currentThread().getContextClassLoader();
  private final Path nativeDirectory;

  Peer(Path nativeDirectory) {
    this.nativeDirectory = nativeDirectory;
  }

  final void adoptThread() {
    Thread.currentThread().setContextClassLoader(loader);
  }

  final void pulse() {}

  /** The OutOfMemoryError among the causes, or null. The causes may form a cycle. */
  final Throwable lackOfMemoryIn(Throwable thrown) {
    Throwable cause = thrown;
    for (int depth = 0; cause != null && depth < 32; depth++) {
      if (cause instanceof OutOfMemoryError) {
        return cause;
      }
      cause = cause.getCause();
    }
    return null;
  }

  /** One line for the text of an error. */
  final byte[] describe(Throwable thrown) {
    String advice =
        lackOfMemoryIn(thrown) != null
            ? " (out of memory: restart with a larger heap, and skip nothing)"
            : "";
    return (thrown.toString().replaceAll("\\R", " ") + advice).getBytes(UTF_8);
  }

  final void loadBackEnd(byte[] name) throws IOException {
    String library = new String(name, UTF_8);
    if (!Native.LIBRARY.has(library)) {
      throw new IOException(
          "it was built without this back end. The portable jar has none; for another one run"
              + " `scripts/setup --store-clients` and `java/build`");
    }
    Native.LIBRARY.load(nativeDirectory, library, library + ".index");
  }
}
