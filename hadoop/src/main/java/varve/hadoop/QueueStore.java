package varve.hadoop;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.RMContextImpl;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.capacity.conf.YarnConfigurationStore;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.capacity.conf.YarnConfigurationStoreFactory;

/** One of Hadoop's stores for mutable queues. Hadoop's own classes read and write it. */
final class QueueStore {
  private static final String KIND = YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS;
  private static final String DIRECTORY = YarnConfiguration.SCHEDULER_CONFIGURATION_FS_PATH;
  private static final String DEFAULT_DIRECTORY = "file://${hadoop.tmp.dir}/yarn/system/schedconf";

  private final Configuration conf;
  private final String kind;

  /** `name` is "zk", "leveldb", or the address of a directory. */
  QueueStore(Configuration site, String name) {
    kind = name.equals("zk") || name.equals("leveldb") ? name : "fs";
    String hosts = ZooKeepers.ofYarn(site);
    conf = hosts.isEmpty() ? new Configuration(site) : ZooKeepers.impatient(site, hosts);
    conf.setBoolean(YarnConfiguration.RM_HA_ENABLED, false);
    conf.set(KIND, kind);
    if (kind.equals("fs")) {
      conf.set(DIRECTORY, name);
    }
  }

  static boolean isInJournal(Configuration conf) {
    return conf.getTrimmed(KIND, "").equals("fs")
        && conf.getTrimmed(DIRECTORY, "").startsWith("varve:");
  }

  /** The store that the keys name. Returns null when they name none of Hadoop's. */
  static QueueStore ofKeys(Configuration conf) {
    String kind = conf.getTrimmed(KIND, "");
    if (isInJournal(conf) || !kind.matches("zk|leveldb|fs")) {
      return null;
    }
    return new QueueStore(conf, kind.equals("fs") ? conf.get(DIRECTORY, DEFAULT_DIRECTORY) : kind);
  }

  /** Varve's keys have replaced those that chose the store. So this looks at each usual place. */
  static List<QueueStore> find(Configuration conf) throws Exception {
    List<QueueStore> found = new ArrayList<>();
    for (String name : new String[] {"zk", "leveldb", DEFAULT_DIRECTORY}) {
      QueueStore store = new QueueStore(conf, name);
      try {
        if (store.exists()) {
          found.add(store);
        }
      } catch (IOException e) {
        throw new IOException(
            "looking for mutable queues: " + e.getMessage() + "; or name their store with --queues",
            e);
      }
    }
    return found;
  }

  boolean exists() throws Exception {
    if (kind.equals("leveldb")) {
      return new File(place(), "yarn-conf-store/CURRENT").exists();
    }
    if (kind.equals("fs")) {
      Path files = new Path(place(), YarnConfiguration.CS_CONFIGURATION_FILE + "*");
      try (FileSystem system = FileSystem.newInstance(files.toUri(), conf)) {
        FileStatus[] found = system.globStatus(files, file -> !file.getName().endsWith(".tmp"));
        return found != null && found.length > 0;
      }
    }
    if (ZooKeepers.ofYarn(conf).isEmpty()) {
      return false;
    }
    ZKCuratorManager client = ZooKeepers.connect(conf, ZooKeepers.ofYarn(conf));
    try {
      return client.exists(place() + "/CONF_STORE");
    } finally {
      client.close();
    }
  }

  /** Precondition: it exists. */
  Queues read() throws Exception {
    return readOrBeginWith(new Configuration(false));
  }

  /** Replaces all that the store has, and reads it back. */
  void write(Queues queues) throws Exception {
    if (exists()) {
      YarnConfigurationStore old = open(new Configuration(false));
      try {
        old.format();
      } finally {
        old.close();
      }
    }
    readOrBeginWith(queues.toConfiguration());
    if (!read().hasKeysOf(queues)) {
      throw new IOException("reading the copy back: the queues in " + this + " differ");
    }
  }

  /** Whether each machine has its own. */
  boolean isLocal() {
    return kind.equals("leveldb")
        || (kind.equals("fs") && LocalStores.isLocal(conf, new Path(place())));
  }

  String place() {
    if (kind.equals("zk")) {
      return conf.get(
          YarnConfiguration.RM_SCHEDCONF_STORE_ZK_PARENT_PATH,
          YarnConfiguration.DEFAULT_RM_SCHEDCONF_STORE_ZK_PARENT_PATH);
    }
    return conf.get(kind.equals("fs") ? DIRECTORY : YarnConfiguration.RM_SCHEDCONF_STORE_PATH, "");
  }

  /** What a ResourceManager needs to use this store. */
  String keys() {
    return KIND + "=" + kind + (kind.equals("fs") ? " and " + DIRECTORY + "=" + place() : "");
  }

  @Override
  public String toString() {
    return "the scheduler's store " + kind + " at " + place();
  }

  private Queues readOrBeginWith(Configuration first) throws Exception {
    YarnConfigurationStore store = open(first);
    try {
      Configuration found = store.retrieve();
      if (found == null) {
        throw new IOException("reading " + this + " has failed");
      }
      return new Queues(found);
    } finally {
      store.close();
    }
  }

  private YarnConfigurationStore open(Configuration first) throws Exception {
    RMContextImpl context = new RMContextImpl();
    context.setResourceManager(new ResourceManager());
    YarnConfigurationStore store = YarnConfigurationStoreFactory.getStore(conf);
    try {
      store.initialize(conf, first, context);
      return store;
    } catch (Exception e) {
      store.close();
      throw e;
    }
  }
}
