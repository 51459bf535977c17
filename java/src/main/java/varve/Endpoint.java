package varve;

import java.util.concurrent.CompletableFuture;

/**
 * Takes transactions and queries: a {@link Replica} or a {@link Client}. Any thread may call it.
 *
 * <p>Futures complete on the thread {@code varve-events}, and fail with a {@link VarveException}.
 * A slow callback there delays the other futures, but no commit. A callback may submit. It must not
 * wait for another future of the same endpoint: {@code get()} and {@code join()} throw an {@link
 * IllegalStateException} there, also those of a derived future. Any callback that takes 5 s
 * is logged with its stack trace. {@code cancel()} withdraws nothing.
 */
public interface Endpoint extends AutoCloseable {
  /**
   * Appends one atomic transaction. The future completes when it is durable and applied. Futures
   * complete in the order of submission. The array is copied before the call returns.
   *
   * <p>The call waits while the queue is full. An interrupt ends that wait: the transaction fails
   * with {@link ErrorCode#BUSY}, and the thread keeps its flag.
   *
   * <p>There are no holes. After a transaction has failed, each later one fails too, until your
   * program has heard of it: the callbacks of that future have returned, or its {@code get()} or
   * {@code join()} has thrown. Those callbacks may submit again at once. {@link ErrorCode#REFUSED}
   * and {@link ErrorCode#TOO_LARGE} concern one transaction only.
   */
  CompletableFuture<Answer> submit(byte[] transaction);

  /** A linearizable query. */
  default CompletableFuture<Answer> query(byte[] question) {
    return query(question, Freshness.LATEST);
  }

  /**
   * Lets {@link View#query} answer, without the log. The call never waits, and the futures complete
   * in any order. With too many queries under way it fails with {@link ErrorCode#BUSY}.
   */
  CompletableFuture<Answer> query(byte[] question, Freshness freshness);

  /**
   * Waits for what was submitted, completes every future, and frees all. Later calls fail with
   * {@link ErrorCode#CLOSED}. In a callback of any kind it only begins to close, and returns.
   *
   * <p>The call waits for the callbacks, and logs one that takes 5 s. If that callback joins the
   * calling thread or needs its lock, the call fails with {@link ErrorCode#BUSY}, and the close
   * goes on.
   *
   * <p>A callback that waits for a future, a latch or an executor may be waiting for the caller
   * too. Then a thread that a callback has made gets {@code BUSY} after 5 s, and another one after
   * 60 s. The thread that has opened this endpoint keeps waiting.
   *
   * <p>While the JVM ends, as in a shutdown hook, the call waits for 7 s. A replica then writes a
   * last image, and the call returns. It fails with {@code BUSY} if the replica itself hangs.
   */
  @Override
  void close() throws VarveException;
}
