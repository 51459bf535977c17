package varve.hadoop;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.security.client.RMDelegationTokenIdentifier;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.ProxyCAState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMDTSecretManagerState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;

/**
 * Moves the state between the journal and a store of Hadoop, or undoes such a move.
 *
 * <p>All checks come first, and only read. Then the target is marked as unfinished, the source is
 * closed, the state is copied and read back, and the target is opened. So from the first mark on at
 * most one of the two is open, and the same command can go on after a crash at any point.
 */
final class Migration {
  private final MoveOrder order;
  private final Configuration conf;
  private final JournalSide journal;
  private final Side source;
  private final Side target;
  private final PrintStream out;

  /** `conf` is that of Hadoop's store. `journal` is one of the two sides. */
  Migration(
      MoveOrder order,
      Configuration conf,
      JournalSide journal,
      Side source,
      Side target,
      PrintStream out) {
    this.order = order;
    this.conf = conf;
    this.journal = journal;
    this.source = source;
    this.target = target;
    this.out = out;
  }

  static void run(MoveOrder order, Configuration site, PrintStream out) throws Exception {
    SetUpCheck setUp = new SetUpCheck(new Settings(site));
    if (order.isImport && !order.undo && !setUp.faults.isEmpty()) {
      throw setUp.refusal(); // Afterwards it would count as a cluster that has run.
    }
    try (JournalSide journal = new JournalSide(site);
        HadoopSide hadoop = HadoopSide.of(site, order.kind, order.place)) {
      Side source = order.isImport ? hadoop : journal;
      Side target = order.isImport ? journal : hadoop;
      new Migration(order, hadoop.conf, journal, source, target, out).run();
    }
  }

  void run() throws Exception {
    Managers.checkNoneListens(conf);
    source.checkUnused();
    Version from = source.version();
    RMState state = stateOfSource(from);
    if (order.undo) {
      undo(state, from);
      return;
    }
    target.checkUnused();
    Version to = target.version();
    boolean goesOn =
        Mark.of(from) == Mark.CLOSED && Mark.unfinished(from.getMinorVersion()).equals(to);
    RMState old = stateOfTarget(to);
    if (Mark.of(from) == Mark.CLOSED && Mark.of(to) == Mark.OPEN && areEqual(state, old)) {
      out.println("nothing to do: " + target + " has this state, and the source is closed");
      return;
    }
    boolean isOwnRest =
        Mark.of(to) == Mark.UNFINISHED
            || (Mark.of(to) == Mark.CLOSED && !States.areOfTwoClusters(state, old));
    if (!goesOn) {
      checkMayReplace(state, Mark.of(from), old, isOwnRest);
    }
    checkSizes(state);
    boolean mayReplace = order.replace || isOwnRest;
    Belongings belongings = new Belongings(order, conf, journal, state, mayReplace).plan();
    if (order.dryRun) {
      describe(state, old, belongings);
    } else {
      move(goesOn ? from.getMinorVersion() : Mark.newMove(), mayReplace);
    }
  }

  private RMState stateOfSource(Version version) throws Exception {
    checkIsKnown(source, version);
    if (Mark.of(version) == Mark.UNFINISHED) {
      throw new IOException(
          source + " has only a part of a state: repeat the move into it, or add --undo to that");
    }
    RMState state = source.state();
    if (records(state).isEmpty()) {
      throw new IOException(source + " has no state of a ResourceManager: check its address");
    }
    return state;
  }

  private RMState stateOfTarget(Version version) throws Exception {
    checkIsKnown(target, version);
    return Mark.of(version) == Mark.UNFINISHED ? new RMState() : target.state();
  }

  private static void checkIsKnown(Side side, Version version) throws IOException {
    if (Mark.of(version) == Mark.FOREIGN) {
      throw new IOException(side + " has version " + version + ", which this program cannot read");
    }
  }

  /** `isOwnRest`: the target has only what an earlier move has left behind. */
  private void checkMayReplace(RMState state, Mark from, RMState old, boolean isOwnRest)
      throws IOException {
    checkNothingIsLost(state, old);
    if (from == Mark.CLOSED && !order.discardNewer) {
      throw new IOException(
          String.format(
              "%s is closed: its state has moved already, and may have grown since. Check the"
                  + " target's address. If the newer state is lost, add --discard-newer",
              source));
    }
    if (!order.replace && !isOwnRest && !records(old).isEmpty()) {
      throw new IOException(
          String.format(
              "%s has a state already, with %d applications: --replace deletes that one",
              target, old.getApplicationState().size()));
    }
  }

  private void checkNothingIsLost(RMState state, RMState old) throws IOException {
    List<ApplicationId> news = States.newsOf(old, state);
    if (!news.isEmpty() && !order.discardNewer) {
      throw new IOException(
          String.format(
              "%s has a newer state than %s. It has accepted or ended %s. To keep that, start the"
                  + " ResourceManagers on it, or %s it. --discard-newer gives it up",
              target, source, States.some(news), order.isImport ? "export" : "import"));
    }
  }

  /** ZooKeeper would refuse a larger application in the middle of the export. */
  private void checkSizes(RMState state) throws IOException {
    if (order.isImport || !order.kind.equals("zookeeper")) {
      return;
    }
    String key = YarnConfiguration.RM_ZK_ZNODE_SIZE_LIMIT_BYTES;
    int limit = conf.getInt(key, YarnConfiguration.DEFAULT_RM_ZK_ZNODE_SIZE_LIMIT_BYTES);
    for (ApplicationId id : state.getApplicationState().keySet()) {
      int bytes = state.getApplicationState().get(id).getProto().getSerializedSize();
      if (bytes > limit) {
        throw new IOException(
            String.format(
                "%s has %d bytes, and %s allows %d: remove it with `yarn resourcemanager"
                    + " -remove-application-from-state-store`. Nothing was copied",
                id, bytes, key, limit));
      }
    }
  }

  private void describe(RMState state, RMState old, Belongings belongings) {
    out.println("would close " + source);
    if (!records(old).isEmpty()) {
      out.printf("would delete %d applications in %s%n", old.getApplicationState().size(), target);
    }
    out.printf(
        "would copy %d applications, %d of them live, and %d delegation tokens to %s%n",
        state.getApplicationState().size(),
        States.live(state).size(),
        state.getRMDTSecretManagerState().getTokenState().size(),
        target);
    belongings.parts.forEach(part -> out.println("would copy " + part));
    belongings.advice.forEach(out::println);
  }

  private void move(int move, boolean mayReplace) throws Exception {
    RMStateStore from = source.take();
    RMStateStore to = target.take();
    target.setVersion(Mark.unfinished(move));
    try {
      source.setVersion(Mark.closed(move));
      long epoch = Math.max(from.getAndIncrementEpoch(), to.getAndIncrementEpoch());
      copy(source.state(), epoch, mayReplace); // Only now nobody can change the source.
    } catch (Exception e) {
      throw new IOException(
          String.format(
              "%s. The move is not finished: run the same command again, or add --undo to open"
                  + " the source",
              Tool.textOf(e)),
          e);
    }
  }

  private void copy(RMState state, long epoch, boolean mayReplace) throws Exception {
    Belongings belongings = new Belongings(order, conf, journal, state, mayReplace).plan();
    target.clear();
    VarveStateAccess.write(state, target.take());
    belongings.write();
    target.setEpoch(epoch);

    RMStateStore again = target.take();
    Map<String, Object> records = records(state);
    compare(records, records(target.state()));
    belongings.checkDocuments();
    target.setVersion(VarveStateAccess.currentVersion(again));

    out.printf(
        "copied %d applications and %d delegation tokens at epoch %d; all %d records were read"
            + " back%n",
        state.getApplicationState().size(),
        state.getRMDTSecretManagerState().getTokenState().size(),
        epoch,
        records.size());
    belongings.parts.forEach(part -> out.println("copied " + part));
    out.println("closed " + source + "; the same command with --undo opens it again");
    belongings.advice.forEach(out::println);
  }

  /** Closes the target, and then opens the source. */
  private void undo(RMState state, Version closed) throws Exception {
    boolean isClosed = Mark.of(closed) == Mark.CLOSED;
    int move = isClosed ? closed.getMinorVersion() : Mark.newMove();
    Mark to = markOfTargetToUndo(isClosed);
    boolean hasMovedOn =
        to != Mark.NONE && to != Mark.OPEN && target.version().getMinorVersion() != move;
    if (isClosed && hasMovedOn && !order.discardNewer) {
      throw new IOException(
          target + " has taken part in a later move: undo that one first, or add --discard-newer");
    }
    if (to != Mark.NONE) {
      target.checkUnused();
      RMState newer = stateOfTarget(target.version());
      if (States.areOfTwoClusters(state, newer)) {
        throw new IOException(target + " has the state of another cluster: check its address");
      }
      checkNothingIsLost(state, newer);
    }
    if (order.dryRun) {
      out.print(to == Mark.OPEN ? "would close " + target + System.lineSeparator() : "");
      out.println("would open " + source);
      return;
    }
    RMStateStore from = source.take();
    long epoch = from.getAndIncrementEpoch();
    Version open = VarveStateAccess.currentVersion(from);
    if (to == Mark.OPEN || to == Mark.CLOSED) {
      // The ids of containers have the epoch in them, so none may be used twice.
      epoch = Math.max(epoch, target.take().getAndIncrementEpoch());
    }
    if (to == Mark.OPEN) {
      target.setVersion(Mark.closed(move));
      out.println("closed " + target);
    }
    source.setEpoch(epoch);
    source.setVersion(open);
    out.println("opened " + source);
  }

  /** The way back is needed most when the target is lost. But then nothing can close it. */
  private Mark markOfTargetToUndo(boolean isSourceClosed) throws Exception {
    String problem = "it has no state";
    try {
      Mark mark = Mark.of(target.version());
      if (mark != Mark.NONE || !isSourceClosed) {
        return mark;
      }
    } catch (IOException e) {
      problem = e.getMessage();
    }
    if (!order.discardNewer) {
      throw new IOException(
          String.format(
              "%s cannot be closed: %s. If the moved state is lost for good, add --discard-newer",
              target, problem));
    }
    out.println(target + " is not closed (" + problem + "): start no ResourceManager on it");
    return Mark.NONE;
  }

  private static boolean areEqual(RMState one, RMState other) {
    return records(one).equals(records(other));
  }

  /** All records of a state by name, as values that can be compared. */
  static Map<String, Object> records(RMState state) {
    Map<String, Object> all = new TreeMap<>();
    state
        .getApplicationState()
        .forEach(
            (id, application) -> {
              all.put(id.toString(), application.getProto());
              application.attempts.forEach(
                  (key, attempt) -> all.put(key.toString(), attempt.getProto()));
            });
    RMDTSecretManagerState secrets = state.getRMDTSecretManagerState();
    secrets
        .getTokenState()
        .forEach(
            (token, renewDate) ->
                all.put(
                    "token " + token.getSequenceNumber(),
                    Arrays.asList(token.getProto(), renewDate)));
    secrets.getMasterKeyState().forEach(key -> all.put("master key " + key.getKeyId(), key));
    int sequenceNumber =
        secrets.getTokenState().keySet().stream()
            .mapToInt(RMDelegationTokenIdentifier::getSequenceNumber)
            .reduce(secrets.getDTSequenceNumber(), Math::max);
    if (sequenceNumber != 0) {
      all.put("the tokens' sequence number", sequenceNumber);
    }
    if (state.getAMRMTokenSecretManagerState() != null) {
      all.put("the AM-RM keys", state.getAMRMTokenSecretManagerState().getProto());
    }
    state
        .getReservationState()
        .forEach(
            (plan, ofPlan) -> ofPlan.forEach((id, value) -> all.put(id + " of " + plan, value)));
    ProxyCAState ca = state.getProxyCAState();
    if (ca.getCaCert() != null) {
      all.put("the proxy's CA", Arrays.asList(ca.getCaCert(), ca.getCaPrivateKey()));
    }
    return all;
  }

  private static void compare(Map<String, Object> written, Map<String, Object> read)
      throws IOException {
    Set<String> names = new TreeSet<>(written.keySet());
    names.addAll(read.keySet());
    for (String name : names) {
      if (!Objects.equals(written.get(name), read.get(name))) {
        throw new IOException("reading the copy back: " + name + " differs");
      }
    }
  }
}
