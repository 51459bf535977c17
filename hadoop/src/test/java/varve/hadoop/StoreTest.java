package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static org.junit.Assume.assumeTrue;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.SettableFuture;
import org.apache.hadoop.thirdparty.protobuf.ByteString;
import org.apache.hadoop.thirdparty.protobuf.Message;
import org.apache.hadoop.util.Shell;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.event.Event;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationAttemptStateDataProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationStateDataProto;
import org.apache.hadoop.yarn.server.resourcemanager.RMFatalEvent;
import org.apache.hadoop.yarn.server.resourcemanager.RMFatalEventType;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMStateStoreState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.ApplicationAttemptStateDataPBImpl;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.ApplicationStateDataPBImpl;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMApp;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppEvent;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppEventType;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.junit.Rule;
import org.junit.Test;

/** The store without a ResourceManager. */
public class StoreTest {
  @Rule public final World world = new World();
  private final BlockingQueue<Event<?>> notices = new LinkedBlockingQueue<>();

  @Test
  public void recordsWithUnknownFieldsComeBackByteForByteAtAStandbyAndAfterARestart()
      throws Exception {
    Configuration conf = world.quorum();
    conf.setInt(Settings.PREFIX + "checkpoint-transactions", 100);
    VarveRMStateStore store = start(conf);
    VarveRMStateStore standby = world.standby(conf);
    RandomState random = new RandomState();
    Map<String, ByteString> model = new TreeMap<>();
    for (int step = 0; step < 400; step++) {
      ApplicationId id = Samples.id(random.below(60));
      ApplicationAttemptId attempt = ApplicationAttemptId.newInstance(id, 1);
      int choice = model.containsKey(id.toString()) ? random.below(6) : 0;
      if (choice < 2) {
        ApplicationStateDataProto proto = random.application(id);
        store.updateApplicationStateInternal(id, new ApplicationStateDataPBImpl(proto));
        model.put(id.toString(), proto.toByteString());
      } else if (choice < 4) {
        ApplicationAttemptStateDataProto proto = random.attempt(attempt);
        store.updateApplicationAttemptStateInternal(
            attempt, new ApplicationAttemptStateDataPBImpl(proto));
        model.put(attempt.toString(), proto.toByteString());
      } else if (choice == 4) {
        store.removeApplicationAttemptInternal(attempt);
        model.remove(attempt.toString());
      } else {
        store.removeApplication(id);
        model.keySet().removeAll(Arrays.asList(id.toString(), attempt.toString()));
      }
      standby.loadVersion(); // refreshes its mirror
    }
    standby.start();
    assertEquals(model, bytesOf(standby));
    assertEquals(model, bytesOf(start(conf)));
  }

  @Test
  public void aStandbyForgetsRecordsOfEveryKind() throws Exception {
    Configuration conf = world.quorum();
    VarveRMStateStore store = start(conf);
    VarveStateAccess.write(new RandomState().state(), store);
    store.storeVersion();
    VarveRMStateStore standby = world.standby(conf);
    Wait.until("the standby has all", () -> standby.loadVersion() != null);
    store.deleteStore();
    standby.start();
    assertEquals(Collections.emptyMap(), Migration.records(standby.loadState()));
  }

  @Test
  public void operationsInFlightKeepTheirOrder() throws Exception {
    VarveRMStateStore store = start(world.file());
    for (int i = 0; i < 1000; i++) {
      ApplicationStateData application = Samples.application(Samples.id(i % 10));
      application.setLaunchTime(i);
      store.updateApplicationState(application);
    }
    for (int i = 0; i < 1000; i++) {
      assertEquals(Samples.id(i % 10), ((RMAppEvent) nextNotice()).getApplicationId());
    }
    assertEquals(997, store.loadState().getApplicationState().get(Samples.id(7)).getLaunchTime());
  }

  @Test
  public void withoutAMajorityNothingIsReportedAsSavedAndNoCallerHangs() throws Exception {
    Configuration conf = withHa(world.quorum());
    conf.setInt(Settings.PREFIX + "timeout-ms", 2000);
    VarveRMStateStore store = start(conf);
    world.nodes.get(0).close();
    world.nodes.get(1).close();
    for (int i = 0; i < 5; i++) {
      store.updateApplicationState(Samples.application(Samples.id(i)));
    }
    Wait.until("all are in flight at once", () -> store.metrics().inFlight.value() == 5);
    assertSynchronousUpdateFails(store);
    assertEquals(RMFatalEventType.STATE_STORE_FENCED, nextNotice().getType());
    assertTrue(notices.stream().allMatch(RMFatalEvent.class::isInstance));
  }

  /** After TestZKRMStateStore.testFencedState. */
  @Test
  public void aFencedStoreSavesNothing() throws Exception {
    Configuration conf = withHa(world.quorum());
    VarveRMStateStore old = start(conf);
    VarveRMStateStore next = world.active(conf);
    old.storeRMDelegationToken(RandomState.token(1), 1L);
    assertEquals(RMStateStoreState.FENCED, old.getRMStateStoreState());
    assertEquals(RMFatalEventType.STATE_STORE_FENCED, nextNotice().getType());
    old.storeNewApplication(application(1));
    old.storeRMDTMasterKey(new DelegationKey(1, 2, new byte[] {3}));
    assertSynchronousUpdateFails(old);
    old.close();
    assertTrue(notices.stream().allMatch(RMFatalEvent.class::isInstance));
    assertEquals(Collections.emptyMap(), Migration.records(next.loadState()));
  }

  @Test
  public void onAFullDiskANewApplicationFailsAlone() throws Exception {
    String disk = world.newFolder().toString();
    assumeTrue(
        "mounting needs root",
        new ProcessBuilder("mount", "-t", "tmpfs", "-o", "size=4m", "small", disk).start().waitFor()
            == 0);
    world.<Closeable>own(() -> Shell.execCommand("umount", "--lazy", disk));
    Path ballast = Files.write(Paths.get(disk, "ballast"), new byte[3 << 20]);
    VarveRMStateStore store = start(withHa(World.journal("file://" + disk + "/journal")));
    int saved = 0;
    while (saves(store, saved)) {
      saved++;
    }
    assertEquals(saved, store.loadState().getApplicationState().size());
    Files.delete(ballast);
    Wait.until("it saves again", () -> saves(store, 1_000_000));
  }

  @Test(timeout = 60_000)
  public void aHandlerThatThrowsStopsNothing() throws Exception {
    VarveRMStateStore store = world.active(world.file());
    store.setRMDispatcher(
        (Notices)
            event -> {
              notices.add(event);
              throw new StackOverflowError();
            });
    assertTrue(saves(store, 1) && saves(store, 2));
  }

  @Test
  public void withTlsOnlyTheListedNamesMayUseANode() throws Exception {
    assertEquals(0, start(nodesWithTls("localhost")).getAndIncrementEpoch());
    Settings stranger =
        Settings.ofCommand(nodesWithTls("rm1.example.com"), world.newFolder().toPath());
    NativeJournal journal = world.own(new NativeJournal(stranger));
    assertThrows(VarveException.class, () -> journal.run(NativeJournal::format));
  }

  @Test
  public void onlyAnOrderMakesTheJournal() throws Exception {
    for (Configuration conf : Arrays.asList(world.file(), world.zk(), world.quorum())) {
      conf.unset(Settings.PREFIX + "create-if-missing");
      Journal journal = world.own(new Journal(Settings.ofCommand(conf, scratch())));
      journal.follow();
      Wait.until("it says why", () -> journal.problem().contains("journal format"));
      journal.close(); // or it would open the new journal first, and keep its lock
      ToolRun.of(conf, "journal", "format").check();
      assertEquals(0, world.active(conf).getAndIncrementEpoch());
    }
  }

  @Test
  public void aConnectionThatBreaksBetweenTwoCallsIsCounted() throws Exception {
    Configuration conf = world.zk();
    String hosts = conf.get("hadoop.zk.address");
    PassiveStore store = world.own(new ZooKeeperStore(conf, hosts, "/counted", false));
    store.create("before", new byte[1]);
    assertEquals(0, store.reconnects());
    ServerCnxnFactory server = world.zooKeepers.get(0);
    server.closeAll(ServerCnxn.DisconnectReason.CLOSE_ALL_CONNECTIONS_FORCED);
    Wait.until("it is back", () -> server.getNumAliveConnections() == 1);
    store.create("after", new byte[1]);
    assertTrue(store.reconnects() > 0);
  }

  @Test
  public void aWrongSettingIsNamed() throws Exception {
    for (String setting :
        Arrays.asList(
            "journal=",
            "elector=lease",
            "elector=raft",
            "timeout-ms=5s",
            "segment-bytes=1",
            "images-kept=many",
            "node.allow-insecure=yes")) {
      Configuration conf = world.file();
      String[] parts = setting.split("=", 2);
      conf.set(Settings.PREFIX + parts[0], parts[1]);
      String text =
          assertThrows(IllegalArgumentException.class, () -> new Journal(new Settings(conf)))
              .getMessage();
      assertTrue(text, text.startsWith(Settings.PREFIX + parts[0]));
    }
  }

  private Path scratch() throws IOException {
    return world.newFolder().toPath();
  }

  private Configuration nodesWithTls(String clients) throws IOException {
    String key = world.newFile().toString();
    String certificate = world.newFile().toString();
    String command =
        "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext "
            + "subjectAltName=DNS:localhost -keyout \"$0\" -out \"$1\"";
    Shell.execCommand("sh", "-c", command, key, certificate);
    Configuration site = world.site();
    site.set(Settings.PREFIX + "tls.key", key);
    site.set(Settings.PREFIX + "tls.certificate", certificate);
    site.set(Settings.PREFIX + "tls.authorities", certificate);
    site.set(Settings.PREFIX + "node.clients", clients);
    site.set(
        Settings.PREFIX + "journal",
        new Settings(site).journal().replace("127.0.0.1", "localhost"));
    return Site.of(world.startNodes(site), "rm1");
  }

  private VarveRMStateStore start(Configuration conf) {
    VarveRMStateStore store = world.active(conf);
    store.setRMDispatcher((Notices) notices::add);
    return store;
  }

  private Event<?> nextNotice() throws InterruptedException {
    return Objects.requireNonNull(notices.poll(60, SECONDS), "no notice came");
  }

  private boolean saves(RMStateStore store, int number) throws InterruptedException {
    store.storeNewApplication(application(number));
    Enum<?> type = nextNotice().getType();
    assertTrue(
        type.name(),
        type == RMAppEventType.APP_NEW_SAVED || type == RMAppEventType.APP_SAVE_FAILED);
    return type == RMAppEventType.APP_NEW_SAVED;
  }

  private static void assertSynchronousUpdateFails(RMStateStore store) {
    SettableFuture<Object> result = SettableFuture.create();
    store.updateApplicationStateSynchronously(Samples.application(Samples.id(9)), true, result);
    assertThrows(ExecutionException.class, () -> result.get(0, SECONDS));
  }

  private static RMApp application(int number) {
    RMApp app = mock(RMApp.class);
    when(app.getApplicationSubmissionContext()).thenReturn(Samples.context(Samples.id(number)));
    when(app.getUser()).thenReturn("alice");
    return app;
  }

  private static Configuration withHa(Configuration conf) {
    conf.setBoolean(YarnConfiguration.RM_HA_ENABLED, true);
    return conf;
  }

  private static Map<String, Object> bytesOf(RMStateStore store) throws Exception {
    Map<String, Object> records = Migration.records(store.loadState());
    records.replaceAll((name, record) -> ((Message) record).toByteString());
    return records;
  }
}
