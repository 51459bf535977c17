package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;

/** How the jar chooses its server. Three relays to one ZooKeeper stand for an ensemble. */
public class ZooKeeperStoreTest {
  @Rule public final World world = new World();
  private final List<Relay> relays = new ArrayList<>();
  private Configuration conf;
  private String hosts;

  @Before
  public void startTheServers() throws Exception {
    conf = world.zk();
    // So the client does not leave a silent server by itself.
    world.zooKeepers.get(0).getZooKeeperServer().setMaxSessionTimeout(600_000);
    world.zooKeepers.get(0).getZooKeeperServer().setMinSessionTimeout(600_000);
    for (int i = 0; i < 3; i++) {
      relays.add(world.own(new Relay(world.zooKeepers.get(0).getLocalPort())));
    }
    hosts = relays.stream().map(one -> "127.0.0.1:" + one.port()).collect(Collectors.joining(","));
  }

  @Test(timeout = 60_000)
  public void aJournalGoesOnWhenItsServerIsSilent() throws Exception {
    conf.set(Settings.PREFIX + "journal", "zk://" + hosts + "/journal");
    VarveRMStateStore store = world.active(conf);
    assertEquals(0, store.getAndIncrementEpoch());
    busiest().isSilent = true;
    assertEquals(1, store.getAndIncrementEpoch());
  }

  @Test(timeout = 60_000)
  public void aRerouteLeavesASilentServerAndTheSlowCallGoesOn() throws Exception {
    PassiveStore store = open();
    Semaphore wakes = new Semaphore(0);
    store.watch("later", wakes::release);
    Relay first = busiest();
    first.isSilent = true;
    Future<?> slow = createBeside(store, "slow", first);
    store.reroute();
    store.create("quick", new byte[1]);
    assertTrue(store.reconnects() > 0);
    wakes.acquire();
    assertFalse(slow.isDone());
    first.isSilent = false;
    slow.get();
  }

  @Test(timeout = 60_000)
  public void aSlowEnsembleKeepsItsSessionAndGetsFewOthers() throws Exception {
    PassiveStore store = open();
    Relay first = busiest();
    int before = connections();
    relays.forEach(relay -> relay.isSilent = true);
    for (int round = 0; round < 6; round++) {
      first.isSilent = true;
      Future<?> slow = createBeside(store, "slow" + round, first);
      store.reroute();
      Thread.sleep(150); // the search does not reach the server in use
      first.isSilent = false;
      slow.get();
    }
    assertEquals(0, store.reconnects());
    assertTrue(connections() <= before + 3);
  }

  @Test
  public void aWatchWakesWhenItsConnectionEnds() throws Exception {
    Semaphore wakes = new Semaphore(0);
    open().watch("later", wakes::release);
    assertEquals(0, wakes.availablePermits());
    busiest().endConnections();
    assertTrue(wakes.tryAcquire(60, SECONDS));
  }

  @Test
  public void aNewSessionTakesTheLastAddressWhileTheNameServiceIsDown() throws Exception {
    AtomicBoolean isDown = new AtomicBoolean();
    ZooKeeperNames.NameService names =
        name -> {
          if (isDown.get()) {
            throw new UnknownHostException(name);
          }
          return new InetAddress[] {InetAddress.getLoopbackAddress()};
        };
    Relay relay = relays.get(0);
    PassiveStore store =
        world.own(new ZooKeeperStore(conf, "localhost:" + relay.port(), "/j", false, names));
    store.create("before", new byte[1]);
    isDown.set(true);
    relay.isSilent = true;
    relay.endConnections();
    Wait.until("the break is seen", () -> store.reconnects() > 0);
    String text = assertThrows(VarveException.class, () -> store.list("tail")).getMessage();
    assertTrue(text, text.contains("the name localhost cannot be looked up"));
    relay.isSilent = false;
    store.create("after", new byte[1]);
  }

  @Test
  public void aSingleServerIsNamedAsARisk() throws Exception {
    assertTrue(open().stallRisks().get(0).contains("fewer than three"));
  }

  private PassiveStore open() throws Exception {
    PassiveStore store = world.own(new ZooKeeperStore(conf, hosts, "/j", false));
    store.create("first", new byte[10_000]);
    return store;
  }

  private Relay busiest() {
    return Collections.max(relays, Comparator.comparing(relay -> relay.requestBytes.get()));
  }

  private int connections() {
    return relays.stream().mapToInt(relay -> relay.connections.get()).sum();
  }

  /** Returns when the request has reached the relay. */
  private static Future<?> createBeside(PassiveStore store, String name, Relay relay)
      throws Exception {
    long before = relay.requestBytes.get();
    FutureTask<?> call =
        new FutureTask<>(
            () -> {
              store.create(name, new byte[1000]);
              return null;
            });
    ZooKeeperSession.inBackground(call);
    Wait.until("it has arrived", () -> relay.requestBytes.get() >= before + 1000);
    return call;
  }
}
