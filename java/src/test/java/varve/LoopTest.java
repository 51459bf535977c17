package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Loops that change their map. IndexTest has the random ones. */
public class LoopTest extends World {
  private static final String OF_0_9_0 =
      "{count=[5], from=[10, 100], index=[1, 10, 100], remove=[1, 2, 3], stream=[1, 10, 100],"
          + " sum=[11]}";
  private static final String OF_VERSION_7 =
      "{count=[5], from=[10], index=[1, 10], remove=[1, 2], stream=[1, 10], sum=[111]}";

  private static final class Numbers extends MapState {
    final StateMap<Long, Long> all = map("all", Codec.LONG, Codec.LONG);
    transient volatile Iterator<Long> kept;

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      all.put(txid, txid);
      kept = all.values().iterator();
      return Reply.OK;
    }

    @Override
    protected Reply query(byte[] question) {
      return Reply.of(kept.next());
    }
  }

  private final Numbers state = new Numbers();

  @Test
  public void aNewJournalHasTheResultsOfCpp() throws Exception {
    assertEquals(OF_VERSION_7, Sizes.play(start(new Sizes())));
  }

  @Test
  public void aLogOf090KeepsItsResultsUntilTheUpgradeIsFinal() throws Exception {
    run("cp", "-r", "tests/golden/1cb9ebc5/java_loops/.", path("").toString());
    Replica replica = start(new Sizes());
    assertEquals(OF_0_9_0, read(replica));
    assertEquals(OF_0_9_0.replace("count=[5]", "count=[7]"), Sizes.play(replica));
    replica.finalizeUpgrade();
    // The program's rebuild() only adds, so each play raises its count.
    String raised = OF_VERSION_7.replace("count=[5]", "count=[9]");
    assertEquals(raised, Sizes.play(replica));
    replica.close();
    // Without an image the next start replays both parts, and compares their checksums.
    run("find", path("images").toString(), "-name", "fsimage_*", "-delete");
    assertEquals(raised, read(start(new Sizes())));
  }

  @Test
  public void nextGivesNoEntryThatIsRemovedAfterHasNext() {
    state.all.putAll(Map.of(1L, 1L, 2L, 2L, 3L, 3L));
    Iterator<Long> values = state.all.values().iterator();
    assertTrue(values.hasNext());
    state.all.remove(1L);
    assertEquals(2, (long) values.next());
    assertTrue(values.hasNext());
    state.all.clear();
    assertFalse(values.hasNext());
    assertThrows(NoSuchElementException.class, values::next);
  }

  @Test
  public void aStreamBeginsWithItsTerminalOperation() {
    Stream<Long> keys = state.all.keySet().stream();
    state.all.put(1L, 1L);
    assertEquals(List.of(1L), keys.toList());
  }

  @Test
  public void aLoopOfApplyThrowsEverywhereElse() throws Exception {
    Replica replica = start(state);
    write(replica, "");
    assertThrows(IllegalStateException.class, state.kept::hasNext);
    assertThrows(IllegalStateException.class, state.kept::next);
    expect(ErrorCode.REFUSED, "that apply() has begun", failureOf(replica.query(bytes(""))));
  }
}
