package varve.hadoop;

import java.io.Closeable;
import java.util.Collections;
import java.util.List;

/**
 * The five calls of varve/store.h, which has their contract. Any thread may call them.
 *
 * <p>A VarveException gives its code to Varve. Any other exception means that the call may take
 * effect now, later or never.
 */
interface PassiveStore extends Closeable {
  /** As varve::StoreRead. */
  enum Read {
    ANY,
    DURABLE,
    FRESH
  }

  void create(String name, byte[] bytes) throws Exception;

  void overwrite(String name, byte[] bytes) throws Exception;

  byte[] get(String name, Read read) throws Exception;

  /** All names in the folder, in any order. */
  List<String> list(String folder) throws Exception;

  void remove(String name) throws Exception;

  /** Runs `wake` when the object may exist or the connection has ended, perhaps more than once. */
  default void watch(String name, Runnable wake) throws Exception {}

  /** Rises when a connection has broken, and before a create() on the next one returns. */
  default long reconnects() {
    return 0;
  }

  /** Later calls should use a new connection. Calls under way go on. It must not block. */
  default void reroute() {}

  /** What can lose a journal here: one line each, with the remedy. It must not block. */
  default List<String> problems() {
    return Collections.emptyList();
  }

  /** The layouts and settings with which one silent server stalls a journal, in the same form. */
  default List<String> stallRisks() throws Exception {
    return Collections.emptyList();
  }
}
