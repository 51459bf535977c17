package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client lists and follows the maps of a MapState. */
public class RecordsTest extends World {
  private Replica replica;
  private String address;

  /** A transaction has steps such as "5=a", "5=", "clear", "rollback" and "throw". */
  private static final class Shop extends MapState {
    final StateMap<Long, String> items = map("items", Codec.LONG, Codec.STRING);
    final StateMap<String, Integer> counts = map("counts", Codec.STRING, Codec.INTEGER);

    @Override
    protected Reply apply(long txid, byte[] steps) {
      counts.merge("zoë", -1, Integer::sum);
      for (String step : new String(steps, UTF_8).split(" ")) {
        String[] parts = step.split("=");
        switch (step) {
          case "clear" -> items.clear();
          case "rollback" -> throw new Rollback(Reply.of(1));
          case "throw" -> throw new IllegalStateException("a bug");
          default -> items.compute(Long.valueOf(parts[0]), (_, _) -> valueIn(parts));
        }
      }
      return Reply.OK;
    }

    private static String valueIn(String[] parts) {
      return parts.length > 1 ? parts[1] : null;
    }
  }

  @BeforeEach
  public void startShop() throws Exception {
    replica = own(file().listen("localhost:0").start(new Shop()));
    address = "localhost:" + replica.status().port();
    write(replica, "-1=a 2=b 10=c");
  }

  private ChangeReader.Builder reader() {
    return ChangeReader.builder("").replicas(address).maps("items");
  }

  private static List<String> keysOf(RecordPage page) {
    return page.records().stream().map(RecordPage.Entry::key).toList();
  }

  /** One text for each transaction up to that txid. */
  private static List<String> changesUpTo(long txid, ChangeReader reader) throws Exception {
    List<String> all = new ArrayList<>();
    ChangeBatch batch;
    do {
      batch = reader.next(Duration.ofMinutes(1));
      for (ChangeBatch.Transaction transaction : batch.transactions()) {
        all.add(transaction.changes().stream().map(RecordsTest::textOf).sorted().toList() + "");
      }
    } while (batch.txid() < txid);
    return all;
  }

  private static String textOf(ChangeBatch.Change change) {
    return change.key() + (change.isErased() ? " was " : "=") + new String(change.record(), UTF_8);
  }

  @Test
  public void aClientListsGetsAndPages() throws Exception {
    Client client = own(Client.builder("").replicas(address).open());
    assertEquals(Map.of("counts", 1L, "items", 3L), client.maps().get());
    assertEquals("a", new String(client.get("items", "-1", RecordForm.BYTES).get().get(), UTF_8));
    assertEquals("-1", new String(client.get("counts", "zoë", RecordForm.JSON).get().get(), UTF_8));
    assertEquals(Optional.empty(), client.get("items", "3", RecordForm.BYTES).get());
    expect(
        ErrorCode.INVALID_ARGUMENT,
        "expected an integer",
        failureOf(client.get("items", "x", RecordForm.BYTES)));

    RecordPage first = client.records("items", "", 2, RecordForm.BYTES).get();
    RecordPage last = client.records("items", first.next(), 2, RecordForm.BYTES).get();
    assertEquals(List.of(List.of("-1", "2"), List.of("10")), List.of(keysOf(first), keysOf(last)));
    assertEquals("", last.next());
    assertEquals(List.of("10"), keysOf(client.recordsAfter("items", "3", 9, RecordForm.JSON).get()));
  }

  @Test
  public void aReaderGetsEachKeyOnceAndNothingThatWasUndone() throws Exception {
    ChangeBatch copy;
    try (ChangeReader reader = reader().open()) {
      copy = reader.next(Duration.ofMinutes(1));
    }
    assertTrue(copy.startsOver() && copy.isExact() && copy.transactions().getFirst().isCopy());
    assertEquals(3, copy.transactions().getFirst().changes().size());

    write(replica, "2=x 2=y 10= 7=z 7=");
    write(replica, "2=never rollback");
    failureOf(replica.submit(bytes("clear throw")));
    write(replica, "3=d clear 2=e 4=f");
    long txid = write(replica, "5=g").txid();
    try (ChangeReader reader = reader().cursor(copy.cursor()).open()) {
      assertEquals(
          List.of("[10 was c, 2=y]", "[-1 was a, 2=e, 4=f]", "[5=g]"), changesUpTo(txid, reader));
      assertFalse(reader.next(Duration.ZERO).startsOver());
    }
  }

  @Test
  public void closeEndsAWaitingReader() throws Exception {
    ChangeReader reader = reader().open();
    reader.next(Duration.ofMinutes(1));
    FutureTask<Void> waiting =
        beside(
            () -> {
              VarveException ended =
                  assertThrows(
                      VarveException.class,
                      () -> {
                        while (true) {
                          reader.next(Duration.ofDays(1));
                        }
                      });
              assertEquals(ErrorCode.CLOSED, ended.errorCode());
            });
    reader.close();
    waiting.get();
  }
}
