package varve;

/** The kind of a {@link VarveException}. The names are those of docs/reference/api.md. */
public enum ErrorCode {
  /** A read, a write or a connection has failed. */
  IO,
  /** The disk is full, or only the reserve is left. */
  NO_SPACE,
  /** The file system is read-only. */
  READ_ONLY,
  /** A right is missing. */
  PERMISSION,
  /** The file, journal, replica or transaction does not exist. */
  NOT_FOUND,
  /** It exists already. */
  EXISTS,
  /** Another process holds the directory. */
  LOCKED,
  /** Stored bytes are corrupt. */
  DAMAGED,
  /** The data belongs to another journal, or is of another kind. */
  FOREIGN,
  /** A newer Varve or a newer program has written the data. */
  NEWER_LAYOUT,
  /** It is above a bound. Only this operation has failed. */
  TOO_LARGE,
  /** An option or a call is wrong. */
  INVALID_ARGUMENT,
  /** It cannot be done now. Try again. */
  BUSY,
  /** The replica or client is closed, or has failed. */
  CLOSED,
  /** A writer of a higher epoch has taken over. */
  FENCED,
  /** The transaction may take effect or not. See {@link VarveException#ticket}. */
  OUTCOME_UNKNOWN,
  /** The program, a peer or a rule has said no. */
  REFUSED,
  /** This replica is a standby. */
  NOT_ACTIVE,
  /** The replicas have forgotten this client, or this answer. */
  EXPIRED,
  /** An earlier transaction of this client is missing. */
  OUT_OF_ORDER
}
