package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Odd programs that the Javadoc permits. Each program quotes its permission. */
@Timeout(value = 60, threadMode = SEPARATE_THREAD)
public final class OddStatesTest {
  @TempDir private Path folder;

  /** A set of words. The reply to a word is the size of the set. */
  private static class Words implements StateMachine {
    final PersistentMap<String, byte[]> words = new PersistentMap<>();

    @Override
    public Reply apply(long txid, ByteBuffer transaction) {
      load(transaction);
      return Reply.of(words.size());
    }

    @Override
    public Iterable<byte[]> save() {
      return words.records((word, bytes) -> bytes);
    }

    @Override
    public void reset() {
      words.clear();
    }

    @Override
    public void load(ByteBuffer record) {
      words.put(new String(record.array(), UTF_8), record.array());
    }

    @Override
    public View view() {
      Map<String, byte[]> frozen = words.freeze();
      return question -> Reply.of(0, String.join("", frozen.keySet()));
    }
  }

  private final CompletableFuture<Void> paused = new CompletableFuture<>();
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();

  private <T> T afterPause(T result) {
    paused.complete(null);
    resumed.join();
    return result;
  }

  private Replica.Builder builder() {
    return Replica.builder("file://" + folder + "/journal")
        .option("create_if_missing", true)
        .option("segment_bytes_max", 1 << 20)
        .option("prepared_segments", 1);
  }

  private static byte[] bytes(String text) { return text.getBytes(UTF_8); }

  private static long write(Replica replica, String word) {
    return replica.submit(bytes(word)).join().reply().code();
  }

  private static String read(Replica replica) {
    return replica.query(bytes("")).join().reply().text();
  }

  private static <T> Future<T> beside(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(task).start();
    return task;
  }

  private static boolean closes(Replica replica) {
    try {
      replica.close();
      return true;
    } catch (VarveException e) {
      return false;
    }
  }

  private String afterRestart(StateMachine machine) throws Exception {
    try (Replica replica = builder().start(machine)) {
      return read(replica);
    }
  }

  /** Writes a and b, and then b and c while the checkpoint is in afterPause(). */
  private void writeDuringACheckpoint(StateMachine machine) throws Exception {
    try (Replica replica = builder().start(machine)) {
      write(replica, "a");
      write(replica, "b");
      Future<Long> image = beside(replica::checkpoint);
      paused.join();
      write(replica, "b");
      write(replica, "c");
      resumed.complete(null);
      image.get();
    }
  }

  /** Varve cannot know whether the image has the state of its txid. */
  private void expectAFailedCheckpoint(StateMachine machine) {
    Exception failure =
        assertThrows(Exception.class, () -> writeDuringACheckpoint(machine));
    assertTrue(failure.toString().contains("may be newer than its txid"), failure.toString());
  }

  /** save(): "Commits wait for this call, but not for the iteration." */
  @Test
  public void anIteratorIsSlowToBegin() throws Exception {
    class Program extends Words {
      @Override
      public Iterable<byte[]> save() {
        Iterable<byte[]> records = super.save();
        return () -> afterPause(records).iterator();
      }
    }
    expectAFailedCheckpoint(new Program());
    assertEquals("abc", afterRestart(new Words()));
  }

  /** PersistentMap.records(): "Entries are encoded later." */
  @Test
  public void anEncoderIsSlow() throws Exception {
    class Program extends Words {
      @Override
      public Iterable<byte[]> save() {
        return words.records((word, bytes) -> afterPause(bytes));
      }
    }
    expectAFailedCheckpoint(new Program());
    assertEquals("abc", afterRestart(new Words()));
  }

  /** save(): "Other threads iterate later, perhaps several times, while apply goes on." */
  @Test
  public void aListMakesItsRecordsSlowly() throws Exception {
    class Program extends Words {
      @Override
      public Iterable<byte[]> save() {
        List<byte[]> all = new ArrayList<>(words.values());
        return new AbstractList<byte[]>() {
          @Override
          public byte[] get(int index) {
            return afterPause(all.get(index));
          }

          @Override
          public int size() {
            return all.size();
          }
        };
      }
    }
    expectAFailedCheckpoint(new Program());
    assertEquals("abc", afterRestart(new Words()));
  }

  /** save(): "Other threads iterate later". */
  @Test
  public void aListMakesItsRecordsInOneArray() throws Exception {
    class Program extends Words {
      final ThreadLocal<byte[]> buffer = ThreadLocal.withInitial(() -> new byte[1]);

      @Override
      public Iterable<byte[]> save() {
        List<byte[]> all = new ArrayList<>(words.values());
        return new AbstractList<byte[]>() {
          @Override
          public byte[] get(int index) {
            buffer.get()[0] = all.get(index)[0];
            return buffer.get();
          }

          @Override
          public int size() {
            return all.size();
          }
        };
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      write(replica, "b");
      replica.checkpoint();
    }
    assertEquals("ab", afterRestart(new Words()));
  }

  /** PersistentMap: "One thread at a time may use the map". */
  @Test
  public void anEncoderLooksUpALastingEntryUnderALock() throws Exception {
    class Program extends Words {
      @Override
      public synchronized Reply apply(long txid, ByteBuffer transaction) {
        return super.apply(txid, transaction);
      }

      synchronized byte[] lookUp(String word) { return words.get(word); }

      @Override
      public Iterable<byte[]> save() {
        List<String> all = new ArrayList<>(words.keySet());
        return () -> all.stream().map(word -> lookUp(afterPause(word))).iterator();
      }
    }
    expectAFailedCheckpoint(new Program());
    assertEquals("abc", afterRestart(new Words()));
  }

  /** save(): "A small state may copy itself here." "An exception fails this checkpoint alone." */
  @Test
  public void saveThrowsOnceAndThenCopies() throws Exception {
    class Program extends Words {
      @Override
      public Iterable<byte[]> save() {
        if (words.size() == 1) {
          throw new IllegalStateException("a bug");
        }
        return new ArrayList<>(words.values());
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      assertThrows(VarveException.class, replica::checkpoint);
      write(replica, "b");
      replica.checkpoint();
    }
    assertEquals("ab", afterRestart(new Words()));
  }

  /** StateMachine, of each buffer: "You may keep it, and you may change it." */
  @Test
  public void buffersAreKeptAndChanged() throws Exception {
    class Program extends Words {
      @Override
      public void validate(ByteBuffer transaction) {
        transaction.put(0, (byte) 0);
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      write(replica, "b");
      replica.checkpoint();
    }
    assertEquals("ab", afterRestart(new Words()));
  }

  /** validate(): "Any exception refuses this transaction alone". */
  @Test
  public void validateReadsALocalSwitch() throws Exception {
    class Program extends Words {
      @Override
      public void validate(ByteBuffer transaction) {
        assertFalse(resumed.isDone());
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      resumed.complete(null);
      assertThrows(CompletionException.class, () -> write(replica, "b"));
    }
    assertEquals("a", afterRestart(new Program()));
  }

  /**
   * view(): "null if this program answers no queries". checksum(): "An exception is logged, and
   * leaves out that check."
   */
  @Test
  public void thereIsNoViewAndTheChecksumThrows() throws Exception {
    class Program extends Words {
      @Override
      public View view() {
        return null;
      }

      @Override
      public long checksum() {
        throw new IllegalStateException("a bug");
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      write(replica, "b");
      replica.checkpoint();
    }
    assertEquals("ab", afterRestart(new Words()));
  }

  /** View.query(): "It runs on worker threads, several at once, while commits go on". */
  @Test
  public void aQueryWaitsForACommit() throws Exception {
    class Program extends Words {
      @Override
      public View view() {
        return question -> afterPause(Reply.of(0, "late"));
      }
    }
    try (Replica replica = builder().start(new Program())) {
      Future<String> answer = beside(() -> read(replica));
      paused.join();
      write(replica, "a");
      resumed.complete(null);
      assertEquals("late", answer.get());
    }
  }

  /**
   * The manual: "No exception of yours ends the JVM." await(): "Waits until another thread has
   * closed this replica."
   */
  @Test
  public void mainOutlastsAnExceptionOfApply() throws Exception {
    class Program extends Words {
      @Override
      public Reply apply(long txid, ByteBuffer transaction) {
        throw new IllegalStateException("a bug");
      }
    }
    Replica replica = builder().start(new Program());
    replica.submit(bytes("poison"));
    while (replica.status().role() != Status.Role.FAILED) {
      Thread.sleep(5);
    }
    Future<Boolean> closed = beside(() -> {
      Thread.sleep(600);
      return closes(replica);
    });
    replica.await();
    assertTrue(closed.get());
  }

  /** RoleListener: "They may block, and may call the replica." */
  @Test
  public void closeWaitsForAListenerThatBlocks() throws Exception {
    RoleListener listener = new RoleListener() {
      @Override
      public void onActive(Replica self, Leadership leadership) {
        write(self, "a");
        paused.complete(null);
      }

      @Override
      public void onStandby(VarveException why) throws Exception {
        new CountDownLatch(1).await(6, TimeUnit.SECONDS);
        resumed.complete(null);
      }
    };
    Replica replica = builder().listener(listener).start(new Words());
    paused.join();
    assertTrue(beside(() -> closes(replica) && resumed.isDone()).get());
  }

  /**
   * Endpoint: "A callback may submit." close(): "In a callback of any kind it only begins to close,
   * and returns."
   */
  @Test
  public void aCallbackSubmitsAndCloses() throws Exception {
    class Program extends Words {
      @Override
      public Reply apply(long txid, ByteBuffer transaction) {
        return super.apply(txid, afterPause(transaction));
      }
    }
    Replica replica = builder().start(new Program());
    Future<Boolean> closed = replica.submit(bytes("a"))
                                 .thenCompose(done -> replica.submit(bytes("b")))
                                 .thenApply(done -> closes(replica));
    resumed.complete(null);
    replica.await();
    assertTrue(closed.get());
    assertEquals("ab", afterRestart(new Words()));
  }

  /** Endpoint: "The array is copied before the call returns." "cancel() withdraws nothing." */
  @Test
  public void anArrayIsReusedAndAFutureIsCancelled() throws Exception {
    try (Replica replica = builder().start(new Words())) {
      byte[] word = bytes("a");
      replica.submit(word).cancel(true);
      word[0]++;
      replica.submit(word).get();
      assertEquals("ab", read(replica));
    }
  }

  /** PersistentMap: "An iterator shows the map as it was when the iterator was made". */
  @Test
  public void aMapChangesDuringAnIteration() throws Exception {
    Map<Integer, Integer> map = new PersistentMap<>();
    map.put(1, 1);
    map.put(2, 2);
    map.forEach((key, value) -> map.put(key + 1, value));
    assertEquals("{1=1, 2=1, 3=2}", map.toString());
  }
}
