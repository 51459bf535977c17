package org.apache.hadoop.yarn.server.resourcemanager.recovery;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.event.Dispatcher;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMApp;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppEvent;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.attempt.RMAppAttempt;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import varve.hadoop.Notices;
import varve.hadoop.VarveRMStateStore;
import varve.hadoop.World;

/** The eleven cases that Hadoop runs on its own stores. They are visible only in this package. */
@RunWith(Parameterized.class)
public class HadoopCasesTest extends RMStateStoreTestBase
    implements RMStateStoreTestBase.RMStateStoreHelper {
  @Rule public final World world = new World();
  @Parameterized.Parameter public String place;
  private Configuration conf;
  private VarveRMStateStore store;
  private VarveRMStateStore standby;

  /** With "replica" each store has followed the one before it, and takes over with its memory. */
  @Parameterized.Parameters(name = "{0}")
  public static List<String> places() {
    return Arrays.asList("file", "quorum", "replica", "pair", "zk");
  }

  @Before
  public void makeJournal() throws Exception {
    if (place.equals("pair")) {
      conf = world.pair();
    } else if (place.equals("zk")) {
      conf = world.zk();
    } else {
      conf = place.equals("file") ? world.file() : world.quorum();
    }
    conf.setLong(YarnConfiguration.RM_EPOCH, epoch);
    conf.setLong(YarnConfiguration.RM_EPOCH_RANGE, getEpochRange());
    if (place.equals("replica")) {
      getRMStateStore();
    }
  }

  @Test
  public void applications() throws Exception {
    testRMAppStateStore(this);
  }

  @Test
  public void delegationTokens() throws Exception {
    testRMDTSecretManagerStateStore(this);
  }

  @Test
  public void version() throws Exception {
    testCheckVersion(this);
  }

  @Test
  public void epochs() throws Exception {
    testEpoch(this);
  }

  @Test
  public void applicationDeletion() throws Exception {
    testAppDeletion(this);
  }

  @Test
  public void deleteStore() throws Exception {
    testDeleteStore(this);
  }

  @Test
  public void removeApplication() throws Exception {
    testRemoveApplication(this);
  }

  @Test
  public void removeAttempt() throws Exception {
    testRemoveAttempt(this);
  }

  @Test
  public void amrmTokens() throws Exception {
    testAMRMTokenSecretManagerStateStore(this);
  }

  @Test
  public void reservations() throws Exception {
    testReservationStateStore(this);
  }

  @Test
  public void proxyCa() throws Exception {
    testProxyCA(this);
  }

  @Override
  public RMStateStore getRMStateStore() throws IOException {
    if (store != null) {
      store.close();
    }
    store = standby != null ? standby : newStandby();
    store.start();
    if (place.equals("replica")) {
      standby = newStandby();
      standby.loadState(); // waits until it follows
    }
    return store;
  }

  /** Hadoop's cases would take the notice of an application for that of its attempt, and go on. */
  private VarveRMStateStore newStandby() {
    VarveRMStateStore made =
        new VarveRMStateStore() {
          @Override
          public void setRMDispatcher(Dispatcher ofTheCase) {
            Notices withoutApplications =
                event -> {
                  if (!(event instanceof RMAppEvent)) {
                    ofTheCase.getEventHandler().handle(event);
                  }
                };
            super.setRMDispatcher(withoutApplications);
          }
        };
    made.init(conf);
    made.setRMDispatcher(new TestDispatcher());
    return world.own(made);
  }

  @Override
  public boolean isFinalStateValid() throws IOException {
    Collection<ApplicationStateData> left = store.loadState().appState.values();
    return left.size() == 2
        && left.stream().mapToInt(ApplicationStateData::getAttemptCount).sum() == 3;
  }

  @Override
  public void writeVersion(Version version) throws IOException {
    store.storeVersion(version);
  }

  @Override
  public Version getCurrentVersion() {
    return VarveStateAccess.currentVersion(store);
  }

  @Override
  public boolean appExists(RMApp app) throws IOException {
    return store.loadState().appState.containsKey(app.getApplicationId());
  }

  @Override
  public boolean attemptExists(RMAppAttempt attempt) throws IOException {
    ApplicationAttemptId id = attempt.getAppAttemptId();
    return store.loadState().appState.get(id.getApplicationId()).attempts.containsKey(id);
  }
}
