package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/**
 * One job runs through "Move in and out" of the guide: it begins on ZKRMStateStore, moves to Varve,
 * outlives a kill there, and ends on ZKRMStateStore. Its queue is added at run time.
 */
final class MovingJob {
  private static final String QUEUE = "root.etl";
  private static final String CAPACITY = "yarn.scheduler.capacity.";

  private final Cluster cluster;
  private final String zooKeeper;
  private final Kills kills;

  private MovingJob(Cluster cluster) {
    this.cluster = cluster;
    zooKeeper = cluster.site.get(CommonConfigurationKeys.ZK_ADDRESS);
    kills = new Kills(cluster);
  }

  static void run(Cluster cluster) throws Exception {
    System.out.println("== From ZKRMStateStore to " + cluster.description() + ", and back");
    try (RunningJob job = new RunningJob(cluster)) {
      new MovingJob(cluster).run(job);
    }
  }

  private void run(RunningJob job) throws Exception {
    putQueuesIntoTheirFile();
    Configuration old = Site.onZooKeepersStore(cluster.site, zooKeeper);
    old.set(YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS, "zk");
    Guide.keys("Labels, attributes and queues")
        .forEach(key -> cluster.site.set(key.getKey(), key.getValue()));

    start(old);
    addQueue(kills.active());
    job.start(QUEUE);

    move("import", "--from-zookeeper");
    start(cluster.site);
    String victim = kills.nextVictim();
    job.checkRunsIn(QUEUE);
    cluster.kill(victim);
    cluster.start(victim);
    System.out.printf("%s is killed, and %s is active%n", victim, kills.active());
    cluster.awaitStart(victim);
    job.checkRunsIn(QUEUE);
    kills.nextVictim(); // Both nodes have the whole log again.

    move("export", "--to-zookeeper");
    start(old);
    job.checkRunsIn(QUEUE);
    job.finish();
  }

  private void start(Configuration keys) throws Exception {
    cluster.startAll(keys);
    System.out.printf(
        "%s is active on %s%n",
        kills.active(), keys.get(YarnConfiguration.RM_STORE).replaceAll(".*\\.", ""));
  }

  private void move(String verb, String option) throws Exception {
    for (String id : cluster.ids) {
      cluster.stop(id);
    }
    cluster.startNodes();
    cluster.runTool(verb, option, zooKeeper);
    cluster.stopNodes();
  }

  /** In yarn-site.xml they would hide a queue that a move has lost. */
  private void putQueuesIntoTheirFile() throws IOException {
    Configuration queues = new Configuration(false);
    for (Map.Entry<String, String> key : cluster.site.getPropsWithPrefix(CAPACITY).entrySet()) {
      queues.set(CAPACITY + key.getKey(), key.getValue());
      cluster.site.unset(CAPACITY + key.getKey());
    }
    try (OutputStream out =
        Files.newOutputStream(cluster.directory.resolve(YarnConfiguration.CS_CONFIGURATION_FILE))) {
      queues.writeXml(out);
    }
  }

  private void addQueue(String id) throws IOException {
    String half =
        "<queue-name>%s</queue-name>"
            + "<params><entry><key>capacity</key><value>50</value></entry></params>";
    String change =
        String.format(
            "<sched-conf><add-queue>%s</add-queue><update-queue>%s</update-queue></sched-conf>",
            String.format(half, QUEUE), String.format(half, "root.default"));
    String pages = cluster.site.get(YarnConfiguration.RM_WEBAPP_ADDRESS + "." + id);
    URI address = URI.create("http://" + pages + "/ws/v1/cluster/scheduler-conf?user.name=yarn");
    HttpURLConnection request = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    request.setRequestMethod("PUT");
    request.setRequestProperty("Content-Type", "application/xml");
    request.setDoOutput(true);
    try (OutputStream out = request.getOutputStream()) {
      out.write(change.getBytes(UTF_8));
    }
    request.getInputStream().close(); // It throws unless the answer is a success.
    System.out.println("the queue " + QUEUE + " is added");
  }
}
