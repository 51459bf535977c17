import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import varve.Codec;
import varve.MapState;
import varve.Replica;
import varve.Reply;
import varve.Rollback;
import varve.Timers;

/** The same as yard.cc, without the history. A transaction is "VERB KEY RANK". */
public final class Yard extends MapState {
  private final Map<String, Long> jobs = map("jobs", Codec.STRING, Codec.LONG);
  private final Map<String, Long> workers = map("workers", Codec.STRING, Codec.LONG);
  private final Map<String, Long> sum = map("sum", Codec.STRING, Codec.LONG);
  private final Timers leases = timers("leases", key -> set(workers, Long.parseLong(key), 0));

  /** Takes the path of a host's file. */
  public static void main(String[] args) throws Exception {
    try (Replica replica = Replica.start(Path.of(args[0]), new Yard())) {
      replica.await();
    }
  }

  @Override
  protected Reply apply(long txid, byte[] request) {
    String[] words = new String(request, UTF_8).split(" ");
    String verb = words[0];
    for (int i = 0; i < (verb.equals("fill") ? 1000 : 1); i++) {
      set(
          verb.equals("lease") ? workers : jobs,
          Long.parseLong(words[1]) + i,
          Long.parseLong(words[2]));
    }
    switch (verb) {
      case "lease" -> leases.setLease(words[1], Duration.ofMillis(500));
      case "rollback" -> throw new Rollback(Reply.of(1));
      case "throw" -> throw new IllegalStateException("a bug");
      default -> {}
    }
    return Reply.of(0, sum.get("").toString());
  }

  private void set(Map<String, Long> items, long number, long rank) {
    String key = Long.toString(number);
    Long before = rank == 0 ? items.remove(key) : items.put(key, rank);
    sum.merge("", number * (rank - (before == null ? 0 : before)), Long::sum);
  }
}
