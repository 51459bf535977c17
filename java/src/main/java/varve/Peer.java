package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** What the native threads of a replica or a client call: see java/native/java_call.h. */
class Peer {
  private static final int FRAMES_MAX = 6;

  private final ClassLoader loader = Thread.currentThread().getContextClassLoader();
  private final Path nativeDirectory;
  private volatile boolean hasLackedMemory;

  Peer(Path nativeDirectory) {
    this.nativeDirectory = nativeDirectory;
    Initializers.run();
  }

  final void adoptThread() {
    Thread.currentThread().setContextClassLoader(loader);
  }

  final void pulse() {}

  /**
   * The error among the causes that comes from a full heap, or null. The causes may form a cycle.
   * The library passes each exception to this method.
   */
  final Throwable lackOfMemoryIn(Throwable thrown) {
    Throwable cause = thrown;
    for (int depth = 0; cause != null && depth < 32; depth++) {
      if (cause instanceof OutOfMemoryError) {
        hasLackedMemory = true;
        return cause;
      }
      if (hasLackedMemory && isLinkThatFailsAgain(cause)) {
        closeForGood(cause);
        return cause;
      }
      cause = cause.getCause();
    }
    return null;
  }

  /**
   * A lambda or a class whose first use has met a full heap fails at each later use too. Only a new
   * JVM mends that.
   */
  private static boolean isLinkThatFailsAgain(Throwable thrown) {
    return thrown instanceof BootstrapMethodError
        || thrown instanceof NoClassDefFoundError
            && thrown.getCause() instanceof ExceptionInInitializerError;
  }

  /** Only a replica runs the program's code, so a client has nothing to do. */
  void closeForGood(Throwable brokenLink) {}

  /** One line for the text of an error. */
  final byte[] describe(Throwable thrown) {
    return thrown.toString().replaceAll("\\R", " ").getBytes(UTF_8);
  }

  /** The top frames of the stack, in one line for the log. */
  final byte[] placeOf(Throwable thrown) {
    List<String> frames = new ArrayList<>();
    for (StackTraceElement frame : thrown.getStackTrace()) {
      // The JDK's frames would leave no room for those of the program.
      if (frames.isEmpty() || !frame.getClassName().startsWith("java.")) {
        frames.add("at " + frame);
      }
      if (frames.size() == FRAMES_MAX) {
        break;
      }
    }
    // The JVM drops the stack of its own exception if that is frequent, or if the heap is full.
    String line =
        frames.isEmpty()
            ? "without a stack: see the first such exception in this log"
            : String.join(", ", frames);
    return line.getBytes(UTF_8);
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
