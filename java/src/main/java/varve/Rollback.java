package varve;

import java.util.Objects;

/**
 * Thrown out of {@link MapState#apply(long, byte[])}, it undoes the transaction, and the submitter
 * gets the reply. It is no {@link Exception}, so a handler for those lets it pass.
 *
 * <pre>{@code
 * if (!hasRoom(task)) throw new Rollback(Reply.of(NO_ROOM));
 * }</pre>
 */
public final class Rollback extends Error {
  private static final long serialVersionUID = 1;

  final transient Reply reply;

  /** The submitter gets this reply, as if {@code apply} had returned it. */
  public Rollback(Reply reply) {
    super("only apply() of a MapState may throw a Rollback", null, false, false);
    this.reply = Objects.requireNonNull(reply, "reply");
  }
}
