package varve.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;

/** One measurement of the load generator. It ends with its first error. */
final class Turn {
  /** Each bucket of latencies is 1 % wider than the one before. */
  private static final double STEP = Math.log(1.01);

  private final long keys;
  private final long began = System.nanoTime();
  private final AtomicLong calls = new AtomicLong();
  private final AtomicLongArray latencies = new AtomicLongArray(3000);
  private final AtomicInteger underWay = new AtomicInteger(1); // 1: the caller's thread
  private final CompletableFuture<Void> drained = new CompletableFuture<>();

  Turn(long keys) {
    this.keys = keys;
  }

  /** Each answer starts the next call. Returns the figures as JSON. */
  String closedLoop(List<Door> doors, String verb, int inflight, double seconds) {
    long end = began + (long) (seconds * 1e9);
    underWay.addAndGet(inflight);
    for (int i = 0; i < inflight; i++) {
      call(doors.get(i % doors.size()), verb, System.nanoTime(), end);
    }
    return finish();
  }

  /** Writes at a fixed rate until {@code over} is done. A latency begins when its write is due. */
  String openLoop(Door door, double rate, CompletableFuture<?> over) {
    for (long count = 0; !over.isDone() && !drained.isDone(); count++) {
      long due = began + (long) (count * 1e9 / rate);
      while (System.nanoTime() - due < 0) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      underWay.incrementAndGet();
      call(door, "write", due, due);
    }
    String figures = finish();
    over.join();
    return figures;
  }

  /** Writes each key once. */
  String fill(Door door) {
    for (long first = 0; first < keys; first += Table.RUN) {
      long sent = System.nanoTime();
      door.write(Table.key(first)).join();
      note(System.nanoTime() - sent);
    }
    return finish();
  }

  private void call(Door door, String verb, long sent, long end) {
    long number = (calls.getAndIncrement() * 0x9e3779b97f4a7c15L >>> 32) % keys;
    CompletableFuture<?> answer;
    try {
      if (verb.equals("renew")) {
        answer = door.renew(Table.key(number));
      } else {
        answer = verb.equals("read") ? read(door, number) : door.write(Table.entry(number));
      }
    } catch (RuntimeException failure) {
      answer = CompletableFuture.failedFuture(failure);
    }
    answer.whenComplete(
        (result, failure) -> {
          long now = System.nanoTime();
          note(now - sent);
          if (failure != null) {
            drained.completeExceptionally(failure);
          } else if (now - end < 0 && !drained.isDone()) {
            call(door, verb, now, end);
          } else {
            leave();
          }
        });
  }

  private static CompletableFuture<?> read(Door door, long number) {
    return door.read(Table.key(number))
        .thenAccept(
            value -> {
              if (!Arrays.equals(value, Table.valueOf(Table.entry(number)))) {
                throw new IllegalStateException("key " + number + " has a wrong value");
              }
            });
  }

  private void note(long nanoseconds) {
    latencies.incrementAndGet((int) (Math.log(Math.max(nanoseconds, 1)) / STEP));
  }

  private void leave() {
    if (underWay.decrementAndGet() == 0) {
      drained.complete(null);
    }
  }

  private String finish() {
    leave();
    drained.join();
    double seconds = (System.nanoTime() - began) / 1e9;
    long[] below = new long[latencies.length()];
    Arrays.setAll(below, latencies::get);
    Arrays.parallelPrefix(below, Long::sum);
    return String.format(
        Locale.ROOT,
        "{\"ops_per_s\":%f,\"seconds\":%f,\"p50_us\":%f,\"p99_us\":%f,\"max_us\":%f}",
        below[below.length - 1] / seconds,
        seconds,
        quantileMicros(below, 0.5),
        quantileMicros(below, 0.99),
        quantileMicros(below, 1));
  }

  private static double quantileMicros(long[] below, double quantile) {
    int bucket = 0;
    while (below[bucket] < quantile * below[below.length - 1]) {
      bucket++;
    }
    return Math.exp(bucket * STEP) / 1e3;
  }
}
