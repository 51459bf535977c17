package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

public class MapStateTest extends World {
  private static final IOException UNREADABLE = new IOException("it is no JSON");

  static final class App {
    static final Codec<App> CODEC =
        Codec.of(app -> bytes("" + app.attempts), text -> new App(new String(text, UTF_8)));
    int attempts;

    App(String attempts) {
      this.attempts = Integer.parseInt(attempts);
    }
  }

  /** A transaction names an application, which gets one more attempt. The third one ends it. */
  static class Apps extends MapState {
    final StateMap<String, App> apps = map("apps", Codec.STRING, App.CODEC);
    final StateMap<Long, String> history = map("history", Codec.LONG, Codec.STRING);

    @Override
    protected Reply apply(long txid, byte[] transaction) throws IOException {
      String id = new String(transaction, UTF_8);
      if (id.equals("all")) {
        apps.values().forEach(app -> app.attempts++);
      } else {
        apps.computeIfAbsent(id, absent -> new App("0")).attempts++;
      }
      apps.values().removeIf(app -> app.attempts == 3);
      history.put((long) history.size(), id);
      return Reply.OK;
    }

    @Override
    protected Reply query(byte[] question) throws IOException {
      StringBuilder all = new StringBuilder();
      apps.forEach((id, app) -> all.append(id).append(app.attempts++));
      return Reply.of(history.size(), all.toString());
    }
  }

  private static void writeAll(Endpoint to, String... ids) throws Exception {
    for (String id : ids) {
      write(to, id);
    }
  }

  private static List<byte[]> recordsOf(StateMachine machine) {
    List<byte[]> records = new ArrayList<>();
    machine.save().forEach(records::add);
    return records;
  }

  @Test
  public void aChangeInPlaceIsStoredOnceAndSurvivesARestart() throws Exception {
    Replica replica = start(new Apps());
    writeAll(replica, "b", "a", "b", "c");
    replica.checkpoint();
    writeAll(replica, "all", "d");
    assertEquals("a2c2d1", read(replica));
    assertEquals("a2c2d1", read(replica));
    replica.close();
    assertEquals(Reply.of(6, "a2c2d1"), start(new Apps()).query(bytes("")).get().reply());
  }

  /** Each transaction stores all edge values. */
  static class Edges extends MapState {
    final StateMap<String, Long> texts = map("texts", Codec.STRING, Codec.LONG);
    final StateMap<Long, String> numbers = map("numbers", Codec.LONG, Codec.STRING);
    final StateMap<byte[], byte[]> arrays = map("arrays", Codec.BYTES, Codec.BYTES);

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      String[] odd = {"", "\0", "a\0b", "\ud800", "\udbff\udfff"};
      long[] extreme = {Long.MIN_VALUE, -1, 0, 1, Long.MAX_VALUE};
      for (int i = 0; i < odd.length; i++) {
        texts.put(odd[i], extreme[i]);
        numbers.put(extreme[i], odd[i]);
      }
      arrays.put(new byte[0], new byte[3 << 20]);
      arrays.put(new byte[3 << 20], new byte[0]);
      arrays.put(new byte[] {-1}, new byte[] {0});
      return Reply.OK;
    }
  }

  @Test
  public void edgeValuesComeBackFromAnImage() throws Exception {
    Replica replica = start(new Edges());
    write(replica, "all");
    replica.checkpoint();
    replica.close();
    Edges loaded =
        new Edges() {
          @Override
          protected Reply apply(long txid, byte[] transaction) {
            throw new AssertionError("the image has it");
          }
        };
    start(loaded).close();
    Edges expected = new Edges();
    expected.apply(1, new byte[0]);
    assertEquals(13, recordsOf(loaded).size());
    assertEquals(expected.texts, loaded.texts);
    assertEquals(expected.numbers, loaded.numbers);
    assertEquals(expected.checksum(), loaded.checksum());
  }

  @Test
  public void aValueThatItsCodecCannotDecodeFailsTheCheckpoint() throws Exception {
    Codec<String> lopsided =
        Codec.of(text -> bytes(text), stored -> "" + Integer.parseInt(new String(stored, UTF_8)));
    Replica replica =
        start(
            new MapState() {
              final StateMap<Long, String> texts = map("texts", Codec.LONG, lopsided);

              @Override
              protected Reply apply(long txid, byte[] transaction) {
                texts.put(txid, new String(transaction, UTF_8));
                return Reply.OK;
              }
            });
    write(replica, "7");
    replica.checkpoint();
    write(replica, "seven");
    assertThrows(VarveException.class, replica::checkpoint);
  }

  @Test
  public void aLoadNamesAKeyThatIsThereTwice() {
    Apps state = new Apps();
    ByteBuffer record = ByteBuffer.wrap(MapRecord.encode(bytes("apps"), bytes("a"), bytes("1")));
    state.load(record);
    assertEquals(
        "the image has the key \"a\" of \"apps\" twice",
        assertThrows(IllegalArgumentException.class, () -> state.load(record)).getMessage());
  }

  @Test
  public void imagesAndViewsKeepTheirStateAndTheChecksumFollowsTheEntries() {
    List<byte[]> story = new ArrayList<>();
    asList("a", "b", "a", "all", "a", "all", "all").forEach(id -> story.add(bytes(id)));
    StateMachines.check(Apps::new, story, bytes(""));

    Apps one = new Apps();
    Apps swapped = new Apps();
    for (long key = 0; key < 2; key++) {
      one.history.put(key, "" + key);
      swapped.history.put(key, "" + (1 - key));
    }
    assertNotEquals(one.checksum(), swapped.checksum());
    swapped.history.replaceAll((key, value) -> "" + key);
    assertEquals(one.checksum(), swapped.checksum());
  }

  @Test
  public void anObjectOfAnEarlierTransactionAndAnArrayOfTheCodecChangeNothing() {
    List<byte[]> kept = new ArrayList<>();
    class Arrays extends MapState {
      final StateMap<byte[], byte[]> map = map("arrays", Codec.BYTES, Codec.BYTES);

      @Override
      protected Reply apply(long txid, byte[] transaction) {
        kept.forEach(array -> array[0]++);
        kept.add(transaction);
        map.put(transaction, transaction);
        kept.addAll(map.keySet());
        return Reply.OK;
      }
    }
    Arrays state = new Arrays();
    state.apply(1, ByteBuffer.wrap(bytes("a")));
    state.apply(2, ByteBuffer.wrap(bytes("x")));
    assertArrayEquals(bytes("a"), state.map.get(bytes("a")));
  }

  @Test
  public void aReadKeepsTheBytesOfAnOlderCodec() {
    Apps state = new Apps();
    byte[] padded = MapRecord.encode(bytes("apps"), bytes("a"), bytes("001"));
    state.load(ByteBuffer.wrap(padded.clone()));
    assertEquals(1, state.apps.get("a").attempts);
    assertArrayEquals(padded, recordsOf(state).get(0));
  }

  @Test
  public void theCodecsKeepEachValueAndTheOrder() throws Exception {
    for (String text : asList("", "?", "\uD83D", "a\uDE00\uD83D", "\uD83D\uDE00", "\u00ff\uFFFD")) {
      assertEquals(text, Codec.STRING.decode(Codec.STRING.encode(text)));
    }
    Apps state = new Apps();
    List<Long> numbers = asList(Long.MIN_VALUE, -1L, 0L, 255L, 256L, Long.MAX_VALUE);
    numbers.forEach(number -> state.history.put(number, ""));
    assertEquals(numbers, new ArrayList<>(state.history.keySet()));
    assertEquals(Long.MIN_VALUE, (long) state.history.firstEntry().getKey());
    assertEquals(255L, (long) state.history.from(1L).iterator().next().getKey());
    assertEquals(-1, ByteKeys.compare(Codec.INTEGER.encode(-1), Codec.INTEGER.encode(0)));
    assertEquals(-7, (int) Codec.INTEGER.decode(Codec.INTEGER.encode(-7)));
  }

  @Test
  public void theMapsRefuseEachUseThatReplicasWouldNotRepeat() throws Exception {
    Apps state =
        new Apps() {
          @Override
          protected void validate(byte[] transaction) {
            if (transaction.length == 0) {
              apps.size();
            }
          }

          @Override
          protected Reply query(byte[] question) {
            apps.clear();
            return Reply.OK;
          }
        };
    Replica replica = start(state);
    write(replica, "a");
    expect(ErrorCode.REFUSED, "may use the map \"apps\"", failureOf(replica.submit(bytes(""))));
    expect(ErrorCode.REFUSED, "may change the map \"apps\"", failureOf(replica.query(bytes(""))));
    assertThrows(IllegalStateException.class, () -> state.apps.get("a"));
    assertThrows(IllegalStateException.class, () -> state.apps.remove("a"));
    assertThrows(IllegalStateException.class, state::view);
    assertThrows(IllegalStateException.class, state::save);
    assertThrows(IllegalStateException.class, state::checksum);
    assertThrows(IllegalStateException.class, state::reset);
    assertThrows(IllegalStateException.class, () -> state.apply(9, ByteBuffer.wrap(bytes("a"))));
    View view = replica.view(View.class, Freshness.LATEST);
    write(replica, "a");
    assertEquals(1, state.apps.in(view).get("a").attempts);
    assertThrows(IllegalArgumentException.class, () -> new Apps().apps.in(view));
    refuses("another replica", state);
    replica.close();
    assertEquals(2, state.apps.get("a").attempts);
    View later = start(state).view(View.class, Freshness.LATEST);
    assertEquals(2, state.apps.in(later).get("a").attempts);
  }

  private void refuses(String why, StateMachine machine) {
    expect(why, assertThrows(VarveException.class, () -> start(machine)).getMessage());
  }

  @Test
  public void aStartRefusesAStateBesideTheMapsOrOutsideTheLog() {
    class Counting extends Apps {
      long nextId;
    }
    class Indexing extends Apps {
      final Map<String, String> index = new HashMap<>();
    }
    class Atomic extends Apps {
      final AtomicLong count = new AtomicLong();
    }
    refuses("the field nextId", new Counting() {});
    refuses("the field index", new Indexing());
    refuses("the field count", new Atomic());
    AssertionError ofCheck =
        assertThrows(AssertionError.class, () -> StateMachines.check(Counting::new, asList()));
    expect("the field nextId", ofCheck.getMessage());
    Apps filled = new Apps();
    filled.history.put(0L, "");
    refuses("\"history\" has entries that are in no log", filled);
    assertThrows(
        IllegalArgumentException.class, () -> filled.map("apps", Codec.LONG, Codec.LONG));
  }

  @Test
  public void rebuildFollowsEachResetAndLoadAndChangesNoMap() {
    class Indexed extends Apps {
      transient List<String> ids;

      @Override
      protected void rebuild() {
        ids = new ArrayList<>(history.values());
        assertThrows(UnsupportedOperationException.class, history::clear);
      }
    }
    Indexed state = new Indexed();
    state.reset();
    assertEquals(asList(), state.ids);
    state.load(ByteBuffer.wrap(MapRecord.encode(bytes("history"), new byte[8], bytes("a"))));
    state.finishLoad();
    assertEquals(asList("a"), state.ids);
  }

  @Test
  public void aStartRefusesAnImageThatItWouldReadInPart() throws Exception {
    class Other extends MapState {
      Other(String name, Codec<?> values) {
        map(name, Codec.STRING, values);
      }

      @Override
      protected Reply apply(long txid, byte[] transaction) {
        return Reply.OK;
      }
    }
    Replica replica = start(new Apps());
    write(replica, "a");
    replica.checkpoint();
    replica.close();
    refuses("entries of the map \"apps\"", new Other("applications", App.CODEC));
    refuses("\"apps\" cannot decode", new Other("apps", Codec.LONG));
    assertEquals("a1", read(start(new Apps())));
  }

  @Test
  public void aRecordOfAnotherKindOrLengthIsRefused() {
    byte[] record = MapRecord.encode(bytes("apps"), bytes("a"), bytes("1"));
    for (int at = 0; at < record.length; at++) {
      byte[] cut = java.util.Arrays.copyOf(record, at);
      assertThrows(IllegalArgumentException.class, () -> new MapRecord(ByteBuffer.wrap(cut)));
      byte[] flipped = record.clone();
      flipped[at] ^= (byte) 0x81;
      if (at < 10) { // the image's digests cover the rest
        assertThrows(IllegalArgumentException.class, () -> new MapRecord(ByteBuffer.wrap(flipped)));
      }
    }
  }

  @Test
  public void theRecordsAndTheChecksumOfLayout1Stay() throws Exception {
    Apps state = new Apps();
    asList("a", "\u00e4", "a").forEach(id -> state.apply(1, ByteBuffer.wrap(bytes(id))));
    List<String> golden = Files.readAllLines(Paths.get("tests/golden/java_maps1"));
    List<String> written = recordsOf(state).stream().map(this::hex).collect(Collectors.toList());
    written.add(Long.toHexString(state.checksum()));
    assertEquals(golden, written);
  }

  private String hex(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte one : bytes) {
      text.append(String.format("%02x", one));
    }
    return text.toString();
  }

  @Test
  public void itsMethodsMayThrowCheckedExceptions() throws Exception {
    Replica replica =
        start(
            new Apps() {
              @Override
              protected Reply query(byte[] question) throws IOException {
                throw UNREADABLE;
              }

              @Override
              protected Reply apply(long txid, byte[] transaction) throws IOException {
                throw UNREADABLE;
              }
            });
    assertSame(UNREADABLE, failureOf(replica.query(bytes(""))).getCause());
    assertSame(UNREADABLE, failureOf(replica.submit(bytes(""))).getCause());
  }

  @Test
  public void anUpgradeChangesTheMapsAndAQueryKnowsTheVersionOfItsView() throws Exception {
    Replica old = start(new Apps());
    write(old, "a");
    old.close();
    Replica replica =
        start(
            new Apps() {
              @Override
              public int newestVersion() {
                return 2;
              }

              @Override
              protected void upgradeTo(int version) {
                apps.get("a").attempts = 10 * version();
              }

              @Override
              protected Reply query(byte[] question) {
                return Reply.of(0, version() + " " + apps.get("a").attempts);
              }
            });
    View before = replica.view(View.class, Freshness.LATEST);
    replica.finalizeUpgrade();
    assertEquals("2 20", read(replica));
    assertEquals("1 1", before.query(ByteBuffer.allocate(0)).text());
  }
}
