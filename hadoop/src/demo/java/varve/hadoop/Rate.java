package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppEvent;

/** Operations per second with 16 callers. Each caller waits until its operation is durable. */
final class Rate {
  private static final int CALLERS = 16;

  private interface Work {
    void run(int caller) throws Exception;
  }

  private Rate() {}

  static void run(Path directory) throws Exception {
    Map<String, Double> varve = measure(directory, true);
    Map<String, Double> zooKeeper = measure(directory, false);
    System.out.printf(
        "%-36s %9s %9s %6s%n", "per second, 16 callers", "Varve", "ZooKeeper", "ratio");
    varve.forEach(
        (what, rate) ->
            System.out.printf(
                "%-36s %,9.0f %,9.0f %6.1f%n",
                what, rate, zooKeeper.get(what), rate / zooKeeper.get(what)));
  }

  private static Map<String, Double> measure(Path directory, boolean usesVarve) throws Exception {
    Map<String, Double> rates = new LinkedHashMap<>();
    try (Cluster cluster = new Cluster(directory, SetUp.THREE, usesVarve, 1000)) {
      rates.put("updateApplicationState of the store", cluster.withStore(Rate::ofStore));
      cluster.site.setInt("yarn.scheduler.capacity.maximum-applications", 1_000_000);
      cluster.startAll();
      Submitter client = new Submitter(cluster, 10, 60_000);
      client.submit();
      rates.put(
          "applications submitted and killed", perSecond(caller -> client.kill(client.submit())));
    }
    return rates;
  }

  private static double ofStore(RMStateStore store) throws Exception {
    Semaphore[] saved = new Semaphore[CALLERS];
    Arrays.setAll(saved, caller -> new Semaphore(0));
    store.setRMDispatcher(
        (Notices) event -> saved[((RMAppEvent) event).getApplicationId().getId()].release());
    return perSecond(
        caller -> {
          store.updateApplicationState(Samples.application(Samples.id(caller)));
          if (!saved[caller].tryAcquire(60, SECONDS)) {
            throw new TimeoutException("an operation was not saved");
          }
        });
  }

  private static double perSecond(Work work) throws Exception {
    long from = System.nanoTime() + SECONDS.toNanos(8); // after a warm-up
    int seconds = 6;
    AtomicLong done = new AtomicLong();
    List<Callable<Void>> callers = new ArrayList<>();
    IntStream.range(0, CALLERS)
        .forEach(
            caller ->
                callers.add(
                    () -> {
                      while (System.nanoTime() < from) {
                        work.run(caller);
                      }
                      while (System.nanoTime() < from + SECONDS.toNanos(seconds)) {
                        work.run(caller);
                        done.incrementAndGet();
                      }
                      return null;
                    }));
    ExecutorService threads = Executors.newFixedThreadPool(CALLERS);
    for (Future<Void> caller : threads.invokeAll(callers)) {
      caller.get();
    }
    threads.shutdown();
    return (double) done.get() / seconds;
  }
}
