package varve.hadoop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.UnsupportedFileSystemException;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;

/**
 * Keeps a ResourceManager from beginning on an empty journal, or on an older one, while one of
 * Hadoop's stores has the state. It looks where the keys would put such a store, and only reads.
 *
 * <p>Only an empty journal depends on an answer. With any other, the stores are read once, while
 * the ResourceManager starts. So no failover waits for them.
 */
final class OtherStores {
  private static final long WAIT_IF_EMPTY_S = 30;
  private static final long WAIT_AT_START_S = 5;
  private static final String TOOL = "yarn varve.hadoop.Tool";

  private final Configuration conf;
  private final Map<HadoopSide, Future<RMState>> openStates = new LinkedHashMap<>();

  /** It waits for the answers, because threads that load the same classes can block each other. */
  OtherStores(Configuration site) {
    conf = new Configuration(site);
    long end = System.nanoTime() + SECONDS.toNanos(WAIT_AT_START_S);
    for (HadoopSide store : all()) {
      Future<RMState> state = inBackground(() -> outlineIfOpen(store));
      openStates.put(store, state);
      try {
        Uninterruptibles.getUninterruptibly(state, end - System.nanoTime(), NANOSECONDS);
      } catch (ExecutionException | TimeoutException e) {
        Journal.LOG.debug("{} has not answered yet", store, e);
      }
    }
  }

  void check(Journal journal) throws IOException, InterruptedException {
    if (journal.version() == null && journal.ask(state -> Migration.records(state).isEmpty())) {
      checkThatNoneExists(journal.settings.journal());
      return;
    }
    for (HadoopSide store : openStates.keySet()) {
      try {
        RMState other = openStates.get(store).get(0, SECONDS);
        if (other != null) {
          checkIsNotNewer(store, journal.ask(own -> newsOf(other, own)));
        }
      } catch (ExecutionException | TimeoutException e) {
        Journal.LOG.info("The journal is not compared with {}: {}", store, e.toString());
      }
    }
  }

  private void checkThatNoneExists(String journal) throws IOException, InterruptedException {
    String onPurpose =
        "To begin empty on purpose, run `" + TOOL + " begin-empty` while no ResourceManager runs";
    for (HadoopSide store : all()) {
      Mark mark;
      try {
        mark = inBackground(() -> markOf(store)).get(WAIT_IF_EMPTY_S, SECONDS);
      } catch (ExecutionException | TimeoutException e) {
        throw new IOException(
            String.format(
                "the journal %s is empty, and %s may have a state to import, but cannot be read:"
                    + " %s. %s",
                journal, store, e.getCause() == null ? "no answer" : e.getCause(), onPurpose),
            e);
      }
      if (mark == Mark.NONE) {
        continue;
      }
      throw new IOException(
          String.format(
              mark == Mark.OPEN
                  ? "the journal %s is empty, and %s has a state. Stop all ResourceManagers, and"
                      + " run `%s import %s`. %s"
                  : "the journal %s is empty, and %s is closed: its state has moved. Check the"
                      + " journal's address; `%s import %s --dry-run` says more. %s",
              journal,
              store,
              TOOL,
              store.option("from"),
              onPurpose));
    }
  }

  /** Only the store that was active last can be the newer one. */
  private static List<ApplicationId> newsOf(RMState other, RMState own) {
    return States.areOfOneCluster(other, own) && States.wasActiveLater(other, own)
        ? States.newsOf(other, own)
        : new ArrayList<>();
  }

  private static void checkIsNotNewer(HadoopSide store, List<ApplicationId> news)
      throws IOException {
    if (!news.isEmpty()) {
      throw new IOException(
          String.format(
              "%s has a newer state than the journal: %s. Stop all ResourceManagers, and run `%s"
                  + " import %s --replace`. To keep the journal's state, run `%3$s export %s --undo"
                  + " --discard-newer`",
              store, States.some(news), TOOL, store.option("from"), store.option("to")));
    }
  }

  private List<HadoopSide> all() {
    List<HadoopSide> stores = new ArrayList<>();
    ZooKeepers.named(conf).forEach(hosts -> stores.add(HadoopSide.of(conf, "zookeeper", hosts)));
    String directory = conf.getTrimmed(YarnConfiguration.RM_LEVELDB_STORE_PATH, "");
    if (isPath(directory) && LevelDbSide.isIn(directory)) {
      stores.add(HadoopSide.of(conf, "leveldb", directory));
    }
    String address = conf.getTrimmed(YarnConfiguration.FS_RM_STATE_STORE_URI, "");
    if (isPath(address)) {
      stores.add(HadoopSide.of(conf, "fs", address));
    }
    return stores;
  }

  /** The key of a store that is not in use may have any value. */
  private static boolean isPath(String text) {
    try {
      return new Path(text).toUri().getPath() != null;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** A store that was only started has a version, and no state. */
  private static Mark markOf(HadoopSide side) throws Exception {
    try (HadoopSide store = side) {
      Mark mark = Mark.of(store.version());
      if (mark != Mark.OPEN && mark != Mark.NONE) {
        return mark;
      }
      return Migration.records(store.state()).isEmpty() ? Mark.NONE : Mark.OPEN;
    } catch (UnsupportedFileSystemException neverUsedHere) {
      return Mark.NONE;
    }
  }

  private static RMState outlineIfOpen(HadoopSide side) throws Exception {
    try (HadoopSide store = side) {
      return Mark.of(store.version()) == Mark.OPEN ? States.outline(store.state()) : null;
    }
  }

  private static <T> Future<T> inBackground(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    Journal.daemons("varve-other-store").newThread(task).start();
    return task;
  }
}
