package varve.internal;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;

/**
 * Counts the calls that use a native object. Any thread may call it, also during and after the
 * close: the object is given up when it is closed and the last call has left.
 */
public final class Handle {
  public final long address;
  private final LongConsumer giveUp;
  private final AtomicInteger users = new AtomicInteger(1);
  private final AtomicBoolean closed = new AtomicBoolean();

  public Handle(long address, LongConsumer giveUp) {
    this.address = address;
    this.giveUp = giveUp;
  }

  /** False: it is closed. Otherwise the caller must leave(). */
  public boolean enter() {
    return !closed.get() && enterUntilGivenUp();
  }

  /** The same for a call that the close needs. */
  public boolean enterUntilGivenUp() {
    return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
  }

  /** True for the first caller, which has then entered for the last time, and must leave(). */
  public boolean close() {
    return closed.compareAndSet(false, true);
  }

  public void leave() {
    if (users.decrementAndGet() == 0) {
      giveUp.accept(address);
    }
  }
}
