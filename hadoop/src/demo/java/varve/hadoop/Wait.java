package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;

/** Waits for other threads and processes. */
final class Wait {
  private Wait() {}

  static void until(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + SECONDS.toNanos(120);
    while (!condition.call()) {
      if (System.nanoTime() > deadline) {
        throw new TimeoutException("waited in vain until " + what);
      }
      Thread.sleep(5);
    }
  }
}
