package varve.hadoop;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.data.ACL;

/**
 * zk:// with the same nodes as store/zk/zk_store.cc. The keys hadoop.zk.* give the login, the ACL,
 * Kerberos and TLS. Curator only keeps a session open: its calls would try again, and a store must
 * not.
 */
final class ZooKeeperStore implements PassiveStore {
  /** The client leaves a silent server after two thirds of this time. */
  private static final int SESSION_MS = 4000;

  /** The budget of a journal (store/back_end.h). A name is shorter than the object behind it. */
  private static final int ANSWER_BYTES_MAX = 256 << 20;

  private interface Work<T> {
    T in(ZooKeeper session) throws KeeperException, InterruptedException;
  }

  private final String root;
  private final List<ACL> acl;
  private final boolean mayWrite;
  private final ZKCuratorManager client;
  private final AtomicLong reconnects = new AtomicLong();
  private ZooKeeper lastSession;

  ZooKeeperStore(Configuration site, String hosts, String root, boolean open) throws IOException {
    this.root = root;
    Configuration conf = ZooKeepers.at(site, hosts);
    conf.setInt(CommonConfigurationKeys.ZK_TIMEOUT_MS, SESSION_MS);
    acl = ZKCuratorManager.getZKAcls(conf);
    mayWrite = open || acl.stream().noneMatch(ZooKeeperStore::isForAll);
    allowLongListings();
    client = ZooKeepers.start(conf);
    // This listener runs on the session's thread of events. Those for Curator's states run later.
    client
        .getCurator()
        .getCuratorListenable()
        .addListener((curator, event) -> countBreak(event.getWatchedEvent()));
  }

  @Override
  public void create(String name, byte[] bytes) throws Exception {
    checkMayWrite();
    call(session -> makeNode(session, pathOf(name), bytes));
  }

  @Override
  public void overwrite(String name, byte[] bytes) throws Exception {
    checkMayWrite();
    call(
        session -> {
          try {
            return session.setData(pathOf(name), bytes, -1);
          } catch (KeeperException.NoNodeException missing) {
            return makeUnlessThere(session, pathOf(name), bytes);
          }
        });
  }

  @Override
  public byte[] get(String name, Read read) throws Exception {
    return call(
        session -> {
          if (read == Read.FRESH) {
            catchUp(session);
          }
          byte[] bytes = session.getData(pathOf(name), false, null);
          return bytes == null ? new byte[0] : bytes;
        });
  }

  @Override
  public List<String> list(String folder) throws Exception {
    return call(
        session -> {
          catchUp(session);
          try {
            return session.getChildren(pathOf(folder), false);
          } catch (KeeperException.NoNodeException missing) {
            return Collections.emptyList();
          }
        });
  }

  @Override
  public void remove(String name) throws Exception {
    call(
        session -> {
          try {
            session.delete(pathOf(name), -1);
          } catch (KeeperException.NoNodeException gone) {
            Journal.LOG.trace("{} is gone already", name);
          }
          return null;
        });
  }

  @Override
  public void watch(String name, Runnable wake) throws Exception {
    if (call(session -> session.exists(pathOf(name), event -> wake.run())) != null) {
      wake.run();
    }
  }

  @Override
  public long reconnects() {
    return reconnects.get();
  }

  @Override
  public void close() {
    client.close();
  }

  /** By default a client takes 46,000 names. Hadoop has no key for the limit of one client. */
  private static synchronized void allowLongListings() {
    if (Integer.getInteger(ZKConfig.JUTE_MAXBUFFER, 0) < ANSWER_BYTES_MAX) {
      System.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(ANSWER_BYTES_MAX));
    }
  }

  private void countBreak(WatchedEvent event) {
    if (event != null && event.getState() == KeeperState.Disconnected) {
      reconnects.incrementAndGet();
    }
  }

  private ZooKeeper session() throws Exception {
    ZooKeeper session = client.getCurator().getZookeeperClient().getZooKeeper();
    synchronized (this) {
      if (lastSession != null && lastSession != session) {
        reconnects.incrementAndGet();
      }
      lastSession = session;
    }
    return session;
  }

  private String pathOf(String name) {
    return root + "/" + name;
  }

  static boolean isForAll(ACL rights) {
    return rights.getId().equals(ZooDefs.Ids.ANYONE_ID_UNSAFE);
  }

  private void checkMayWrite() throws VarveException {
    if (!mayWrite) {
      throw new VarveException(
          "permission",
          "hadoop.zk.acl gives rights to everybody; name a user there, or add open=yes to the"
              + " address");
    }
  }

  private String makeNode(ZooKeeper session, String path, byte[] bytes)
      throws KeeperException, InterruptedException {
    try {
      return createNode(session, path, bytes);
    } catch (KeeperException.NoNodeException noParent) {
      makeUnlessThere(session, path.substring(0, path.lastIndexOf('/')), null);
      return createNode(session, path, bytes);
    }
  }

  /** The answer takes the thread of events, and so comes after the news of an earlier break. */
  private String createNode(ZooKeeper session, String path, byte[] bytes)
      throws KeeperException, InterruptedException {
    BlockingQueue<Integer> answer = new ArrayBlockingQueue<>(1);
    session.create(
        path, bytes, acl, CreateMode.PERSISTENT, (code, at, own, made) -> answer.add(code), null);
    KeeperException.Code code = KeeperException.Code.get(answer.take());
    if (code != KeeperException.Code.OK) {
      throw KeeperException.create(code == null ? KeeperException.Code.SYSTEMERROR : code, path);
    }
    return path;
  }

  private String makeUnlessThere(ZooKeeper session, String path, byte[] bytes)
      throws KeeperException, InterruptedException {
    try {
      return makeNode(session, path, bytes);
    } catch (KeeperException.NodeExistsException anotherWasFaster) {
      return path;
    }
  }

  /** A multi needs a majority. A sync does not: a leader without a majority still answers it. */
  private void catchUp(ZooKeeper session) throws KeeperException, InterruptedException {
    try {
      session.multi(Collections.singletonList(Op.check(root, -1)));
    } catch (KeeperException.NoNodeException noRoot) {
      session.multi(Collections.singletonList(Op.check("/", -1)));
    }
  }

  /** All requests of `work` use one session, which never sees an older state than it has seen. */
  private <T> T call(Work<T> work) throws Exception {
    try {
      return work.in(session());
    } catch (KeeperException e) {
      // By name, because older clients lack the code for quotas.
      switch (e.code().name()) {
        case "NONODE":
          throw new VarveException("not_found", e.getMessage());
        case "NODEEXISTS":
          throw new VarveException("exists", e.getMessage());
        case "QUOTAEXCEEDED":
          throw new VarveException("no_space", e.getMessage());
        case "NOAUTH":
        case "INVALIDACL":
          throw new VarveException(
              "permission", e.getMessage() + "; check hadoop.zk.auth, hadoop.zk.acl and Kerberos");
        case "AUTHFAILED":
          // Such a client never connects again, although the KDC may only have been away.
          client.getCurator().getZookeeperClient().reset();
          throw new VarveException("io", e.getMessage() + "; check Kerberos and hadoop.zk.*");
        default:
          throw new VarveException("io", e.getMessage());
      }
    }
  }
}
