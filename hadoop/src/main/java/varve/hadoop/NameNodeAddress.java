package varve.hadoop;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.security.UserGroupInformation;

/**
 * One NameNode behind an hdfs:// address. As in store/http/hadoop_conf.cc, a host of the address is
 * a name service, the RPC address of a NameNode, or its web address.
 */
final class NameNodeAddress {
  private static final String RPC = "dfs.namenode.rpc-address";
  private static final String HTTP = "dfs.namenode.http-address";
  private static final String HTTPS = "dfs.namenode.https-address";
  private static final int RPC_PORT = 8020;
  private static final int HTTP_PORT = 9870;
  private static final int HTTPS_PORT = 9871;

  enum Kind {
    CONFIGURED,
    /** No key knows the host, so its port may be a web port. */
    UNKNOWN,
    /** Only Hadoop's client can find the NameNodes of this name service. */
    NAME_SERVICE
  }

  final Kind kind;
  final String rpc;

  /** Where its pages may be, such as http://HOST:PORT. The likely place comes first. */
  final List<String> origins = new ArrayList<>();

  private NameNodeAddress(Kind kind, String rpc) {
    this.kind = kind;
    this.rpc = rpc;
  }

  /** `hosts` has commas between them. Asks no server. */
  static List<NameNodeAddress> allOf(Configuration conf, String hosts) throws IOException {
    FileSystem.getFileSystemClass("hdfs", conf); // makes `conf` read hdfs-site.xml
    List<NameNodeAddress> all = new ArrayList<>();
    for (String host : hosts.split(",")) {
      List<NameNodeAddress> found = configured(conf, host);
      if (found.isEmpty()) {
        found = configured(filesIn(System.getenv("HADOOP_CONF_DIR")), host);
      }
      all.addAll(found.isEmpty() ? Collections.singleton(unknown(host)) : found);
    }
    return all;
  }

  /** The directory need not be on the class path. */
  private static Configuration filesIn(String directory) {
    Configuration files = new Configuration(false);
    for (String name : new String[] {"core-site.xml", "hdfs-site.xml"}) {
      if (directory != null && new File(directory, name).canRead()) {
        files.addResource(new Path(new File(directory, name).toURI()));
      }
    }
    return files;
  }

  private static List<NameNodeAddress> configured(Configuration conf, String host)
      throws IOException {
    List<NameNodeAddress> members = membersOf(conf, host);
    if (conf.get("dfs.client.failover.proxy.provider." + host) != null
        && (members.isEmpty() || needsHadoopsFailover(conf, host))) {
      return Collections.singletonList(new NameNodeAddress(Kind.NAME_SERVICE, host));
    }
    if (!members.isEmpty()) {
      return members;
    }
    List<NameNodeAddress> all = new ArrayList<>();
    addNode(conf, "", all);
    for (String service : conf.getTrimmedStrings("dfs.nameservices")) {
      all.addAll(membersOf(conf, service));
    }
    for (NameNodeAddress node : all) {
      if (node.rpc.equalsIgnoreCase(withPort(host, RPC_PORT))
          || node.origins.stream().anyMatch(web -> web.endsWith("//" + host))) {
        return Collections.singletonList(node);
      }
    }
    return Collections.emptyList();
  }

  /** The name service stands for what a DNS name gives, or the user has a token in its name. */
  private static boolean needsHadoopsFailover(Configuration conf, String service)
      throws IOException {
    return conf.getBoolean("dfs.client.failover.resolve-needed." + service, false)
        || UserGroupInformation.getCurrentUser().getTokens().stream()
            .anyMatch(token -> token.getService().toString().equals("ha-hdfs:" + service));
  }

  private static List<NameNodeAddress> membersOf(Configuration conf, String service) {
    List<NameNodeAddress> members = new ArrayList<>();
    for (String id : conf.getTrimmedStrings("dfs.ha.namenodes." + service)) {
      addNode(conf, "." + service + "." + id, members);
    }
    if (members.isEmpty()) {
      addNode(conf, "." + service, members);
    }
    return members;
  }

  private static void addNode(Configuration conf, String ending, List<NameNodeAddress> nodes) {
    String rpc = conf.getTrimmed(RPC + ending, "");
    String usual = conf.getTrimmed("fs.defaultFS", "");
    if (rpc.isEmpty() && ending.isEmpty() && usual.startsWith("hdfs://")) {
      rpc = usual.substring("hdfs://".length()).replaceFirst("/.*", "");
    }
    if (rpc.isEmpty()) {
      return;
    }
    NameNodeAddress node = new NameNodeAddress(Kind.CONFIGURED, withPort(rpc, RPC_PORT));
    node.origins.add("http://" + node.webAddress(conf, HTTP, ending, HTTP_PORT));
    node.origins.add(
        conf.getTrimmed("dfs.http.policy", "").equals("HTTPS_ONLY") ? 0 : 1,
        "https://" + node.webAddress(conf, HTTPS, ending, HTTPS_PORT));
    nodes.add(node);
  }

  /** It has the host of the RPC address, unless a key names another one. */
  private String webAddress(Configuration conf, String key, String ending, int port) {
    String web = conf.getTrimmed(key + ending, conf.getTrimmed(key, "0.0.0.0"));
    return withPort(web.replace("0.0.0.0", hostOf(rpc)), port);
  }

  private static NameNodeAddress unknown(String host) {
    NameNodeAddress node = new NameNodeAddress(Kind.UNKNOWN, host);
    node.origins.add("http://" + withPort(host, HTTP_PORT));
    node.origins.add("https://" + withPort(host, HTTPS_PORT));
    return node;
  }

  static String hostOf(String address) {
    return address.replaceFirst(":\\d+$", "");
  }

  private static String withPort(String host, int port) {
    return host.equals(hostOf(host)) ? host + ":" + port : host;
  }
}
