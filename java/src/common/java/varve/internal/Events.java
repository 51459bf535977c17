package varve.internal;

import org.slf4j.Logger;

/** Reads the events of java/native/event_queue.h. Each has a kind, a subject and more fields. */
public final class Events {
  /** In the order of the native enum. */
  public enum Kind {
    SAVED,
    FAILED,
    BEGAN,
    ENDED,
    LOG,
    ANSWERED,
    UNUSED
  }

  private static final Kind[] KINDS = Kind.values();

  private Events() {}

  public static Kind kind(FieldReader in) {
    return KINDS[in.integer()];
  }

  public static void log(Logger log, long level, String line) {
    if (level == 0) {
      log.debug(line);
    } else if (level == 1) {
      log.info(line);
    } else if (level == 2) {
      log.warn(line);
    } else {
      log.error(line);
    }
  }
}
