package varve.hadoop;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.client.ConnectStringParser;

/**
 * The addresses of ZooKeeper's servers. A name that cannot be looked up keeps its last addresses,
 * so that a new session does not need the name service. Any thread may call it.
 */
final class ZooKeeperNames {
  interface NameService {
    InetAddress[] addressesOf(String name) throws UnknownHostException;
  }

  private final List<InetSocketAddress> servers;
  private final NameService service;
  private final Map<String, InetAddress[]> known = new ConcurrentHashMap<>();
  private final Set<String> failing = ConcurrentHashMap.newKeySet();

  ZooKeeperNames(String hosts, NameService service) {
    this.servers = new ConnectStringParser(hosts).getServerAddresses();
    this.service = service;
  }

  /** Blocks for as long as the name service takes. */
  void lookUp() {
    for (InetSocketAddress server : servers) {
      String name = server.getHostString();
      try {
        known.put(name, service.addressesOf(name));
        failing.remove(name);
      } catch (UnknownHostException e) {
        if (failing.add(name)) {
          Journal.LOG.warn("The name {} cannot be looked up: {}", name, e.getMessage());
        }
      }
    }
  }

  /** Each address once. It keeps its name, which TLS and Kerberos check. */
  List<InetSocketAddress> addresses() {
    Set<InetSocketAddress> all = new LinkedHashSet<>();
    for (InetSocketAddress server : servers) {
      for (InetAddress address : known.getOrDefault(server.getHostString(), new InetAddress[0])) {
        all.add(new InetSocketAddress(address, server.getPort()));
      }
    }
    return new ArrayList<>(all);
  }

  /** For the end of an error's text. Empty: all names can be looked up. */
  String problem() {
    StringBuilder text = new StringBuilder();
    for (String name : failing) {
      text.append("; the name ").append(name).append(" cannot be looked up");
      text.append(known.containsKey(name) ? ", so its last address is used" : "");
    }
    return text.toString();
  }
}
