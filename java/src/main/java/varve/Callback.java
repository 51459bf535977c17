package varve;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.lang.management.LockInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.concurrent.locks.LockSupport;

/** Knows since when one of Varve's threads runs the program's code. Any thread may ask. */
final class Callback {
  /** What the running callback waits for. */
  enum Wait {
    FOR_THIS_THREAD,
    FOR_AN_UNKNOWN_THREAD, // as with a future, a latch or an executor
    OTHER
  }

  static final long SLOW_SECONDS = 5;

  private final ThreadLocal<Boolean> descendants = new InheritableThreadLocal<>();
  private final String name;
  private volatile long began; // 0: none runs
  private Thread thread; // written before `began`
  private boolean hasWarned; // under the lock of this object

  Callback(String name) {
    this.name = name;
  }

  void begin() {
    if (thread != Thread.currentThread()) {
      descendants.set(true); // first, because the heap may be full
      thread = Thread.currentThread();
    }
    began = System.nanoTime() | 1;
  }

  void end() {
    began = 0;
  }

  long runsForSeconds() {
    long since = began;
    return since == 0 ? 0 : NANOSECONDS.toSeconds(System.nanoTime() - since);
  }

  /** Logs a slow callback once. */
  synchronized void logIfSlow(String effect) {
    boolean isSlow = runsForSeconds() >= SLOW_SECONDS;
    if (isSlow && !hasWarned) {
      Session.LOG.error("After {} s {} still runs, and {}", SLOW_SECONDS, name, effect, place());
    }
    hasWarned = isSlow;
  }

  boolean hasMadeThisThread() {
    return descendants.get() != null;
  }

  Wait waits() {
    Thread caller = Thread.currentThread();
    try {
      ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
      LockInfo lock = info == null ? null : info.getLockInfo();
      if (lock == null) {
        return Wait.OTHER;
      }
      int awaited = lock.getIdentityHashCode(); // join() waits on the object of the thread
      if (info.getLockOwnerId() == caller.threadId()
          || awaited == System.identityHashCode(caller)) {
        return Wait.FOR_THIS_THREAD;
      }
      boolean isKnown =
          info.getLockOwnerId() != -1 || lock.getClassName().equals(Thread.class.getName());
      return isKnown ? Wait.OTHER : Wait.FOR_AN_UNKNOWN_THREAD;
    } catch (LinkageError | SecurityException withoutManagement) {
      boolean waits =
          thread.getState() == Thread.State.WAITING || LockSupport.getBlocker(thread) != null;
      return waits ? Wait.FOR_AN_UNKNOWN_THREAD : Wait.OTHER;
    }
  }

  /** Its stack trace shows where the callback is. */
  Throwable place() {
    Throwable place = new Throwable(name + " is here, on the thread " + thread.getName());
    place.setStackTrace(thread.getStackTrace());
    return place;
  }

  @Override
  public String toString() {
    return name;
  }
}
