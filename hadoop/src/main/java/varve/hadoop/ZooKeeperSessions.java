package varve.hadoop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;

/**
 * Chooses the session for each call of a store, by the search that store/zk/zk_sessions.h explains:
 * a silent server is left, and a slow ensemble keeps its session. It owns the sessions and a thread
 * that searches. Any thread may call it.
 */
final class ZooKeeperSessions implements Closeable {
  private static final long SEARCH_STEP_MS = 10;
  private static final long NEXT_SERVER_MS = 100;
  private static final long SPARES_KEPT_MS = 10_000;

  /** One sync of a slow ensemble may release both a probe and the older call. */
  private static final long PROBE_LEAD_MS = 50;

  /** Between two look-ups of the names, and after a failed login: each session asks the KDC. */
  private static final long PAUSE_MS = 1000;

  private static final long NEVER = Long.MAX_VALUE;

  interface Work<T> {
    T in(ZooKeeperSession session) throws KeeperException, InterruptedException;
  }

  private static final class Link {
    final ZooKeeperSession session;
    int calls;
    boolean isRetired;
    boolean isProbing;
    long probedIn = -1; // the number of the search
    long winsAtMs = NEVER;

    Link(ZooKeeperSession session) {
      this.session = session;
    }
  }

  private final ZooKeeperNames names;
  private final ZooKeeperSession.Login login;
  private final String root;
  private final long startNanos = System.nanoTime();
  private final AtomicLong reconnects = new AtomicLong();
  private final AtomicBoolean isLookingUp = new AtomicBoolean();

  // All below is under this object's lock.
  private final Map<InetSocketAddress, Link> spares = new HashMap<>();
  private Link current;
  private InetSocketAddress lastServer;
  private boolean isClosed;
  private boolean isSearching;
  private long searchesEnded;
  private long searchEndsMs; // of the last search, or the limit of the running one
  private int nextServer; // among the addresses; below 0: not chosen yet
  private long nextTryMs;
  private long nextLookUpMs;
  private String openFailure = "";

  /** A search asks for the node `root`. */
  ZooKeeperSessions(ZooKeeperNames names, ZooKeeperSession.Login login, String root) {
    this.names = names;
    this.login = login;
    this.root = root;
    ZooKeeperSession.inBackground(this::run);
  }

  /** Waits for the end of a search. All requests of `work` then use one session. */
  <T> T use(Work<T> work) throws KeeperException, InterruptedException, VarveException {
    Link link = take();
    boolean isAnswered = false;
    try {
      T result = work.in(link.session);
      isAnswered = true;
      return result;
    } catch (KeeperException e) {
      isAnswered = isAnswer(e.code());
      throw e;
    } finally {
      giveBack(link, isAnswered);
    }
  }

  synchronized void reroute() {
    if (hasSession()) {
      beginSearch();
    }
  }

  /** The next session logs in again. */
  synchronized void dropForItsLogin(ZooKeeperSession session) {
    if (current != null && current.session == session) {
      nextTryMs = nowMs() + PAUSE_MS;
      dropCurrent();
    }
  }

  long reconnects() {
    return reconnects.get();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    dropCurrent();
    notifyAll();
  }

  private synchronized Link take() throws InterruptedException, VarveException {
    if (!hasSession()) {
      beginSearch();
    }
    for (long ended = searchesEnded; isSearching && searchesEnded == ended && !isClosed; ) {
      wait();
    }
    if (!hasSession()) {
      throw new VarveException(
          "io", "no server of ZooKeeper answers" + names.problem() + openFailure);
    }
    current.calls++;
    return current;
  }

  private synchronized void giveBack(Link link, boolean isAnswered) {
    // The client may have connected again between two requests of the call.
    if (link.session.hasBroken()) {
      reconnects.incrementAndGet();
    }
    if (--link.calls == 0 && link.isRetired) {
      link.session.close();
    }
    if (isSearching && link == current && isAnswered && hasSession()) {
      endSearch();
    }
  }

  private synchronized void run() {
    try {
      while (!isClosed) {
        try {
          step();
        } catch (RuntimeException | Error e) {
          // Without this thread no call would ever get a session again.
          Journal.LOG.error("The search for a server of ZooKeeper has failed", e);
          endSearch();
        }
        wait(isSearching ? SEARCH_STEP_MS : PAUSE_MS);
      }
    } catch (InterruptedException e) {
      close();
    }
  }

  private void step() {
    retireSpares(spare -> spare.session.hasBroken());
    if (current != null && !hasSession()) {
      dropCurrent();
      beginSearch();
    }
    if (isSearching) {
      tryNextServer();
      if (adoptASpare() || nowMs() > searchEndsMs) {
        endSearch();
      }
    } else if (nowMs() > searchEndsMs + SPARES_KEPT_MS) {
      retireSpares(spare -> true);
    }
  }

  private synchronized void hear() {
    notifyAll();
  }

  private boolean hasSession() {
    return current != null && !current.session.hasBroken();
  }

  private void beginSearch() {
    if (!isSearching) {
      isSearching = true;
      searchEndsMs = nowMs() + ZooKeeperSession.TIMEOUT_MS;
      nextServer = -1;
      notifyAll();
    }
  }

  private void endSearch() {
    isSearching = false;
    searchesEnded++;
    searchEndsMs = nowMs();
    notifyAll();
  }

  /** The next session needs no probe, so it must be a new one: a majority has then agreed to it. */
  private void dropCurrent() {
    if (current != null) {
      reconnects.incrementAndGet();
      retire(current);
      current = null;
    }
    retireSpares(spare -> true);
    nextServer = -1;
  }

  /** It goes round until the search ends, because names get new addresses and spares break. */
  private void tryNextServer() {
    lookUpNames();
    List<InetSocketAddress> servers = names.addresses();
    if (servers.isEmpty() || nowMs() < nextTryMs) {
      return;
    }
    if (nextServer < 0) {
      int last = servers.indexOf(lastServer);
      nextServer = last < 0 ? ThreadLocalRandom.current().nextInt(servers.size()) : last + 1;
    }
    InetSocketAddress server = servers.get(nextServer++ % servers.size());
    // An address that a name has lost may lead to another ensemble by now.
    retireSpares(spare -> !servers.contains(spare.session.server));
    try {
      if (!spares.containsKey(server)) {
        spares.put(server, new Link(new ZooKeeperSession(server, login, this::hear)));
        openFailure = "";
      }
    } catch (IOException e) {
      openFailure = "; " + e;
    }
    nextTryMs = nowMs() + NEXT_SERVER_MS;
  }

  private void lookUpNames() {
    if (nowMs() >= nextLookUpMs && isLookingUp.compareAndSet(false, true)) {
      nextLookUpMs = nowMs() + PAUSE_MS;
      ZooKeeperSession.inBackground(
          () -> {
            try {
              names.lookUp();
            } finally {
              isLookingUp.set(false);
            }
          });
    }
  }

  private boolean adoptASpare() {
    Link best = null;
    for (Link spare : spares.values()) {
      if (!spare.session.isConnected() || spare.isProbing) {
        continue;
      }
      if (current != null && spare.probedIn != searchesEnded) {
        probe(spare);
      } else if ((current == null || nowMs() >= spare.winsAtMs)
          && (best == null || best.session.server.equals(lastServer))) {
        best = spare;
      }
    }
    if (best == null) {
      return false;
    }
    if (current != null) {
      reconnects.incrementAndGet();
      retire(current);
    }
    lastServer = best.session.server;
    current = spares.remove(lastServer);
    return true;
  }

  /** A multi needs a majority. */
  private void probe(Link spare) {
    spare.isProbing = true;
    spare.probedIn = searchesEnded;
    spare.winsAtMs = NEVER;
    spare.session.client.multi(
        Collections.singletonList(Op.check(root, -1)),
        (code, path, own, results) -> {
          synchronized (this) {
            spare.isProbing = false;
            if (code == Code.OK.intValue() || code == Code.NONODE.intValue()) {
              spare.winsAtMs = nowMs() + PROBE_LEAD_MS;
            }
          }
        },
        null);
  }

  private void retireSpares(Predicate<Link> which) {
    spares
        .values()
        .removeIf(
            spare -> {
              if (which.test(spare)) {
                retire(spare);
              }
              return spare.isRetired;
            });
  }

  private static void retire(Link link) {
    link.isRetired = true;
    link.session.end();
    if (link.calls == 0) {
      link.session.close();
    }
  }

  private static boolean isAnswer(Code code) {
    return code != Code.CONNECTIONLOSS
        && code != Code.SESSIONEXPIRED
        && code != Code.REQUESTTIMEOUT;
  }

  private long nowMs() {
    return NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }
}
