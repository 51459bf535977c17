package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.ConnectException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;

/** Hadoop's clients for ZooKeeper, with the cluster's login and with hosts of the caller. */
final class ZooKeepers {
  private static final int CONNECT_S = 10;

  private ZooKeepers() {}

  /** Up to Hadoop 3.4 the two keys are one. From 3.5 on, YARN's own key wins. */
  static Configuration at(Configuration site, String hosts) {
    Configuration conf = new Configuration(site);
    conf.set(CommonConfigurationKeys.ZK_ADDRESS, hosts);
    conf.set(YarnConfiguration.RM_ZK_ADDRESS, hosts);
    return conf;
  }

  /** The servers that YARN's own stores and electors use. Empty: the keys name none. */
  static String ofYarn(Configuration conf) {
    String common = conf.getTrimmed(CommonConfigurationKeys.ZK_ADDRESS, "");
    return conf.getTrimmed(YarnConfiguration.RM_ZK_ADDRESS, common);
  }

  /** All ensembles that the keys name. */
  static Set<String> named(Configuration conf) {
    Set<String> all = new LinkedHashSet<>();
    all.add(ofYarn(conf));
    all.add(conf.getTrimmed(CommonConfigurationKeys.ZK_ADDRESS, ""));
    Settings settings = new Settings(conf);
    for (String address : new String[] {settings.journal(), settings.arbiter()}) {
      Matcher hosts = Pattern.compile("zk://([^/]+)").matcher(address);
      if (hosts.lookingAt()) {
        all.add(hosts.group(1).replace(';', ',').replaceAll("\\s", ""));
      }
    }
    all.remove("");
    return all;
  }

  /** Does not wait. With HA, YARN would add a random login for the fencing of its own store. */
  static ZKCuratorManager start(Configuration conf) throws IOException {
    Configuration plain = new Configuration(conf);
    plain.setBoolean(YarnConfiguration.RM_HA_ENABLED, false);
    return new ResourceManager().createAndStartZKManager(plain);
  }

  /** For a command, which must not try for a quarter of an hour as a ResourceManager does. */
  static Configuration impatient(Configuration site, String hosts) {
    Configuration conf = at(site, hosts);
    conf.setInt(CommonConfigurationKeys.ZK_NUM_RETRIES, 3);
    return conf;
  }

  /** Closes the client when no server answers. */
  static ZKCuratorManager connected(ZKCuratorManager client, String hosts)
      throws IOException, InterruptedException {
    boolean isConnected = false;
    try {
      isConnected = client.getCurator().blockUntilConnected(CONNECT_S, SECONDS);
    } finally {
      if (!isConnected) {
        client.close();
      }
    }
    if (!isConnected) {
      throw new ConnectException("ZooKeeper at " + hosts + " is silent for " + CONNECT_S + " s");
    }
    return client;
  }

  static ZKCuratorManager connect(Configuration site, String hosts)
      throws IOException, InterruptedException {
    return connected(start(impatient(site, hosts)), hosts);
  }
}
