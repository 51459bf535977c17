package varve.bench;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.TimeDuration;

/** A member of Ratis, or its clients. bench/peers/README.md explains the settings. */
final class RatisHost extends Host {
  private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));
  private static final String LOOPBACK = "127.0.0.1";
  private static final long ATTEMPT_EVERY_MS = 10;

  private final ClientId ownId = ClientId.randomId();
  private final List<RaftClientRpc> connections = new ArrayList<>(); // one for each member
  private RaftServer server;
  private RaftServer.Division division;

  public static void main(String[] arguments) throws IOException {
    new RatisHost().serve(arguments);
  }

  @Override
  Door start() throws IOException {
    RaftPeer self = peers().get(number("--member"));
    server =
        RaftServer.newBuilder()
            .setServerId(self.getId())
            .setGroup(RaftGroup.valueOf(GROUP, peers()))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setProperties(serverProperties(Integer.parseInt(self.getId().toString())))
            .setParameters(tls("member"))
            .setStateMachine(new RatisTable(table))
            .build();
    server.start();
    division = server.getDivision(GROUP);
    return new Door() {
      @Override
      public CompletableFuture<?> write(byte[] transaction) {
        return submit(transaction, RaftClientRequest.writeRequestType());
      }

      @Override
      public CompletableFuture<byte[]> read(byte[] key) {
        return submit(key, RaftClientRequest.readRequestType());
      }
    };
  }

  @Override
  Door openClient() {
    RaftClient client = newClient();
    return new Door() {
      @Override
      public CompletableFuture<?> write(byte[] transaction) {
        return client.async().send(RatisTable.message(transaction)).thenApply(RatisHost::content);
      }

      @Override
      public CompletableFuture<byte[]> read(byte[] key) {
        return client
            .async()
            .sendReadOnlyUnordered(RatisTable.message(key))
            .thenApply(RatisHost::content);
      }
    };
  }

  @Override
  String status() {
    return String.format(
        "{\"leads\":%d,\"applied\":%d}",
        division.getInfo().isLeaderReady() ? 1 : 0, division.getInfo().getLastAppliedIndex());
  }

  @Override
  void snapshot() throws IOException {
    content(
        server.snapshotManagement(
            SnapshotManagementRequest.newCreate(
                ownId, server.getId(), GROUP, CallId.getAndIncrement(), 60_000, 1)));
  }

  /** Asks all members at once, since a RaftClient would wait for a frozen leader. */
  @Override
  void writeOnce() {
    var answered = new CompletableFuture<Void>();
    for (RaftPeer peer : peers()) {
      int member = peers().indexOf(peer);
      if (member == connections.size()) {
        connections.add(newClient().getClientRpc());
      }
      RaftClientRpc connection = connections.get(member);
      new Thread(() -> writeUntil(answered, connection, peer.getId())).start();
    }
    answered.join();
  }

  private void writeUntil(CompletableFuture<Void> answered, RaftClientRpc through, RaftPeerId to) {
    while (!answered.isDone()) {
      try {
        var write = request(to, Table.entry(0), RaftClientRequest.writeRequestType());
        if (through.sendRequest(write).isSuccess()) {
          answered.complete(null);
        }
      } catch (IOException failure) {
        through.handleException(to, failure, through.shouldReconnect(failure));
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ATTEMPT_EVERY_MS));
    }
  }

  private RaftProperties serverProperties(int port) {
    var properties = new RaftProperties();
    GrpcConfigKeys.Server.setHost(properties, LOOPBACK);
    GrpcConfigKeys.Server.setPort(properties, port);
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(options.get("--directory"))));
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    int timeout = number("--timeout-ms");
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(timeout));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(2 * timeout));
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, millis(2 * timeout));
    int first = Math.min(timeout, 1000);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(first));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(2 * first));
    return properties;
  }

  private RaftClient newClient() {
    var properties = new RaftProperties();
    RaftClientConfigKeys.Rpc.setRequestTimeout(properties, millis(20_000));
    return RaftClient.newBuilder()
        .setRaftGroup(RaftGroup.valueOf(GROUP, peers()))
        .setProperties(properties)
        .setParameters(tls("client"))
        .build();
  }

  /** A member's name is its port. */
  private List<RaftPeer> peers() {
    List<RaftPeer> peers = new ArrayList<>();
    for (String port : options.get("--ports").split(",")) {
      peers.add(RaftPeer.newBuilder().setId(port).setAddress(LOOPBACK + ":" + port).build());
    }
    return peers;
  }

  private Parameters tls(String owner) {
    var parameters = new Parameters();
    String directory = options.get("--tls");
    if (directory != null) {
      GrpcConfigKeys.TLS.setConf(
          parameters,
          new GrpcTlsConfig(
              new File(directory, owner + ".key"),
              new File(directory, owner + ".pem"),
              new File(directory, "authority.pem"),
              true));
    }
    return parameters;
  }

  private CompletableFuture<byte[]> submit(byte[] bytes, RaftClientRequest.Type type) {
    try {
      return server
          .submitClientRequestAsync(request(server.getId(), bytes, type))
          .thenApply(RatisHost::content);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private RaftClientRequest request(RaftPeerId to, byte[] bytes, RaftClientRequest.Type type) {
    return RaftClientRequest.newBuilder()
        .setClientId(ownId)
        .setServerId(to)
        .setGroupId(GROUP)
        .setCallId(CallId.getAndIncrement())
        .setMessage(RatisTable.message(bytes))
        .setType(type)
        .build();
  }

  private static byte[] content(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw new CompletionException("Ratis has refused: " + reply, reply.getException());
    }
    return reply.getMessage() == null ? new byte[0] : reply.getMessage().getContent().toByteArray();
  }

  private static TimeDuration millis(int count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }
}
