package varve.hadoop;

import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/**
 * Finds out from the keys whether Hadoop's clients would carry a store's login and objects over the
 * network in clear text. It asks no server, because the first request would carry the login.
 */
final class ClearText {
  private static final String OR_OPEN = ", or add open=yes to the address";

  private ClearText() {}

  /** The reason to refuse an address without open=yes. `hosts` has commas between them. */
  static Optional<String> objection(Configuration conf, String scheme, String hosts)
      throws IOException {
    if (scheme.equals("zk")) {
      boolean isLocal = Arrays.stream(hosts.split(",")).allMatch(ClearText::isLoopback);
      return isLocal || hasZooKeeperTls(conf)
          ? Optional.empty()
          : Optional.of(
              "the login and the objects would cross the network in clear text; turn on TLS for"
                  + " Hadoop's ZooKeeper client"
                  + OR_OPEN);
    }
    boolean isLocal =
        NameNodeAddress.allOf(conf, hosts).stream().allMatch(node -> isLoopback(node.rpc));
    return isLocal || encryptsHdfs(conf)
        ? Optional.empty()
        : Optional.of(
            "the objects would cross the network in clear text; use Kerberos, with privacy in"
                + " hadoop.rpc.protection and dfs.data.transfer.protection"
                + OR_OPEN);
  }

  /** As base/loopback.h. `server` is HOST or HOST:PORT. */
  private static boolean isLoopback(String server) {
    String host = server.trim().toLowerCase(Locale.ROOT).replaceFirst(":\\d+$", "");
    return host.matches("127(\\.\\d{1,3}){3}|\\[(::|(0{1,4}:){7})0{0,3}1]|(.*\\.)?localhost\\.?");
  }

  private static boolean hasZooKeeperTls(Configuration conf) {
    if (Boolean.getBoolean("zookeeper.client.secure")) {
      return true;
    }
    try {
      Object key = YarnConfiguration.class.getField("RM_ZK_CLIENT_SSL_ENABLED").get(null);
      return conf.getBoolean(key.toString(), false);
    } catch (ReflectiveOperationException e) {
      return false; // before 3.4, Hadoop ignores that key
    }
  }

  /** Without Kerberos, Hadoop ignores the protection of RPC. The bytes of a file bypass RPC. */
  private static boolean encryptsHdfs(Configuration conf) {
    return is(conf, CommonConfigurationKeys.HADOOP_SECURITY_AUTHENTICATION, "kerberos")
        && is(conf, CommonConfigurationKeys.HADOOP_RPC_PROTECTION, "privacy")
        && (is(conf, "dfs.data.transfer.protection", "privacy")
            || is(conf, "dfs.encrypt.data.transfer", "true"));
  }

  private static boolean is(Configuration conf, String key, String value) {
    return conf.getTrimmed(key, "").equalsIgnoreCase(value);
  }
}
