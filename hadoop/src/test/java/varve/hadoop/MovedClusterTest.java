package varve.hadoop;

import static java.util.Collections.singletonList;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotNull;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static varve.hadoop.DocumentsTest.addQueue;
import static varve.hadoop.DocumentsTest.scheduler;
import static varve.hadoop.MigrationTest.assertRefused;
import static varve.hadoop.ResourceManagerTest.awaitActive;
import static varve.hadoop.ResourceManagerTest.submit;

import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.service.ServiceStateException;
import org.apache.hadoop.yarn.api.protocolrecords.SubmitApplicationRequest;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppState;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** Whole ResourceManagers before and after a move, and after the mistakes of one. */
public class MovedClusterTest {
  private static final String QUEUE_STORE = YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS;

  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void aForgottenImportIsNamedForEachStoreOfHadoop() throws Exception {
    String directory = world.newFolder().toString();
    for (String[] store :
        new String[][] {
          {"zookeeper", world.zooKeeper()}, {"leveldb", directory}, {"fs", "file://" + directory}
        }) {
      Configuration old = Tool.hadoopStore(world.file(), store[0], store[1]);
      run(old, 1);
      Configuration varve = onVarve(old);
      assertStartFails("import --from-" + store[0] + " " + store[1], varve);
      World.move(varve, "import", "--from-" + store[0], store[1]);
      assertStartFails("loading version 99", old);
      assertEquals(2, run(varve, 2));
    }
  }

  @Test
  public void anEmptyJournalBesideAClosedStoreStartsOnlyOnPurpose() throws Exception {
    String directory = world.newFolder().toString();
    Configuration old = Tool.hadoopStore(world.file(), "leveldb", directory);
    run(old, 1);
    World.move(onVarve(old), "import", "--from-leveldb", directory);
    assertEquals(1, Tool.run(onVarve(old), "begin-empty"));

    Configuration other = onVarve(Tool.hadoopStore(world.file(), "leveldb", directory));
    assertStartFails("its state has moved", other);
    assertEquals(0, Tool.run(other, "begin-empty"));
    assertEquals(1, run(other, 2));
  }

  /** The jar of 0.2.0 has left both stores open. */
  @Test
  public void besideAnOpenStoreTheJournalCountsUntilThatStoreIsTheNewerOne() throws Exception {
    String address = world.newFolder().toURI().toString();
    Configuration old = Tool.hadoopStore(world.file(), "fs", address);
    Configuration varve = onVarve(old);
    run(old, 1);
    World.move(varve, "import", "--from-fs", address);
    try (HadoopSide source = HadoopSide.of(old, "fs", address)) {
      Version open = VarveStateAccess.currentVersion(source.take());
      source.setVersion(open);
    }
    assertEquals(2, run(varve, 2));
    run(old, 3);
    assertStartFails("has a newer state than the journal: " + Samples.id(3), varve);
    World.move(varve, "export", "--to-fs", address, "--undo", "--discard-newer");
    assertEquals(3, run(varve, 4));
  }

  @Test
  public void aQueueOfTheRunningClusterMovesInAndOutWithItsApplication() throws Exception {
    String hosts = world.zooKeeper();
    Configuration old = Site.of(Site.withZooKeeper(SetUp.ZK, hosts), "rm1");
    old.set(QUEUE_STORE, "zk");
    onVarveWithHa(old).getValByRegex("^hadoop\\.zk\\.(auth|acl)$").forEach(old::set);
    ResourceManager before = awaitActive(singletonList(world.start(old, "rm1")));
    submitToNewQueue(before, "etl", 1);
    assertRefused("first stop", onVarveWithHa(old), "import", "--from-zookeeper", hosts);
    before.stop();

    Configuration varve = onVarveWithHa(old);
    varve.set(QUEUE_STORE, "file");
    assertRefused("root.etl", varve, "import", "--from-zookeeper", hosts);
    DocumentsTest.inJournal(varve);
    assertRefused("root.etl", varve, "import", "--from-zookeeper", hosts, "--queues", "none");
    World.move(varve, "import", "--from-zookeeper", hosts);
    ResourceManager onVarve = awaitActive(singletonList(world.start(varve, "rm2")));
    awaitAccepted(onVarve, 1);
    submitToNewQueue(onVarve, "adhoc", 2);
    onVarve.stop();

    String local = world.newFolder().toURI().toString();
    assertRefused("only this machine", varve, "export", "--to-zookeeper", hosts, "--queues", local);
    World.move(varve, "export", "--to-zookeeper", hosts);
    ResourceManager after = awaitActive(singletonList(world.start(old, "rm2")));
    awaitAccepted(after, 1);
    awaitAccepted(after, 2);
    assertNotNull(scheduler(after).getQueue("root.adhoc"));
  }

  @Test
  public void queuesGoToEachStoreOfHadoopAndComeBack() throws Exception {
    Configuration conf = ZooKeepers.at(world.file(), world.zooKeeper());
    conf.set(YarnConfiguration.RM_SCHEDCONF_STORE_PATH, world.newFolder().toString());
    for (String name : Arrays.asList("zk", "leveldb", world.newFolder().toURI().toString())) {
      for (String children : Arrays.asList("a,b", "c")) {
        Configuration keys = new Configuration(false);
        keys.set("yarn.scheduler.capacity.root.queues", children);
        keys.set("yarn.scheduler.capacity.root." + children.charAt(0) + ".queues", "${user.name}");
        new QueueStore(conf, name).write(new Queues(keys));
        byte[] document = new QueueStore(conf, name).read().toDocument();
        assertTrue(Queues.ofDocument(document).hasKeysOf(new Queues(keys)));
      }
    }
  }

  @Test
  public void aQueueThatIsAParentAtTheTargetStopsTheImport() throws Exception {
    String directory = world.newFolder().toString();
    Configuration old = Tool.hadoopStore(world.file(), "leveldb", directory);
    run(old, 1);
    Configuration varve = onVarve(old);
    World.move(varve, "import", "--from-leveldb", directory, "--dry-run");
    varve.set("yarn.scheduler.capacity.root.default.queues", "a,b");
    assertRefused("root.default", varve, "import", "--from-leveldb", directory);
  }

  @Test
  public void aLabelThatALiveApplicationWouldMissStopsTheImport() throws Exception {
    String directory = world.newFolder().toString();
    Configuration old = Tool.hadoopStore(world.file(), "leveldb", directory);
    ApplicationStateData application = Samples.application(Samples.id(1));
    ApplicationSubmissionContext context = Samples.context(Samples.id(1));
    context.setNodeLabelExpression("gpu");
    application.setApplicationSubmissionContext(context);
    RMState state = new RMState();
    state.getApplicationState().put(Samples.id(1), application);
    try (OpenStore open = new OpenStore(old)) {
      VarveStateAccess.write(state, open.store);
    }
    Configuration varve = DocumentsTest.inJournal(onVarve(old));
    varve.set(NodeDocument.LABELS.directory.pathKey, world.newFolder().toURI().toString());
    assertRefused("the labels gpu", varve, "import", "--from-leveldb", directory);
    World.move(varve, "import", "--from-leveldb", directory, "--allow-missing");
  }

  /** Starts a ResourceManager, submits, and stops it. Returns the number of its applications. */
  private int run(Configuration conf, int application) throws Exception {
    ResourceManager rm = world.start(new Configuration(conf), "");
    submit(rm, application);
    int count = rm.getRMContext().getRMApps().size();
    rm.stop();
    return count;
  }

  private void assertStartFails(String part, Configuration conf) {
    String text =
        assertThrows(ServiceStateException.class, () -> world.start(new Configuration(conf), ""))
            .getMessage();
    assertTrue(text, text.contains(part));
  }

  private static Configuration onVarve(Configuration old) {
    Configuration varve = new Configuration(old);
    varve.set(YarnConfiguration.RM_STORE, VarveRMStateStore.class.getName());
    return varve;
  }

  private Configuration onVarveWithHa(Configuration old) throws IOException {
    String hosts = ZooKeepers.ofYarn(old);
    Configuration site = Site.withVarve(SetUp.ZK, world.newFolder().toPath(), hosts);
    old.getValByRegex("address\\.rm").forEach(site::set);
    return Site.of(site, "rm1");
  }

  private static void submitToNewQueue(ResourceManager rm, String queue, int number)
      throws Exception {
    addQueue(rm, queue);
    ApplicationSubmissionContext context = Samples.context(Samples.id(number));
    context.setQueue("root." + queue);
    rm.getClientRMService().submitApplication(SubmitApplicationRequest.newInstance(context));
    awaitAccepted(rm, number);
  }

  private static void awaitAccepted(ResourceManager rm, int number) throws Exception {
    Wait.until(
        "the application is accepted",
        () ->
            rm.getRMContext().getRMApps().get(Samples.id(number)).getState()
                == RMAppState.ACCEPTED);
  }
}
