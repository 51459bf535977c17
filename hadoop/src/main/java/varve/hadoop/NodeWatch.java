package varve.hadoop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.apache.hadoop.ha.HAServiceProtocol.HAServiceState;
import org.apache.hadoop.yarn.api.records.NodeId;
import org.apache.hadoop.yarn.api.records.NodeState;
import org.apache.hadoop.yarn.api.records.Resource;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.RMActiveServiceContext;
import org.apache.hadoop.yarn.server.resourcemanager.RMContext;
import org.apache.hadoop.yarn.server.resourcemanager.RMContextImpl;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.rmnode.RMNode;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.SchedulerNode;

/**
 * Keeps the list of nodes in the journal, and ends the scheduler's wait after a failover when they
 * have reported their containers. YARN waits a fixed time, because it stores no nodes.
 *
 * <p>It runs on the thread "varve-nodes", for one reign. Whatever goes wrong here leaves YARN's own
 * wait as it is.
 */
final class NodeWatch {
  private static final long LOOK_MS = 20;
  private static final long SAVE_MS = 1000;

  private final Reign reign;
  private final RMContext context;
  private final RMActiveServiceContext yarn; // YARN makes a new one for each reign
  private final long epoch;
  private final int percent;
  private final long waitNanos;
  private final Map<NodeId, Resource> expected;
  private final Set<NodeId> missing;
  private final Map<NodeId, Long> firstHeartbeats = new HashMap<>();
  private Map<NodeId, Resource> saved = Collections.emptyMap();
  private boolean hasRecovered;
  private long beganNanos = System.nanoTime(); // of YARN's wait, once it has recovered
  private boolean hasWarned;

  private NodeWatch(Journal journal, Reign reign, RMContext context, boolean yarnWaits)
      throws IOException {
    this.reign = reign;
    this.context = context;
    yarn = ((RMContextImpl) context).getActiveServiceContext();
    epoch = context.getEpoch();
    percent = journal.settings.capacityPercent();
    long waitMs =
        journal.settings.conf.getLong(
            YarnConfiguration.RM_WORK_PRESERVING_RECOVERY_SCHEDULING_WAIT_MS,
            YarnConfiguration.DEFAULT_RM_WORK_PRESERVING_RECOVERY_SCHEDULING_WAIT_MS);
    waitNanos = yarnWaits ? MILLISECONDS.toNanos(waitMs) : 0;
    expected = NodeList.read(journal.document(NodeList.NAME), epoch - 1);
    missing = new HashSet<>(expected.keySet());
  }

  /** A wrong value shall end the start, and not a failover. */
  static void checkKeys(Settings settings) {
    settings.endsWaitEarly();
    settings.capacityPercent();
  }

  /** Precondition: YARN has taken the epoch of this reign, and will now recover `state`. */
  static void start(Journal journal, Reign reign, RMContext context, RMState state) {
    if (!journal.settings.endsWaitEarly() || !context.isWorkPreservingRecoveryEnabled()) {
      return;
    }
    try {
      boolean yarnWaits = !state.getApplicationState().isEmpty();
      NodeWatch watch = new NodeWatch(journal, reign, context, yarnWaits);
      Journal.daemons("varve-nodes").newThread(watch::run).start();
    } catch (IOException | ClassCastException | LinkageError e) {
      giveUp(e);
    }
  }

  private static void giveUp(Throwable why) {
    Journal.LOG.warn("The nodes are not watched, so YARN's own wait stays: {}", why.toString());
  }

  private void run() {
    try {
      boolean waits = !expected.isEmpty() && waitNanos > 0;
      for (long nextSave = System.nanoTime(); !reign.isOver(); ) {
        if (System.nanoTime() - nextSave >= 0) {
          save();
          nextSave = System.nanoTime() + MILLISECONDS.toNanos(SAVE_MS);
        }
        waits = waits && stillWaits();
        Thread.sleep(waits ? LOOK_MS : SAVE_MS);
      }
    } catch (InterruptedException | RuntimeException | LinkageError e) {
      giveUp(e);
    }
  }

  private boolean stillWaits() {
    boolean isOver = isWaitOver();
    missing.removeIf(this::hasReported);
    if (missing.isEmpty()
        || (percent < 100
            && hasShareOf(Resource::getMemorySize)
            && hasShareOf(Resource::getVirtualCores))) {
      // A node can report only after the recovery, whose last step begins the wait.
      yarn.setSchedulerRecoveryStartAndWaitTime(0);
      Journal.LOG.info(
          "{} of {} nodes have reported after {} ms: the scheduler waits no longer",
          expected.size() - missing.size(),
          expected.size(),
          NANOSECONDS.toMillis(System.nanoTime() - beganNanos));
      return false;
    }
    if (isOver) {
      Journal.LOG.info("The scheduler has waited in vain for {}", States.some(missing));
    }
    return !isOver;
  }

  /**
   * The scheduler adds a node before it recovers the node's containers. The same thread handles the
   * node's heartbeat only after both. An unhealthy node is not scheduled at all.
   */
  private boolean hasReported(NodeId id) {
    SchedulerNode node = yarn.getScheduler().getSchedulerNode(id);
    if (node == null) {
      RMNode known = yarn.getRMNodes().get(id);
      return known != null && known.getState() == NodeState.UNHEALTHY;
    }
    long heartbeat = node.getLastHeartbeatMonotonicTime();
    return heartbeat > firstHeartbeats.computeIfAbsent(id, first -> heartbeat);
  }

  private boolean hasShareOf(ToLongFunction<Resource> amount) {
    long all = expected.values().stream().mapToLong(amount).sum();
    long away = missing.stream().map(expected::get).mapToLong(amount).sum();
    return all > 0 && (all - away) * 100 >= all * percent;
  }

  /** YARN's wait begins at the end of the recovery, which can take longer than the wait itself. */
  private boolean isWaitOver() {
    if (!hasRecovered) {
      hasRecovered = context.getHAServiceState() == HAServiceState.ACTIVE;
      beganNanos = System.nanoTime();
    }
    return hasRecovered && System.nanoTime() - beganNanos >= waitNanos;
  }

  /**
   * A second failover may come during the wait. So a node that is still to come stays in the list,
   * and a first list is saved only after the wait.
   */
  private void save() {
    if (expected.isEmpty() && !isWaitOver()) {
      return;
    }
    Map<NodeId, Resource> nodes = new HashMap<>(isWaitOver() ? Collections.emptyMap() : expected);
    for (RMNode node : yarn.getRMNodes().values()) {
      if (!node.getState().isUnusable()) {
        Resource size = node.getTotalCapability();
        nodes.put(
            node.getNodeID(), Resource.newInstance(size.getMemorySize(), size.getVirtualCores()));
      }
    }
    if (nodes.equals(saved)) {
      return;
    }
    try {
      byte[] list = NodeList.toBytes(epoch, nodes);
      reign.save(Operation.document(NodeList.NAME, nodes.size() + " nodes", list).toBytes());
      saved = nodes;
    } catch (VarveException e) {
      if (!hasWarned && !reign.isOver()) {
        Journal.LOG.warn("The list of nodes is not saved; trying again: {}", e.getMessage());
      }
      hasWarned = true;
    }
  }
}
