package varve.hadoop;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.YarnApplicationState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;

/** Kills the active ResourceManager, and measures the time to the next accepted application. */
final class Kills {
  private static final Pattern TAKE_OVER = Pattern.compile("Elected at (\\S+) .* in (\\d+) ms");

  private final Cluster cluster;
  private final Submitter client;
  private final Set<ApplicationId> accepted = new HashSet<>();
  private final List<Long> times = new ArrayList<>();
  private final List<Long> shares = new ArrayList<>();
  private Set<ApplicationId> old;

  Kills(Cluster cluster) {
    this.cluster = cluster;
    client = new Submitter(cluster, 10, 60_000);
  }

  /** Fills the store, and starts the ResourceManagers. */
  void start(int completed, boolean besideNodeManager) throws Exception {
    System.out.printf("== %s, %,d completed applications%n", cluster.description(), completed);
    client.unmanaged = besideNodeManager;
    old = cluster.withStore(store -> fill(store, completed));
    cluster.startAll();
    accepted.add(client.submit());
    System.out.println(client.active() + " is active");
  }

  /** Returns the active ResourceManager, as soon as there is one. */
  String active() throws Exception {
    client.applications(YarnApplicationState.NEW);
    return client.active();
  }

  /** The same, as soon as the journal would go on without it. */
  String nextVictim() throws Exception {
    cluster.awaitSafeToStop(active());
    return client.active();
  }

  /** Returns the median in milliseconds. */
  long run(int kills) throws Exception {
    for (int i = 1; i <= kills; i++) {
      killActive(i);
    }
    if (!client.applications(YarnApplicationState.ACCEPTED).containsAll(accepted)
        || !client.applications(YarnApplicationState.FINISHED).equals(old)) {
      throw new IllegalStateException("the applications are not those that were accepted");
    }
    System.out.printf("all %,d applications are there%n", accepted.size() + old.size());
    if (cluster.usesVarve) {
      summarize("Varve's share", shares);
    }
    return summarize("from SIGKILL to the next accepted application", times);
  }

  private static Set<ApplicationId> fill(RMStateStore store, int count) throws Exception {
    Semaphore saved = new Semaphore(0);
    store.setRMDispatcher((Notices) event -> saved.release());
    Map<ApplicationId, ApplicationStateData> all = Samples.completed(count).getApplicationState();
    for (ApplicationStateData application : all.values()) {
      store.updateApplicationState(application);
      application.attempts.values().forEach(store::updateApplicationAttemptState);
    }
    for (int i = 0; i < count; i++) {
      Wait.until("an application and its attempt are saved", () -> saved.tryAcquire(2));
    }
    return all.keySet();
  }

  private void killActive(int number) throws Exception {
    String victim = nextVictim();
    Thread.sleep(1500 + old.size() / 10); // The JVM that was started last comes to rest.
    Instant killedAt = Instant.now();
    cluster.kill(victim);
    accepted.add(client.submit());
    long millis = Duration.between(killedAt, Instant.now()).toMillis();
    times.add(millis);
    System.out.printf(
        "kill %2d: %s is dead, %s accepts an application after %,6d ms%s%n",
        number, victim, client.active(), millis, cluster.usesVarve ? noteShare(killedAt) : "");
    cluster.start(victim);
    cluster.awaitStart(victim);
  }

  private String noteShare(Instant killedAt) throws IOException {
    try (Stream<String> log = Files.lines(cluster.log(client.active()))) {
      Matcher last =
          log.filter(line -> line.contains("Elected at"))
              .map(TAKE_OVER::matcher)
              .filter(Matcher::find)
              .reduce((a, b) -> b)
              .get();
      long electing = Duration.between(killedAt, Instant.parse(last.group(1))).toMillis();
      long loading = Long.parseLong(last.group(2));
      shares.add(electing + loading);
      return String.format(" (electing %d, loading %d)", electing, loading);
    }
  }

  static long summarize(String what, List<Long> values) {
    Collections.sort(values);
    int count = values.size();
    long median = (values.get((count - 1) / 2) + values.get(count / 2)) / 2;
    System.out.printf(
        "%s: median %,d ms (%,d to %,d)%n", what, median, values.get(0), values.get(count - 1));
    return median;
  }
}
