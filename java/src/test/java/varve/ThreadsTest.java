package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Closes, interrupts, and calls on the wrong thread. */
public class ThreadsTest extends World {
  @Test
  public void callsAfterTheCloseFail() throws Exception {
    Replica replica = start(new Notes());
    replica.close();
    replica.close();
    replica.await();
    assertEquals(ErrorCode.CLOSED, failureOf(replica.submit(bytes("a"))).errorCode());
    assertEquals(ErrorCode.CLOSED, failureOf(replica.query(bytes("a"))).errorCode());
    assertEquals(ErrorCode.CLOSED, assertThrows(VarveException.class, replica::status).errorCode());
    assertEquals(ErrorCode.CLOSED, assertThrows(VarveException.class, replica::lead).errorCode());
  }

  @Test
  public void aCloseUnderLoadCompletesEachFutureAndTellsTheTruth() throws Exception {
    Notes notes = new Notes();
    Replica replica = start(notes);
    List<CompletableFuture<Answer>> writes = new ArrayList<>();
    List<CompletableFuture<Answer>> reads = new ArrayList<>();
    FutureTask<Void> load =
        new FutureTask<>(
            () -> {
              do {
                reads.add(replica.query(bytes("")));
                writes.add(replica.submit(bytes("a")));
              } while (!writes.get(writes.size() - 1).isCompletedExceptionally());
              return null;
            });
    new Thread(load).start();
    until(() -> replica.status().applied() > 300);
    replica.close();
    load.get();
    assertTrue(reads.stream().allMatch(CompletableFuture::isDone));
    assertTrue(writes.stream().allMatch(CompletableFuture::isDone));
    long acknowledged = writes.stream().filter(one -> !one.isCompletedExceptionally()).count();
    assertEquals(acknowledged, notes.notes.size());
  }

  @Test
  public void eachKindOfCallbackMayClose() throws Exception {
    Replica byListener = own(file().listener((self, led) -> self.close()).start(new Notes()));
    byListener.await();

    for (String place : new String[] {"apply a", "validate a", "query a", "future"}) {
      Notes notes = new Notes();
      Replica replica = start(notes);
      notes.on(place, replica::close);
      CountDownLatch attached = new CountDownLatch(1);
      notes.on("apply b", attached::await);
      replica.submit(bytes("b")).thenRun(() -> notes.pass("future"));
      attached.countDown();
      replica.submit(bytes("a"));
      replica.query(bytes("a"));
      replica.await();
      notes.mend();
      closeAll();
    }
  }

  @Test
  public void aWaitThatCouldNeverEndThrows() throws Exception {
    CountDownLatch attached = new CountDownLatch(1);
    Notes notes = new Notes().on("apply a", attached::await);
    Replica replica = start(notes);
    CompletableFuture<Answer> waiting =
        replica.submit(bytes("a")).thenApply(done -> replica.submit(bytes("b")).join());
    attached.countDown();
    Throwable thrown = assertThrows(ExecutionException.class, waiting::get).getCause();
    assertEquals(IllegalStateException.class, thrown.getClass());

    notes.on("query status", replica::status);
    expect(ErrorCode.REFUSED, "has called Varve", failureOf(replica.query(bytes("status"))));
  }

  @Test
  public void aWaitForADerivedFutureThrowsToo() throws Exception {
    CountDownLatch attached = new CountDownLatch(1);
    Replica replica = start(new Notes().on("apply a", attached::await));
    CompletableFuture<Long> waiting =
        replica
            .submit(bytes("a"))
            .thenApply(done -> replica.submit(bytes("b")).thenApply(Answer::txid).join());
    attached.countDown();
    Throwable thrown = assertThrows(ExecutionException.class, waiting::get).getCause();
    assertEquals(IllegalStateException.class, thrown.getClass());
  }

  @Test
  public void anInterruptEndsTheWaitForRoomAndLeavesNoHole() throws Exception {
    CountDownLatch applying = new CountDownLatch(1);
    CountDownLatch released = new CountDownLatch(1);
    Notes notes = new Notes();
    notes.on(
        "apply a",
        () -> {
          applying.countDown();
          released.await();
        });
    Replica replica = own(file().option("queue_bytes_max", 4096).start(notes));
    replica.submit(bytes("a"));
    applying.await();
    replica.submit(bytes("b"));
    Thread.currentThread().interrupt();
    CompletableFuture<Answer> large = replica.submit(bytes(times(5000, 'x')));
    assertTrue(Thread.interrupted());
    CompletableFuture<Answer> behind = replica.submit(bytes("c"));
    assertFalse(behind.isDone());
    released.countDown();
    expect(ErrorCode.BUSY, "interrupted", failureOf(large));
    write(replica, "d");
    expect(ErrorCode.BUSY, "one before it has failed", failureOf(behind));
    assertEquals("a,b,d", read(replica));
  }

  @Test
  public void anInterruptedThreadStartsAndCloses() throws Exception {
    Thread.currentThread().interrupt();
    start(new Notes()).close();
    assertTrue(Thread.interrupted());
  }

  @Test
  public void nothingIsTakenBehindARefusalOfWhichTheProgramHasNotHeard() throws Exception {
    CountDownLatch attached = new CountDownLatch(1);
    Replica replica = start(new Notes().on("apply a", attached::await));
    CompletableFuture<Void> released = new CompletableFuture<>();
    replica.submit(bytes("a")).thenRun(released::join); // holds up all later futures
    attached.countDown();
    replica.stepDown();
    CompletableFuture<Answer> again =
        replica
            .submit(bytes("refused"))
            .handle((answer, error) -> replica.submit(bytes("again")))
            .thenCompose(future -> future);
    replica.lead();
    CompletableFuture<Answer> behind = replica.submit(bytes("behind"));
    released.complete(null);
    expect(ErrorCode.NOT_ACTIVE, "one before it has failed", failureOf(behind));
    again.get();
    assertEquals("a,again", read(replica));
  }

  @Test
  public void itsThreadsAreDaemonsWithTheProgramsClassLoaderAndEndWithIt() throws Exception {
    List<Thread> seen = new CopyOnWriteArrayList<>();
    List<ClassLoader> loaders = new CopyOnWriteArrayList<>();
    Notes.Action note =
        () -> {
          seen.add(Thread.currentThread());
          loaders.add(Thread.currentThread().getContextClassLoader());
        };
    Notes notes = new Notes().on("apply a", note).on("query ", note).on("record", note);
    try (URLClassLoader loader = new URLClassLoader(new URL[0])) {
      Thread.currentThread().setContextClassLoader(loader);
      Replica replica = start(notes);
      write(replica, "a");
      read(replica);
      replica.checkpoint();
      assertEquals("varve-loop", seen.get(0).getName());
      assertTrue(seen.size() >= 3 && seen.stream().allMatch(Thread::isDaemon));
      loaders.forEach(used -> assertSame(loader, used));
      replica.close();
    }
    until(() -> seen.stream().noneMatch(Thread::isAlive));
  }

  /** The program of the next test. Its JVM has one carrier. */
  public static final class OneCarrier {
    /** Each call waits for the loop, and only a later virtual thread lets the loop go on. */
    private static void runsBeside(Notes notes, String place, Notes.Action call) throws Exception {
      CountDownLatch waits = new CountDownLatch(1);
      CountDownLatch released = new CountDownLatch(1);
      notes.on(
          place,
          () -> {
            waits.countDown();
            released.await();
          });
      FutureTask<Void> task = new FutureTask<>(() -> new Notes().on("", call).pass(""), null);
      Thread.ofVirtual().start(task);
      waits.await();
      Thread.ofVirtual().start(released::countDown);
      task.get(40, TimeUnit.SECONDS);
    }

    public static void main(String[] args) throws Exception {
      Notes notes = new Notes();
      Replica.Builder builder = Replica.builder(args[0]).option("create_if_missing", true);
      CompletableFuture<Replica> started = new CompletableFuture<>();
      runsBeside(notes, "reset", () -> started.complete(builder.start(notes)));
      Replica replica = started.get();
      runsBeside(
          notes,
          "apply a",
          () -> {
            replica.submit(bytes("a"));
            replica.view(View.class, Freshness.LATEST);
          });
      runsBeside(notes, "save", replica::checkpoint);
      runsBeside(notes, "query b", () -> replica.queryAs("ann", bytes("b")).get());
      LogReader reader = LogReader.builder(args[0]).from(1000).open();
      FutureTask<?> reading = new FutureTask<>(() -> reader.next(Duration.ofDays(1)));
      Thread follower = Thread.ofVirtual().start(reading);
      until(() -> follower.getState() == Thread.State.WAITING);
      Thread.ofVirtual().start(follower::interrupt);
      Throwable end = assertThrows(ExecutionException.class, reading::get).getCause();
      assertEquals(InterruptedException.class, end.getClass());
      runsBeside(notes, "apply c", () -> closeAfter(replica, "c"));
    }

    private static void closeAfter(Replica replica, String note) throws VarveException {
      replica.submit(bytes(note));
      replica.close();
    }
  }

  @Test
  public void aWaitingCallHoldsNoCarrier() throws Exception {
    runJava(
        "-Djdk.virtualThreadScheduler.parallelism=1",
        "-Djdk.virtualThreadScheduler.maxPoolSize=1",
        "-cp", classPath(), OneCarrier.class.getName(), journal());
  }

  @Test
  public void aVirtualThreadGetsTheErrorsAndGivesItsClassLoader() throws Exception {
    List<ClassLoader> loaders = new CopyOnWriteArrayList<>();
    Notes notes = new Notes();
    notes.on("apply a", () -> loaders.add(Thread.currentThread().getContextClassLoader()));
    try (URLClassLoader loader = new URLClassLoader(new URL[0])) {
      Callable<Boolean> work =
          () -> {
            Thread.currentThread().setContextClassLoader(loader);
            Replica replica = start(notes);
            write(replica, "a");
            notes.on("validate b", replica::status);
            expect(ErrorCode.REFUSED, "has called Varve", failureOf(replica.submit(bytes("b"))));
            Thread.currentThread().interrupt();
            replica.checkpoint();
            replica.close();
            expect(ErrorCode.CLOSED, "closed", assertThrows(VarveException.class, replica::lead));
            return Thread.interrupted();
          };
      FutureTask<Boolean> task = new FutureTask<>(work);
      Thread.ofVirtual().start(task);
      assertTrue(task.get());
      assertEquals(List.of(loader), loaders);
    }
  }

  /** The program of the next test. Its JVM ends under load. */
  public static void main(String[] args) throws Exception {
    Replica replica = Replica.builder(args[0]).option("create_if_missing", true).start(new Notes());
    write(replica, "a");
    for (int i = 0; i < 2000; i++) {
      replica.submit(bytes("b"));
      replica.query(bytes(""));
    }
    if (args[1].equals("exit")) {
      System.exit(0);
    }
  }

  @Test
  public void aJvmEndsWithoutAClose() throws Exception {
    for (String end : new String[] {"exit", "return"}) {
      runJava("-cp", classPath(), getClass().getName(), journal(), end);
    }
    List<String> notes = start(new Notes()).view(Notes.Frozen.class, Freshness.LATEST).all;
    assertEquals(2, notes.stream().filter("a"::equals).count());
  }
}
