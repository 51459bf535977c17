package varve.hadoop;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.security.UserGroupInformation;
import org.slf4j.LoggerFactory;

/**
 * One NameNode behind an hdfs:// address. As in store/http/hadoop_conf.cc, a host of the address is
 * a name service, the RPC address of a NameNode, or its web address.
 */
final class NameNodeAddress {
  private static final String RPC = "dfs.namenode.rpc-address";
  private static final String HTTP = "dfs.namenode.http-address";
  private static final String HTTPS = "dfs.namenode.https-address";
  private static final String MEMBERS = "dfs.ha.namenodes.";
  private static final String PROVIDER = "dfs.client.failover.proxy.provider.";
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

  /** The origins for which this NameNode has no key of its own. */
  private final List<String> guesses = new ArrayList<>();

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

  /** The directory need not be on the class path. The order of the files is Hadoop's. */
  static Configuration filesIn(String directory) throws VarveException {
    Configuration files = new Configuration(false);
    if (directory != null) {
      addFile(files, new File(directory, "core-site.xml"));
      files.addResource("hdfs-default.xml");
      addFile(files, new File(directory, "hdfs-site.xml"));
    }
    return files;
  }

  private static void addFile(Configuration files, File file) throws VarveException {
    if (file.exists() && !file.canRead()) {
      LoggerFactory.getLogger(NameNodeAddress.class).warn("Leaving out {}: it is unreadable", file);
      return;
    }
    try {
      files.addResource(new Path(file.toURI()));
      files.size(); // reads the file
    } catch (RuntimeException e) {
      throw new VarveException("invalid_argument", "reading " + file + ": " + e.getMessage());
    }
  }

  private static List<NameNodeAddress> configured(Configuration conf, String host)
      throws IOException {
    String service = serviceIn(conf, host);
    List<NameNodeAddress> members = membersOf(conf, service);
    if (conf.get(PROVIDER + service) != null
        && (members.isEmpty() || needsHadoopsFailover(conf, service))) {
      return Collections.singletonList(new NameNodeAddress(Kind.NAME_SERVICE, service));
    }
    List<NameNodeAddress> all = allNodes(conf);
    if (!members.isEmpty()) {
      members.forEach(member -> member.dropGuessesThatMeet(all));
      return members;
    }
    for (NameNodeAddress node : allNodes(conf)) {
      node.dropGuessesThatMeet(all);
      if (node.rpc.equalsIgnoreCase(withPort(host, RPC_PORT))
          || node.origins.stream().anyMatch(web -> web.endsWith("//" + host))) {
        return Collections.singletonList(node);
      }
    }
    return Collections.emptyList();
  }

  /** Hadoop allows the usual port behind a name service with a failover. */
  private static String serviceIn(Configuration conf, String host) {
    String name = hostOf(host);
    return host.equals(name + ":" + RPC_PORT) && conf.get(PROVIDER + name) != null ? name : host;
  }

  /** The name service stands for what a DNS name gives, or the user has a token in its name. */
  private static boolean needsHadoopsFailover(Configuration conf, String service)
      throws IOException {
    return conf.getBoolean("dfs.client.failover.resolve-needed." + service, false)
        || UserGroupInformation.getCurrentUser().getTokens().stream()
            .anyMatch(token -> token.getService().toString().equals("ha-hdfs:" + service));
  }

  private static List<NameNodeAddress> membersOf(Configuration conf, String service) {
    List<String> endings = new ArrayList<>();
    for (String id : new LinkedHashSet<>(conf.getTrimmedStringCollection(MEMBERS + service))) {
      endings.add("." + service + "." + id);
    }
    List<NameNodeAddress> members = new ArrayList<>();
    for (String ending : endings.isEmpty() ? Collections.singleton("." + service) : endings) {
      String rpc = addressIn(conf, RPC + ending);
      if (!rpc.isEmpty()) {
        members.add(withOrigins(conf, rpc, ending, "." + service));
      }
    }
    return members;
  }

  private static List<NameNodeAddress> allNodes(Configuration conf) {
    List<NameNodeAddress> all = new ArrayList<>();
    for (String service : conf.getTrimmedStrings("dfs.nameservices")) {
      all.addAll(membersOf(conf, service));
    }
    String own = ""; // the keys without an ending belong to the first of these two
    for (String rpc : new String[] {addressIn(conf, RPC), defaultNameNode(conf)}) {
      if (!rpc.isEmpty()) {
        NameNodeAddress node = withOrigins(conf, rpc, own, "");
        own = null;
        if (all.stream().noneMatch(other -> other.rpc.equalsIgnoreCase(node.rpc))) {
          all.add(node);
        }
      }
    }
    return all;
  }

  /** Empty: the default file system is a name service, or is not HDFS. */
  private static String defaultNameNode(Configuration conf) {
    String value = conf.getTrimmed("fs.defaultFS", "").toLowerCase(Locale.ROOT);
    // Early versions of Hadoop had no scheme there.
    boolean isHdfs = value.startsWith("hdfs://") || !(value.contains("/") || value.equals("local"));
    String host = addressIn(conf, "fs.defaultFS");
    return isHdfs && membersOf(conf, serviceIn(conf, host)).isEmpty() ? host : "";
  }

  /** `own` is the ending of this NameNode's keys, or null. `shared` is that of its name service. */
  private static NameNodeAddress withOrigins(
      Configuration conf, String rpc, String own, String shared) {
    NameNodeAddress node = new NameNodeAddress(Kind.CONFIGURED, withPort(rpc, RPC_PORT));
    node.addOrigin(conf, false, own, shared);
    node.addOrigin(conf, true, own, shared);
    if (conf.getTrimmed("dfs.http.policy", "").equalsIgnoreCase("HTTPS_ONLY")) {
      Collections.reverse(node.origins);
    }
    return node;
  }

  /** A key that is not its own may be that of another NameNode, and so gives only the port. */
  private void addOrigin(Configuration conf, boolean tls, String own, String shared) {
    String key = tls ? HTTPS : HTTP;
    String web = own == null ? "" : addressIn(conf, key + own);
    boolean isGuess = web.isEmpty();
    if (isGuess) {
      String other = addressIn(conf, key + shared);
      web = hostOf(rpc) + portOf(other.isEmpty() ? addressIn(conf, key) : other);
    }
    String origin =
        (tls ? "https://" : "http://")
            + withPort(withoutWildcard(web, rpc), tls ? HTTPS_PORT : HTTP_PORT);
    origins.add(origin);
    if (isGuess) {
      guesses.add(origin);
    }
  }

  /** Two NameNodes on one host have different RPC ports, and must have different web ports. */
  private void dropGuessesThatMeet(List<NameNodeAddress> all) {
    for (NameNodeAddress other : all) {
      if (!portOf(other.rpc).equals(portOf(rpc))) {
        origins.removeIf(origin -> guesses.contains(origin) && other.origins.contains(origin));
      }
    }
  }

  /** HOST or HOST:PORT, also where the key has a URI. Empty: the key is not set. */
  private static String addressIn(Configuration conf, String key) {
    return conf.getTrimmed(key, "").replaceFirst("^\\w+://", "").replaceFirst("/.*", "");
  }

  private static NameNodeAddress unknown(String host) {
    NameNodeAddress node = new NameNodeAddress(Kind.UNKNOWN, host);
    node.origins.add("http://" + withPort(host, HTTP_PORT));
    node.origins.add("https://" + withPort(host, HTTPS_PORT));
    return node;
  }

  /** A server that listens on all its addresses gets the host of `known`. */
  static String withoutWildcard(String address, String known) {
    return hostOf(address).matches("[0.:\\[\\]]+") ? hostOf(known) + portOf(address) : address;
  }

  private static String hostOf(String address) {
    return address.replaceFirst(":\\d+$", "");
  }

  /** With its colon. Empty: the address has none. */
  private static String portOf(String address) {
    return address.substring(hostOf(address).length());
  }

  private static String withPort(String host, int port) {
    return host.equals(hostOf(host)) ? host + ":" + port : host;
  }
}
