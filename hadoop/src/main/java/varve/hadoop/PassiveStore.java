package varve.hadoop;

import java.io.Closeable;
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

  /** Only a hint: runs `wake` when the object may exist, perhaps more than once. */
  default void watch(String name, Runnable wake) throws Exception {}

  /** Rises when a connection has broken, and before a create() on the next one returns. */
  default long reconnects() {
    return 0;
  }
}
