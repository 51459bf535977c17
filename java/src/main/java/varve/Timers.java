package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;

/**
 * A set of leases and deadlines of a {@link MapState}. A key has at most one timer. Only the leader
 * counts. When a timer is due, each replica removes it, and calls the set's function.
 *
 * <p>A replica keeps the timers. Without a replica, as in {@link StateMachines#check}, a change
 * does nothing and a question throws. A test of timers starts a replica on {@code memory:NAME}.
 */
public final class Timers {
  /** The function of a set. It has the duties of {@code apply}, and may set the timer again. */
  @FunctionalInterface
  public interface OnExpiry {
    /** After an exception the expiry is undone, and the leader tries again later. */
    void expire(String key) throws Exception;
  }

  /** As in java/native/java_timers.h. */
  private enum Verb {
    SET_LEASE,
    SET_AT,
    CANCEL,
    CONTAINS,
    SIZE,
    RENEW,
    UNDO
  }

  private static final long SECONDS_MAX = Long.MAX_VALUE / 1_000_000 - 1;

  final String name;
  final OnExpiry onExpiry;
  private final MapState state;
  private final int number;

  Timers(MapState state, int number, String name, OnExpiry onExpiry) {
    this.state = state;
    this.number = number;
    this.name = name;
    this.onExpiry = onExpiry;
  }

  /**
   * Replaces the key's timer. A lease is due when a leader has got no renewal for the whole
   * duration. Time without a leader does not count.
   *
   * @param key up to 1,024 bytes in UTF-8
   * @param duration from 1 ms to 365 days
   */
  public void setLease(String key, Duration duration) {
    change(Verb.SET_LEASE, key, duration.isNegative() ? 0 : Options.millisOf(duration));
  }

  /** Replaces the key's timer. A deadline is due when the leader's wall clock has passed it. */
  public void setAt(String key, Instant deadline) {
    long seconds = Math.max(-1, Math.min(deadline.getEpochSecond(), SECONDS_MAX));
    change(Verb.SET_AT, key, seconds * 1_000_000 + deadline.getNano() / 1000);
  }

  /** Removes the key's timer, if it has one. */
  public void cancel(String key) {
    change(Verb.CANCEL, key, 0);
  }

  /**
   * For a call, or for {@code apply}. If the caller gets the answer to a call, the lease lasts for
   * its duration from when the call was sent, whatever fails.
   *
   * @return false if the key has no lease, or its expiry is under way
   */
  public boolean renew(String key) {
    return ask(Verb.RENEW, key, 0) != 0;
  }

  /** In a query or a call it tells of the view. */
  public boolean contains(String key) {
    return ask(Verb.CONTAINS, key, 0) != 0;
  }

  /** In a query or a call it tells of the view. */
  public long size() {
    return ask(Verb.SIZE, "", 0);
  }

  /** Undoes this transaction's changes of all sets. */
  void undoAll() {
    StateMachines.unchecked(() -> Native.timers(number, Verb.UNDO.ordinal(), new byte[0], 0));
  }

  private void change(Verb verb, String key, long value) {
    state.checkIsInTransaction("a change of timers");
    if (state.hasReplica()) {
      ask(verb, key, value);
    } else {
      state.hasChangedTimers = true;
    }
  }

  private long ask(Verb verb, String key, long value) {
    if (!state.hasReplica()) {
      throw new IllegalStateException("only a replica has timers: start one on memory:NAME");
    }
    state.checkHasView("a use of timers");
    byte[] bytes = key.getBytes(UTF_8);
    if (!key.equals(new String(bytes, UTF_8))) {
      throw new IllegalArgumentException("a key has half a surrogate pair, which UTF-8 lacks");
    }
    try {
      return Native.timers(number, verb.ordinal(), bytes, value);
    } catch (VarveException e) {
      throw e.errorCode() == ErrorCode.INVALID_ARGUMENT
          ? new IllegalArgumentException(e.getMessage())
          : new IllegalStateException(e.getMessage());
    }
  }
}
