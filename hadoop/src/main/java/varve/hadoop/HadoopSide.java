package varve.hadoop;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.records.impl.pb.VersionPBImpl;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStoreFactory;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.zookeeper.KeeperException;

/**
 * A store of Hadoop as one end of a move. Hadoop's own class reads and writes the records. It has
 * no method that sets another version, or that keeps the version when it deletes the rest: the
 * subclasses do that.
 */
abstract class HadoopSide implements Side {
  static final String VERSION_NODE = "RMVersionNode";

  /** As in the options: "zookeeper", "leveldb" or "fs". */
  final String kind;

  final String place;
  final Configuration conf;
  private RMStateStore store;

  HadoopSide(String kind, String place, Configuration conf) {
    this.kind = kind;
    this.place = place;
    this.conf = conf;
  }

  static HadoopSide of(Configuration site, String kind, String place) {
    Configuration conf = Tool.hadoopStore(site, kind, place);
    switch (kind) {
      case "zookeeper":
        return new ZooKeeperSide(place, conf);
      case "leveldb":
        return new LevelDbSide(place, conf);
      default:
        return new FileSystemSide(place, conf);
    }
  }

  abstract boolean exists() throws Exception;

  /** Returns the ResourceManager that the store needs; null: it needs none. */
  ResourceManager owner() throws Exception {
    return null;
  }

  /** Lets a new store read, without the changes that its start would make. */
  abstract void prepareToRead(RMStateStore fresh) throws Exception;

  abstract void writeVersion(byte[] bytes) throws Exception;

  /** A ZooKeeper that is gone must not block a move that needs none. */
  @Override
  public final void checkUnused() throws Exception {
    try {
      Managers.checkNobodyIsElected(conf);
    } catch (ConnectException e) {
      if (kind.equals("zookeeper")) {
        throw e;
      }
      Journal.LOG.warn("YARN's election is not checked: {}", e.getMessage());
    }
  }

  @Override
  public final Version version() throws Exception {
    return isReadable() ? VarveStateAccess.storedVersion(store) : null;
  }

  @Override
  public final RMState state() throws Exception {
    try {
      return isReadable() ? store.loadState() : new RMState();
    } catch (KeeperException.NoNodeException | FileNotFoundException missing) {
      if (version() != null) {
        throw missing;
      }
      return new RMState(); // Its first start has ended before it had made all folders.
    }
  }

  @Override
  public final RMStateStore take() throws Exception {
    return start(conf);
  }

  @Override
  public final void setVersion(Version version) throws Exception {
    writeVersion(((VersionPBImpl) version).getProto().toByteArray());
  }

  /** No store has a method for it. In a range of one, an increment stores the base. */
  @Override
  public final void setEpoch(long epoch) throws Exception {
    Configuration pinned = new Configuration(conf);
    pinned.setLong(YarnConfiguration.RM_EPOCH, epoch);
    pinned.setLong(YarnConfiguration.RM_EPOCH_RANGE, 1);
    start(pinned).getAndIncrementEpoch();
  }

  @Override
  public void close() throws IOException {
    closeStore();
  }

  /** `direction` is "from" or "to". */
  final String option(String direction) {
    return "--" + direction + "-" + kind + " " + place;
  }

  final RMStateStore store() {
    return store;
  }

  private boolean isReadable() throws Exception {
    if (store == null && exists()) {
      store = newStore(conf);
      prepareToRead(store);
    }
    return store != null;
  }

  private RMStateStore start(Configuration keys) throws Exception {
    closeStore();
    store = newStore(keys);
    store.start();
    return store;
  }

  /** Returns a store that is initialized, and not started. */
  private RMStateStore newStore(Configuration keys) throws Exception {
    RMStateStore fresh = RMStateStoreFactory.getStore(keys);
    fresh.setResourceManager(owner());
    fresh.init(keys);
    return fresh;
  }

  private void closeStore() throws IOException {
    RMStateStore open = store;
    store = null;
    if (open != null) {
      open.close();
    }
  }
}
