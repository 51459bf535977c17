package varve;

import java.time.Duration;
import java.util.Optional;
import varve.internal.FieldReader;

/** The role and the progress of a replica at one moment. Its /metrics have more. */
public final class Status {
  /** What a replica does. */
  public enum Role {
    /** It leads. */
    ACTIVE,
    /** It applies nothing more: see {@link Status#failure}. */
    FAILED,
    /** It is closing. */
    CLOSED,
    /** It follows the log. */
    STANDBY
  }

  private final Role role;
  private final String failure;
  private final long epoch;
  private final long applied;
  private final long behind;
  private final int version;
  private final Duration lease;
  private final long imageTxid;
  private final String checkpointError;
  private final int port;
  private final int httpPort;
  private final Throwable cause;
  private final long skipped;

  Status(FieldReader in, Throwable thrown) {
    role = Role.values()[in.integer()];
    failure = in.text();
    epoch = in.number();
    applied = in.number();
    behind = in.number();
    version = in.integer();
    lease = Duration.ofMillis(in.number());
    imageTxid = in.number();
    checkpointError = in.text();
    port = in.integer();
    httpPort = in.integer();
    skipped = in.number();
    cause = role == Role.FAILED ? thrown : null;
  }

  /** What the replica does. */
  public Role role() {
    return role;
  }

  /** Why it has failed, or why a standby cannot follow now. Empty: all is well. */
  public String failure() {
    return failure;
  }

  /** The exception of the state machine that has stopped this replica. */
  public Optional<Throwable> failureCause() {
    return Optional.ofNullable(cause);
  }

  /** The epoch of this replica, while it leads. */
  public long epoch() {
    return epoch;
  }

  /** The txid of the last transaction that is applied here. */
  public long applied() {
    return applied;
  }

  /** How many transactions are committed and not yet applied here, as far as it knows. */
  public long behind() {
    return behind;
  }

  /** The version of your rules that is in force. */
  public int version() {
    return version;
  }

  /** After this silence a leader is taken for dead. Zero: there is no lease, or it is unknown. */
  public Duration lease() {
    return lease;
  }

  /** The txid of the newest image, or 0. */
  public long imageTxid() {
    return imageTxid;
  }

  /** Why the last checkpoint has failed. It is empty after a success. */
  public String checkpointError() {
    return checkpointError;
  }

  /** The port for clients, or 0. */
  public int port() {
    return port;
  }

  /** The port of /metrics, or 0. */
  public int httpPort() {
    return httpPort;
  }

  /** How many transactions this process has skipped as the leader, because {@code apply} threw. */
  public long skipped() {
    return skipped;
  }

  @Override
  public String toString() {
    return role + " at txid " + applied + (failure.isEmpty() ? "" : ": " + failure);
  }
}
