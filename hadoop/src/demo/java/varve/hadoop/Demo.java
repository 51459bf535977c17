package varve.hadoop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileUtil;

/** The program behind hadoop/demo, which passes its options as properties. */
public final class Demo {
  private static final int COMPLETED = Integer.getInteger("demo.applications", 10);

  private Demo() {}

  public static void main(String[] arguments) throws IOException {
    System.setProperty("level", "FATAL");
    String keep = System.getProperty("demo.keep");
    Path directory =
        keep == null
            ? Files.createTempDirectory("varve-demo")
            : Files.createDirectory(Paths.get(keep).toAbsolutePath());
    try {
      run(directory);
    } catch (Exception e) {
      e.printStackTrace();
      System.err.println("FAILED; the logs are in " + directory);
      System.exit(1);
    }
    if (keep == null) {
      FileUtil.fullyDelete(directory.toFile());
    }
    System.exit(0);
  }

  private static void run(Path directory) throws Exception {
    if (Integer.getInteger("demo.soak") != null) {
      int seed = Integer.getInteger("demo.seed", 1 + new Random().nextInt(1_000_000));
      Soak.run(
          directory,
          Integer.getInteger("demo.soak"),
          Integer.getInteger("demo.kill-percent", 100),
          seed);
    } else if (Boolean.getBoolean("demo.rate")) {
      Rate.run(directory);
    } else if (Boolean.getBoolean("demo.move")) {
      for (SetUp setUp : setUps()) {
        try (Cluster cluster = new Cluster(directory, setUp, true, 1000)) {
          MovingJob.run(cluster);
        }
      }
    } else if (Boolean.getBoolean("demo.first-container")) {
      compareFirstContainers(directory);
    } else if (Boolean.getBoolean("demo.compare")) {
      compare(directory);
    } else if (Boolean.getBoolean("demo.zookeeper")) {
      measure(directory, setUps().get(0), false);
    } else {
      for (SetUp setUp : setUps()) {
        if (Boolean.getBoolean("demo.no-job")) {
          measure(directory, setUp, true);
        } else {
          runJob(directory, setUp);
        }
      }
    }
  }

  private static List<SetUp> setUps() {
    return Arrays.stream(System.getProperty("demo.set-up", "three").split(","))
        .map(SetUp::named)
        .distinct()
        .collect(Collectors.toList());
  }

  private static void compare(Path directory) throws Exception {
    Map<SetUp, Long> medians = new LinkedHashMap<>();
    for (SetUp setUp : setUps()) {
      medians.put(setUp, measure(directory, setUp, true));
    }
    long zooKeeper = measure(directory, setUps().get(0), false);
    medians.forEach((setUp, varve) -> printRatio("" + setUp, varve, zooKeeper));
  }

  private static void compareFirstContainers(Path directory) throws Exception {
    Map<SetUp, Map<String, Long>> medians = new LinkedHashMap<>();
    for (SetUp setUp : setUps()) {
      medians.put(setUp, measureFirstContainers(directory, setUp, true));
    }
    measureFirstContainers(directory, setUps().get(0), false)
        .forEach(
            (signal, zooKeeper) ->
                medians.forEach(
                    (setUp, varve) ->
                        printRatio("SIG" + signal + ", " + setUp, varve.get(signal), zooKeeper)));
  }

  private static void printRatio(String what, long varve, long zooKeeper) {
    System.out.printf(
        "%s: Varve %,d ms, ZooKeeper %,d ms: %.1f times sooner%n",
        what, varve, zooKeeper, (double) zooKeeper / varve);
  }

  /** Returns the median for each signal. */
  private static Map<String, Long> measureFirstContainers(
      Path directory, SetUp setUp, boolean usesVarve) throws Exception {
    try (Cluster cluster = new Cluster(directory, setUp, usesVarve, 1000);
        FirstContainer bench = new FirstContainer(cluster)) {
      bench.start();
      int rounds = Integer.getInteger("demo.kills", 5);
      Map<String, Long> medians = new LinkedHashMap<>();
      medians.put("KILL", bench.run("KILL", rounds));
      if (Boolean.getBoolean("demo.freeze")) {
        medians.put("STOP", bench.run("STOP", rounds));
      }
      return medians;
    }
  }

  private static long measure(Path directory, SetUp setUp, boolean usesVarve) throws Exception {
    try (Cluster cluster = new Cluster(directory, setUp, usesVarve, Math.max(1000, COMPLETED))) {
      Kills kills = new Kills(cluster);
      kills.start(COMPLETED, false);
      return kills.run(Integer.getInteger("demo.kills", 5));
    }
  }

  private static void runJob(Path directory, SetUp setUp) throws Exception {
    try (Cluster cluster = new Cluster(directory, setUp, true, Math.max(1000, COMPLETED));
        Kerberos kerberos = Boolean.getBoolean("demo.kerberos") ? new Kerberos(cluster) : null;
        RunningJob job = new RunningJob(cluster)) {
      Kills kills = new Kills(cluster);
      kills.start(COMPLETED, true);
      job.start("default");
      if (kerberos != null) {
        kerberos.takeTokens();
      }
      kills.run(Integer.getInteger("demo.kills", 2));
      if (Boolean.getBoolean("demo.freeze")) {
        Freeze.run(cluster, kills.nextVictim());
      }
      if (kerberos != null) {
        kerberos.checkTokens();
      }
      job.finish();
    }
  }
}
