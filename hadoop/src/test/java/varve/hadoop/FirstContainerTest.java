package varve.hadoop;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.service.ServiceStateException;
import org.apache.hadoop.yarn.api.records.NodeId;
import org.apache.hadoop.yarn.api.records.Resource;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.MockNM;
import org.apache.hadoop.yarn.server.resourcemanager.MockRM;
import org.apache.hadoop.yarn.server.resourcemanager.MockRMAppSubmissionData;
import org.apache.hadoop.yarn.server.resourcemanager.MockRMAppSubmitter;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMApp;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.capacity.CapacityScheduler;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.fair.FairScheduler;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** The scheduler's wait after a recovery. YARN's own wait is an hour here. */
public class FirstContainerTest {
  private static final String LARGE = "127.0.0.1:1001";
  private static final String SMALL = "127.0.0.1:1002";

  @Rule public final World world = new World();
  private MockRM rm;

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void theWaitEndsWhenTheLastNodeHasReportedAlsoAfterASecondFailover() throws Exception {
    for (Class<?> scheduler : Arrays.asList(CapacityScheduler.class, FairScheduler.class)) {
      Configuration conf = world.file();
      conf.set(YarnConfiguration.RM_SCHEDULER, scheduler.getName());
      runWithBothNodes(conf);
      restart(conf);
      assertStillWaits(register(LARGE));
      awaitListOf(2);

      restart(conf);
      MockNM large = register(LARGE);
      MockNM small = register(SMALL);
      assertStillWaits(large); // The small one has sent no heartbeat yet.
      awaitContainer(large, small);
      rm.stop();
    }
  }

  @Test
  public void aShareOfTheCapacityCanBeEnough() throws Exception {
    Configuration conf = world.file();
    conf.setInt(Settings.PREFIX + "scheduling-wait.capacity-percent", 75);
    runWithBothNodes(conf);
    restart(conf);
    assertStillWaits(register(SMALL));
    awaitContainer(register(LARGE));
  }

  @Test
  public void aKeyKeepsYarnsWaitAndTheListOfBeforeCountsNoMore() throws Exception {
    Configuration conf = world.file();
    runWithBothNodes(conf);
    Configuration off = new Configuration(conf);
    off.setBoolean(Settings.PREFIX + "scheduling-wait.end-early", false);
    restart(off);
    assertStillWaits(register(LARGE), register(SMALL));
    restart(conf);
    assertStillWaits(register(LARGE), register(SMALL));
    Thread.sleep(1000); // It cannot know whether nodes are missing, and so saves no list.
    restart(conf);
    assertStillWaits(register(LARGE), register(SMALL));
  }

  @Test
  public void aNodeThatStaysAwayLeavesTheListAfterYarnsWait() throws Exception {
    Configuration conf = world.file();
    runWithBothNodes(conf);
    conf.setLong(YarnConfiguration.RM_WORK_PRESERVING_RECOVERY_SCHEDULING_WAIT_MS, 500);
    restart(conf);
    register(LARGE);
    awaitListOf(1);
  }

  @Test
  public void aRecoveryThatIsLongerThanYarnsWaitDropsNoNodeFromTheList() throws Exception {
    Configuration conf = world.file();
    runWithBothNodes(conf);
    rm.stop();
    Configuration brief = new Configuration(conf);
    brief.setLong(YarnConfiguration.RM_WORK_PRESERVING_RECOVERY_SCHEDULING_WAIT_MS, 100);
    rm =
        new MockRM(brief) {
          @Override
          public void recover(RMState state) throws Exception {
            Thread.sleep(1500);
            throw new IOException("it crashes before its wait begins");
          }
        };
    assertThrows(ServiceStateException.class, world.own(rm)::start);
    restart(conf);
    awaitContainer(register(LARGE), register(SMALL));
  }

  @Test
  public void theGoldenListIsReadAndAnyOtherIsIgnored() throws Exception {
    byte[] golden = Files.readAllBytes(Paths.get("tests/golden/yarn_nodes1/nodes"));
    Map<NodeId, Resource> nodes = NodeList.read(golden, 7);
    assertEquals(Resource.newInstance(8192, 4), nodes.get(NodeId.fromString("b.example.com:8041")));
    assertArrayEquals(golden, NodeList.toBytes(7, nodes));
    assertTrue(NodeList.read(golden, 8).isEmpty());
    for (int i = 0; i < golden.length; i++) {
      boolean endsALine = i > 0 && golden[i - 1] == '\n';
      assertTrue(endsALine || NodeList.read(Arrays.copyOf(golden, i), 7).isEmpty());
      byte[] flipped = golden.clone();
      flipped[i] ^= (byte) 0xff;
      assertFalse(nodes.equals(NodeList.read(flipped, 7)));
    }
  }

  /** YARN waits only when it has recovered an application. */
  private void runWithBothNodes(Configuration conf) throws Exception {
    conf.setLong(YarnConfiguration.RM_WORK_PRESERVING_RECOVERY_SCHEDULING_WAIT_MS, 3_600_000);
    restart(conf);
    register(LARGE);
    register(SMALL);
    MockRMAppSubmissionData.Builder job =
        MockRMAppSubmissionData.Builder.createWithMemory(1024, rm);
    MockRMAppSubmitter.submit(rm, job.withQueue("root.default").build());
    awaitListOf(2);
  }

  private void restart(Configuration conf) {
    if (rm != null) {
      rm.stop();
    }
    rm = world.own(new MockRM(new Configuration(conf)));
    World.logLess();
    rm.start();
  }

  private MockNM register(String node) throws Exception {
    int share = node.equals(LARGE) ? 3 : 1;
    return rm.registerNode(node, share * 8192, share * 4);
  }

  private void awaitListOf(int nodes) throws Exception {
    Journal journal = ((VarveRMStateStore) rm.getRMContext().getStateStore()).journal();
    long epoch = rm.getRMContext().getEpoch();
    Wait.until(
        "the list is saved",
        20,
        () -> NodeList.read(journal.document(NodeList.NAME), epoch).size() == nodes);
  }

  private void assertStillWaits(MockNM... nodes) throws Exception {
    for (int i = 0; i < 10; i++) {
      beat(nodes);
      Thread.sleep(40);
    }
    assertFalse(rm.getRMContext().isSchedulerReadyForAllocatingContainers());
  }

  private void awaitContainer(MockNM... nodes) throws Exception {
    RMApp application = rm.getRMContext().getRMApps().values().iterator().next();
    Wait.until(
        "the application has a container",
        40,
        () -> {
          beat(nodes);
          return application.getCurrentAppAttempt().getMasterContainer() != null;
        });
  }

  private static void beat(MockNM... nodes) throws Exception {
    for (MockNM node : nodes) {
      node.nodeHeartbeat(true);
    }
  }
}
