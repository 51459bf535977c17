package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertNull;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static org.junit.Assume.assumeTrue;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.util.Shell;
import org.apache.hadoop.util.StringUtils;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateVersionIncompatibleException;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.zookeeper.CreateMode;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** Import and export, with Hadoop's own stores on the other side. */
public class MigrationTest {
  private static final String VARVE = System.getProperty("test.varve", "build/release/bin/varve");
  private static RMState state;

  private static final class Crash extends Error {
    private static final long serialVersionUID = 1;
  }

  @Rule public final World world = new World();

  @BeforeClass
  public static void makeState() throws Exception {
    state = new RandomState().state();
  }

  @Test
  public void fromZooKeeperAndBack() throws Exception {
    thereAndBack(world.quorum(), "zookeeper", world.zooKeeper());
  }

  @Test
  public void fromTheArbitersZooKeeperIntoAPairAndBack() throws Exception {
    Configuration pair = world.pair();
    thereAndBack(pair, "zookeeper", ZooKeepers.ofYarn(pair));
  }

  @Test
  public void fromLevelDbAndBack() throws Exception {
    thereAndBack(world.file(), "leveldb", world.newFolder().toString());
  }

  @Test
  public void fromAFileSystemAndBack() throws Exception {
    thereAndBack(world.file(), "fs", world.newFolder().toURI().toString());
  }

  @Test
  public void anEmptySourceReplacesNothing() throws Exception {
    Configuration varve = world.file();
    fill(varve);
    assertEquals(
        1, Tool.run(varve, "import", "--from-leveldb", world.newFolder().toString(), "--replace"));
    assertHasState(varve, 2);
  }

  @Test
  public void afterACrashAtAnyStepAtMostOneStoreIsOpenAndTheSameCommandGoesOn() throws Exception {
    Configuration varve = world.file();
    String place = world.newFolder().toURI().toString();
    Configuration hadoop = Tool.hadoopStore(varve, "fs", place);
    fill(hadoop);
    boolean hasCrashed = true;
    for (int steps = 1; hasCrashed; steps++) {
      for (String[] words :
          new String[][] {{"import", "--from-fs", place}, {"export", "--to-fs", place}}) {
        hasCrashed = crashes(varve, steps, words);
        assertFalse(isOpenAndWhole(varve) & isOpenAndWhole(hadoop));
        World.move(varve, words);
        assertEquals(words[0].equals("import"), isOpenAndWhole(varve));
        assertEquals(words[0].equals("export"), isOpenAndWhole(hadoop));
      }
      assertTrue(hasCrashed || steps > 8);
    }
  }

  @Test
  public void anInterruptedMoveCanBeUndone() throws Exception {
    Configuration varve = world.file();
    String place = world.newFolder().toString();
    Configuration hadoop = Tool.hadoopStore(varve, "leveldb", place);
    fill(hadoop);
    assertTrue(crashes(varve, 6, "import", "--from-leveldb", place));
    assertIsClosed(hadoop);
    assertRefused("only a part", varve, "export", "--to-leveldb", place);
    World.move(varve, "import", "--from-leveldb", place, "--undo");
    assertTrue(isOpenAndWhole(hadoop));
    assertIsClosed(varve);
  }

  @Test
  public void ofTwoMovesTheLaterOneIsUndoneFirst() throws Exception {
    Configuration varve = world.file();
    String first = world.newFolder().toString();
    String second = world.newFolder().toString();
    fill(Tool.hadoopStore(varve, "leveldb", first));
    World.move(varve, "import", "--from-leveldb", first);
    World.move(varve, "export", "--to-leveldb", second);
    assertRefused("later move", varve, "import", "--from-leveldb", first, "--undo");
    World.move(varve, "export", "--to-leveldb", second, "--undo");
    World.move(varve, "import", "--from-leveldb", first, "--undo");
    assertTrue(isOpenAndWhole(Tool.hadoopStore(varve, "leveldb", first)));
    assertIsClosed(Tool.hadoopStore(varve, "leveldb", second));
    assertIsClosed(varve);
  }

  @Test
  public void aDryRunMakesAndChangesNothing() throws Exception {
    String place = world.newFolder().toString();
    Configuration hadoop = Tool.hadoopStore(world.file(), "leveldb", place);
    fill(hadoop);
    for (Configuration varve : Arrays.asList(world.file(), world.quorum(), world.zk())) {
      String said = World.move(varve, "import", "--from-leveldb", place, "--dry-run");
      assertTrue(said, said.contains("would close Leveldb") && said.contains("copy 5 applic"));
      assertNull(CommandJournal.ofExisting(varve));
    }
    assertHasState(hadoop, 2);
  }

  @Test
  public void aNewerStateIsGivenUpOnlyByName() throws Exception {
    Configuration varve = world.file();
    String place = world.newFolder().toString();
    Configuration hadoop = Tool.hadoopStore(varve, "leveldb", place);
    fill(hadoop);
    World.move(varve, "import", "--from-leveldb", place);
    accept(varve, 6, 1);
    String newer = Samples.id(6).toString();
    assertRefused(newer, varve, "import", "--from-leveldb", place, "--replace");
    assertRefused(newer, varve, "import", "--from-leveldb", place, "--undo");
    assertRefused("is closed", world.file(), "import", "--from-leveldb", place, "--replace");
    assertRefused("cannot be closed", world.file(), "import", "--from-leveldb", place, "--undo");
    assertIsClosed(hadoop);

    World.move(varve, "import", "--from-leveldb", place, "--undo", "--discard-newer");
    assertIsClosed(varve);
    assertHasState(hadoop, 3); // The journal has used epoch 2.
  }

  /** The jar of 0.2.0 has left both stores open. */
  @Test
  public void ofTwoOpenStoresReplaceTakesOnlyTheOneThatHasNotGoneOn() throws Exception {
    Configuration varve = world.file();
    String place = world.newFolder().toString();
    Configuration hadoop = Tool.hadoopStore(varve, "leveldb", place);
    fill(hadoop);
    fill(varve);
    accept(varve, 6, 1);
    assertRefused("_0006", varve, "import", "--from-leveldb", place, "--replace");
    try (OpenStore open = new OpenStore(varve)) {
      open.store.removeApplication(Samples.id(5));
      open.store.removeApplication(Samples.id(6));
    }
    assertRefused("--replace", varve, "export", "--to-leveldb", place);
    World.move(varve, "export", "--to-leveldb", place, "--replace", "--dry-run");

    accept(varve, 7, 2);
    accept(hadoop, 8, 3);
    assertRefused("_0007", varve, "import", "--from-leveldb", place, "--replace");
    assertRefused("_0008", varve, "export", "--to-leveldb", place, "--replace");
  }

  @Test
  public void aResourceManagerOnHadoopsStoreIsFoundAndNotFenced() throws Exception {
    String hosts = world.zooKeeper();
    Configuration varve = world.file();
    varve.set(YarnConfiguration.RM_CLUSTER_ID, "prod");
    varve.setInt("hadoop.zk.timeout-ms", 4000);
    varve.setBoolean(YarnConfiguration.RM_HA_ENABLED, true);
    varve.set(YarnConfiguration.RM_HA_IDS, "rm1,rm2");
    varve.set(YarnConfiguration.RM_HA_ID, "rm1");
    varve.set(YarnConfiguration.RM_ADDRESS + ".rm1", "127.0.0.1:0");
    Configuration hadoop = Tool.hadoopStore(varve, "zookeeper", hosts);
    fill(hadoop);
    OpenStore running = world.own(new OpenStore(hadoop));
    try (ServerSocket admin = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      Configuration site = new Configuration(varve);
      site.set(YarnConfiguration.RM_ADMIN_ADDRESS + ".rm2", "127.0.0.1:" + admin.getLocalPort());
      assertRefused("rm2 runs", site, "import", "--from-zookeeper", hosts);
    }
    ZKCuratorManager elector = ZooKeepers.connect(hadoop, hosts);
    world.<Closeable>own(elector::close);
    elector
        .getCurator()
        .create()
        .creatingParentsIfNeeded()
        .withMode(CreateMode.EPHEMERAL)
        .forPath("/yarn-leader-election/prod/ActiveStandbyElectorLock");
    assertRefused("election", varve, "import", "--from-zookeeper", hosts);
    assertEquals(2, running.store.getAndIncrementEpoch());
    elector.close();
    World.move(varve, "import", "--from-zookeeper", hosts);
  }

  @Test
  public void theHeartbeatOfALeaderThatHasCrashedBlocksNoExport() throws Exception {
    Configuration varve = world.zk();
    String hosts = varve.get("hadoop.zk.address");
    PassiveStore objects = world.own(new ZooKeeperStore(varve, hosts, "/varve/yarn", false));
    Map<String, byte[]> heartbeats = new HashMap<>();
    try (OpenStore leader = new OpenStore(varve)) {
      VarveStateAccess.write(state, leader.store);
      assertRefused("is active", varve, "export", "--to-zookeeper", hosts);
      for (String name : objects.list("replicas")) {
        heartbeats.put(name, objects.get("replicas/" + name, PassiveStore.Read.FRESH));
      }
    }
    for (String name : heartbeats.keySet()) {
      objects.overwrite("replicas/" + name, heartbeats.get(name));
    }
    World.move(varve, "export", "--to-zookeeper", hosts);
    assertTrue(isOpenAndWhole(Tool.hadoopStore(varve, "zookeeper", hosts)));
  }

  @Test
  public void anActiveResourceManagerIsLeftAlone() throws Exception {
    Configuration varve = world.quorum();
    VarveRMStateStore active = world.active(varve);
    active.storeVersion();
    assertEquals(1, Tool.run(varve, "export", "--to-leveldb", world.newFolder().toString()));
    assertEquals(0, active.getAndIncrementEpoch());
  }

  @Test
  public void theToolVarveImportsAndShowsStatesByNameWithoutSecrets() throws Exception {
    assumeTrue("scripts/test builds the tool", new File(VARVE).exists());
    String source = world.newFolder().toString();
    fill(Tool.hadoopStore(new YarnConfiguration(), "leveldb", source));
    String journal = world.newFolder() + "/journal";
    String said = varveImports(source, journal, "--dry-run", "--queues", "none", "--allow-missing");
    assertTrue(said, said.contains("would close") && !new File(journal).exists());
    varveImports(source, journal);
    assertTrue(varveImports(source, journal, "--undo", "--discard-newer").contains("opened Level"));
    String log = Shell.execCommand(VARVE, "log", "cat", "--json", journal).replace('"', '\'');
    for (String part :
        Arrays.asList(
            "'id':5,'state':'finished','submitTime':1000,'startTime':2000",
            "'name':'job 5','queue':'root.default','type':'DEMO'",
            "'state':'finished','finalStatus':'succeeded'",
            "'containersAllocated':7",
            "'owner':'alice','renewer':'yarn','realUser':'oozie'")) {
      assertTrue(part, log.contains(part));
    }
    assertFalse(
        log.contains("PASSWORD")
            || log.contains(StringUtils.byteToHexString("PASSWORD".getBytes(UTF_8))));
  }

  private static String varveImports(String source, String journal, String... options)
      throws IOException {
    List<String> words = new ArrayList<>(Arrays.asList(VARVE, "rm", "import"));
    Collections.addAll(words, "--from-leveldb", source, "--journal", "file://" + journal);
    Collections.addAll(words, "--classpath", System.getProperty("java.class.path"));
    Collections.addAll(words, options);
    words.add("-D" + YarnConfiguration.RM_ADMIN_ADDRESS + "=127.0.0.1:0");
    // Hadoop 3.3 does not start on Java 25, so the tool gets the Java of this test.
    return Shell.execCommand(
        Collections.singletonMap("JAVA_HOME", System.getProperty("java.home")),
        words.toArray(new String[0]));
  }

  private void thereAndBack(Configuration varve, String kind, String place) throws Exception {
    Configuration hadoop = Tool.hadoopStore(varve, kind, place);
    fill(hadoop);
    assertEquals(0, Tool.run(varve, "import", "--from-" + kind, place));
    assertHasState(varve, 2);
    assertIsClosed(hadoop);
    assertEquals(0, Tool.run(varve, "export", "--to-" + kind, place));
    assertHasState(hadoop, 3); // The check has used an epoch.
    assertIsClosed(varve);
  }

  /** Ends the command after that number of steps that change a store. False: it has fewer. */
  private static boolean crashes(Configuration varve, int steps, String... words) throws Exception {
    MoveOrder order = new MoveOrder(Arrays.asList(words));
    AtomicInteger left = new AtomicInteger(steps);
    try (JournalSide journal = new JournalSide(varve);
        HadoopSide hadoop = HadoopSide.of(varve, order.kind, order.place)) {
      Side source = crashing(order.isImport ? hadoop : journal, left);
      Side target = crashing(order.isImport ? journal : hadoop, left);
      new Migration(order, hadoop.conf, journal, source, target, World.silence()).run();
      return false;
    } catch (Crash crash) {
      return true;
    }
  }

  private static Side crashing(Side side, AtomicInteger left) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          Object result = method.invoke(side, arguments);
          if (method.getName().matches("take|clear|set.*") && left.decrementAndGet() == 0) {
            throw new Crash();
          }
          return result;
        };
    Class<?>[] types = {Side.class};
    return (Side) Proxy.newProxyInstance(Side.class.getClassLoader(), types, handler);
  }

  /** As a ResourceManager that becomes active for that time, and takes an application. */
  private static void accept(Configuration conf, int number, int time) throws Exception {
    RMState more = new RMState();
    more.getApplicationState().put(Samples.id(number), Samples.application(Samples.id(number)));
    DelegationKey key = new DelegationKey(100 + time, (1L << 40) + time, new byte[] {1});
    more.getRMDTSecretManagerState().getMasterKeyState().add(key);
    try (OpenStore open = new OpenStore(conf)) {
      open.store.checkVersion();
      open.store.getAndIncrementEpoch();
      VarveStateAccess.write(more, open.store);
    }
  }

  static void assertRefused(String part, Configuration conf, String... words) {
    String text = assertThrows(IOException.class, () -> World.move(conf, words)).getMessage();
    assertTrue(text, text.contains(part));
  }

  private static void assertIsClosed(Configuration conf) throws Exception {
    try (OpenStore open = new OpenStore(conf)) {
      assertThrows(RMStateVersionIncompatibleException.class, open.store::checkVersion);
    }
  }

  /** A store that has a version, and lets a ResourceManager start, must have the whole state. */
  private static boolean isOpenAndWhole(Configuration conf) throws Exception {
    try (OpenStore open = new OpenStore(conf)) {
      if (Mark.of(VarveStateAccess.storedVersion(open.store)) != Mark.OPEN) {
        return false;
      }
      assertEquals(Migration.records(state), Migration.records(open.store.loadState()));
      return true;
    }
  }

  private static void fill(Configuration conf) throws Exception {
    try (OpenStore open = new OpenStore(conf)) {
      open.store.checkVersion();
      open.store.getAndIncrementEpoch();
      open.store.getAndIncrementEpoch();
      VarveStateAccess.write(state, open.store);
    }
  }

  private static void assertHasState(Configuration conf, long epoch) throws Exception {
    try (OpenStore open = new OpenStore(conf)) {
      open.store.checkVersion();
      assertEquals(Migration.records(state), Migration.records(open.store.loadState()));
      assertEquals(epoch, open.store.getAndIncrementEpoch());
    }
  }
}
