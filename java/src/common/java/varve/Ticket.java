package varve;

/** Names a transaction of which nobody knew yet whether it is durable. */
public final class Ticket {
  /** What became of the transaction. */
  public enum Outcome {
    /** It is in the log. */
    COMMITTED,
    /** It is not in the log, and never will be. */
    NEVER,
    /** Ask again after the next election. Or that part of the log is purged. */
    UNKNOWN_YET
  }

  private final byte[] bytes;

  private Ticket(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Takes the result of {@link #toBytes}, also of another process. */
  public static Ticket of(byte[] bytes) {
    return new Ticket(bytes.clone());
  }

  /** The ticket in a form that can be sent or stored. */
  public byte[] toBytes() {
    return bytes.clone();
  }
}
