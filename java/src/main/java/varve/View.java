package varve;

import java.nio.ByteBuffer;
import java.time.Instant;

/** The state as it was at one transaction. It never changes. See {@link StateMachine#view}. */
@FunctionalInterface
public interface View {
  /**
   * Answers a question. It runs on worker threads, several at once, while commits go on: read
   * nothing but this view. The bytes come from a client unchecked. An exception fails this query
   * alone, with {@link ErrorCode#REFUSED}. See also {@link StateMachines#unchecked}.
   */
  Reply query(ByteBuffer question);

  /**
   * For a query: the name in its caller's certificate. It is empty without TLS, and for the
   * replica's own process. Watches share an answer among callers only if its query has not asked.
   *
   * @throws IllegalStateException if this thread runs no query
   */
  static String caller() {
    return QueryCaller.name();
  }

  /**
   * For a query or a call: this replica's wall clock. A watch whose query asks here runs again each
   * second, which it does not for {@link Instant#now()}. In {@link StateMachines#check} the time is
   * the epoch.
   *
   * @throws IllegalStateException if this thread runs no query and no call
   */
  static Instant time() {
    return QueryCaller.time();
  }
}
