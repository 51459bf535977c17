package varve.hadoop;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.test.GenericTestUtils;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.rules.TemporaryFolder;
import org.slf4j.event.Level;

/** Journals and stores for one test, in a temporary directory. It closes them afterwards. */
public final class World extends TemporaryFolder {
  final List<Journal> nodes = new ArrayList<>();
  final List<ServerCnxnFactory> zooKeepers = new ArrayList<>();
  private final Deque<Closeable> opened = new ArrayDeque<>();

  /** A journal in a directory. */
  public Configuration file() throws IOException {
    return journal("file://" + newFolder() + "/journal");
  }

  /** A journal on three nodes, which run in this process. */
  public Configuration quorum() throws IOException {
    return journal(startNodes(site()).get(Settings.PREFIX + "journal"));
  }

  /** A journal on two nodes in this process, with a ZooKeeper as their arbiter. */
  public Configuration pair() throws Exception {
    return withoutHa(startNodes(site(SetUp.PAIR)));
  }

  /** A journal in a ZooKeeper. */
  public Configuration zk() throws Exception {
    return withoutHa(site(SetUp.ZK));
  }

  ResourceManager start(Configuration site, String id) {
    return start(new Soak.WithoutPages(), site, id);
  }

  ResourceManager start(ResourceManager rm, Configuration site, String id) {
    own(rm);
    rm.init(id.isEmpty() ? site : Site.of(site, id));
    rm.start();
    return rm;
  }

  List<ResourceManager> startAll(Configuration site) {
    return Site.ids(site).stream().map(id -> start(site, id)).collect(Collectors.toList());
  }

  VarveRMStateStore standby(Configuration conf) {
    VarveRMStateStore store = own(new VarveRMStateStore());
    store.init(conf);
    store.setRMDispatcher((Notices) event -> {});
    return store;
  }

  VarveRMStateStore active(Configuration conf) {
    VarveRMStateStore store = standby(conf);
    store.start();
    return store;
  }

  Configuration site() throws IOException {
    return small(Site.withVarve(SetUp.THREE, newFolder().toPath(), ""));
  }

  Configuration site(SetUp setUp) throws Exception {
    return small(Site.withVarve(setUp, newFolder().toPath(), zooKeeper()));
  }

  /** Starts the nodes of a site apart from its ResourceManagers. */
  Configuration startNodes(Configuration site) throws IOException {
    for (String id : Site.ids(site)) {
      nodes.add(own(new Journal(new Settings(Site.of(site, id)))));
      site.unset(Settings.PREFIX + "node.listen." + id);
    }
    return site;
  }

  /** Starts a ZooKeeper, and returns its address. */
  String zooKeeper() throws Exception {
    InetSocketAddress anyPort = new InetSocketAddress("127.0.0.1", 0);
    ServerCnxnFactory server = ServerCnxnFactory.createFactory(anyPort, 100);
    server.startup(new ZooKeeperServer(newFolder(), newFolder(), 2000));
    opened.push(server::shutdown);
    zooKeepers.add(server);
    return "127.0.0.1:" + server.getLocalPort();
  }

  static Configuration journal(String address) {
    Configuration conf = small(new YarnConfiguration());
    conf.set(YarnConfiguration.RECOVERY_ENABLED, "true");
    conf.set(YarnConfiguration.RM_STORE, VarveRMStateStore.class.getName());
    conf.set(Settings.PREFIX + "journal", address);
    conf.setBoolean(Settings.PREFIX + "create-if-missing", true);
    for (String key : YarnConfiguration.getServiceAddressConfKeys(conf)) {
      conf.set(key, "127.0.0.1:0");
    }
    return conf;
  }

  /** Runs an import or an export, and returns what it prints. */
  static String move(Configuration conf, String... words) throws Exception {
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    Migration.run(new MoveOrder(Arrays.asList(words)), conf, new PrintStream(said, true));
    return said.toString();
  }

  /** MockRM sets the level DEBUG, which is slow. */
  static void logLess() {
    GenericTestUtils.setRootLogLevel(Level.INFO);
  }

  static PrintStream silence() {
    return new PrintStream(new ByteArrayOutputStream());
  }

  public <T extends Closeable> T own(T closeable) {
    opened.push(closeable);
    return closeable;
  }

  @Override
  protected void after() {
    opened.forEach(IOUtils::closeStream);
    logLess();
    super.after();
  }

  private static Configuration withoutHa(Configuration site) {
    Configuration conf = journal(site.get(Settings.PREFIX + "journal"));
    conf.set(Settings.PREFIX + "arbiter", site.get(Settings.PREFIX + "arbiter", ""));
    site.getValByRegex("^hadoop\\.zk\\.").forEach(conf::set);
    return conf;
  }

  private static Configuration small(Configuration conf) {
    conf.setInt(Settings.PREFIX + "segment-bytes", 256 << 10);
    conf.setInt(Settings.PREFIX + "disk-reserve-bytes", 256 << 10);
    return conf;
  }
}
