package varve;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/**
 * Makes the native calls that may wait. A virtual thread would hold its carrier meanwhile (JEP
 * 444), so a platform thread makes the call, and the virtual thread parks.
 */
final class Waits {
  // It has no bound, because a waiting call may need a later one, as awaitHold() needs lead().
  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          Thread.ofPlatform()
              .name("varve-waits")
              .daemon()
              .inheritInheritableThreadLocals(false)
              .factory());

  private Waits() {}

  /** Passes each exception on as it is. An interrupt ends no wait, and stays for the caller. */
  static <T> T call(Callable<T> call) {
    // Within a callback of the library the carrier is held anyway, and the library must know that.
    if (!Thread.currentThread().isVirtual()
        || Native.isLoaded && Native.inside() != Native.INSIDE_NOTHING) {
      return StateMachines.unchecked(call);
    }
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    CompletableFuture<T> done = new CompletableFuture<>();
    Throwable[] thrown = {null}; // a future would need the heap for an exception
    THREADS.execute(
        () -> {
          T result = null;
          try {
            Thread.currentThread().setContextClassLoader(loader); // a start gives it to its threads
            result = call.call();
          } catch (Throwable any) {
            thrown[0] = any;
          }
          Thread.currentThread().setContextClassLoader(null);
          done.complete(result);
        });
    T result = done.join();
    if (thrown[0] != null) {
      throw Throwables.unchecked(
          thrown[0] instanceof VarveException ? thrown[0].fillInStackTrace() : thrown[0]);
    }
    return result;
  }
}
