package varve.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import varve.Client;
import varve.Endpoint;
import varve.OptionsBuilder;
import varve.Replica;
import varve.Status;
import varve.VarveException;

/** A member of Varve, or its clients: bench/load/service_host.cc in Java. */
final class VarveHost extends Host {
  private Replica replica;

  public static void main(String[] arguments) throws IOException {
    new VarveHost().serve(arguments);
  }

  @Override
  Door start() throws VarveException {
    Path directory = Path.of(options.get("--directory"));
    String address = "localhost:" + number("--client-port");
    Replica.Builder builder =
        Replica.builder(options.get("--journal"))
            .name(address)
            .option("replica.address", address)
            .listen("127.0.0.1:" + number("--client-port"))
            .node("127.0.0.1:" + number("--node-port"), directory.resolve("node"))
            .imageDirectory(directory.resolve("images"))
            .formatIfEmpty(true)
            .startPatience(Duration.ofSeconds(20));
    if (options.containsKey("--tls")) {
      for (String right : List.of("node.writers", "node.admins")) {
        builder.option(right, List.of("localhost"));
      }
      for (String right : List.of("node.readers", "replica.writers", "replica.readers")) {
        builder.option(right, List.of("localhost", "client"));
      }
    }
    Table state = options.containsKey("--timers") ? new TimedTable() : table;
    replica = withTls(builder, "member").start(state);
    return doorOf(replica);
  }

  @Override
  Door openClient() throws VarveException {
    return doorOf(withTls(Client.builder(options.get("--journal")), "client").open());
  }

  @Override
  String status() throws VarveException {
    Status status = replica.status();
    return String.format(
        "{\"leads\":%d,\"applied\":%d,\"lease_ms\":%d}",
        status.role() == Status.Role.ACTIVE ? 1 : 0, status.applied(), status.lease().toMillis());
  }

  @Override
  void snapshot() throws VarveException {
    replica.checkpoint();
  }

  private <B extends OptionsBuilder<B>> B withTls(B builder, String owner) {
    String directory = options.get("--tls");
    if (directory == null) {
      return builder;
    }
    return builder.tls(
        Path.of(directory, owner + ".pem"),
        Path.of(directory, owner + ".key"),
        Path.of(directory, "authority.pem"));
  }

  private static Door doorOf(Endpoint endpoint) {
    return new Door() {
      @Override
      public CompletableFuture<?> write(byte[] transaction) {
        return endpoint.submit(transaction);
      }

      @Override
      public CompletableFuture<byte[]> read(byte[] key) {
        return endpoint.query(key).thenApply(answer -> answer.reply().data());
      }

      @Override
      public CompletableFuture<?> renew(byte[] key) {
        return ((Client) endpoint)
            .call(key)
            .thenAccept(
                answer -> {
                  if (answer.reply().code() != 0) {
                    throw new IllegalStateException("a key has no lease");
                  }
                });
      }
    };
  }
}
