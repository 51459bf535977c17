package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptyList;
import static java.util.Collections.singletonList;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static varve.hadoop.ResourceManagerTest.awaitActive;
import static varve.hadoop.ResourceManagerTest.metric;
import static varve.hadoop.ResourceManagerTest.submit;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.service.ServiceStateException;
import org.apache.hadoop.test.GenericTestUtils.LogCapturer;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** Mistakes in a set-up, and what the jar says of them. */
public class SetUpTest {
  private static final String VARVE = Settings.PREFIX;
  private static final String KERBEROS = "hadoop.security.authentication=kerberos";

  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void eachSettingThatCanNeverWorkIsNamed() throws Exception {
    String own = "digest:" + DigestAuthenticationProvider.generateDigest("yarn:right") + ":rwcda";
    String[][] cases = {
      {"", "hadoop.zk.acl=" + own, "hadoop.zk.auth=digest:yarn:right"},
      {"", "hadoop.zk.acl=sasl:yarn:rwcd", "hadoop.zk.auth="},
      {"", "hadoop.zk.acl=world:anyone:rwcda", VARVE + "arbiter=zk://z/a?open=yes"},
      {"", VARVE + "backup=" + world.newFolder() + "/new"},
      {"everybody", "hadoop.zk.acl=world:anyone:rwcda"},
      {"permissions rwcd", "hadoop.zk.acl=" + own, "hadoop.zk.auth=digest:yarn:wrong"},
      {"permissions rwcd", "hadoop.zk.acl=auth::rw"},
      {"permissions rwcd", "hadoop.zk.auth="},
      {"cannot be read", "hadoop.zk.auth=@" + world.newFolder() + "/missing"},
      {"", loginFile("digest:yarn:right\r\n")},
      {"other text", loginFile("digest:yarn:right\n# of rm1\n")},
      {"other text", loginFile("# USER:PASSWORD\ndigest:yarn:right\n")},
      {"64 KiB", "hadoop.zk.auth=@/dev/zero"},
      {"format is wrong", "hadoop.zk.auth=wrong"},
      {"arbiter is in a store that the jar lacks", VARVE + "arbiter=s3://bucket/a"},
      {"backup has tls=yes", VARVE + "backup=zk://localhost/b?tls=yes"},
      {"backup needs", VARVE + "backup=" + world.newFolder() + "/no/parent"},
      {"archive of", VARVE + "journal=zk://localhost/j?archive=s3://bucket/j"},
      {"arbiter: the login", VARVE + "arbiter=zk://localhost,z/a"},
      {"backup: the objects", VARVE + "backup=hdfs://a:1/b"},
      {"journal: the objects", VARVE + "journal=zk://localhost/j?archive=hdfs://a:1/j?tls=yes"},
      {"", VARVE + "journal=zk://[::1]:1/j?archive=hdfs://a:1,b:1/j?open=yes"},
      {"", VARVE + "backup=hdfs://127.0.0.1:1/b"},
      {"clear text", VARVE + "backup=hdfs://a:1/b", KERBEROS, "hadoop.rpc.protection=privacy"},
      {
        "",
        VARVE + "backup=hdfs://a:1/b",
        KERBEROS,
        "hadoop.rpc.protection=privacy",
        "dfs.data.transfer.protection=privacy"
      },
      {
        "archive of",
        "hadoop.zk.acl=world:anyone:rwcda",
        VARVE + "arbiter=",
        VARVE + "journal=zk://z/j?archive=zk://localhost/a&open=yes"
      },
    };
    for (String[] keys : cases) {
      Configuration site = Site.withVarve(SetUp.PAIR, world.newFolder().toPath(), "localhost");
      for (String key : Arrays.asList(keys).subList(1, keys.length)) {
        site.set(key.split("=")[0], key.split("=", 2)[1]);
      }
      List<String> faults = new SetUpCheck(new Settings(site)).faults;
      assertEquals(Arrays.toString(keys) + faults, keys[0].isEmpty() ? 0 : 1, faults.size());
      assertTrue(faults.toString(), faults.toString().contains(keys[0]));
    }
  }

  @Test
  public void aStoreBeyondLoopbackGetsNoRequestInClearText() throws Exception {
    Configuration conf = World.journal("zk://z.invalid/j");
    Exception refusal = assertThrows(Exception.class, () -> world.active(conf));
    assertTrue(refusal.getMessage(), refusal.getMessage().contains("clear text"));
  }

  private String loginFile(String text) throws IOException {
    Path file = world.newFolder().toPath().resolve("login");
    return "hadoop.zk.auth=@" + Files.write(file, text.getBytes(UTF_8));
  }

  @Test
  public void theGuidesKeysHaveNoFaultAndNoPassword() throws Exception {
    for (SetUp setUp : SetUp.values()) {
      setUp.keys().forEach(key -> assertFalse(key.getValue().contains("digest:")));
      Settings settings =
          new Settings(Site.withVarve(setUp, world.newFolder().toPath(), "localhost"));
      SetUpCheck check = new SetUpCheck(settings, "3.3.6", "1.8");
      assertEquals(emptyList(), check.faults);
      assertEquals(emptyList(), check.warnings);
      assertEquals(1, new SetUpCheck(settings, "3.2.4", "17").faults.size());
      assertEquals(2, new SetUpCheck(settings, "3.10.0-SNAPSHOT", "25").warnings.size());
    }
  }

  @Test
  public void aPairWithHadoopsDefaultAclDoesNotStartForTheFirstTime() throws Exception {
    Configuration site = world.startNodes(world.site(SetUp.PAIR));
    site.unset("hadoop.zk.acl");
    String text =
        assertThrows(ServiceStateException.class, () -> world.start(site, "rm1")).getMessage();
    assertTrue(text, text.contains("hadoop.zk.acl"));
    String source = world.newFolder().toString();
    MigrationTest.assertRefused("hadoop.zk.acl", site, "import", "--from-leveldb", source);
  }

  @Test
  public void aClusterThatHasRunStartsWithAFaultAlsoOnANewMachineAndIsNotHealthy()
      throws Exception {
    Configuration site = world.site(SetUp.ZK);
    ResourceManager first = awaitActive(singletonList(world.start(site, "rm1")));
    Wait.until("it is healthy", () -> metric(first, "Healthy") == 1);
    assertEquals(0, metric(first, "FailingBackgroundWork"));
    first.stop();
    site.set(VARVE + "backup", world.newFolder() + "/no/parent");
    site.setInt(VARVE + "backup-interval-ms", 100);
    site.set("hadoop.zk.auth", "digest:yarn:SECRET");
    LogCapturer log = LogCapturer.captureLogs(Journal.LOG);
    world.<Closeable>own(log::stopCapturing);
    ResourceManager second = awaitActive(singletonList(world.start(site, "rm2")));
    submit(second, 1);
    Wait.until("it shows its state", () -> metric(second, "Applications") == 1);
    assertEquals(0, metric(second, "Healthy"));
    assertTrue(log.getOutput().contains("not healthy: " + VARVE + "backup"));
    Wait.until("the backup fails", () -> metric(second, "FailingBackgroundWork") == 1);

    StringWriter page = new StringWriter();
    Configuration.dumpConfiguration(second.getConfig(), page);
    assertFalse(page.toString().contains("yarn:SECRET") || log.getOutput().contains("SECRET"));
  }

  @Test
  public void aWrongPasswordForTheArbiterMakesTheStoreUnhealthy() throws Exception {
    Configuration conf = world.pair();
    String hosts = conf.get("hadoop.zk.address");
    world.own(new ZooKeeperStore(conf, hosts, "/varve", false)).create("older", new byte[1]);
    conf.set("hadoop.zk.auth", "digest:yarn:mistyped");
    VarveRMStateStore store = world.standby(conf);
    Wait.until("it is noticed", () -> !store.metrics().refusals.isEmpty());
  }

  /** The names need more than the megabyte that ZooKeeper's client takes by default. */
  @Test
  public void aLongTailCanBeListed() throws Exception {
    Configuration conf = world.zk();
    DataTree tree = world.zooKeepers.get(0).getZooKeeperServer().getZKDatabase().getDataTree();
    List<String> paths = new ArrayList<>(Arrays.asList("/j", "/j/tail"));
    for (int i = 0; i < 50_000; i++) {
      paths.add(String.format("/j/tail/%019d", i));
    }
    for (String path : paths) {
      tree.createNode(path, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, -1, 0, 0);
    }
    String hosts = conf.get("hadoop.zk.address");
    PassiveStore store = world.own(new ZooKeeperStore(conf, hosts, "/j", false));
    assertEquals(50_000, store.list("tail").size());
  }

  @Test
  public void theStepsAfterNewCertificatesAreThoseOfYarn() throws Exception {
    String directory = world.newFolder() + "/certificates";
    String first = cluster("init", "--dir", directory, "rm1.example.com", "rm2.example.com");
    assertTrue(first, first.contains("node.clients = rm1.example.com,rm2.example.com"));
    String more = cluster("add", "--dir", directory, "rm3.example.com", "--json");
    assertTrue(more, more.contains("\"yarn varve.hadoop.Tool journal add rm3.example.com:8485\""));
    String again = cluster("renew", "--dir", directory);
    assertTrue(again, again.contains("node.pem | ssh rm3.example.com"));
    for (String said : Arrays.asList(first, more.substring(more.indexOf("\"next\"")), again)) {
      assertFalse(said, said.contains("journalnode") || said.contains("=varve"));
    }
  }

  @Test
  public void aMissingNativeDirectoryIsNamed() throws Exception {
    Configuration conf = new Configuration(false);
    conf.set(VARVE + "native-directory", world.newFolder() + "/missing");
    String text = assertThrows(IOException.class, () -> ToolRun.of(conf, "--help")).getMessage();
    assertTrue(text, text.contains(VARVE + "native-directory"));
  }

  @Test
  public void aMachineOfAnotherKindIsToldWhatTheJarHas() {
    String own = System.setProperty("os.arch", "riscv64");
    try {
      Configuration conf = new Configuration(false);
      String text = assertThrows(IOException.class, () -> ToolRun.of(conf, "--help")).getMessage();
      assertTrue(text, text.matches(".* for linux-riscv64, but for linux-.*hadoop/build.*"));
    } finally {
      System.setProperty("os.arch", own);
    }
  }

  private static String cluster(String... arguments) throws Exception {
    List<String> words = new ArrayList<>(singletonList("cluster"));
    Collections.addAll(words, arguments);
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    Settings settings = new Settings(new Configuration(false));
    assertEquals(0, ClusterSteps.run(settings, words, new PrintStream(said, true)));
    return said.toString();
  }
}
