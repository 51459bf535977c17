package varve.hadoop;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.ha.HAServiceProtocol.HAServiceState;
import org.apache.hadoop.ha.HAServiceProtocol.RequestSource;
import org.apache.hadoop.ha.HAServiceProtocol.StateChangeRequestInfo;
import org.apache.hadoop.metrics2.AbstractMetric;
import org.apache.hadoop.metrics2.MetricsRecord;
import org.apache.hadoop.metrics2.impl.MetricsCollectorImpl;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.test.GenericTestUtils.LogCapturer;
import org.apache.hadoop.test.MetricsAsserts;
import org.apache.hadoop.util.ExitUtil;
import org.apache.hadoop.yarn.api.protocolrecords.SubmitApplicationRequest;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.api.records.ContainerId;
import org.apache.hadoop.yarn.api.records.ContainerState;
import org.apache.hadoop.yarn.api.records.Priority;
import org.apache.hadoop.yarn.api.records.Resource;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.exceptions.YarnRuntimeException;
import org.apache.hadoop.yarn.server.api.protocolrecords.NMContainerStatus;
import org.apache.hadoop.yarn.server.resourcemanager.AdminService;
import org.apache.hadoop.yarn.server.resourcemanager.MockAM;
import org.apache.hadoop.yarn.server.resourcemanager.MockNM;
import org.apache.hadoop.yarn.server.resourcemanager.MockRM;
import org.apache.hadoop.yarn.server.resourcemanager.MockRMAppSubmitter;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMApp;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppState;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.attempt.RMAppAttemptState;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** Whole ResourceManagers in this process. */
public class ResourceManagerTest {
  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    DefaultMetricsSystem.setMiniClusterMode(true);
    ExitUtil.disableSystemExit();
  }

  @Test
  public void thisHadoopHasAllThatTheWarmUpLoads() {
    assertEquals(Collections.emptyList(), WarmUp.run(new YarnConfiguration()));
  }

  @Test
  public void aSingleOneEndsWhenItsStoreFailsAndTakesNoMoreKeys() throws Exception {
    Configuration conf = world.file();
    conf.setBoolean(YarnConfiguration.RM_FAIL_FAST, false);
    VarveRMStateStore store =
        (VarveRMStateStore) world.start(conf, "").getRMContext().getStateStore();
    ExitUtil.resetFirstExitException();
    store.journal().stepDown(store.reign(), "the disk is gone");
    Wait.until("the process ends", ExitUtil::terminateCalled);
    assertEquals(1, ExitUtil.getFirstExitException().getExitCode());
    assertThrows(
        YarnRuntimeException.class,
        () -> store.storeRMDTMasterKey(new DelegationKey(99, 1, new byte[8])));
  }

  /** After TestZKRMStateStore.testFencing. */
  @Test
  public void theOlderOfTwoActiveOnesStepsDownAndCanLeadAgain() throws Exception {
    Configuration site = world.startNodes(world.site());
    site.set(Settings.PREFIX + "elector", "yarn");
    site.setBoolean(YarnConfiguration.AUTO_FAILOVER_ENABLED, false);
    ResourceManager first = world.start(site, "rm1");
    ResourceManager second = world.start(site, "rm2");
    activate(first);
    submit(first, 1);
    activate(second);
    Wait.until("the first one steps down", () -> !isActive(first));
    submit(second, 2);
    activate(first);
    assertEquals(2, first.getRMContext().getRMApps().size());
  }

  @Test
  public void leasesElectOnEmbeddedNodesAndAMinorityStepsDown() throws Exception {
    Configuration site = world.site();
    List<ResourceManager> all =
        Arrays.asList(world.start(site, "rm2"), world.start(site, "rm3"), world.start(site, "rm1"));
    AdminService second = failOver(all).getRMContext().getRMAdminService();
    second.transitionToStandby(new StateChangeRequestInfo(RequestSource.REQUEST_BY_USER_FORCED));
    ResourceManager last = awaitActive(all);
    all.stream().filter(rm -> rm != last).forEach(ResourceManager::stop);
    Wait.until("the last one steps down", () -> !isActive(last));
  }

  @Test
  public void twoThatCannotBecomeActiveLetTheThirdOneLead() throws Exception {
    Configuration site = world.site();
    Callable<Void> failSlowly =
        () -> {
          Thread.sleep(700);
          throw new IOException("this ResourceManager is broken");
        };
    world.start(recovering(failSlowly), site, "rm2");
    ResourceManager healthy = world.start(site, "rm3");
    world.start(recovering(failSlowly), site, "rm1");
    Wait.until("the healthy one is active", () -> isActive(healthy));
  }

  @Test
  public void oneThatHangsOnItsWayToActiveResignsAndSaysWhere() throws Exception {
    Configuration site = world.startNodes(world.site());
    site.setInt(Settings.PREFIX + "take-over-max-ms.rm1", 2000);
    CountDownLatch hangs = new CountDownLatch(1);
    CountDownLatch goesOn = new CountDownLatch(1);
    Callable<Void> waitForAServer =
        () -> {
          hangs.countDown();
          goesOn.await();
          return null;
        };
    LogCapturer log = LogCapturer.captureLogs(Journal.LOG);
    world.<Closeable>own(log::stopCapturing);
    ResourceManager hanging = world.start(recovering(waitForAServer), site, "rm1");
    world.<Closeable>own(goesOn::countDown);
    Wait.until("it hangs", () -> hangs.getCount() == 0);
    assertEquals(0, metric(hanging, "Active"));

    ResourceManager healthy = world.start(site, "rm2");
    Wait.until("the other one is active", () -> metric(healthy, "Active") == 1);
    assertTrue(metric(hanging, "HungTakeOvers") > 0);
    assertTrue(log.getOutput().contains("CountDownLatch.await"));
    goesOn.countDown();
    submit(healthy, 1);
    healthy.stop();
    Wait.until("the first one leads after all", () -> metric(hanging, "Active") == 1);
    assertEquals(
        1, hanging.getRMContext().getStateStore().loadState().getApplicationState().size());
  }

  @Test
  public void anErrorInATakeOverReachesTheHandlerOfUncaughtExceptions() throws Exception {
    Error error = new NoClassDefFoundError("a jar is missing");
    CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    world.<Closeable>own(() -> Thread.setDefaultUncaughtExceptionHandler(before));
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> uncaught.complete(thrown));
    world.start(
        recovering(
            () -> {
              throw error;
            }),
        world.startNodes(world.site()),
        "rm1");
    Wait.until("the handler has the error", () -> uncaught.getNow(null) == error);
  }

  @Test
  public void zooKeeperElectsAsBefore() throws Exception {
    Configuration site = world.startNodes(world.site());
    site.set(Settings.PREFIX + "elector", "yarn");
    site.unset("yarn.resourcemanager.ha.automatic-failover.embedded");
    site.unset("yarn.resourcemanager.ha.curator-leader-elector.enabled");
    site.set(YarnConfiguration.RM_ZK_ADDRESS, world.zooKeeper());
    failOver(Arrays.asList(world.start(site, "rm1"), world.start(site, "rm2")));
  }

  /** After TestZKRMStateStore.testZKNodeLimit. */
  @Test
  public void anOversizedApplicationFailsAlone() throws Exception {
    Configuration conf = world.file();
    conf.setInt(Settings.PREFIX + "application-bytes-max", 10_000);
    ResourceManager rm = world.start(conf, "");
    ApplicationSubmissionContext large = Samples.context(Samples.id(1));
    large.getAMContainerSpec().setCommands(Collections.nCopies(10_000, "word"));
    RMApp refused = submit(rm, large, RMAppState.FAILED);
    assertTrue(refused.getDiagnostics().toString().contains("application-bytes-max"));
    submit(rm, 2);
    VarveRMStateStore store = (VarveRMStateStore) rm.getRMContext().getStateStore();
    assertEquals(
        Collections.singleton(Samples.id(2)), store.loadState().getApplicationState().keySet());
    MetricsAsserts.assertCounter(
        "RefusedApplications", 1L, MetricsAsserts.getMetrics(store.metrics()));
  }

  @Test
  public void aRunningApplicationKeepsItsContainerThroughARestart() throws Exception {
    Configuration conf = world.file();
    MockRM before = world.own(new MockRM(conf));
    before.start();
    MockNM node = before.registerNode("127.0.0.1:1234", 8192);
    RMApp app = MockRMAppSubmitter.submitWithMemory(1024, before);
    MockAM master = MockRM.launchAndRegisterAM(app, before, node);
    ApplicationAttemptId attempt = master.getApplicationAttemptId();
    before.stop();

    MockRM after = world.own(new MockRM(conf));
    after.start();
    ContainerId container = ContainerId.newContainerId(attempt, 1);
    node.setResourceTrackerService(after.getResourceTrackerService());
    node.registerNode(
        Collections.singletonList(
            NMContainerStatus.newInstance(
                container,
                0,
                ContainerState.RUNNING,
                Resource.newInstance(1024, 1),
                "",
                0,
                Priority.newInstance(0),
                0)),
        null);
    Wait.until(
        "the container is known",
        () -> after.getResourceScheduler().getRMContainer(container) != null);
    master.setAMRMProtocol(after.getApplicationMasterService(), after.getRMContext());
    master.registerAppAttempt(true);
    after.waitForState(attempt, RMAppAttemptState.RUNNING);
    assertEquals(1, after.getRMContext().getEpoch());
  }

  static ResourceManager failOver(List<ResourceManager> all) throws Exception {
    ResourceManager first = awaitActive(all);
    submit(first, 1);
    first.stop();
    ResourceManager second = awaitActive(all);
    submit(second, 2);
    assertEquals(2, second.getRMContext().getRMApps().size());
    return second;
  }

  static long metric(ResourceManager rm, String name) throws IOException {
    MetricsCollectorImpl collector = new MetricsCollectorImpl();
    Host.find(rm.getConfig(), "the test").journal.metrics.getMetrics(collector, true);
    MetricsRecord record = collector.getRecords().get(0);
    for (AbstractMetric metric : record.metrics()) {
      if (metric.name().equals(name)) {
        return metric.value().longValue();
      }
    }
    throw new AssertionError("there is no metric " + name);
  }

  private static ResourceManager recovering(Callable<Void> recovery) {
    return new Soak.WithoutPages() {
      @Override
      public void recover(RMState state) throws Exception {
        recovery.call();
      }
    };
  }

  private static void activate(ResourceManager rm) throws IOException {
    rm.getRMContext()
        .getRMAdminService()
        .transitionToActive(new StateChangeRequestInfo(RequestSource.REQUEST_BY_USER));
  }

  static boolean isActive(ResourceManager rm) {
    return rm.getRMContext().getHAServiceState() == HAServiceState.ACTIVE;
  }

  static ResourceManager awaitActive(List<ResourceManager> all) throws Exception {
    Wait.until("one is active", () -> all.stream().anyMatch(ResourceManagerTest::isActive));
    return all.stream().filter(ResourceManagerTest::isActive).findAny().get();
  }

  static void submit(ResourceManager rm, int number) throws Exception {
    submit(rm, Samples.context(Samples.id(number)), RMAppState.ACCEPTED);
  }

  private static RMApp submit(
      ResourceManager rm, ApplicationSubmissionContext context, RMAppState state) throws Exception {
    rm.getClientRMService().submitApplication(SubmitApplicationRequest.newInstance(context));
    RMApp app = rm.getRMContext().getRMApps().get(context.getApplicationId());
    Wait.until("the application is " + state, () -> app.getState() == state);
    return app;
  }
}
