package varve.hadoop;

import java.io.IOException;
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
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.util.StringUtils;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;

/** The processes of three ResourceManagers, and of ZooKeeper if the site uses it. */
final class Cluster implements AutoCloseable {
  interface StoreUser<T> {
    T use(RMStateStore store) throws Exception;
  }

  final Configuration site;
  final boolean usesVarve;
  final List<String> jvmOptions = new ArrayList<>();
  Class<?> program = ResourceManager.class;
  private final Path directory;
  private final Map<String, Process> processes = new ConcurrentHashMap<>();

  Cluster(Path parent, boolean usesVarve, int completedMax) throws Exception {
    this.usesVarve = usesVarve;
    directory = Files.createDirectory(parent.resolve(usesVarve ? "varve" : "zookeeper"));
    site = usesVarve ? Site.withVarve(directory) : Site.withZooKeeper();
    site.setInt(YarnConfiguration.RM_MAX_COMPLETED_APPLICATIONS, completedMax);
    jvmOptions.add("--add-opens=java.base/java.lang=ALL-UNNAMED");
    jvmOptions.addAll(StringUtils.getStringCollection(System.getenv("RM_OPTIONS"), " "));
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    if (!usesVarve) {
      startZooKeeper();
    }
  }

  /** Opens the store in this process, before the ResourceManagers run. */
  <T> T withStore(StoreUser<T> user) throws Exception {
    List<String> nodes = usesVarve ? Site.IDS : Collections.emptyList();
    writeSite();
    for (String id : nodes) {
      launch(id, Tool.class.getName(), "-D" + YarnConfiguration.RM_HA_ID + "=" + id, "node");
    }
    for (String id : nodes) {
      awaitPort(id, Settings.PREFIX + "node.listen." + id);
    }
    Configuration conf = Site.of(site, "rm1");
    conf.setBoolean(YarnConfiguration.RM_HA_ENABLED, false);
    try (OpenStore open = new OpenStore(conf)) {
      return user.use(open.store);
    } finally {
      nodes.forEach(this::kill);
    }
  }

  void startAll() throws Exception {
    writeSite();
    for (String id : Site.IDS) {
      start(id);
    }
    for (String id : Site.IDS) {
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

  /** Sends SIGKILL. */
  void kill(String name) {
    checkAlive(name);
    processes.get(name).destroyForcibly();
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

  private void writeSite() throws IOException {
    try (OutputStream out = Files.newOutputStream(directory.resolve("yarn-site.xml"))) {
      site.writeXml(out);
    }
  }

  private void startZooKeeper() throws Exception {
    Path file =
        Files.write(
            directory.resolve("zoo.cfg"),
            Arrays.asList(
                "tickTime=2000",
                "admin.enableServer=false",
                "dataDir=" + directory.resolve("data"),
                "clientPortAddress=127.0.0.1",
                "clientPort=" + address(CommonConfigurationKeys.ZK_ADDRESS).getPort()));
    launch("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", file.toString());
    awaitPort("zookeeper", CommonConfigurationKeys.ZK_ADDRESS);
  }

  private void awaitPort(String name, String key) throws Exception {
    Wait.until(
        name + " listens",
        50,
        () -> {
          checkAlive(name);
          return listens(key);
        });
  }

  private void launch(String name, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(System.getProperty("java.home") + "/bin/java");
    command.addAll(jvmOptions);
    command.add("-Djava.io.tmpdir=" + directory);
    command.addAll(Arrays.asList(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path") + ":" + directory);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()));
    processes.put(name, builder.start());
  }
}
