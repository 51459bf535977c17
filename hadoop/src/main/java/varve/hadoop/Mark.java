package varve.hadoop;

import java.util.concurrent.ThreadLocalRandom;
import org.apache.hadoop.yarn.server.records.Version;

/**
 * What the version of a stored state says about a move. No ResourceManager starts on a state with a
 * foreign major version, whatever its store and its age. The minor version is the move's number, by
 * which a command knows the two ends of a move that was interrupted.
 */
enum Mark {
  /** No ResourceManager has started on this store. */
  NONE,
  OPEN,
  /** The source of a move. */
  CLOSED,
  /** The target of a move that has not ended. */
  UNFINISHED,
  FOREIGN;

  /** Of Varve's store, and of the three stores of Hadoop. */
  private static final int OPEN_MAJOR = 1;

  private static final int CLOSED_MAJOR = 99;
  private static final int UNFINISHED_MAJOR = 0;

  static Mark of(Version version) {
    if (version == null) {
      return NONE;
    }
    switch (version.getMajorVersion()) {
      case OPEN_MAJOR:
        return OPEN;
      case CLOSED_MAJOR:
        return CLOSED;
      case UNFINISHED_MAJOR:
        return UNFINISHED;
      default:
        return FOREIGN;
    }
  }

  static int newMove() {
    return ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
  }

  static Version closed(int move) {
    return Version.newInstance(CLOSED_MAJOR, move);
  }

  static Version unfinished(int move) {
    return Version.newInstance(UNFINISHED_MAJOR, move);
  }
}
