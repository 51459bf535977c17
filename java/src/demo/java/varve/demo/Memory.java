package varve.demo;

import static varve.demo.Cluster.check;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Watches the memory of the replicas and of the clients, under writes, reads and checkpoints. The
 * heaps are resident from the start, so all growth is native.
 */
public final class Memory {
  private static final int STEPS = 10;
  private static final int WARM_STEPS = 2;
  /** Over ten million transactions, a leak of one pointer in each is 60 MiB. */
  private static final long GROWTH_KIB_MAX = 24 << 10;

  private Memory() {}

  public static void main(String[] args) throws Exception {
    long transactions = Long.parseLong(args[0]);
    Cluster cluster = new Cluster();
    String classPath = System.getProperty("java.class.path");
    for (String host : cluster.hosts) {
      cluster.start(
          host, Cluster.java(classPath, Ledger.class.getName(), "1", "" + transactions / 40));
    }
    cluster.format();
    List<Writer> writers = new ArrayList<>();
    for (int id = 0; id < 4; id++) {
      writers.add(new Writer(id, cluster.profile, 0));
    }
    System.out.println("transactions, and the KiB of " + cluster.hosts + " and of the clients");
    long[] warm = null;
    long[] now = null;
    for (int step = 1; step <= STEPS; step++) {
      while (acknowledged(writers) < transactions / STEPS * step) {
        Thread.sleep(100);
      }
      now = new long[cluster.hosts.size() + 1];
      for (int i = 0; i < now.length; i++) {
        now[i] = residentKib(i < cluster.hosts.size() ? cluster.pid(cluster.hosts.get(i)) : "self");
      }
      warm = step == WARM_STEPS ? now : warm;
      System.out.printf("%10d %s%n", acknowledged(writers), Arrays.toString(now));
    }
    for (Writer writer : writers) {
      writer.finish();
    }
    for (int i = 0; i < now.length; i++) {
      check(now[i] - warm[i] <= GROWTH_KIB_MAX, "a process grew by " + (now[i] - warm[i]) + " KiB");
    }
    cluster.finish();
    System.out.printf("After the first fifth no process grew by over %d KiB%n", GROWTH_KIB_MAX);
  }

  private static long acknowledged(List<Writer> writers) throws Exception {
    long all = 0;
    for (Writer writer : writers) {
      all += writer.acknowledged();
    }
    return all;
  }

  private static long residentKib(String pid) throws IOException {
    return Files.readAllLines(Paths.get("/proc", pid, "status")).stream()
        .filter(line -> line.startsWith("RssAnon:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }
}
