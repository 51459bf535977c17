package varve.hadoop;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/** The guide's yarn-site.xml for one machine: only hosts, ports and directories differ. */
final class Site {
  private static final String VARVE = Settings.PREFIX;
  private static final List<String> TLS_KEYS =
      Arrays.asList("tls.certificate", "tls.key", "tls.authorities");
  // Below the ports of outgoing connections, so a port is still free when its process is back.
  private static int nextPort = 10_000 + new Random().nextInt(20_000);

  private Site() {}

  /** Without TLS, until secure(). `zooKeeper` counts only in a set-up that has one. */
  static Configuration withVarve(SetUp setUp, Path directory, String zooKeeper) throws IOException {
    Configuration site = onLoopback(setUp.keys());
    if (site.get(CommonConfigurationKeys.ZK_ADDRESS) != null) {
      site.set(CommonConfigurationKeys.ZK_ADDRESS, zooKeeper);
      Path login = directory.resolve("zk-auth");
      Files.write(login, Collections.singleton("digest:yarn:SECRET"));
      replace(site, CommonConfigurationKeys.ZK_AUTH, "/etc/varve/zk-auth", login.toString());
    }
    boolean hasNodes = site.get(VARVE + "node.listen") != null;
    for (String id : ids(site)) {
      site.set(VARVE + "image-directory." + id, directory + "/" + id + "-images");
      if (hasNodes) {
        String address = freeAddress();
        site.set(VARVE + "node.listen." + id, address);
        site.set(VARVE + "node.directory." + id, directory + "/" + id + "-node");
        replace(site, VARVE + "journal", id + ".example.com:8485", address);
      }
    }
    for (String key : Arrays.asList("image-directory", "node.listen", "node.directory")) {
      site.unset(VARVE + key);
    }
    site.unset(VARVE + "node.clients");
    site.setBoolean(VARVE + "create-if-missing", true); // in place of the guide's `journal format`
    TLS_KEYS.forEach(key -> site.unset(VARVE + key));
    return site;
  }

  /** Gives the nodes the guide's keys for TLS, and certificates that the jar's tool makes. */
  static void secure(Configuration site, Path directory) throws Exception {
    Configuration guide = Guide.keys("Embedded nodes");
    List<String> init = new ArrayList<>(Arrays.asList("cluster", "init", "--dir", "" + directory));
    String hosts = guide.get(VARVE + "node.clients").replace(".example.com", ".localhost");
    site.set(VARVE + "node.clients", hosts);
    Collections.addAll(init, hosts.split(","));
    for (String id : ids(site)) {
      String host = id + ".localhost";
      String listen = site.get(VARVE + "node.listen." + id);
      replace(site, VARVE + "journal", listen, listen.replace("127.0.0.1", host));
      for (String key : TLS_KEYS) {
        String file = guide.get(VARVE + key).replace("/etc/varve", directory + "/" + host);
        site.set(VARVE + key + "." + id, file);
      }
    }
    ToolRun.of(new Configuration(false), init.toArray(new String[0])).check();
  }

  /** The same ResourceManagers with ZKRMStateStore and YARN's own elector. */
  static Configuration withZooKeeper(SetUp setUp, String zooKeeper) {
    Configuration site = onLoopback(setUp.keys());
    site.unset(CommonConfigurationKeys.ZK_AUTH);
    site.unset(CommonConfigurationKeys.ZK_ACL);
    return onZooKeepersStore(site, zooKeeper);
  }

  /** The keys of before a move: the site with its login for ZooKeeper, and without Varve. */
  static Configuration onZooKeepersStore(Configuration varve, String zooKeeper) {
    Configuration site = new Configuration(false);
    for (Map.Entry<String, String> entry : varve) {
      if (!entry.getKey().matches(".*(varve|automatic-failover|curator).*")) {
        site.set(entry.getKey(), entry.getValue());
      }
    }
    return Tool.hadoopStore(site, "zookeeper", zooKeeper);
  }

  static List<String> ids(Configuration site) {
    return Arrays.asList(site.getTrimmedStrings(YarnConfiguration.RM_HA_IDS));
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

  private static Configuration onLoopback(Configuration site) {
    site.set("yarn.scheduler.capacity.root.queues", "default");
    site.set("yarn.scheduler.capacity.root.default.capacity", "100");
    for (String id : ids(site)) {
      site.set(YarnConfiguration.RM_HOSTNAME + "." + id, "127.0.0.1");
      for (String key : YarnConfiguration.getServiceAddressConfKeys(site)) {
        site.set(key + "." + id, freeAddress());
      }
    }
    return site;
  }

  private static void replace(Configuration site, String key, String old, String fresh) {
    site.set(key, site.getRaw(key).replace(old, fresh));
  }
}
