package varve.hadoop;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/** The yarn-site.xml of three ResourceManagers on this machine. */
final class Site {
  static final List<String> IDS = Arrays.asList("rm1", "rm2", "rm3");
  // Below the ports of outgoing connections, so a port is still free when its process is back.
  private static int nextPort = 10_000 + new Random().nextInt(20_000);

  private Site() {}

  static Configuration withVarve(Path directory) {
    Configuration site = common();
    site.set(YarnConfiguration.RM_STORE, VarveRMStateStore.class.getName());
    site.set("yarn.resourcemanager.ha.automatic-failover.embedded", "false");
    site.set("yarn.resourcemanager.ha.curator-leader-elector.enabled", "true");
    site.set(Settings.PREFIX + "elector", "lease");
    StringJoiner journal = new StringJoiner(",", "quorum://", "/yarn");
    for (String id : IDS) {
      String address = freeAddress();
      journal.add(address);
      site.set(Settings.PREFIX + "node.listen." + id, address);
      site.set(Settings.PREFIX + "node.directory." + id, directory + "/" + id + "-node");
      site.set(Settings.PREFIX + "image-directory." + id, directory + "/" + id + "-images");
    }
    site.set(Settings.PREFIX + "journal", journal.toString());
    return site;
  }

  static Configuration withZooKeeper() {
    return Tool.hadoopStore(common(), "zookeeper", freeAddress());
  }

  /** The site with Hadoop's defaults, as one ResourceManager sees it. */
  static Configuration of(Configuration site, String id) {
    Configuration conf = new YarnConfiguration();
    site.forEach(entry -> conf.set(entry.getKey(), entry.getValue()));
    conf.set(YarnConfiguration.RM_HA_ID, id);
    return conf;
  }

  static synchronized String freeAddress() {
    while (true) {
      try (ServerSocket free = new ServerSocket(nextPort++, 1, InetAddress.getLoopbackAddress())) {
        return "127.0.0.1:" + free.getLocalPort();
      } catch (IOException taken) {
        continue;
      }
    }
  }

  private static Configuration common() {
    Configuration site = new Configuration(false);
    site.set(YarnConfiguration.RECOVERY_ENABLED, "true");
    site.set(YarnConfiguration.RM_HA_ENABLED, "true");
    site.set(YarnConfiguration.RM_CLUSTER_ID, "demo");
    site.set(YarnConfiguration.RM_HA_IDS, String.join(",", IDS));
    site.set("yarn.scheduler.capacity.root.queues", "default");
    site.set("yarn.scheduler.capacity.root.default.capacity", "100");
    for (String id : IDS) {
      for (String key : YarnConfiguration.getServiceAddressConfKeys(site)) {
        site.set(key + "." + id, freeAddress());
      }
    }
    return site;
  }
}
