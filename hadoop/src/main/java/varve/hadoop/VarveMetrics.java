package varve.hadoop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.hadoop.metrics2.MetricsCollector;
import org.apache.hadoop.metrics2.MetricsSource;
import org.apache.hadoop.metrics2.MetricsSystem;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.metrics2.lib.MetricsRegistry;
import org.apache.hadoop.metrics2.lib.MutableCounterLong;
import org.apache.hadoop.metrics2.lib.MutableGaugeLong;
import org.apache.hadoop.metrics2.lib.MutableStat;

/** The source "VarveRMStateStore" in Hadoop's metrics system. Reading it never waits. */
final class VarveMetrics implements MetricsSource {
  static final String NAME = "VarveRMStateStore";

  private final MetricsRegistry registry = new MetricsRegistry(NAME).setContext("yarn");
  final MutableGaugeLong inFlight = gauge("InFlight", "Operations that wait for the journal");
  final MutableGaugeLong loadMillis = gauge("LoadMillis", "The store's part of the last failover");
  final MutableCounterLong reigns = counter("Reigns", "Times that this process became the writer");
  final MutableCounterLong refused = counter("RefusedApplications", "Too large, or without space");
  final MutableCounterLong hung = counter("HungTakeOvers", "Elected, and not active in time");
  private final MutableCounterLong failed = counter("FailedOperations", "Operations that failed");
  private final MutableStat saves = registry.newStat("Save", "Saved operations", "Ops", "Micros");
  private final MutableGaugeLong active = gauge("Active", "1 while YARN is active here");
  private final MutableGaugeLong healthy = gauge("Healthy", "1 while the replica follows or leads");

  /** In the order of YarnJournal::gauges(), behind its first number. */
  private final List<MutableGaugeLong> nativeGauges =
      Arrays.asList(
          gauge("AppliedTxid", "The last transaction in this replica's state"),
          gauge("TransactionsBehind", "Committed, and not yet applied here"),
          gauge("Applications", "Applications in the store"),
          gauge("DelegationTokens", "Delegation tokens in the store"),
          gauge("TransactionsSinceImage", "Transactions after the newest image"),
          gauge("FailedCheckpoints", "Images that could not be written in this term"),
          gauge("BackupAgeMillis", "The backup has all that was committed this long ago"),
          gauge("FailedBackups", "Attempts to bring the backup up to date that failed"),
          gauge("FailingBackgroundWork", "Kinds of work that fail: checkpoints, backup, archive"));

  /** The same, but only a quorum has them. */
  private final List<MutableGaugeLong> quorumGauges = new ArrayList<>();

  /** While it has a name, the store is not healthy. */
  final Set<String> faults = ConcurrentHashMap.newKeySet();

  final Refusals refusals = new Refusals();

  private final BooleanSupplier writes;
  private volatile boolean follows;
  volatile BooleanSupplier yarnIsActive = () -> true;

  VarveMetrics(BooleanSupplier writes, boolean isQuorum) {
    this.writes = writes;
    if (isQuorum) {
      Collections.addAll(
          quorumGauges,
          gauge("NodeVotes", "1 while the embedded node counts for a majority"),
          gauge("Voters", "The nodes that should vote"),
          gauge("Copies", "The voters that answer, and are certain of their logs"),
          gauge("SurvivableFailures", "The nodes that may still fail; -1: too many have failed"),
          gauge("ArbiterReady", "1 while the arbiter would let either node continue alone"));
    }
  }

  /** The ResourceManager clears its metrics system at each step down. So each store calls this. */
  void register() {
    MetricsSystem system = DefaultMetricsSystem.instance();
    system.unregisterSource(NAME);
    system.register(NAME, "The state store on Varve", this);
  }

  void answered(long nanos, boolean isSaved) {
    inFlight.decr();
    if (isSaved) {
      saves.add(NANOSECONDS.toMicros(nanos));
    } else {
      failed.incr();
    }
  }

  void setGauges(FieldReader values) {
    follows = values.flag();
    nativeGauges.forEach(gauge -> gauge.set(values.number()));
    quorumGauges.forEach(gauge -> gauge.set(values.number()));
  }

  boolean isArbiterReady() {
    return !quorumGauges.isEmpty() && quorumGauges.get(quorumGauges.size() - 1).value() == 1;
  }

  void setUnhealthy() {
    follows = false;
  }

  @Override
  public void getMetrics(MetricsCollector collector, boolean all) {
    active.set(writes.getAsBoolean() && yarnIsActive.getAsBoolean() ? 1 : 0);
    healthy.set(follows && faults.isEmpty() && refusals.isEmpty() ? 1 : 0);
    registry.snapshot(collector.addRecord(registry.info()), all);
  }

  private MutableGaugeLong gauge(String name, String meaning) {
    return registry.newGauge(name, meaning, 0L);
  }

  private MutableCounterLong counter(String name, String meaning) {
    return registry.newCounter(name, meaning, 0L);
  }
}
