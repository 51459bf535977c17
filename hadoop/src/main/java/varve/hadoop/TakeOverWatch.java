package varve.hadoop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Collectors;

/**
 * Resigns for a ResourceManager that was elected and does not become active in time. Its thread may
 * wait for another server for ever, while Varve's threads keep the lease. Any thread may call it.
 *
 * <p>The time doubles after each late take-over. So one that is only slow still leads in the end.
 */
final class TakeOverWatch {
  private final Journal journal;
  private final long limitMs;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1, Journal.daemons("varve-take-over"), new ThreadPoolExecutor.DiscardPolicy());
  private volatile long patienceMs;
  private volatile Thread thread;
  private volatile Reign underWay;
  private volatile Reign late;

  TakeOverWatch(Journal journal, long limitMs) {
    this.journal = journal;
    this.limitMs = limitMs;
    patienceMs = limitMs;
  }

  /** That thread makes all changes of role. */
  void watch(Thread changesRoles) {
    thread = changesRoles;
  }

  /** While an earlier take-over still hangs, a new one gets no time. */
  void elected(Reign reign) {
    if (late != null && late == underWay) {
      timer.execute(() -> journal.stepDown(reign, "an earlier failover still hangs"));
    } else {
      timer.schedule(() -> check(reign), patienceMs, MILLISECONDS);
    }
  }

  void begin(Reign reign) {
    underWay = reign;
  }

  void end() {
    if (underWay != late) {
      patienceMs = limitMs;
    }
    underWay = null;
  }

  /** The reign of the take-over that is under way. It may be over. */
  Optional<Reign> reign() {
    return Optional.ofNullable(underWay);
  }

  void close() {
    timer.shutdownNow();
  }

  private void check(Reign reign) {
    if (!reign.activating || reign.isOver()) {
      return;
    }
    late = underWay;
    journal.metrics.hung.incr();
    String why =
        String.format(
            "the ResourceManager is not active after %d ms (%stake-over-max-ms), and resigns. It"
                + " hangs%s",
            patienceMs,
            Settings.PREFIX,
            Arrays.stream(thread.getStackTrace())
                .map(frame -> "\n\tat " + frame)
                .collect(Collectors.joining()));
    patienceMs *= 2;
    Journal.LOG.error(why);
    journal.stepDown(reign, why);
  }
}
