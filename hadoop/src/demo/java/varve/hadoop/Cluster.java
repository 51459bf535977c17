package varve.hadoop;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.util.StringUtils;
import org.apache.hadoop.util.VersionInfo;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.zookeeper.server.ZooKeeperServerMain;

/** The processes of the ResourceManagers, of ZooKeeper if the site uses it, and of others. */
final class Cluster implements AutoCloseable {
  interface StoreUser<T> {
    T use(RMStateStore store) throws Exception;
  }

  final Configuration site;
  final SetUp setUp;
  final boolean usesVarve;
  final List<String> ids;
  final List<String> zooKeeperOptions = new ArrayList<>();
  final List<String> zooKeeperSettings = new ArrayList<>();
  final List<String> jvmOptions = new ArrayList<>();
  Class<?> program = ResourceManager.class;
  final Path directory;
  private final Map<String, Process> processes = new ConcurrentHashMap<>();

  /** Without Varve only the number of ResourceManagers follows the set-up. */
  Cluster(Path parent, SetUp setUp, boolean usesVarve, int completedMax) throws Exception {
    this.setUp = setUp;
    this.usesVarve = usesVarve;
    directory = Files.createDirectory(parent.resolve(usesVarve ? "" + setUp : "ZKRMStateStore"));
    site =
        usesVarve
            ? Site.withVarve(setUp, directory, Site.freeAddress())
            : Site.withZooKeeper(setUp, Site.freeAddress());
    ids = Site.ids(site);
    if (hasNodes()) {
      Site.secure(site, directory.resolve("certificates"));
    }
    site.setInt(YarnConfiguration.RM_MAX_COMPLETED_APPLICATIONS, completedMax);
    if (!System.getProperty("java.specification.version").equals("1.8")) {
      jvmOptions.add("--add-opens=java.base/java.lang=ALL-UNNAMED");
    }
    jvmOptions.addAll(StringUtils.getStringCollection(System.getenv("RM_OPTIONS"), " "));
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
  }

  boolean hasNodes() {
    return usesVarve && setUp != SetUp.ZK;
  }

  String description() {
    return String.format(
        "%d ResourceManagers of Hadoop %s on %s",
        ids.size(), VersionInfo.getVersion(), usesVarve ? setUp.description : "ZKRMStateStore");
  }

  /** Opens the store in this process, before the ResourceManagers run. */
  <T> T withStore(StoreUser<T> user) throws Exception {
    startNodes();
    Configuration conf = Site.of(site, "rm1");
    conf.setBoolean(YarnConfiguration.RM_HA_ENABLED, false);
    try (OpenStore open = new OpenStore(conf)) {
      return user.use(open.store);
    } finally {
      nodes().forEach(this::kill);
    }
  }

  /** Runs the embedded nodes without their ResourceManagers. */
  void startNodes() throws Exception {
    prepare(site);
    for (String id : nodes()) {
      launch(id, Tool.class.getName(), "-D" + YarnConfiguration.RM_HA_ID + "=" + id, "node");
    }
    for (String id : nodes()) {
      awaitPort(id, Settings.PREFIX + "node.listen." + id);
    }
  }

  void stopNodes() throws IOException {
    for (String id : nodes()) {
      stop(id);
    }
  }

  /** Runs `yarn varve.hadoop.Tool` on the machine of rm1, and prints what it says. */
  void runTool(String... words) throws Exception {
    List<String> command = new ArrayList<>(Arrays.asList("-Dlevel=FATAL", Tool.class.getName()));
    command.add("-D" + YarnConfiguration.RM_HA_ID + "=rm1");
    Collections.addAll(command, words);
    System.out.println("$ yarn varve.hadoop.Tool " + String.join(" ", words));
    launch(words[0], command.toArray(new String[0]));
    int status = processes.get(words[0]).waitFor();
    Files.readAllLines(log(words[0])).forEach(System.out::println);
    if (status != 0) {
      throw new IllegalStateException("the " + words[0] + " has ended with " + status);
    }
  }

  void startAll() throws Exception {
    startAll(site);
  }

  /** `keys` must have the addresses of the site. */
  void startAll(Configuration keys) throws Exception {
    prepare(keys);
    for (String id : ids) {
      start(id);
    }
    for (String id : ids) {
      awaitStart(id);
    }
  }

  void start(String id) throws Exception {
    if (processes.containsKey(id)) {
      processes.get(id).waitFor();
    }
    launch(id, program.getName(), "-D" + YarnConfiguration.RM_HA_ID + "=" + id);
  }

  void awaitStart(String id) throws Exception {
    awaitPort(id, YarnConfiguration.RM_ADMIN_ADDRESS + "." + id);
  }

  /** As an administrator does before each step of an upgrade. */
  void awaitSafeToStop(String id) throws Exception {
    if (usesVarve) {
      ToolRun.of(Site.of(site, id), "ha", "safe-to-stop", "--timeout", "2m", id).check();
    }
  }

  /** Sends SIGKILL. */
  void kill(String name) {
    checkAlive(name);
    killIfAlive(name);
  }

  void killIfAlive(String name) {
    processes.get(name).destroyForcibly();
  }

  /** Sends SIGTERM, and waits for the end. */
  void stop(String name) throws IOException {
    try {
      processes.get(name).destroy();
      processes.get(name).waitFor(30, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new InterruptedIOException("while " + name + " ends");
    }
  }

  void signal(String name, String signal) throws Exception {
    Object pid = Process.class.getMethod("pid").invoke(processes.get(name)); // Java 8 lacks it
    new ProcessBuilder("sh", "-c", "kill -" + signal + " " + pid).start().waitFor();
  }

  void checkAlive(String name) {
    if (!processes.get(name).isAlive()) {
      throw new IllegalStateException(name + " has ended by itself; see " + log(name));
    }
  }

  Path log(String name) {
    return directory.resolve(name + ".log");
  }

  InetSocketAddress address(String key) {
    return site.getSocketAddr(key, null, 0);
  }

  boolean listens(String key) {
    try (Socket socket = new Socket()) {
      socket.connect(address(key), 1000);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    processes.values().forEach(Process::destroyForcibly);
  }

  /** The class path of all processes. It has the site. */
  String classPath() {
    return System.getProperty("java.class.path") + ":" + directory;
  }

  private List<String> nodes() {
    return hasNodes() ? ids : Collections.emptyList();
  }

  private void prepare(Configuration keys) throws Exception {
    // Hadoop reads the keys of its security before those of YARN.
    for (String file : Arrays.asList("yarn-site.xml", "core-site.xml")) {
      try (OutputStream out = Files.newOutputStream(directory.resolve(file))) {
        keys.writeXml(out);
      }
    }
    boolean hasZooKeeper = site.get(CommonConfigurationKeys.ZK_ADDRESS) != null;
    if (hasZooKeeper && !processes.containsKey("zookeeper")) {
      startZooKeeper();
    }
  }

  private void startZooKeeper() throws Exception {
    Collections.addAll(
        zooKeeperSettings,
        "tickTime=2000",
        "admin.enableServer=false",
        "dataDir=" + directory.resolve("data"),
        "clientPortAddress=127.0.0.1",
        "clientPort=" + address(CommonConfigurationKeys.ZK_ADDRESS).getPort());
    Path file = Files.write(directory.resolve("zoo.cfg"), zooKeeperSettings);
    Collections.addAll(zooKeeperOptions, ZooKeeperServerMain.class.getName(), file.toString());
    launch("zookeeper", zooKeeperOptions.toArray(new String[0]));
    awaitPort("zookeeper", CommonConfigurationKeys.ZK_ADDRESS);
  }

  void awaitPort(String name, String key) throws Exception {
    Wait.until(
        name + " listens",
        50,
        () -> {
          checkAlive(name);
          return listens(key);
        });
  }

  void launch(String name, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(System.getProperty("java.home") + "/bin/java");
    command.addAll(jvmOptions);
    command.add("-Djava.io.tmpdir=" + directory);
    command.addAll(Arrays.asList(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("CLASSPATH", classPath());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()));
    processes.put(name, builder.start());
  }
}
