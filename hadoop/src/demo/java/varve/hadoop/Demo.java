package varve.hadoop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Random;
import org.apache.hadoop.fs.FileUtil;

/** The program behind hadoop/demo, which passes its options as properties. */
public final class Demo {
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
    } else if (Boolean.getBoolean("demo.compare")) {
      long varve = kills(directory, true);
      long zooKeeper = kills(directory, false);
      System.out.printf(
          "Varve %,d ms, ZooKeeper %,d ms: %.1f times sooner%n",
          varve, zooKeeper, (double) zooKeeper / varve);
    } else {
      kills(directory, !Boolean.getBoolean("demo.zookeeper"));
    }
  }

  private static long kills(Path directory, boolean usesVarve) throws Exception {
    int completed = Integer.getInteger("demo.applications", 10);
    try (Cluster cluster = new Cluster(directory, usesVarve, Math.max(1000, completed))) {
      return new Kills(cluster).run(completed, Integer.getInteger("demo.kills", 5));
    }
  }
}
