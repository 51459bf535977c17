package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.UncheckedIOException;
import java.util.LinkedList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** An end that nobody has asked for reaches the program, and one that it asks for comes. */
public class EndTest extends World {
  private final RuntimeException bug = new IllegalStateException("a bug");

  @Test
  public void awaitCloseOrFailureThrowsOnceWhenApplyHasFailed() throws Exception {
    // The failure must last, so another build has applied the transaction.
    String node = "127.0.0.1:" + freePort();
    Replica.Builder builder = member("a", node, "quorum://" + node + "/notes");
    Replica applying = own(builder.option("build", "old").start(new Notes()));
    write(applying, "poison");
    applying.close();
    builder.option("build", "new");
    Replica replica = own(builder.start(new Notes().throwing("apply poison", bug)));
    Exception failure = assertThrows(UncheckedIOException.class, replica::awaitCloseOrFailure);
    assertSame(bug, failure.getCause().getCause());
    assertEquals(Status.Role.FAILED, replica.status().role());
    beside(replica::close);
    replica.awaitCloseOrFailure();
  }

  @Test
  public void inDoubtOnlyTheOwnerWaitsForACallbackWithoutALimit() throws Exception {
    Watch watch = new Watch(() -> null, () -> null);
    Callback callback = watch.ofListener;
    CountDownLatch released = new CountDownLatch(1);
    beside(
        () -> {
          callback.begin();
          released.await();
        });
    until(() -> callback.runsForSeconds() > 0);
    until(() -> callback.waits() == Callback.Wait.FOR_AN_UNKNOWN_THREAD);
    assertFalse(watch.isDeadlock(callback, 3600));
    beside(() -> assertFalse(watch.isDeadlock(callback, 59))).get();
    beside(() -> assertTrue(watch.isDeadlock(callback, 60))).get();
    released.countDown();
  }

  @Test
  public void aReplicaWaitsForTheSkipBeforeAndAfterARestart() throws Exception {
    String node = "127.0.0.1:" + freePort();
    Replica.Builder builder = member("a", node, "quorum://" + node + "/notes");
    // A replica skips by itself only what a leader of its own build has failed at.
    Replica applying = own(builder.option("build", "old").start(new Notes()));
    write(applying, "a");
    long poison = write(applying, "poison").txid();
    applying.close();
    builder.option("build", "new");
    Replica first = own(builder.start(new Notes().throwing("apply poison", bug)));
    FutureTask<Void> waiting = beside(first::await);
    assertThrows(UncheckedIOException.class, first::awaitCloseOrFailure);
    assertFalse(waiting.isDone());
    first.close();
    waiting.get();

    Replica second = own(builder.start(new Notes().throwing("apply poison", bug)));
    FutureTask<Void> main = beside(second::await);
    until(() -> second.status().role() == Status.Role.FAILED);
    assertThrows(TimeoutException.class, () -> main.get(600, TimeUnit.MILLISECONDS));
    run(tool(), "ha", "skip", "--yes", "--force", "quorum://" + node + "/notes", "" + poison);
    write(second, "b");
    assertEquals("a,b", read(second));
    second.close();
    main.get();
  }

  @Test
  public void aCloseStopsWaitingForACallbackThatWaitsForIt() throws Exception {
    CompletableFuture<FutureTask<Void>> joined = new CompletableFuture<>();
    RoleListener listener =
        new RoleListener() {
          @Override
          public void onActive(Replica self, Leadership leadership) {
            joined.complete(beside(self::close));
          }

          @Override
          public void onStandby(VarveException why) throws Exception {
            joined.get().get();
          }
        };
    Replica byListener = own(file().listener(listener).start(new Notes()));

    CountDownLatch attached = new CountDownLatch(1);
    Notes notes = new Notes().on("apply a", attached::await);
    Replica byFuture = own(Replica.builder("memory:end").start(notes));
    CompletableFuture<VarveException> inCallback =
        byFuture.submit(bytes("a")).thenApply(done -> errorOf(beside(byFuture::close)));
    attached.countDown();

    expect(ErrorCode.BUSY, "the RoleListener has not returned", errorOf(joined.get()));
    expect(ErrorCode.BUSY, "the callback of a future has not returned", inCallback.get());
    byListener.await();
    byFuture.await();
  }

  private static VarveException errorOf(FutureTask<?> task) {
    return (VarveException) assertThrows(ExecutionException.class, task::get).getCause();
  }

  /** The program of the next test. */
  public static void main(String[] args) throws Exception {
    try (Replica replica = Replica.builder("memory:heap").start(new Notes())) {
      write(replica, "a");
      List<long[]> all = new LinkedList<>();
      Thread.sleep(1);
      for (int size = 1024; size > 0; size /= 8) {
        try {
          while (true) {
            all.add(new long[size]);
          }
        } catch (OutOfMemoryError full) {
          Thread.sleep(size == 2 ? 300 : 0);
        }
      }
      all.clear();
      write(replica, "b");
    }
  }

  @Test
  public void anIdleReplicaOutlastsAFullHeap() throws Exception {
    runJava("-Xmx12m", "-XX:+UseSerialGC", "-cp", classPath(), getClass().getName());
  }
}
