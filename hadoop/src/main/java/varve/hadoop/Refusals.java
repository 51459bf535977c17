package varve.hadoop;

import static java.util.concurrent.TimeUnit.MINUTES;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The calls for which a store has denied the right. No key shows a wrong password, or the ACL of
 * a node that is there already. Any thread may call it.
 */
final class Refusals {
  /** A call may never be made again: only the active ResourceManager writes a backup. */
  private static final long KEPT_NANOS = MINUTES.toNanos(10);

  private final Map<String, Long> lastNanos = new ConcurrentHashMap<>();

  void denied(String call, String why) {
    if (lastNanos.put(call, System.nanoTime()) == null) {
      Journal.LOG.error("The store is not healthy: {} is denied: {}", call, why);
    }
  }

  void granted(String call) {
    if (lastNanos.remove(call) != null) {
      Journal.LOG.info("{} works again", call);
    }
  }

  boolean isEmpty() {
    lastNanos.values().removeIf(last -> System.nanoTime() - last > KEPT_NANOS);
    return lastNanos.isEmpty();
  }
}
