package varve;

import java.util.function.BiConsumer;

/** The answer to a query, now and again whenever it changes: see {@link Client#watch}. */
public final class QueryWatch implements AutoCloseable {
  private final Session session;
  private final long number;
  private final BiConsumer<Answer, VarveException> listener;

  QueryWatch(Session session, long number, BiConsumer<Answer, VarveException> listener) {
    this.session = session;
    this.number = number;
    this.listener = listener;
  }

  /** Ends the watch. A call of the listener that has just begun may still run. */
  @Override
  public void close() {
    session.unwatch(number);
  }

  /** Takes an Answer or a VarveException. */
  void tell(Object result) {
    VarveException error = result instanceof Answer ? null : (VarveException) result;
    if (error != null && error.errorCode() != ErrorCode.BUSY) {
      close();
    }
    session.watch.ofFutures.begin();
    try {
      listener.accept(error == null ? (Answer) result : null, error);
    } catch (Throwable thrown) {
      try {
        Session.LOG.error("The listener of a watch has thrown", thrown);
      } catch (OutOfMemoryError full) {
        // A repeated call would tell the listener twice.
      }
    } finally {
      session.watch.ofFutures.end();
    }
  }
}
