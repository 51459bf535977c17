package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;

/** Waits for other threads and processes. */
final class Wait {
  private Wait() {}

  static void until(String what, Callable<Boolean> condition) throws Exception {
    until(what, 5, condition);
  }

  /** Gives up after two minutes. The time in which this process is suspended does not count. */
  static void until(String what, int pauseMs, Callable<Boolean> condition) throws Exception {
    for (long waited = 0; waited < SECONDS.toNanos(120); ) {
      long before = System.nanoTime();
      if (condition.call()) {
        return;
      }
      Thread.sleep(pauseMs);
      waited += Math.min(System.nanoTime() - before, SECONDS.toNanos(10));
    }
    throw new TimeoutException("waited in vain until " + what);
  }
}
