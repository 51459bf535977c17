package varve.hadoop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.api.records.NodeState;
import org.apache.hadoop.yarn.client.api.YarnClient;

/** Freezes the active ResourceManager, and measures how soon YARN's own clients leave it. */
final class Freeze {
  private Freeze() {}

  static void run(Cluster cluster, String victim) throws Exception {
    try (YarnClient client = clientOf(cluster.site)) {
      Wait.until("the NodeManager is known", 100, () -> hasNode(client));
      long began = System.nanoTime();
      cluster.signal(victim, "STOP");
      client.getYarnClusterMetrics();
      long clientMs = NANOSECONDS.toMillis(System.nanoTime() - began);
      Wait.until("the NodeManager has followed", 100, () -> hasNode(client));
      System.out.printf(
          "%s is frozen: a client follows after %,d ms, the NodeManager within %,d ms%n",
          victim, clientMs, NANOSECONDS.toMillis(System.nanoTime() - began));
      cluster.signal(victim, "CONT");
    }
  }

  /** With the fail-over that the site's keys give to every client. */
  static YarnClient clientOf(Configuration site) {
    YarnClient client = YarnClient.createYarnClient();
    client.init(Site.of(site, "rm1"));
    client.start();
    return client;
  }

  private static boolean hasNode(YarnClient client) throws Exception {
    return !client.getNodeReports(NodeState.RUNNING).isEmpty();
  }
}
