package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The program of tests/golden/1cb9ebc5/java_loops, which main() has written with the jar of 0.9.0.
 * The result of each of its loops is another one from feature version 7 on.
 */
final class Sizes extends MapState {
  private static final List<String> VERBS =
      List.of("sum", "remove", "index", "stream", "from", "undo", "count");

  private final StateMap<String, Long> sizes = map("sizes", Codec.STRING, Codec.LONG);
  private final StateRange<CompoundKey<Long, String>, Long> bySize =
      index(sizes, Codec.LONG, size -> size);
  private final Map<String, String> results = map("results", Codec.STRING, Codec.STRING);
  private transient long count;

  /** Takes a new journal. */
  public static void main(String[] args) throws Exception {
    try (Replica replica =
        Replica.builder(args[0])
            .option("create_if_missing", true)
            .option("segment_bytes_max", 64 << 10)
            .start(new Sizes())) {
      System.out.println(play(replica));
      Thread.sleep(3000); // an idle leader logs its checksums
      Runtime.getRuntime().halt(0); // a close would write an image, and leave nothing to replay
    }
  }

  static String play(Replica replica) throws Exception {
    for (String verb : VERBS) {
      replica.submit(verb.getBytes(UTF_8)).get();
    }
    return replica.query(new byte[0]).get().reply().text();
  }

  @Override
  protected Reply apply(long txid, byte[] transaction) {
    String verb = new String(transaction, UTF_8);
    if (verb.equals("undo")) {
      throw new Rollback(Reply.OK);
    }
    count += 3 - sizes.size();
    sizes.putAll(Map.of("a", 1L, "ab", 10L, "abc", 100L));
    List<Long> seen = new ArrayList<>();
    switch (verb) {
      case "sum" -> {
        for (var entry : sizes.sorted().descendingMap().entrySet()) {
          String parent = entry.getKey().substring(0, entry.getKey().length() - 1);
          sizes.computeIfPresent(parent, (key, size) -> size + entry.getValue());
        }
        seen.add(sizes.get("a"));
      }
      case "remove" -> sizes.keySet().forEach(key -> seen.add(dropLast(key.length())));
      case "index" -> bySize.values().forEach(size -> seen.add(dropLast(size)));
      case "stream" -> seen.addAll(sizes.values().stream().map(this::dropLast).toList());
      case "from" -> sizes.from("ab").forEach(entry -> seen.add(dropLast(entry.getValue())));
      default -> seen.add(count);
    }
    results.put(verb, seen.toString());
    return Reply.OK;
  }

  private long dropLast(long result) {
    count -= sizes.remove("abc") == null ? 0 : 1;
    return result;
  }

  @Override
  protected void rebuild() {
    count += sizes.size();
  }

  @Override
  protected Reply query(byte[] question) {
    return Reply.of(0, results.toString());
  }
}
