package varve.hadoop;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.YarnUncaughtExceptionHandler;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.YarnApplicationState;
import org.apache.hadoop.yarn.api.records.impl.pb.ApplicationSubmissionContextPBImpl;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.proto.YarnProtos.ApplicationSubmissionContextProto;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;

/**
 * Rounds of random faults on three ResourceManagers with embedded nodes. In each round three
 * clients submit applications, and a fault hits the active ResourceManager meanwhile. Then the next
 * active one must report all accepted applications, and the journal must have each with all its
 * fields.
 *
 * <p>An application is checked in three rounds and then killed, so that a round stays cheap. One in
 * a hundred stays to the end.
 */
final class Soak {
  private enum Fault {
    KILL_ACTIVE,
    KILL_TWO,
    KILL_ALL,
    FREEZE_ACTIVE,
    FENCE_ACTIVE
  }

  /** The web pages would take half of the time of a start. */
  public static class WithoutPages extends ResourceManager {
    @Override
    protected void startWepApp() {}

    public static void main(String[] arguments) {
      Thread.setDefaultUncaughtExceptionHandler(new YarnUncaughtExceptionHandler());
      ResourceManager rm = new WithoutPages();
      Configuration conf = new YarnConfiguration();
      conf.set(YarnConfiguration.RM_HA_ID, arguments[0].split("=")[1]);
      rm.init(conf);
      rm.start();
    }
  }

  private final Cluster cluster;
  private final Journal observer;
  private final Submitter client;
  private final Random random;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** For each accepted application the last round that checks it. */
  private final Map<ApplicationId, Integer> expected = new ConcurrentHashMap<>();

  private final AtomicInteger accepted = new AtomicInteger();
  private final Map<Fault, Integer> faults = new EnumMap<>(Fault.class);
  private long checks;

  private Soak(Cluster cluster, Journal observer, int seed) {
    this.cluster = cluster;
    this.observer = observer;
    client = new Submitter(cluster, 100, 3000);
    random = new Random(seed);
  }

  static void run(Path directory, int rounds, int killPercent, int seed) throws Exception {
    System.out.println("seed " + seed);
    try (Cluster cluster = new Cluster(directory, SetUp.THREE, true, 20)) {
      cluster.program = WithoutPages.class;
      Collections.addAll(
          cluster.jvmOptions, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dlevel=WARN");
      for (String server : Arrays.asList("client", "scheduler.client", "resource-tracker.client")) {
        cluster.site.setInt("yarn.resourcemanager." + server + ".thread-count", 3);
      }
      // The faults also meet rolls, checkpoints and purges.
      cluster.site.setInt(Settings.PREFIX + "segment-bytes", 1 << 20);
      cluster.site.setInt(Settings.PREFIX + "checkpoint-transactions", 300);
      cluster.site.setInt(Settings.PREFIX + "extra-transactions-kept", 1000);
      cluster.startAll();
      Configuration conf = Site.of(cluster.site, "rm1");
      conf.setBoolean(Settings.PREFIX + "create-if-missing", false);
      try (CommandJournal observer = new CommandJournal(dir -> Settings.ofCommand(conf, dir))) {
        new Soak(cluster, observer.journal, seed).rounds(rounds, killPercent);
      }
    }
  }

  private void rounds(int rounds, int killPercent) throws Exception {
    long reign = submit(0).getClusterTimestamp();
    for (int round = 1; round <= rounds; round++) {
      disturb(round, draw(killPercent));
      reign = awaitTakeOver(round, reign);
      check(round);
      if (round % 20 == 0 || round == rounds) {
        System.out.printf(
            "round %d: %s accepted, %d checks, none lost or changed; %s%n",
            round, accepted, checks, faults);
      }
    }
  }

  private Fault draw(int killPercent) {
    int draw = random.nextInt(100);
    if (random.nextInt(100) >= killPercent) {
      return draw < 3 ? Fault.FREEZE_ACTIVE : Fault.FENCE_ACTIVE;
    }
    return draw < 7 ? Fault.KILL_ALL : draw < 14 ? Fault.KILL_TWO : Fault.KILL_ACTIVE;
  }

  private void disturb(int round, Fault fault) throws Exception {
    AtomicBoolean enough = new AtomicBoolean();
    List<Future<?>> clients = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      clients.add(
          threads.submit(
              () -> {
                do {
                  submit(round);
                } while (!enough.get());
                return null;
              }));
    }
    Thread.sleep(random.nextInt(40));
    enough.set(true);
    inflict(fault, client.active());
    faults.merge(fault, 1, Integer::sum);
    for (Future<?> submissions : clients) {
      submissions.get();
    }
  }

  private void inflict(Fault fault, String active) throws Exception {
    switch (fault) {
      case KILL_ACTIVE:
        restart(Collections.singletonList(active));
        break;
      case KILL_TWO:
        int other = (cluster.ids.indexOf(active) + 1 + random.nextInt(2)) % 3;
        restart(Arrays.asList(active, cluster.ids.get(other)));
        break;
      case KILL_ALL:
        restart(cluster.ids);
        break;
      case FREEZE_ACTIVE:
        cluster.signal(active, "STOP");
        Wait.until("another one leads", () -> !observer.active().orElse(active).equals(active));
        cluster.signal(active, "CONT");
        break;
      case FENCE_ACTIVE:
        Wait.until("the active one is fenced", this::fence);
        break;
    }
  }

  private boolean fence() throws IOException {
    try {
      observer.stepDown(observer.lead(), "it only wanted to fence");
      return true;
    } catch (VarveException anotherWasFaster) {
      return false;
    }
  }

  private void restart(List<String> victims) throws Exception {
    victims.forEach(cluster::kill);
    for (String victim : victims) {
      cluster.start(victim);
    }
    for (String victim : victims) {
      cluster.awaitStart(victim);
    }
  }

  /** The id of an application has the time at which its ResourceManager became active. */
  private long awaitTakeOver(int round, long before) throws Exception {
    AtomicLong now = new AtomicLong();
    Wait.until(
        "a ResourceManager has recovered",
        () -> {
          now.set(submit(round).getClusterTimestamp());
          return now.get() > before;
        });
    return now.get();
  }

  private ApplicationId submit(int round) throws Exception {
    ApplicationId id = client.submit();
    expected.put(id, accepted.incrementAndGet() % 100 == 0 ? Integer.MAX_VALUE : round + 2);
    return id;
  }

  private void check(int round) throws Exception {
    cluster.ids.forEach(cluster::checkAlive);
    Set<ApplicationId> reported = client.applications(YarnApplicationState.ACCEPTED);
    Map<ApplicationId, ApplicationStateData> stored = new HashMap<>();
    Wait.until(
        "the journal shows all accepted applications",
        () -> {
          stored.clear();
          stored.putAll(observer.takeState().getApplicationState());
          return stored.keySet().containsAll(expected.keySet());
        });
    for (ApplicationId id : expected.keySet()) {
      if (!reported.contains(id)) {
        throw new IllegalStateException(id + " was accepted, and is lost in round " + round);
      }
      checkFields(id, stored.get(id).getProto().getApplicationSubmissionContext());
      checks++;
    }
    expected.values().removeIf(last -> last <= round);
    reported.removeAll(expected.keySet());
    for (ApplicationId id : reported) {
      client.kill(id);
    }
  }

  private static void checkFields(ApplicationId id, ApplicationSubmissionContextProto stored) {
    ApplicationSubmissionContextProto sent =
        ((ApplicationSubmissionContextPBImpl) Samples.context(id)).getProto();
    if (!sent.equals(stored)) {
      throw new IllegalStateException("submitted: " + sent + "stored: " + stored);
    }
  }
}
