package varve;

/** The result of a transaction that is durable and applied, or of a query. */
public final class Answer {
  private final long txid;
  private final Reply reply;

  Answer(long txid, Reply reply) {
    this.txid = txid;
    this.reply = reply;
  }

  /** The number of the transaction. For a query it is the last transaction in the view. */
  public long txid() {
    return txid;
  }

  /** What {@link StateMachine#apply} or {@link View#query} has returned. */
  public Reply reply() {
    return reply;
  }

  @Override
  public String toString() {
    return reply + " at txid " + txid;
  }
}
