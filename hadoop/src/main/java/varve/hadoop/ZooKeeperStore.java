package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.data.ACL;

/**
 * zk:// with the same nodes as store/zk/zk_store.cc. The keys hadoop.zk.* give the login, the ACL,
 * Kerberos and TLS. It does not use Curator's calls: those would try again, and a store must not.
 */
final class ZooKeeperStore implements PassiveStore {
  /** The budget of a journal (store/back_end.h). A name is shorter than the object behind it. */
  private static final int ANSWER_BYTES_MAX = 256 << 20;

  private static final String NO_LOGIN =
      "; the login has failed: check hadoop.zk.auth for a digest login, or Kerberos and"
          + " hadoop.zk.* for SASL";

  private interface Work<T> {
    T in(ZooKeeper session) throws KeeperException, InterruptedException;
  }

  private final String root;
  private final List<ACL> acl;
  private final boolean mayWrite;
  private final ZooKeeperNames names;
  private final ZooKeeperSessions sessions;
  private volatile boolean hasLoggedIn;

  ZooKeeperStore(Configuration site, String hosts, String root, boolean open) throws IOException {
    this(site, hosts, root, open, InetAddress::getAllByName);
  }

  ZooKeeperStore(
      Configuration site,
      String hosts,
      String root,
      boolean open,
      ZooKeeperNames.NameService nameService)
      throws IOException {
    this.root = root;
    acl = ZKCuratorManager.getZKAcls(site);
    mayWrite = open || acl.stream().noneMatch(ZooKeeperStore::isForAll);
    allowLongListings();
    names = new ZooKeeperNames(hosts, nameService);
    sessions = new ZooKeeperSessions(names, new ZooKeeperSession.Login(site, hosts), root);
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
    callWithSession(
        session -> {
          session.watch(pathOf(name), wake);
          return null;
        });
  }

  @Override
  public long reconnects() {
    return sessions.reconnects();
  }

  @Override
  public void reroute() {
    sessions.reroute();
  }

  @Override
  public List<String> stallRisks() throws Exception {
    byte[] config = call(session -> session.getConfig(false, null));
    // A server without an ensemble lists none.
    long voters =
        Arrays.stream(new String(config == null ? new byte[0] : config, UTF_8).split("\n"))
            .filter(line -> line.startsWith("server.") && !line.contains(":observer"))
            .count();
    if (voters < 3) {
      return Collections.singletonList(
          "ZooKeeper has fewer than three voting servers, so one silent server stops commits; run"
              + " three");
    }
    if (names.addresses().size() == 1) {
      return Collections.singletonList(
          "the address leads to only one server of ZooKeeper, so Varve cannot leave it when it is"
              + " silent; name all servers");
    }
    return Collections.emptyList();
  }

  @Override
  public void close() {
    sessions.close();
  }

  /** By default a client takes 46,000 names. Hadoop has no key for the limit of one client. */
  private static synchronized void allowLongListings() {
    if (Integer.getInteger(ZKConfig.JUTE_MAXBUFFER, 0) < ANSWER_BYTES_MAX) {
      System.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(ANSWER_BYTES_MAX));
    }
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
          "hadoop.zk.acl gives permissions to everybody; name a user there, or add open=yes to the"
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

  /**
   * All requests of `work` use one session. So a read after catchUp() is fresh, whichever sessions
   * the calls before it have used.
   */
  private <T> T call(Work<T> work) throws Exception {
    return callWithSession(session -> work.in(session.client));
  }

  private <T> T callWithSession(ZooKeeperSessions.Work<T> work) throws Exception {
    AtomicReference<ZooKeeperSession> used = new AtomicReference<>();
    try {
      T result =
          sessions.use(
              session -> {
                used.set(session);
                return work.in(session);
              });
      if (!used.get().lacksLogin()) {
        hasLoggedIn = true;
      }
      return result;
    } catch (KeeperException e) {
      throw errorOf(e, used.get());
    }
  }

  private VarveException errorOf(KeeperException e, ZooKeeperSession session) {
    // By name, because older clients lack the code for quotas.
    switch (e.code().name()) {
      case "NONODE":
        return new VarveException("not_found", e.getMessage());
      case "NODEEXISTS":
        return new VarveException("exists", e.getMessage());
      case "QUOTAEXCEEDED":
        return new VarveException("no_space", e.getMessage());
      case "NOAUTH":
      case "INVALIDACL":
        if (session.lacksLogin()) {
          return failedLogin(hasLoggedIn ? "io" : "permission", e, session);
        }
        return new VarveException(
            "permission", e.getMessage() + "; check hadoop.zk.auth, hadoop.zk.acl and Kerberos");
      case "AUTHFAILED":
      case "SESSIONCLOSEDREQUIRESASLAUTH":
        return failedLogin("io", e, session);
      default:
        return new VarveException("io", e.getMessage() + (session.lacksLogin() ? NO_LOGIN : ""));
    }
  }

  /** The KDC may only have been away, or a new keytab may come late. */
  private VarveException failedLogin(String code, KeeperException e, ZooKeeperSession session) {
    sessions.dropForItsLogin(session);
    return new VarveException(code, e.getMessage() + NO_LOGIN);
  }
}
