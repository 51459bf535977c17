package varve;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.UncheckedIOException;
import java.util.function.Supplier;

/**
 * Tells the program how a Session ends. Its thread, "varve-watch", looks for a failure and for a
 * callback that hangs, and at last closes the native object. So a caller of close() only waits, and
 * can stop waiting. Any thread may call it.
 */
final class Watch {
  private static final long INTERVAL_MS = 200;
  private static final long UNKNOWN_WAIT_SECONDS_MAX = 60;
  private static final long CLEAN_STOP_SECONDS_MAX = 7; // as in library/api/stop_deadline.h

  final Callback ofFutures = new Callback("the callback of a future");
  final Callback ofListener = new Callback("the RoleListener");

  private final Thread thread = new Thread(this::run, "varve-watch");
  private final Thread owner = Thread.currentThread(); // a callback seldom waits for this one
  private final Supplier<VarveException> failureNow;
  private final Supplier<VarveException> closeNative;

  // All below are under this object's lock.
  private boolean isClosing;
  private boolean hasEnded;
  private VarveException failure; // of the replica; a skip record can end it
  private VarveException fatal; // the close has failed, or nobody has asked for it
  private VarveException heardFailure;
  private boolean hasHeardFatal;

  /** Both return an error, or null. */
  Watch(Supplier<VarveException> failureNow, Supplier<VarveException> closeNative) {
    this.failureNow = failureNow;
    this.closeNative = closeNative;
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  synchronized void beginClose() {
    isClosing = true;
    notifyAll();
  }

  synchronized void fail(VarveException why) {
    fatal = fatal == null ? why : fatal;
  }

  /** Every future is complete. Precondition: the close has begun. */
  void end() {
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException leftByACallback) {
        continue;
      }
    }
    giveUp();
  }

  /** Nobody waits for the close any more. */
  synchronized void giveUp() {
    hasEnded = true;
    notifyAll();
  }

  synchronized boolean isOpen() {
    return !hasEnded;
  }

  synchronized void await(boolean endsAtFailure) throws InterruptedException {
    VarveException known = heardFailure;
    while (!hasEnded) {
      if (endsAtFailure && failure != null && failure != known) {
        heardFailure = failure;
        throw new UncheckedIOException(failure.getMessage(), failure);
      }
      wait();
    }
    if (fatal != null) {
      hasHeardFatal = true;
      throw new UncheckedIOException(fatal.getMessage(), fatal);
    }
  }

  /** Keeps an interrupt for the caller. False: the JVM ends, and the close has taken too long. */
  synchronized boolean awaitClose() throws VarveException {
    long began = System.nanoTime();
    boolean interrupted = false;
    try {
      while (!hasEnded) {
        long waited = NANOSECONDS.toSeconds(System.nanoTime() - began);
        if (waited >= CLEAN_STOP_SECONDS_MAX && isJvmEnding()) {
          return false;
        }
        checkIsNotHeldUp(ofListener, waited);
        checkIsNotHeldUp(ofFutures, waited);
        interrupted |= !rest();
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
    throwIfFailed();
    return true;
  }

  /** Only the first caller gets the error of the close. */
  synchronized void throwIfFailed() throws VarveException {
    if (fatal != null && !hasHeardFatal) {
      hasHeardFatal = true;
      throw fatal;
    }
  }

  private void checkIsNotHeldUp(Callback callback, long waited) throws VarveException {
    long seconds = Math.min(waited, callback.runsForSeconds());
    if (seconds < Callback.SLOW_SECONDS) {
      return;
    }
    callback.logIfSlow("close() waits for it");
    if (isDeadlock(callback, seconds)) {
      throw new VarveException(
          ErrorCode.BUSY,
          String.format(
              "closing: %s has not returned within %d s, and may be waiting for this thread. The"
                  + " close ends when it returns",
              callback, seconds),
          callback.place());
    }
  }

  /**
   * A callback may block, and it may wait for the caller of close(). The JVM cannot always tell the
   * two apart. In doubt a shutdown hook and the owner wait, because the JVM may end after them.
   */
  boolean isDeadlock(Callback callback, long seconds) {
    Callback.Wait wait = callback.waits();
    if (wait != Callback.Wait.FOR_AN_UNKNOWN_THREAD) {
      return wait == Callback.Wait.FOR_THIS_THREAD;
    }
    return Thread.currentThread() != owner
        && !isJvmEnding()
        && (callback.hasMadeThisThread() || seconds >= UNKNOWN_WAIT_SECONDS_MAX);
  }

  private boolean isJvmEnding() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread); // it is no hook, so this only asks
      return false;
    } catch (IllegalStateException | SecurityException e) {
      return true;
    }
  }

  private void run() {
    while (restUnlessClosing()) {
      try {
        ofFutures.logIfSlow("all later futures wait for it. It must not wait for one of them");
        note(failureNow.get());
      } catch (RuntimeException | OutOfMemoryError e) {
        continue; // the logger is broken, or the heap is full for a moment
      }
    }
    VarveException failed = closeNative.get();
    if (failed != null) {
      fail(failed);
    }
  }

  /** Takes the replica's failure, or null. */
  private synchronized void note(VarveException now) {
    if ((now == null) != (failure == null)) {
      failure = now;
      notifyAll();
    }
  }

  private synchronized boolean restUnlessClosing() {
    if (!isClosing) {
      rest();
    }
    return !isClosing;
  }

  /** False: the thread was interrupted. */
  private boolean rest() {
    try {
      wait(INTERVAL_MS);
      return true;
    } catch (InterruptedException e) {
      return false;
    }
  }
}
