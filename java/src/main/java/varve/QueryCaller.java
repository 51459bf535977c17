package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Tells a query who asks, and when: see {@link View#caller} and {@link View#time}. */
final class QueryCaller {
  /** True: the native library runs the query. False: a test does. Null: this thread runs none. */
  private static final ThreadLocal<Boolean> IS_NATIVE = new ThreadLocal<>();

  private QueryCaller() {}

  static Reply run(View view, ByteBuffer question, boolean isNative) {
    IS_NATIVE.set(isNative);
    try {
      return view.query(question);
    } finally {
      IS_NATIVE.set(null);
    }
  }

  static String name() {
    Boolean isNative = IS_NATIVE.get();
    if (isNative == null) {
      throw new IllegalStateException("View.caller() works only on the thread of a query");
    }
    try {
      return isNative ? new String(Native.callerOfQuery(), UTF_8) : "";
    } catch (VarveException e) {
      throw new IllegalStateException(e);
    }
  }

  static Instant time() {
    if (Boolean.FALSE.equals(IS_NATIVE.get())) {
      return Instant.EPOCH;
    }
    try {
      if (Native.isLoaded) {
        return Instant.EPOCH.plus(Native.queryTime(), ChronoUnit.MICROS);
      }
    } catch (VarveException isNoQuery) {
      // The library's text names the functions of C++.
    }
    throw new IllegalStateException(
        "View.time() works only on the thread of a query or a call. apply() has transactionTime()");
  }
}
