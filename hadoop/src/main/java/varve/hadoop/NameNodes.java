package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.ipc.StandbyException;
import org.apache.hadoop.security.AccessControlException;

/**
 * Owns Hadoop's clients for the NameNodes of one address, and finds the active one. Hadoop's own
 * failover asks them in turn, and waits minutes for a silent one. This class asks all at once. Any
 * thread may call it.
 *
 * <p>Each NameNode has several clients, each with a connection of its own. They are made together,
 * so a change to the next one needs no name service.
 */
final class NameNodes implements Closeable {
  private static final int CLIENTS = 4;
  private static final String IDLE_MS = "ipc.client.connection.maxidletime";
  private static final String RPC_TIMEOUT_MS = "ipc.client.rpc-timeout.ms";
  private static final Path TOP = new Path("/");

  private final Configuration conf;
  private final List<Node> nodes = new ArrayList<>();
  private final ExecutorService askers =
      Executors.newCachedThreadPool(Journal.daemons("varve-name-node"));

  // Under the lock of this object.
  private Route route;
  private Node lastActive;
  private int client;
  private long changedNanos = System.nanoTime() - SECONDS.toNanos(1);
  private long reconnects;

  /** The active NameNode, on one connection. */
  static final class Route {
    final FileSystem files;
    private final Node node;

    private Route(Node node, FileSystem files) {
      this.node = node;
      this.files = files;
    }
  }

  NameNodes(Configuration given, String hosts) throws IOException {
    conf = new Configuration(given);
    conf.setInt("ipc.client.connect.max.retries", 0);
    conf.setInt("ipc.client.connect.max.retries.on.timeouts", 0);
    if (conf.getInt(RPC_TIMEOUT_MS, 0) <= 0) {
      conf.setInt(RPC_TIMEOUT_MS, 120_000); // else a dead connection keeps its threads for good
    }
    for (NameNodeAddress address : NameNodeAddress.allOf(conf, hosts)) {
      nodes.add(new Node(address));
    }
  }

  Route route() throws IOException, InterruptedException {
    int chosen;
    synchronized (this) {
      if (route != null) {
        return route;
      }
      chosen = client;
    }
    Route found = findActive(chosen);
    synchronized (this) {
      if (lastActive != null && lastActive != found.node) {
        reconnects++;
      }
      lastActive = found.node;
      if (chosen == client) {
        route = found;
      }
    }
    return found;
  }

  /** After a failure. The next call looks for the active NameNode again. */
  synchronized void leave(Route failed) {
    if (route == failed) {
      route = null;
      reconnects++;
    }
  }

  synchronized void reroute() {
    route = null;
    // Many calls are slow at once. They must not go round to the dead connection.
    if (System.nanoTime() - changedNanos >= SECONDS.toNanos(1)) {
      changedNanos = System.nanoTime();
      client = (client + 1) % CLIENTS;
    }
  }

  synchronized long reconnects() {
    return reconnects;
  }

  /** In safe mode a NameNode writes no edits, and so would not notice a successor. */
  void proveOthersStandby(Route active) throws IOException {
    int chosen;
    synchronized (this) {
      chosen = client;
    }
    for (Node node : nodes) {
      if (node.address.kind == NameNodeAddress.Kind.NAME_SERVICE
          || (node != active.node && !node.isStandby(chosen))) {
        throw new IOException("the NameNode is in safe mode, and another one may be active");
      }
    }
  }

  List<String> stallRisks(Route active) {
    List<String> risks = active.node.pages.stallRisks(active.files.getDefaultReplication(TOP));
    if (nodes.size() == 1 && active.node.address.kind != NameNodeAddress.Kind.NAME_SERVICE) {
      risks.add(
          "the address names one NameNode, and commits stop while that is unreachable;"
              + " name an active one"
              + " and a standby");
    }
    return risks;
  }

  @Override
  public void close() {
    askers.shutdownNow();
    nodes.forEach(Node::closeClients);
  }

  /** While one NameNode is silent the others are asked again, because one may take over. */
  private Route findActive(int chosen) throws IOException, InterruptedException {
    if (nodes.size() == 1) {
      return nodes.get(0).ask(chosen);
    }
    Map<Node, IOException> failures = new ConcurrentHashMap<>();
    List<Callable<Route>> questions = new ArrayList<>();
    for (Node node : nodes) {
      questions.add(
          () -> {
            for (long pauseMs = 10; ; pauseMs = Math.min(2 * pauseMs, 1000)) {
              try {
                return node.ask(chosen);
              } catch (IOException e) {
                failures.put(node, e);
                if (failures.size() == nodes.size()) {
                  throw e;
                }
              }
              Thread.sleep(pauseMs);
            }
          });
    }
    try {
      return askers.invokeAny(questions);
    } catch (ExecutionException e) {
      if (failures.values().stream().allMatch(AccessControlException.class::isInstance)) {
        throw failures.values().iterator().next();
      }
      throw new IOException(
          failures.values().stream()
              .map(failure -> failure.toString().split("\n", 2)[0])
              .collect(Collectors.joining("; ", "no NameNode is active: ", "")),
          e);
    }
  }

  private final class Node {
    final NameNodeAddress address;
    final NameNodePages pages;
    private final List<FileSystem> clients = new ArrayList<>(); // under the lock of this object
    private String rpc; // under the lock of this object
    private volatile boolean hasRpcPort;

    Node(NameNodeAddress address) {
      this.address = address;
      pages = new NameNodePages(conf, address.origins);
      rpc = address.rpc;
      hasRpcPort = address.kind != NameNodeAddress.Kind.UNKNOWN;
    }

    /** Throws unless the NameNode is active. */
    Route ask(int chosen) throws IOException {
      FileSystem files = client(chosen);
      try {
        files.getFileStatus(TOP);
        hasRpcPort = true;
        return new Route(this, files);
      } catch (RemoteException | AccessControlException e) {
        hasRpcPort = true;
        throw e;
      } catch (IOException e) {
        if (!hasRpcPort) {
          learnRpcAddress();
        }
        if (client(chosen) == files) {
          throw e;
        }
        return ask(chosen);
      }
    }

    boolean isStandby(int chosen) {
      try {
        ask(chosen);
        return false;
      } catch (IOException e) {
        return e instanceof RemoteException
            && ((RemoteException) e).getClassName().equals(StandbyException.class.getName());
      }
    }

    private void learnRpcAddress() {
      String told = pages.rpcAddress();
      synchronized (this) {
        if (told != null && !hasRpcPort) {
          rpc = NameNodeAddress.withoutWildcard(told, address.rpc);
          hasRpcPort = true;
          closeClients();
        }
      }
    }

    private synchronized FileSystem client(int chosen) throws IOException {
      while (clients.size() < CLIENTS) {
        if (askers.isShutdown()) {
          throw new IOException("the store is closed");
        }
        // Hadoop's clients share a connection unless such a setting differs.
        Configuration own = new Configuration(conf);
        own.setInt(IDLE_MS, conf.getInt(IDLE_MS, 10_000) + 1 + clients.size());
        try {
          clients.add(FileSystem.newInstance(URI.create("hdfs://" + rpc), own));
        } catch (IllegalArgumentException e) {
          throw new IOException("looking up " + rpc + ": " + e.getMessage(), e);
        }
      }
      return clients.get(chosen);
    }

    synchronized void closeClients() {
      clients.forEach(IOUtils::closeStream);
      clients.clear();
    }
  }
}
