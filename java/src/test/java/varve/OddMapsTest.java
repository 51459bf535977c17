package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Odd programs that the Javadoc permits. Each program quotes its permission. */
@Timeout(value = 60, threadMode = SEPARATE_THREAD)
public final class OddMapsTest {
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

  /** PersistentMap.records(): "So a change in place does not reach the image." */
  @Test
  public void applyChangesAValueInPlace() throws Exception {
    class Program extends Words {
      @Override
      public Reply apply(long txid, ByteBuffer transaction) {
        return Reply.of(++words.computeIfAbsent("count", absent -> new byte[1])[0]);
      }

      @Override
      public void load(ByteBuffer record) {
        words.put("count", record.array()); // the last record wins
      }

      @Override
      public Iterable<byte[]> save() {
        Iterable<byte[]> pause = () -> Stream.of(new byte[1]).map(b -> afterPause(b)).iterator();
        return StateMachines.join(Arrays.asList(pause, super.save()));
      }
    }
    writeDuringACheckpoint(new Program());
    try (Replica replica = builder().start(new Program())) {
      assertEquals(5, write(replica, ""));
    }
  }

  /** save(): "Commits wait for this call and for iterator()". */
  @Test
  public void anIteratorCopiesTheState() throws Exception {
    class Program extends Words {
      @Override
      public Iterable<byte[]> save() {
        return () -> new ArrayList<>(words.values()).stream().map(b -> afterPause(b)).iterator();
      }
    }
    writeDuringACheckpoint(new Program());
    assertEquals("abc", afterRestart(new Words()));
  }

  /**
   * save(): "Equal states must give equal records, in any order." "A small state may return a
   * collection."
   */
  @Test
  public void eachSaveHasAnotherOrder() throws Exception {
    class Program extends Words {
      int saves;

      @Override
      public Iterable<byte[]> save() {
        List<byte[]> all = new ArrayList<>(words.values());
        Collections.rotate(all, ++saves);
        return all;
      }
    }
    StateMachines.check(Program::new, Arrays.asList(bytes("a"), bytes("b"), bytes("c")));
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      write(replica, "b");
      replica.checkpoint();
    }
    assertEquals("ab", afterRestart(new Words()));
  }

  /**
   * view(): "After an exception each query calls it again". StateMachine: "With
   * StateMachines.unchecked a method may throw a checked exception."
   */
  @Test
  public void viewThrowsACheckedExceptionForAWhile() throws Exception {
    class Program extends Words {
      @Override
      public View view() {
        StateMachines.unchecked(() -> resumed.get(0, TimeUnit.SECONDS));
        return super.view();
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "a");
      assertThrows(CompletionException.class, () -> read(replica));
      resumed.complete(null);
      assertEquals("a", read(replica));
    }
  }

  /** The manual: "A callback may wait for a thread that calls close()." */
  @Test
  public void aListenerJoinsTheThreadThatCloses() throws Exception {
    CompletableFuture<Replica> leader = new CompletableFuture<>();
    Thread worker = new Thread(() -> closes(leader.join()));
    worker.start();
    RoleListener listener = new RoleListener() {
      @Override
      public void onActive(Replica self, Leadership leadership) {
        leader.complete(self);
      }

      @Override
      public void onStandby(VarveException why) throws Exception {
        worker.join();
      }
    };
    builder().listener(listener).start(new Words()).await();
    assertFalse(worker.isAlive());
  }

  /** onActive(): "Its own work writes with Leadership.submit." */
  @Test
  public void aListenerWaitsForItsOwnWrite() throws Exception {
    CompletableFuture<Answer> written = new CompletableFuture<>();
    RoleListener listener = (self, term) -> written.complete(term.submit(bytes("a")).get());
    try (Replica replica = builder().listener(listener).start(new Words())) {
      written.get();
      assertEquals("a", read(replica));
    }
  }

  /**
   * StateMap: "Within one transaction a value is an object, as in any map". "A later change of the
   * object has no effect, and neither has a change in a query." Codec.decode(): "You may keep the
   * array."
   */
  @Test
  public void valuesOfAStateMapChangeInPlace() throws Exception {
    class Program extends MapState {
      final Map<byte[], byte[]> counts = map("counts", Codec.BYTES, Codec.BYTES);
      transient byte[] last = new byte[1];

      @Override
      protected Reply apply(long txid, byte[] key) {
        last[0] = 99;
        last = counts.computeIfAbsent(key, absent -> new byte[1]);
        return Reply.of(++last[0]);
      }

      @Override
      protected Reply query(byte[] question) {
        return Reply.of(0, "" + counts.get(question)[0]++);
      }
    }
    try (Replica replica = builder().start(new Program())) {
      write(replica, "");
      write(replica, "");
      assertEquals("2", read(replica));
      replica.checkpoint();
    }
    assertEquals("2", afterRestart(new Program()));
  }

  /**
   * MapState: "A later build may add maps, and may drop one that is empty." "Declare such a field
   * transient if it is a setting, or if rebuild makes it anew." StateMap.in(): "Any thread may read
   * the result".
   */
  @Test
  public void aLaterBuildHasOtherMaps() throws Exception {
    class Program extends MapState {
      final StateMap<byte[], Long> txids = map("txids", Codec.BYTES, Codec.LONG);
      transient int count;

      Program(String emptyMap) { map(emptyMap, Codec.LONG, Codec.LONG); }

      @Override
      protected Reply apply(long txid, byte[] key) {
        txids.put(key, txid);
        return Reply.of(++count);
      }

      @Override
      protected void rebuild() {
        count = txids.size();
      }
    }
    for (int build = 1; build <= 2; build++) {
      Program program = new Program("empty" + build);
      try (Replica replica = builder().option("build", "" + build).start(program)) {
        write(replica, "a" + build);
        replica.checkpoint();
        assertEquals(2 * build, write(replica, "b" + build));
        View view = replica.view(View.class, Freshness.LATEST);
        assertEquals(2 * build, (int) beside(program.txids.in(view)::size).get());
      }
    }
  }
}
