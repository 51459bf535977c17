package varve;

import java.util.concurrent.CompletableFuture;

/** The time in which one replica leads. Any thread may call it. */
public final class Leadership {
  private final Session session;
  private final long epoch;

  Leadership(Session session, long epoch) {
    this.session = session;
    this.epoch = epoch;
  }

  /**
   * It is higher than that of each leader before. Send it with each order to other machines, and
   * let them refuse an epoch below the highest one that they have seen.
   */
  public long epoch() {
    return epoch;
  }

  /**
   * Ask before each effect on the outside world. While it is true, it is false at every other
   * replica. It begins to be true a moment after {@link RoleListener#onActive}. A pause can come
   * right after the answer, so let other machines check the epoch too.
   */
  public boolean holds() {
    try {
      return session.askAtOnce(handle -> Native.holds(handle, epoch));
    } catch (VarveException closed) {
      return false;
    }
  }

  /** Waits until {@link #holds} is true. {@link ErrorCode#NOT_ACTIVE}: this leadership is over. */
  public void awaitHold() throws VarveException {
    session.run(handle -> Native.awaitHold(handle, epoch));
  }

  /**
   * For the leader's own work. As {@link Replica#submit}, but the transaction gets into the log
   * under this leadership or never, so it stands before all that a later leader writes. It is never
   * forwarded, and has no order with those of {@link Replica#submit}. {@link ErrorCode#NOT_ACTIVE}:
   * this leadership is over, and so each later call fails too.
   */
  public CompletableFuture<Answer> submit(byte[] transaction) {
    return session.submit(epoch, transaction);
  }

  @Override
  public String toString() {
    return "epoch " + epoch;
  }
}
