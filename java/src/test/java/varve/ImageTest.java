package varve;

import static java.util.Arrays.asList;
import static java.util.Collections.nCopies;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import varve.internal.FieldReader;

/** The image of a plain StateMachine has the state of its txid, or it fails and says why. */
public class ImageTest extends World {
  private final PersistentMap<String, int[]> apps = new PersistentMap<>();

  private static byte[] record(String id, int[] attempts) {
    return bytes(id + attempts[0]);
  }

  private static Stream<byte[]> stream(Iterable<byte[]> records) {
    return StreamSupport.stream(records.spliterator(), false);
  }

  /** The change comes between save() and the worker's first record. */
  private String imageOf(Supplier<Iterable<byte[]>> save, Runnable change) {
    apps.put("a", new int[] {1});
    apps.put("b", new int[] {1});
    Saving saving =
        new Saving(
            new Notes() {
              @Override
              public Iterable<byte[]> save() {
                return save.get();
              }
            });
    change.run();
    StringBuilder image = new StringBuilder();
    for (byte[] batch; (batch = new FieldReader(saving.nextBatch()).bytes()).length > 0; ) {
      for (FieldReader in = new FieldReader(batch); in.hasMore(); ) {
        image.append(in.text());
      }
    }
    return image.toString();
  }

  private void fails(String why, Supplier<Iterable<byte[]>> save, Runnable change) {
    expect(why, assertThrows(RuntimeException.class, () -> imageOf(save, change)).getMessage());
  }

  @Test
  public void noWayToAValueLetsAChangeInPlaceReachTheImage() {
    List<Consumer<PersistentMap<String, int[]>>> changes =
        asList(
            map -> map.get("b")[0] += map.get("b")[0]++,
            map -> map.computeIfAbsent("b", id -> null)[0]++,
            map -> map.put("b", new int[1])[0]++,
            map -> map.remove("b")[0]++,
            map -> map.firstEntry().getValue()[0]++,
            map -> map.from("b").forEach(entry -> entry.getValue()[0]++),
            map -> map.values().forEach(attempts -> attempts[0]++),
            map -> map.forEach((id, attempts) -> attempts[0]++));
    for (Consumer<PersistentMap<String, int[]>> change : changes) {
      Runnable run = () -> change.accept(apps);
      assertEquals("a1b1", imageOf(() -> apps.records(ImageTest::record), run));
      assertEquals("a1b1", imageOf(() -> apps.freeze().records(ImageTest::record), run));
    }
  }

  @Test
  public void aFinishedImageCostsNothingMore() {
    List<String> encoded = new ArrayList<>();
    imageOf(() -> apps.records((id, attempts) -> bytes("" + encoded.add(id))), () -> {});
    apps.get("a");
    assertEquals(asList("a", "b"), encoded);
  }

  @Test
  public void anEncoderThatThrowsFailsTheImageAndNotTheTransaction() {
    Runnable change = () -> apps.forEach((id, attempts) -> attempts[0]++);
    fails("zero", () -> apps.records((id, attempts) -> new byte[1 / (attempts[0] - 1)]), change);
  }

  @Test
  public void aLambdaOrAStreamThatSaveReturnsShowsTheMapsOfThatTime() {
    Runnable change = () -> apps.put("b", new int[] {2});
    Supplier<Stream<byte[]>> all = () -> stream(apps.records(ImageTest::record));
    assertEquals(
        "a1b1a1b1", imageOf(() -> () -> Stream.concat(all.get(), all.get()).iterator(), change));
    assertEquals(
        "a1b1",
        imageOf(
            () -> apps.entrySet().stream().map(e -> record(e.getKey(), e.getValue()))::iterator,
            change));
    assertEquals(
        "a1b1x",
        imageOf(
            () -> StateMachines.join(asList(apps.records(ImageTest::record), asList(bytes("x")))),
            change));
  }

  @Test
  public void aLaterReadOfAChangedMapFailsTheImage() {
    Supplier<Iterable<byte[]>> late =
        () -> Stream.of(apps).flatMap(map -> stream(map.records(ImageTest::record)))::iterator;
    assertEquals("a1b1", imageOf(late, () -> {}));
    fails("newer than its txid", late, () -> apps.remove("b"));
    fails("newer than its txid", late, () -> apps.get("b")[0]++);

    Map<String, String> owners = new PersistentMap<>();
    Supplier<Iterable<byte[]>> joining = () -> apps.records((id, n) -> bytes(id + owners.get(id)));
    fails("newer than its txid", joining, () -> owners.put("b", "new"));
  }

  private synchronized byte[] recordUnderLock(String id, int[] attempts) {
    return record(id, attempts);
  }

  private synchronized void readUnderLock() {
    apps.get("b");
  }

  @Test
  public void anEncoderThatWaitsForApplyFailsTheImage() {
    fails("is slow", () -> apps.records(this::recordUnderLock), this::readUnderLock);
  }

  @Test
  public void aCollectionThatIsTooLargeForACopyNamesTheEdit() {
    List<byte[]> large = nCopies(600_000, bytes("x"));
    fails("collection::iterator", () -> large, () -> {});
    assertEquals(600_000, imageOf(() -> large::iterator, () -> {}).length());
  }

  @Test
  public void aCollectionThatIsTheStateItselfIsCopiedAndItsArraysAreChecked() {
    List<byte[]> state = new ArrayList<>(asList(bytes("a"), bytes("b")));
    assertEquals("ab", imageOf(() -> state, () -> state.set(1, bytes("c"))));
    fails("an array has changed", () -> state, () -> state.get(0)[0]++);
  }

  @Test
  public void onlyAValueWithoutAWayToChangeCountsAsImmutable() {
    for (Object value : asList("", 1L, UUID.randomUUID(), Status.Role.ACTIVE)) {
      assertTrue(Immutables.include(value));
    }
    for (Object value : asList(new int[0], new ArrayList<>(), Reply.OK, apps)) {
      assertFalse(Immutables.include(value));
    }
  }

  @Test
  public void aChangingResultFailsTheCheckpoint() throws Exception {
    Notes notes = new Notes().on("record", () -> Saving.ofThisThread().fail("a doubt"));
    Replica replica = own(file().start(notes));
    write(replica, "a");
    expect("a doubt", assertThrows(VarveException.class, replica::checkpoint).getMessage());
  }

  @Test
  public void aRestartHasWhatWasAcknowledgedDuringTheCheckpoint() throws Exception {
    CountDownLatch saving = new CountDownLatch(1);
    CountDownLatch written = new CountDownLatch(1);
    class Counting extends Notes {
      @Override
      public Reply apply(long txid, ByteBuffer transaction) {
        return Reply.of(++apps.computeIfAbsent("a", id -> new int[1])[0]);
      }

      @Override
      public Iterable<byte[]> save() {
        Iterable<byte[]> pause = Stream.of(new byte[0]).peek(none -> pass("record"))::iterator;
        return StateMachines.join(asList(pause, apps.records((id, n) -> new byte[n[0]])));
      }

      @Override
      public void reset() {
        apps.clear();
      }

      @Override
      public void load(ByteBuffer record) {
        apps.put("a", new int[] {record.remaining()});
      }
    }
    Notes.Action pause =
        () -> {
          saving.countDown();
          written.await();
        };
    Replica replica = start(new Counting().on("record", pause));
    write(replica, "");
    FutureTask<Long> image = new FutureTask<>(replica::checkpoint);
    new Thread(image).start();
    saving.await();
    write(replica, "");
    written.countDown();
    image.get();
    replica.close();
    assertEquals(3, write(start(new Counting()), "").reply().code());
  }
}
