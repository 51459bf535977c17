package varve;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The future of a transaction or a query. It refuses a wait that could never end. */
final class Pending extends CompletableFuture<Answer> {
  private final Session session;
  volatile long number; // of a transaction that has its place in the line; else 0
  private volatile boolean failed;

  Pending(Session session) {
    this.session = session;
  }

  /** Takes an Answer or a VarveException. */
  void finish(Object result) {
    if (result instanceof Answer) {
      complete((Answer) result);
    } else {
      failed = true;
      completeExceptionally((Throwable) result);
    }
  }

  @Override
  public Answer get() throws InterruptedException, ExecutionException {
    checkMayWait();
    try {
      return super.get();
    } catch (ExecutionException e) {
      tellIfHeard();
      throw e;
    }
  }

  @Override
  public Answer get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    checkMayWait();
    try {
      return super.get(timeout, unit);
    } catch (ExecutionException e) {
      tellIfHeard();
      throw e;
    }
  }

  @Override
  public Answer join() {
    checkMayWait();
    try {
      return super.join();
    } catch (CompletionException e) {
      tellIfHeard();
      throw e;
    }
  }

  private void checkMayWait() {
    if (!isDone() && (session.isEventsThread() || Native.inside() == Native.INSIDE_STATE_MACHINE)) {
      throw new IllegalStateException(
          "this thread waits for a future that needs this thread: use thenCompose(), or wait on"
              + " another thread");
    }
  }

  private void tellIfHeard() {
    if (failed) {
      session.hear(number);
    }
  }
}
