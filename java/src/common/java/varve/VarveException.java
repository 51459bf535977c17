package varve;

import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import varve.internal.FieldReader;

/**
 * An error of Varve. Its message says what was being done, and what to do next. When an exception
 * of your state machine has stopped the replica, that is the cause.
 */
public class VarveException extends IOException {
  private static final long serialVersionUID = 1;

  /** The kind of the error. */
  private final ErrorCode code;

  /** The bytes of the ticket, or none. */
  private final byte[] ticket;

  /** For the mocks of your tests. The cause may be null. */
  @SuppressWarnings("this-escape") // super.initCause() reaches no subclass
  public VarveException(ErrorCode code, String message, Throwable cause) {
    this(code, message, new byte[0]);
    if (cause != null) {
      super.initCause(cause);
    }
  }

  /** For Varve's own use: an error of the native library. */
  @SuppressWarnings("exports") // no user calls this constructor
  protected VarveException(FieldReader fields) {
    this(ErrorCode.valueOf(fields.text().toUpperCase(Locale.ROOT)), fields.text(), fields.bytes());
  }

  /** The native library calls this constructor. */
  VarveException(byte[] fields) {
    this(new FieldReader(fields));
  }

  private VarveException(ErrorCode code, String message, byte[] ticket) {
    super(message);
    this.code = code;
    this.ticket = ticket;
  }

  /** The kind of the error. */
  public final ErrorCode errorCode() {
    return code;
  }

  /**
   * With {@link ErrorCode#OUTCOME_UNKNOWN}: what to ask {@code Replica.outcome} about. A client and
   * a replica that forwards get none.
   */
  public final Optional<Ticket> ticket() {
    return ticket.length == 0 ? Optional.empty() : Optional.of(Ticket.of(ticket));
  }
}
