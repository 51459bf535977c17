package varve;

import java.time.Duration;

/** How new the view of a query must be. */
public final class Freshness {
  private static final long DEFAULT_WAIT = Long.MIN_VALUE;

  /** Linearizable: the view has each transaction that was acknowledged before the call. */
  public static final Freshness LATEST = new Freshness(true, 0, DEFAULT_WAIT);

  /** Whatever the replica has. It costs no question to the journal, and may be stale. */
  public static final Freshness ANY = atLeast(0);

  final boolean latest;
  final long txid;
  final long withinMs;

  private Freshness(boolean latest, long txid, long withinMs) {
    this.latest = latest;
    this.txid = txid;
    this.withinMs = withinMs;
  }

  /** The view has this transaction. So a client sees its own writes. */
  public static Freshness atLeast(long txid) {
    return new Freshness(false, txid, DEFAULT_WAIT);
  }

  /** Sets how long one replica waits for such a view. The default is a second. */
  public Freshness within(Duration time) {
    return new Freshness(latest, txid, Options.millisOf(time));
  }
}
