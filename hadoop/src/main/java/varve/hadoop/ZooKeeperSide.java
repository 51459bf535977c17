package varve.hadoop;

import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.ZKRMStateStore;

/** ZKRMStateStore as one end of a move. Its start fences a ResourceManager that uses it. */
final class ZooKeeperSide extends HadoopSide {
  private final String root;
  private ZKCuratorManager client;

  /** The store takes its client from here, and the password with which it fences the others. */
  private final ResourceManager owner =
      new ResourceManager() {
        @Override
        public ZKCuratorManager getZKManager() {
          return client;
        }
      };

  ZooKeeperSide(String hosts, Configuration conf) {
    super("zookeeper", hosts, ZooKeepers.impatient(conf, hosts));
    String parent =
        conf.get(
            YarnConfiguration.ZK_RM_STATE_STORE_PARENT_PATH,
            YarnConfiguration.DEFAULT_ZK_RM_STATE_STORE_PARENT_PATH);
    root = parent + "/" + ZKRMStateStore.ROOT_ZNODE_NAME;
  }

  @Override
  boolean exists() throws Exception {
    return client().exists(root);
  }

  @Override
  ResourceManager owner() throws IOException, InterruptedException {
    client();
    return owner;
  }

  @Override
  void prepareToRead(RMStateStore fresh) {}

  @Override
  void writeVersion(byte[] bytes) throws Exception {
    String path = root + "/" + VERSION_NODE;
    if (client.exists(path)) {
      client.setData(path, bytes, -1);
    } else {
      client.getCurator().create().withACL(ZKCuratorManager.getZKAcls(conf)).forPath(path, bytes);
    }
  }

  @Override
  public void clear() throws Exception {
    for (String name : client.getChildren(root)) {
      if (!name.equals(VERSION_NODE)) {
        client.delete(root + "/" + name);
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      super.close();
    } finally {
      if (client != null) {
        client.close();
      }
    }
  }

  @Override
  public String toString() {
    return "ZKRMStateStore at " + place + root;
  }

  private ZKCuratorManager client() throws IOException, InterruptedException {
    if (client == null) {
      client = ZooKeepers.connected(owner.createAndStartZKManager(conf), place);
    }
    return client;
  }
}
