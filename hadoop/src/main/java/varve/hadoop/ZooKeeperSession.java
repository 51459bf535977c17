package varve.hadoop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.util.ZKUtil.ZKAuthInfo;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;

/** One session with one server of ZooKeeper. Any thread may call it. */
final class ZooKeeperSession {
  /** The client gives up a silent connection after two thirds of this time. */
  static final int TIMEOUT_MS = 4000;

  /** What Hadoop's own client uses: the login, Kerberos and TLS. */
  static final class Login {
    private final List<ZKAuthInfo> passwords;
    private final ZKClientConfig config;

    /** Each version of Hadoop has other keys for them. So this class asks one of its clients. */
    Login(Configuration site, String hosts) throws IOException {
      Configuration conf = ZooKeepers.at(site, hosts);
      conf.setInt(CommonConfigurationKeys.ZK_TIMEOUT_MS, TIMEOUT_MS);
      passwords = ZKCuratorManager.getZKAuths(conf);
      ZKCuratorManager model = ZooKeepers.start(conf);
      try {
        config = model.getCurator().getZookeeperClient().getZooKeeper().getClientConfig();
      } catch (Exception e) {
        throw new IOException("starting Hadoop's client for ZooKeeper: " + e, e);
      } finally {
        inBackground(model::close);
      }
    }
  }

  final InetSocketAddress server;
  final ZooKeeper client;
  private final Runnable changed;
  private final Set<Runnable> watches = ConcurrentHashMap.newKeySet();
  private volatile boolean hasConnected;
  private volatile boolean hasEnded;
  private volatile boolean lacksLogin;

  /** Does not wait. `changed` runs when the connection has changed. */
  ZooKeeperSession(InetSocketAddress server, Login login, Runnable changed) throws IOException {
    this.server = server;
    this.changed = changed;
    String name = server.getHostString() + ":" + server.getPort();
    client =
        new ZooKeeper(name, TIMEOUT_MS, this::hear, false, new OneServer(server), login.config);
    login.passwords.forEach(one -> client.addAuthInfo(one.getScheme(), one.getAuth()));
  }

  boolean isConnected() {
    return hasConnected && !hasBroken();
  }

  /** It has lost a connection, even if it has another one by now. */
  boolean hasBroken() {
    return hasEnded || !client.getState().isAlive();
  }

  /** The login with SASL has failed. The client goes on without it, and never tries it again. */
  boolean lacksLogin() {
    return lacksLogin;
  }

  /** Runs `wake` when the node exists, or at the end of the session's use. */
  void watch(String path, Runnable wake) throws KeeperException, InterruptedException {
    watches.add(wake);
    boolean isSet = false;
    try {
      isSet = client.exists(path, event -> fire(wake)) == null && !hasBroken();
    } finally {
      if (!isSet) {
        fire(wake);
      }
    }
  }

  /** No new call will use it. Calls under way go on. */
  void end() {
    hasEnded = true;
    inBackground(() -> watches.forEach(this::fire));
  }

  /** Does not wait for the server's answer. */
  void close() {
    inBackground(
        () -> {
          try {
            client.close();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  static void inBackground(Runnable work) {
    Journal.daemons("varve-zookeeper").newThread(work).start();
  }

  private void fire(Runnable wake) {
    if (watches.remove(wake)) {
      wake.run();
    }
  }

  private void hear(WatchedEvent event) {
    KeeperState state = event.getState();
    if (state == KeeperState.SyncConnected) {
      hasConnected = true;
    } else if (state == KeeperState.AuthFailed) {
      lacksLogin = true;
    } else if (state == KeeperState.Disconnected && hasConnected) {
      hasEnded = true;
    }
    changed.run();
  }

  private static final class OneServer implements HostProvider {
    private static final long RETRY_MS = 250;

    private final InetSocketAddress server;
    private boolean hasTried; // only the client's thread asks

    OneServer(InetSocketAddress server) {
      this.server = server;
    }

    @Override
    public int size() {
      return 1;
    }

    @Override
    public InetSocketAddress next(long spinDelay) {
      if (hasTried) {
        LockSupport.parkNanos(MILLISECONDS.toNanos(RETRY_MS));
      }
      hasTried = true;
      return server;
    }

    @Override
    public void onConnected() {}

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> all, InetSocketAddress current) {
      return false;
    }
  }
}
