package varve;

import java.util.List;

/**
 * Runs static initializers at the start. The JVM never repeats an initializer that has failed. So
 * a class whose first use meets a full heap or a full stack would stay broken.
 */
final class Initializers {
  /** Each class of Varve that has a static initializer. A test compares this list with the jar. */
  static final List<String> OF_VARVE =
      List.of(
          "varve.ByteKeys",
          "varve.Callback$Wait",
          "varve.ChangedKeys",
          "varve.Codec",
          "varve.ErrorCode",
          "varve.Freshness",
          "varve.Immutables",
          "varve.Initializers",
          "varve.KeyRange",
          "varve.LostState",
          "varve.Native",
          "varve.Options",
          "varve.Options$Type",
          "varve.QueryCaller",
          "varve.RecordForm",
          "varve.Reply",
          "varve.Saving",
          "varve.Session",
          "varve.StateQuestion",
          "varve.Status$Role",
          "varve.StoredMap",
          "varve.Ticket$Outcome",
          "varve.Timers$Verb",
          "varve.Tree",
          "varve.Waits",
          "varve.internal.Events",
          "varve.internal.Events$Kind",
          "varve.internal.FieldReader");

  /**
   * Those of the JDK that a transaction, a query, an exception or an image may use first. The
   * option -Xlog:class+init shows them.
   */
  private static final List<String> OF_JDK =
      List.of(
          "java.lang.ClassValue$ClassValueMap",
          "java.lang.Long$LongCache",
          "java.lang.StackTraceElement$HashedModules",
          "java.lang.invoke.TypeConvertingMethodAdapter$1",
          "java.lang.invoke.TypeConvertingMethodAdapter$BoxHolder",
          "java.time.Instant",
          "java.time.Instant$1",
          "java.time.temporal.ChronoField",
          "java.util.concurrent.CompletableFuture",
          "java.util.concurrent.ThreadPoolExecutor",
          "java.util.concurrent.locks.LockSupport");

  private Initializers() {}

  static void run() {
    OF_VARVE.forEach(Initializers::initialize);
    OF_JDK.forEach(Initializers::initialize);
  }

  private static void initialize(String name) {
    try {
      Class.forName(name);
    } catch (ClassNotFoundException absent) {
      // Another JDK has other classes, and a program's jar may be shaded or shrunk.
    }
  }
}
