package varve.hadoop;

import static java.util.Collections.singleton;
import static java.util.Collections.singletonList;
import static java.util.Collections.singletonMap;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotNull;
import static org.junit.Assert.assertNull;
import static varve.hadoop.ResourceManagerTest.awaitActive;
import static varve.hadoop.ResourceManagerTest.submit;

import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.yarn.api.protocolrecords.SubmitApplicationRequest;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.api.records.NodeAttribute;
import org.apache.hadoop.yarn.api.records.NodeAttributeType;
import org.apache.hadoop.yarn.api.records.NodeId;
import org.apache.hadoop.yarn.api.records.NodeLabel;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.RMContext;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppState;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.MutableConfigurationProvider;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.capacity.CapacityScheduler;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.capacity.conf.YarnConfigurationStore.LogMutation;
import org.apache.hadoop.yarn.webapp.dao.QueueConfigInfo;
import org.apache.hadoop.yarn.webapp.dao.SchedConfUpdateInfo;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** Node labels, node attributes and mutable queues. No two ResourceManagers share a directory. */
public class DocumentsTest {
  private static final NodeId HOST = NodeId.newInstance("127.0.0.1", 0);
  private static final NodeAttribute RACK =
      NodeAttribute.newInstance(
          NodeAttribute.PREFIX_CENTRALIZED, "rack", NodeAttributeType.STRING, "r7");

  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void allThreeSurviveFailOversAndSoDoesAnApplicationInTheQueue() throws Exception {
    Configuration site = inJournal(world.startNodes(world.site()));
    ResourceManager first = awaitActive(singletonList(world.start(apart(site), "rm1")));
    ResourceManager second = world.start(apart(site), "rm2");
    addLabelAndAttribute(first);
    addQueue(first, "b");
    ApplicationSubmissionContext inB = Samples.context(Samples.id(1));
    inB.setQueue("root.b");
    first.getClientRMService().submitApplication(SubmitApplicationRequest.newInstance(inB));
    awaitAccepted(first);
    awaitSaved(first);
    first.stop();

    assertHasLabelAndAttribute(awaitActive(singletonList(second)));
    awaitAccepted(second);
    addQueue(second, "c");
    second.stop();

    ResourceManager third = awaitActive(singletonList(world.start(apart(site), "rm3")));
    assertHasLabelAndAttribute(third);
    awaitAccepted(third);
    assertNotNull(scheduler(third).getQueue("root.c"));
    assertNull(scheduler(third).getQueue("root.d"));
  }

  @Test
  public void labelsAndAttributesMoveInAndOutWithTheState() throws Exception {
    String source = world.newFolder().toString();
    Configuration old = apart(Tool.hadoopStore(world.file(), "leveldb", source));
    old.setBoolean(YarnConfiguration.NODE_LABELS_ENABLED, true);
    ResourceManager before = world.start(new Configuration(old), "");
    addLabelAndAttribute(before);
    submit(before, 1);
    before.stop();

    Configuration varve = inJournal(new Configuration(old));
    varve.set(YarnConfiguration.RM_STORE, VarveRMStateStore.class.getName());
    varve.unset(YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS);
    assertEquals(0, Tool.run(varve, "import", "--from-leveldb", source));
    Configuration elsewhere = apart(varve);
    ResourceManager onVarve = world.start(new Configuration(elsewhere), "");
    assertHasLabelAndAttribute(onVarve);
    onVarve.stop();

    String target = world.newFolder().toString();
    assertEquals(0, Tool.run(elsewhere, "export", "--to-leveldb", target));
    Configuration back = Tool.hadoopStore(elsewhere, "leveldb", target);
    NodeDocument.ALL.forEach(
        document -> back.set(document.directory.classKey, document.directory.store.getName()));
    assertHasLabelAndAttribute(world.start(back, ""));
  }

  @Test
  public void eachLocalStoreGetsAWarning() throws Exception {
    Configuration conf = new YarnConfiguration();
    conf.setBoolean(YarnConfiguration.NODE_LABELS_ENABLED, true);
    conf.set(YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS, "leveldb");
    assertEquals(3, LocalStores.warnings(conf).size());
    assertEquals(0, LocalStores.warnings(inJournal(conf)).size());
  }

  static Configuration inJournal(Configuration site) {
    Guide.keys("Labels, attributes and queues").forEach(k -> site.set(k.getKey(), k.getValue()));
    return site;
  }

  static void addLabelAndAttribute(ResourceManager rm) throws Exception {
    RMContext yarn = rm.getRMContext();
    yarn.getNodeLabelManager().addToCluserNodeLabels(singleton(NodeLabel.newInstance("gpu")));
    yarn.getNodeLabelManager().replaceLabelsOnNode(singletonMap(HOST, singleton("gpu")));
    yarn.getNodeAttributesManager()
        .addNodeAttributes(singletonMap(HOST.getHost(), singleton(RACK)));
  }

  static void assertHasLabelAndAttribute(ResourceManager rm) {
    RMContext yarn = rm.getRMContext();
    assertEquals(singletonMap(HOST, singleton("gpu")), yarn.getNodeLabelManager().getNodeLabels());
    Map<NodeAttribute, ?> found =
        yarn.getNodeAttributesManager().getAttributesForNode(HOST.getHost());
    assertEquals("[" + RACK + "]", found.keySet().toString());
  }

  /** As YARN's REST service does it. */
  static void addQueue(ResourceManager rm, String name) throws Exception {
    SchedConfUpdateInfo update = new SchedConfUpdateInfo();
    Map<String, String> empty = new HashMap<>(singletonMap("capacity", "0"));
    update.getAddQueueInfo().add(new QueueConfigInfo("root." + name, empty));
    String limit = "yarn.scheduler.capacity.root." + name + ".maximum-applications";
    update.getGlobalParams().put(limit, "9");
    MutableConfigurationProvider queues = scheduler(rm).getMutableConfProvider();
    LogMutation change = queues.logAndApplyMutation(UserGroupInformation.getCurrentUser(), update);
    rm.getRMContext().getRMAdminService().refreshQueues();
    queues.confirmPendingMutation(change, true);
  }

  static CapacityScheduler scheduler(ResourceManager rm) {
    return (CapacityScheduler) rm.getResourceScheduler();
  }

  /** YARN answers an administrator before it hands the change to the store. */
  static void awaitSaved(ResourceManager rm) throws Exception {
    Journal journal = ((VarveRMStateStore) rm.getRMContext().getStateStore()).journal();
    for (NodeDocument<?> document : NodeDocument.ALL) {
      Wait.until(
          "the journal has the " + document.name,
          () -> {
            byte[] bytes = journal.document(document.name);
            return bytes != null
                && document.describe(rm.getConfig(), bytes).contains(HOST.getHost());
          });
    }
  }

  private static void awaitAccepted(ResourceManager rm) throws Exception {
    Wait.until(
        "the application is accepted",
        () -> rm.getRMContext().getRMApps().get(Samples.id(1)).getState() == RMAppState.ACCEPTED);
  }

  /** The site of a machine with empty directories for Hadoop's own stores. */
  private Configuration apart(Configuration site) throws Exception {
    Configuration own = new Configuration(site);
    for (NodeDocument<?> document : NodeDocument.ALL) {
      own.set(document.directory.pathKey, world.newFolder().toURI().toString());
    }
    return own;
  }
}
