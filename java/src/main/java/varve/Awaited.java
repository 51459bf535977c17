package varve;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A Pending, or a future that is derived from one. It refuses a wait that could never end. */
abstract class Awaited<T> extends CompletableFuture<T> {
  private static final class Derived<T> extends Awaited<T> {
    private final Pending source;

    Derived(Pending source) {
      this.source = source;
    }

    @Override
    Pending source() {
      return source;
    }
  }

  abstract Pending source();

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new Derived<>(source());
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    checkWait();
    try {
      return super.get();
    } catch (ExecutionException e) {
      source().tellIfHeard();
      throw e;
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    checkWait();
    try {
      return super.get(timeout, unit);
    } catch (ExecutionException e) {
      source().tellIfHeard();
      throw e;
    }
  }

  @Override
  public T join() {
    checkWait();
    try {
      return super.join();
    } catch (CompletionException e) {
      source().tellIfHeard();
      throw e;
    }
  }

  private void checkWait() {
    if (!isDone()) {
      source().checkMayWait();
    }
  }
}
