package varve.hadoop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.net.NetUtils;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.HAUtil;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;

/** Finds ResourceManagers that run, whatever their store is. It does not disturb them. */
final class Managers {
  private static final int CONNECT_MS = 2000;

  /** ZooKeeper ends a session up to one tick late. */
  private static final long TICK_MS = 3000;

  private Managers() {}

  /** A standby counts too: it may be elected at any time. So does a process that is frozen. */
  static void checkNoneListens(Configuration conf) throws IOException {
    boolean hasHa = HAUtil.isHAEnabled(conf);
    Collection<String> ids = hasHa ? HAUtil.getRMHAIds(conf) : Collections.singleton("");
    for (String id : ids) {
      InetSocketAddress address = adminAddress(conf, id);
      if (address != null && listens(address)) {
        throw new IOException(
            String.format(
                "the ResourceManager %sruns at %s:%d: first stop all ResourceManagers",
                hasHa ? id + " " : "", address.getHostString(), address.getPort()));
      }
    }
  }

  /** Both electors of YARN keep ephemeral nodes. Those of a killed process stay for a session. */
  static void checkNobodyIsElected(Configuration conf) throws Exception {
    String hosts = ZooKeepers.ofYarn(conf);
    String cluster = conf.getTrimmed(YarnConfiguration.RM_CLUSTER_ID, "");
    if (hosts.isEmpty() || cluster.isEmpty()) {
      return;
    }
    String base =
        conf.get(
            YarnConfiguration.AUTO_FAILOVER_ZK_BASE_PATH,
            YarnConfiguration.DEFAULT_AUTO_FAILOVER_ZK_BASE_PATH);
    String election = base + "/" + cluster;
    long sessionMs =
        conf.getLong(
            CommonConfigurationKeys.ZK_TIMEOUT_MS, CommonConfigurationKeys.ZK_TIMEOUT_MS_DEFAULT);
    ZKCuratorManager client = ZooKeepers.connect(conf, hosts);
    try {
      long end = System.nanoTime() + MILLISECONDS.toNanos(sessionMs + TICK_MS);
      for (; hasCandidate(client, election); Thread.sleep(200)) {
        if (System.nanoTime() - end > 0) {
          throw new IOException(
              String.format(
                  "a ResourceManager takes part in the election at %s%s: first stop all"
                      + " ResourceManagers",
                  hosts, election));
        }
      }
    } finally {
      client.close();
    }
  }

  /** Returns null when the keys name no fixed port for that ResourceManager. */
  private static InetSocketAddress adminAddress(Configuration conf, String id) {
    String suffix = id.isEmpty() ? "" : "." + id;
    String host = conf.getTrimmed(YarnConfiguration.RM_HOSTNAME + suffix);
    String text = conf.getTrimmed(YarnConfiguration.RM_ADMIN_ADDRESS + suffix, host);
    if (text == null) {
      return null;
    }
    InetSocketAddress address =
        NetUtils.createSocketAddr(text, YarnConfiguration.DEFAULT_RM_ADMIN_PORT);
    return address.getPort() == 0 ? null : address;
  }

  private static boolean listens(InetSocketAddress address) {
    try (Socket socket = new Socket()) {
      socket.connect(address, CONNECT_MS);
      return true;
    } catch (IOException e) {
      Journal.LOG.debug("No ResourceManager answers at {}: {}", address, e.toString());
      return false;
    }
  }

  private static boolean hasCandidate(ZKCuratorManager client, String election) throws Exception {
    List<String> names;
    try {
      names = client.getChildren(election);
    } catch (KeeperException.NoNodeException neverElected) {
      return false;
    }
    for (String name : names) {
      Stat node = client.getCurator().checkExists().forPath(election + "/" + name);
      if (node != null && node.getEphemeralOwner() != 0) {
        return true;
      }
    }
    return false;
  }
}
