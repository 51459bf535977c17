package varve.hadoop;

import java.io.Closeable;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;

/**
 * One end of a move: the journal, or a store of Hadoop. Until take() nothing is made or changed,
 * and nobody is fenced. toString() names the place. One thread at a time may use it.
 */
interface Side extends Closeable {
  /** Fails while a ResourceManager uses the store, as far as the store can tell. */
  void checkUnused() throws Exception;

  /** Returns null when the place has no store, or the store has no version. */
  Version version() throws Exception;

  /** Empty when the place has no store. */
  RMState state() throws Exception;

  /** Opens the store anew as its writer, and makes it if it is missing. The calls below need it. */
  RMStateStore take() throws Exception;

  /** It is durable on return. No crash leaves the store without a version. */
  void setVersion(Version version) throws Exception;

  /** Removes all records, and keeps the version all the time. Call take() again to write. */
  void clear() throws Exception;

  /** The next ResourceManager gets this epoch. An earlier result of take() is closed. */
  void setEpoch(long epoch) throws Exception;
}
