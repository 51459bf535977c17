package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.singletonList;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.api.records.ContainerLaunchContext;
import org.apache.hadoop.yarn.api.records.Resource;
import org.apache.hadoop.yarn.client.api.YarnClient;

/**
 * Kills or freezes the active ResourceManager, and measures the time until the container of a new
 * application runs. YARN's own client submits it at once, with the guide's keys for clients.
 *
 * <p>An older application runs all the time, because YARN waits for its nodes only when it has
 * recovered one. Its container must outlive each failover.
 */
final class FirstContainer implements AutoCloseable {
  private final Cluster cluster;
  private final Node node;
  private final Kills kills;
  private YarnClient client;
  private Path old;

  FirstContainer(Cluster cluster) {
    this.cluster = cluster;
    node = new Node(cluster);
    kills = new Kills(cluster);
  }

  void start() throws Exception {
    System.out.println("== " + cluster.description() + ", and a NodeManager");
    cluster.startAll();
    node.start();
    client = Freeze.clientOf(cluster.site);
    old = notesOf(submit());
    startTime(old);
  }

  /** `signal` is KILL or STOP. Returns the median in milliseconds. */
  long run(String signal, int rounds) throws Exception {
    List<Long> times = new ArrayList<>();
    for (int round = 1; round <= rounds; round++) {
      String victim = kills.nextVictim();
      Thread.sleep(3000); // The JVM that was started last comes to rest.
      Thread.sleep(1000L * round / rounds); // The rounds meet different parts of a heartbeat.
      client.getYarnClusterMetrics(); // The client has a connection to the victim.
      long began = System.currentTimeMillis();
      cluster.signal(victim, signal);
      ApplicationId id = submit();
      long millis = startTime(notesOf(id)) - began;
      times.add(millis);
      System.out.printf("SIG%s to %s: a container runs after %,6d ms%n", signal, victim, millis);
      client.killApplication(id);
      checkOldContainerRuns();
      cluster.killIfAlive(victim);
      cluster.start(victim);
      cluster.awaitStart(victim);
    }
    return Kills.summarize("from SIG" + signal + " to the first container", times);
  }

  @Override
  public void close() throws IOException {
    if (client != null) {
      client.close();
    }
    node.close();
  }

  /** The container notes the time and its process. */
  private ApplicationId submit() throws Exception {
    ApplicationSubmissionContext context =
        client.createApplication().getApplicationSubmissionContext();
    String command =
        "echo $(date +%s%3N) $$ >>'" + notesOf(context.getApplicationId()) + "'; exec sleep 1d";
    context.setAMContainerSpec(
        ContainerLaunchContext.newInstance(null, null, singletonList(command), null, null, null));
    context.setResource(Resource.newInstance(1024, 1));
    return client.submitApplication(context);
  }

  private Path notesOf(ApplicationId id) {
    return cluster.directory.resolve(id + ".started");
  }

  private static long startTime(Path notes) throws Exception {
    Wait.until("the container runs", 50, () -> notes.toFile().length() > 0);
    return Long.parseLong(Files.readAllLines(notes, UTF_8).get(0).split(" ")[0]);
  }

  private void checkOldContainerRuns() throws IOException {
    List<String> starts = Files.readAllLines(old, UTF_8);
    if (starts.size() != 1 || !Files.exists(old.resolve("/proc/" + starts.get(0).split(" ")[1]))) {
      throw new IllegalStateException("the older container has not outlived the failover");
    }
  }
}
