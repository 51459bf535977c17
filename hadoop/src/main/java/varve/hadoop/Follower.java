package varve.hadoop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;

/** Opens the replica, and keeps the mirror and the gauges fresh. It runs on "varve-replica". */
final class Follower {
  private static final long OPEN_AGAIN_MS = 200;

  /** Waiting alone does not mend these. */
  private static final List<String> LASTING_ERRORS =
      Arrays.asList("not_found", "foreign", "invalid_argument");

  /** Ends when the replica follows, or with the first error that waiting does not mend. */
  final CompletableFuture<Void> opened = new CompletableFuture<>();

  private final NativeJournal journal;
  private final boolean formats;
  private final boolean onlyLooks;
  private final VarveMetrics metrics;
  private StateMirror mirror;
  private Reign leaseKeptIn;
  private volatile String problem = "";

  Follower(NativeJournal journal, Settings settings, VarveMetrics metrics) {
    this.journal = journal;
    formats = settings.formats();
    onlyLooks = settings.onlyLooks();
    this.metrics = metrics;
  }

  /** Says why the state cannot be read now. Any thread may ask. */
  String problem() {
    return problem;
  }

  /** Returns when the replica follows, or the thread is interrupted. */
  void open() {
    while (!Thread.currentThread().isInterrupted()) {
      if (formats) {
        formatIfEmpty();
      }
      try {
        journal.run(NativeJournal::follow);
        opened.complete(null);
        return;
      } catch (VarveException e) {
        if (LASTING_ERRORS.contains(e.code())) {
          opened.completeExceptionally(e);
        }
        note("Opening the journal: " + e.getMessage());
      }
      Uninterruptibles.sleepUninterruptibly(OPEN_AGAIN_MS, MILLISECONDS);
    }
  }

  /** `reign` is null in a standby. */
  void look(Reign reign) {
    try {
      if (reign == null) {
        refresh();
      } else if (reign != leaseKeptIn) {
        keepLease(reign);
      }
      boolean wasReady = metrics.isArbiterReady();
      metrics.setGauges(new FieldReader(journal.ask(NativeJournal::gauges)));
      if (!wasReady && metrics.isArbiterReady()) {
        Journal.LOG.info("The arbiter is ready: either node may continue alone");
      }
      problem = "";
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      note("Reading the state: " + e);
    }
  }

  StateMirror refresh() throws IOException, GeneralSecurityException {
    StateMirror next = mirror;
    mirror = null; // After an exception the next call begins from nothing.
    if (next == null) {
      journal.run(NativeJournal::forget);
      next = new StateMirror();
    }
    for (byte[] changes : journal.ask(NativeJournal::changes)) {
      next.apply(changes);
    }
    mirror = next;
    return next;
  }

  RMState take() throws IOException, GeneralSecurityException {
    RMState state = refresh().state();
    mirror = null;
    journal.run(NativeJournal::forget); // A view that is held keeps old records in memory.
    return state;
  }

  private void keepLease(Reign reign) {
    try {
      journal.run(NativeJournal::keepLease);
    } catch (VarveException e) {
      if (e.is("busy")) {
        return;
      }
      Journal.LOG.warn("{}lease-ms has no effect yet: {}", Settings.PREFIX, e.getMessage());
    }
    leaseKeptIn = reign;
  }

  private void formatIfEmpty() {
    try {
      journal.run(NativeJournal::format);
      Journal.LOG.info("All journal nodes were empty: the journal is formatted now");
    } catch (VarveException e) {
      Journal.LOG.debug("The journal was not formatted: {}", e.getMessage());
    }
  }

  private void note(String newProblem) {
    boolean isReported = onlyLooks && opened.isCompletedExceptionally();
    if (!isReported && !newProblem.equals(problem) && !Thread.currentThread().isInterrupted()) {
      Journal.LOG.warn("{}; trying again", newProblem.replaceAll(";$", ""));
    }
    problem = newProblem;
    metrics.setUnhealthy();
  }
}
