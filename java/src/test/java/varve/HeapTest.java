package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Another thread takes the whole heap for a moment. Nothing of the binding stays broken. */
public class HeapTest extends World {
  private static final int ROUNDS = 4;
  private static volatile boolean ends;

  /** It counts its transactions, and its timer expires all the time. A reply is the transaction. */
  private static final class Counter extends MapState {
    final StateMap<String, Long> counts = map("counts", Codec.STRING, Codec.LONG);
    final Map<CompoundKey<Long, String>, Long> byCount = index(counts, Codec.LONG, count -> count);
    final Timers timers = timers("clock", this::tick);

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      counts.merge("writes", 1L, Long::sum);
      if (timers.size() == 0) {
        tick("tick");
      }
      return Reply.of(0, transaction);
    }

    private void tick(String key) {
      counts.merge(key, 1L, Long::sum);
      timers.setLease(key, Duration.ofMillis(20));
    }

    @Override
    protected Reply query(byte[] key) {
      assertEquals(counts.size(), byCount.size());
      return Reply.of(counts.getOrDefault(new String(key, UTF_8), 0L));
    }
  }

  private static void fillHeap(long nanos) {
    Object[] taken = null;
    for (long end = System.nanoTime() + nanos; System.nanoTime() < end; ) {
      for (int size = 4096; size > 0; size /= 16) {
        try {
          while (true) {
            taken = new Object[] {taken, new byte[size]};
          }
        } catch (OutOfMemoryError full) {
          LockSupport.parkNanos(20_000_000);
        }
      }
    }
  }

  /** Each future must end, and with the answer to its own transaction. */
  private static void keepWriting(Replica replica, AtomicInteger acknowledged) throws Exception {
    for (int number = 0; !ends; number++) {
      try {
        byte[] transaction = bytes(Integer.toString(number));
        CompletableFuture<Answer> written = replica.submit(transaction);
        replica.query(bytes("writes"));
        assertEquals(Reply.of(0, transaction), written.get().reply());
        acknowledged.incrementAndGet();
      } catch (OutOfMemoryError | ExecutionException lackOfMemory) {
        LockSupport.parkNanos(1_000_000);
      }
    }
  }

  private static long countAt(Replica replica, String key) {
    try {
      return replica.query(bytes(key)).get().reply().code();
    } catch (InterruptedException | ExecutionException notYet) {
      return -1;
    }
  }

  /** The test's own timeout would leave this process behind. */
  private static void haltWhenLate() {
    Runtime runtime = Runtime.getRuntime();
    for (long end = System.nanoTime() + 50_000_000_000L; System.nanoTime() < end; ) {
      LockSupport.parkNanos(1_000_000_000);
    }
    runtime.halt(1);
  }

  /** The program of the next test. */
  public static void main(String[] args) throws Exception {
    Thread.ofPlatform().daemon().start(HeapTest::haltWhenLate);
    String node = "127.0.0.1:" + freePort();
    Replica.Builder builder =
        Replica.builder("quorum://" + node + "/counts")
            .name("a")
            .imageDirectory(Path.of(args[0], "images"))
            .node(node, Path.of(args[0], "node"))
            .option("node.segment_bytes_max", 1 << 20)
            .listen("127.0.0.1:0")
            .formatIfEmpty(true)
            .startPatience(Duration.ofSeconds(30));
    try (Replica replica = builder.start(new Counter())) {
      AtomicInteger acknowledged = new AtomicInteger();
      var writer = beside(() -> keepWriting(replica, acknowledged));
      // The first round links the lambdas. A link that fails would close the replica.
      for (int round = 0; round < ROUNDS; round++) {
        fillHeap(round == 0 ? 0 : 700_000_000);
        int goal = acknowledged.get() + 10;
        until(() -> acknowledged.get() > goal || writer.isDone());
        long ticks = countAt(replica, "tick");
        until(() -> countAt(replica, "tick") > ticks + 1);
        replica.checkpoint();
      }
      ends = true;
      writer.get();
      assertTrue(countAt(replica, "writes") >= acknowledged.get());
    }
  }

  @Test
  public void aBusyReplicaOutlastsAFullHeap() throws Exception {
    String home = Files.createDirectory(path("home")).toString();
    runJava("-Xmx12m", "-XX:+UseSerialGC", "-cp", classPath(), getClass().getName(), home);
  }

  @Test
  public void theStartRunsEachStaticInitializer() throws Exception {
    Path jar = Path.of(Replica.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Set<String> found = new TreeSet<>();
    try (FileSystem content = FileSystems.newFileSystem(jar);
        Stream<Path> files = Files.walk(content.getPath("varve"))) {
      for (Path file : files.filter(one -> one.toString().endsWith(".class")).toList()) {
        ClassModel type = ClassFile.of().parse(file);
        if (type.methods().stream().anyMatch(one -> one.methodName().equalsString("<clinit>"))) {
          found.add(type.thisClass().asInternalName().replace('/', '.'));
        }
      }
    }
    assertEquals(found, new TreeSet<>(Initializers.OF_VARVE));
  }
}
