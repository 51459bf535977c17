package varve.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The process of a member, or that of the clients. bench/README.md lists its commands. */
abstract class Host {
  final Table table = new Table();

  /** Each option of the command line has one value. */
  final Map<String, String> options = new HashMap<>();

  private final List<Door> clients = new ArrayList<>();
  private Door member;
  private long keys;

  /** Starts the member of this process. */
  abstract Door start() throws Exception;

  abstract Door openClient() throws Exception;

  /** As JSON. */
  abstract String status() throws Exception;

  /** Returns when the member's snapshot is durable. */
  abstract void snapshot() throws Exception;

  /** Makes one write as a client, as soon as a member takes it. */
  void writeOnce() throws Exception {
    doors(1).get(0).write(Table.entry(0)).join();
  }

  final void serve(String[] arguments) throws IOException {
    for (int i = 0; i < arguments.length; i += 2) {
      options.put(arguments[i], arguments[i + 1]);
    }
    keys = number("--keys");
    System.out.println("ready");
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String command; (command = commands.readLine()) != null; ) {
      try {
        System.out.println(obey(command.split(" ")) + "\ndone");
      } catch (Exception failure) {
        failure.printStackTrace();
        System.out.println(failure.toString().replace('\n', ' '));
      }
    }
    System.exit(0);
  }

  final int number(String option) {
    return Integer.parseInt(options.get(option));
  }

  private String obey(String[] words) throws Exception {
    switch (words[0]) {
      case "start":
        member = start();
        return "{}";
      case "status":
        return status();
      case "once":
        writeOnce();
        return "{}";
      case "write":
      case "read":
      case "renew":
        List<Door> doors = doors(Integer.parseInt(words[1]));
        return new Turn(keys)
            .closedLoop(doors, words[0], Integer.parseInt(words[2]), Double.parseDouble(words[3]));
      case "grow":
        keys = Long.parseLong(words[1]);
        return new Turn(keys).fill(member);
      case "pace":
        long millis = (long) (Double.parseDouble(words[2]) * 1000);
        return pace(
            words[1],
            new CompletableFuture<Void>().completeOnTimeout(null, millis, TimeUnit.MILLISECONDS));
      case "snapshot":
        return pace(words[1], beginSnapshot());
      default:
        throw new IllegalArgumentException(words[0] + " is no command");
    }
  }

  private String pace(String rate, CompletableFuture<?> over) {
    return new Turn(keys).openLoop(member, Double.parseDouble(rate), over);
  }

  private CompletableFuture<?> beginSnapshot() {
    var done = new CompletableFuture<Void>();
    new Thread(
            () -> {
              try {
                snapshot();
                done.complete(null);
              } catch (Exception failure) {
                done.completeExceptionally(failure);
              }
            })
        .start();
    return done;
  }

  private List<Door> doors(int count) throws Exception {
    while (clients.size() < count) {
      clients.add(openClient());
    }
    return count == 0 ? List.of(member) : clients.subList(0, count);
  }
}
