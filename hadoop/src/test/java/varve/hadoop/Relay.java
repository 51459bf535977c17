package varve.hadoop;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hadoop.io.IOUtils;

/** A second port of a server on loopback, which a test can make silent. */
final class Relay implements Closeable {
  final AtomicInteger connections = new AtomicInteger();
  final AtomicLong requestBytes = new AtomicLong();
  volatile boolean isSilent;

  private final ServerSocket door = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();

  Relay(int serverPort) throws IOException {
    ZooKeeperSession.inBackground(() -> accept(serverPort));
  }

  int port() {
    return door.getLocalPort();
  }

  void endConnections() {
    sockets.forEach(IOUtils::closeSocket);
  }

  @Override
  public void close() throws IOException {
    door.close();
    isSilent = false;
    endConnections();
  }

  private void accept(int serverPort) {
    try {
      while (true) {
        Socket client = door.accept();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
        sockets.add(client);
        sockets.add(server);
        connections.incrementAndGet();
        ZooKeeperSession.inBackground(() -> pump(client, server, requestBytes));
        ZooKeeperSession.inBackground(() -> pump(server, client, new AtomicLong()));
      }
    } catch (IOException closed) {
      Journal.LOG.debug("The relay ends", closed);
    }
  }

  private void pump(Socket from, Socket to, AtomicLong count) {
    byte[] bytes = new byte[1 << 16];
    try {
      to.setTcpNoDelay(true);
      for (int size; (size = from.getInputStream().read(bytes)) > 0; ) {
        count.addAndGet(size);
        while (isSilent) {
          Thread.sleep(1);
        }
        to.getOutputStream().write(bytes, 0, size);
      }
    } catch (IOException | InterruptedException ended) {
      Journal.LOG.debug("A connection of the relay ends", ended);
    } finally {
      IOUtils.closeSocket(to);
    }
  }
}
