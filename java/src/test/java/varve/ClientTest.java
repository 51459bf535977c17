package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Several replicas, and clients. */
public class ClientTest extends World {
  private static final RuntimeException BAD = new IllegalArgumentException("it is bad");

  private List<Replica> startQuorum(List<String> nodes, String journal) throws Exception {
    List<FutureTask<Replica>> starts = new ArrayList<>();
    for (String node : nodes) {
      Replica.Builder builder = member("r" + starts.size(), node, journal);
      starts.add(new FutureTask<>(() -> builder.start(new Notes().throwing("validate bad", BAD))));
      new Thread(starts.get(starts.size() - 1)).start();
    }
    List<Replica> replicas = new ArrayList<>();
    for (FutureTask<Replica> start : starts) {
      replicas.add(own(start.get()));
    }
    return replicas;
  }

  @Test
  public void writesOfAClientAndOfAStandbyTakeEffectOnceAcrossAFailover() throws Exception {
    List<String> nodes = new ArrayList<>();
    while (nodes.size() < 3) {
      nodes.add("127.0.0.1:" + freePort());
    }
    String journal = "quorum://" + String.join(",", nodes) + "/notes";
    List<Replica> replicas = startQuorum(nodes, journal);
    Client client = own(Client.builder(journal).open());
    write(client, "first");
    expect(ErrorCode.REFUSED, "it is bad", failureOf(client.submit(bytes("bad"))));
    List<Replica> byName = new ArrayList<>(replicas);
    while (replicas.get(0).status().role() != Status.Role.ACTIVE) {
      replicas.add(replicas.remove(0));
    }

    Optional<String> leader = Optional.of("r" + byName.indexOf(replicas.get(0)));
    for (Replica replica : replicas) {
      until(() -> replica.leader().equals(leader));
    }

    StringBuilder expected = new StringBuilder("first");
    CompletableFuture<Answer> last = null;
    for (int i = 0; i < 500; i++) {
      last = client.submit(bytes("" + i));
      expected.append(',').append(i);
      if (i == 250) {
        replicas.remove(0).close();
      }
    }
    last.get();
    for (Replica replica : replicas) {
      write(replica, "own");
      assertEquals(expected.append(",own").toString(), read(replica));
    }
    assertEquals(expected.toString(), read(client));
  }

  /** A replica with a certificate for localhost, which its clients have too. */
  private Replica.Builder withTls() throws Exception {
    String command =
        "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext "
            + "subjectAltName=DNS:localhost -keyout key -out pem";
    ProcessBuilder openssl = new ProcessBuilder(command.split(" ")).directory(path("").toFile());
    assertEquals(0, openssl.start().waitFor());
    return file()
        .listen("localhost:0")
        .tls(path("pem"), path("key"), path("pem"))
        .option("replica.readers", Arrays.asList("localhost"))
        .option("replica.writers", Arrays.asList("localhost"));
  }

  private Client clientWithTls(Replica replica) throws Exception {
    Client.Builder client = Client.builder("").replicas("localhost:" + replica.status().port());
    return own(client.tls(path("pem"), path("key"), path("pem")).open());
  }

  /** A transaction is the name of the user who acts. */
  private static final class Audit extends MapState {
    final StateMap<Long, String> trail = map("trail", Codec.LONG, Codec.STRING);

    @Override
    protected void validate(byte[] user) {
      assertThrows(IllegalStateException.class, this::submitter);
      assertThrows(IllegalStateException.class, this::transactionTime);
    }

    @Override
    protected void checkSubmitter(String submitter, byte[] user) {
      if (!Arrays.equals(bytes(submitter), user)) {
        throw new SecurityException("you are " + submitter);
      }
    }

    @Override
    protected Reply apply(long txid, byte[] user) {
      assertThrows(IllegalStateException.class, View::time);
      trail.put(txid, submitter() + "@" + transactionTime());
      return Reply.of(0, trail.get(txid));
    }

    @Override
    protected Reply query(byte[] question) {
      assertThrows(IllegalStateException.class, this::submitter);
      assertThrows(IllegalStateException.class, this::transactionTime);
      return Reply.of(View.time().getEpochSecond(), trail.values().toString());
    }
  }

  @Test
  public void aUserCannotActInTheNameOfAnotherAndAReplayKnowsWhoActedWhen() throws Exception {
    long began = Instant.now().getEpochSecond();
    Replica replica = own(withTls().start(new Audit()));
    Client client = clientWithTls(replica);
    VarveException refusal = failureOf(client.submit(bytes("ann")));
    assertEquals(ErrorCode.REFUSED, refusal.errorCode());
    expect("you are localhost", refusal.getMessage());
    String[] entry = write(client, "localhost").reply().text().split("@");
    assertEquals("localhost", entry[0]);
    assertEquals(began, Instant.parse(entry[1]).getEpochSecond(), 60);
    assertEquals(0, write(replica, "ann").reply().text().indexOf('@'));
    assertEquals(began, client.query(bytes("")).get().reply().code(), 60);
    String trail = read(replica);
    replica.close();
    assertEquals(trail, read(start(new Audit())));
  }

  @Test
  public void aQueryLearnsTheNameInItsCallersCertificate() throws Exception {
    List<String> callers = new CopyOnWriteArrayList<>();
    Replica replica =
        own(withTls().start(new Notes().on("query ", () -> callers.add(View.caller()))));
    read(clientWithTls(replica));
    read(replica);
    replica.queryAs("ann.users", bytes("")).get();
    assertEquals(Arrays.asList("localhost", "", "ann.users"), callers);
    assertThrows(IllegalStateException.class, View::caller);
  }

  @Test
  public void aClosedClientHasCompletedEachFuture() throws Exception {
    Replica replica = own(file().listen("127.0.0.1:0").start(new Notes()));
    String address = "127.0.0.1:" + replica.status().port();
    Client client =
        own(Client.builder("").replicas(address).option("queue_bytes_max", 4096).open());
    List<CompletableFuture<Answer>> writes = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      writes.add(client.submit(bytes(times(1000, 'x'))));
    }
    client.close();
    assertEquals(100, writes.get(99).getNow(null).reply().code());
    assertEquals(ErrorCode.CLOSED, failureOf(client.submit(bytes("a"))).errorCode());
  }

  @Test
  public void theBackEndsOfStoresComeOutOfTheJar() throws Exception {
    for (String backEnd : new String[] {"zk", "http"}) {
      String scheme = backEnd.equals("zk") ? "zk" : "hdfs";
      // This server takes no call, so the client's patience ends.
      try (ServerSocket server = new ServerSocket(0, 9, InetAddress.getLoopbackAddress())) {
        String journal = scheme + "://127.0.0.1:" + server.getLocalPort() + "/notes";
        Client client = own(Client.builder(journal).patience(Duration.ofMillis(50)).open());
        CompletableFuture<Answer> write = client.submit(bytes("a"));
        server.accept().close();
        failureOf(write);
      }
      assertTrue(
          Files.readAllLines(Paths.get("/proc/self/maps")).stream()
              .anyMatch(line -> line.matches(".*varve-native.*/libvarve_store_" + backEnd + ".*")));
    }
  }
}
