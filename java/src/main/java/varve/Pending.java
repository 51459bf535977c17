package varve;

/** The future of a transaction or a query. */
final class Pending extends Awaited<Answer> {
  private final Session session;
  private final long id; // see Throwables
  volatile long number; // of a transaction that has its place in the line; else 0
  volatile Pending next; // in that line
  private volatile boolean failed;

  Pending(Session session, long id) {
    this.session = session;
    this.id = id;
  }

  /** Takes an Answer or a VarveException. It may be repeated after an OutOfMemoryError. */
  void finish(Object result) {
    session.watch.ofFutures.begin();
    try {
      if (result instanceof Answer) {
        complete((Answer) result);
      } else {
        failed = true;
        completeExceptionally(withCause((VarveException) result));
      }
    } finally {
      session.watch.ofFutures.end();
    }
  }

  @Override
  Pending source() {
    return this;
  }

  void checkMayWait() {
    if (!isDone() && (session.isEventsThread() || Native.inside() == Native.INSIDE_STATE_MACHINE)) {
      throw new IllegalStateException(
          "this thread waits for a future that needs this thread: use thenCompose(), or wait on"
              + " another thread");
    }
  }

  void tellIfHeard() {
    if (failed) {
      session.hear(number);
    }
  }

  private VarveException withCause(VarveException error) {
    boolean isRefused = error.errorCode() == ErrorCode.REFUSED;
    Throwable refusal = isRefused ? session.refusals.thrownAt(id) : null;
    if (refusal != null && error.getCause() == null) {
      error.initCause(refusal);
    }
    return session.withCause(error);
  }
}
