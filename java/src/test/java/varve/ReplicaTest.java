package varve;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** One replica on a directory, with a program that has no bug. */
public class ReplicaTest extends World {
  @Test
  public void transactionsAndRepliesOfAnySizeCrossWhole() throws Exception {
    Replica replica = start(new Notes());
    for (int size : new int[] {0, 1, 65_520, 65_521, 65_536, 65_537, 3 << 20}) {
      assertEquals(times(size, 'x'), write(replica, times(size, 'x')).reply().text());
    }
    assertEquals(Reply.of(8, "a\0\uD83D\uDE00"), write(replica, "a\0\uD83D\uDE00").reply());
  }

  @Test
  public void aRestartLoadsTheRecordsInOrderAndThenTheLog() throws Exception {
    Notes first = new Notes();
    Replica replica = own(file().option("image_chunk_bytes", 4096).start(first));
    for (int i = 0; i < 5000; i++) {
      replica.submit(bytes(i == 7 ? "" : i + times(40, 'x')));
    }
    assertEquals(write(replica, "in the image").txid(), replica.checkpoint());
    write(replica, "in the log");
    replica.close();

    Notes second = new Notes();
    own(file().option("image_threads", 4).start(second)).close();
    assertEquals(5001, second.loaded);
    assertEquals(first.notes, second.notes);
  }

  @Test
  public void anEmptyStateHasAnImageToo() throws Exception {
    Replica replica = start(new Notes());
    replica.checkpoint();
    replica.close();
    assertEquals("", read(start(new Notes())));
  }

  @Test
  public void aBufferThatIsKeptKeepsItsBytes() throws Exception {
    List<ByteBuffer> kept = new ArrayList<>();
    Replica replica =
        start(
            new Notes() {
              @Override
              public Reply apply(long txid, ByteBuffer transaction) {
                kept.add(transaction);
                return Reply.OK;
              }
            });
    write(replica, "first");
    write(replica, "other");
    replica.close();
    assertArrayEquals(bytes("first"), kept.get(0).array());
  }

  @Test
  public void futuresCompleteInOrder() throws Exception {
    CountDownLatch submitted = new CountDownLatch(1);
    Replica replica = start(new Notes().on("apply 0", submitted::await));
    List<Long> codes = new ArrayList<>();
    for (int i = 0; i < 2000; i++) {
      replica.submit(bytes("" + i)).thenAccept(answer -> codes.add(answer.reply().code()));
    }
    submitted.countDown();
    replica.close();
    assertEquals(2000, codes.size());
    for (int i = 0; i < codes.size(); i++) {
      assertEquals(i + 1, (long) codes.get(i));
    }
  }

  @Test
  public void aSlowQueryAndASlowImageDelayNoCommit() throws Exception {
    CountDownLatch begun = new CountDownLatch(2);
    CountDownLatch written = new CountDownLatch(1);
    Notes.Action slow =
        () -> {
          begun.countDown();
          written.await();
        };
    Notes notes = new Notes().on("query slow", slow).on("record", slow);
    Replica replica = own(file().option("checkpoint_transactions", 1).start(notes));
    write(replica, "a");
    CompletableFuture<Answer> answer = replica.query(bytes("slow"));
    begun.await();
    write(replica, "b");
    assertEquals("a,b", read(replica));
    written.countDown();
    assertEquals("a", answer.get().reply().text());
  }

  @Test
  public void aViewIsAsFreshAsWanted() throws Exception {
    Replica replica = start(new Notes());
    long txid = write(replica, "a").txid();
    assertEquals(Arrays.asList("a"), replica.view(Notes.Frozen.class, Freshness.atLeast(txid)).all);
    write(replica, "b");
    assertEquals(2, replica.view(Notes.Frozen.class, Freshness.LATEST).all.size());
    Freshness future = Freshness.atLeast(txid + 100).within(Duration.ofMillis(10));
    assertEquals(ErrorCode.BUSY, failureOf(replica.query(bytes(""), future)).errorCode());
  }

  @Test
  public void theCollectorGetsEachOldViewAndImageAndAClosedMachine() throws Exception {
    List<WeakReference<Object>> made = new CopyOnWriteArrayList<>();
    Replica replica =
        file()
            .start(
                new Notes() {
                  <T> T noted(T object) {
                    made.add(new WeakReference<>(object));
                    return object;
                  }

                  @Override
                  public View view() {
                    return noted(super.view());
                  }

                  @Override
                  public Iterable<byte[]> save() {
                    return noted(super.save());
                  }
                });
    for (int i = 0; i < 50; i++) {
      write(replica, "a");
      read(replica);
    }
    replica.checkpoint();
    assertTrue(made.size() > 50);
    until(() -> alive(made) <= 2);
    replica.close();
    until(() -> alive(made) == 0);
  }

  private static long alive(List<WeakReference<Object>> references) {
    System.gc();
    return references.stream().filter(reference -> reference.get() != null).count();
  }

  /** Each note ends with the version that has applied it. */
  private static Notes versions(int oldest, int newest) {
    return new Notes() {
      int version;

      @Override
      public int oldestVersion() {
        return oldest;
      }

      @Override
      public int newestVersion() {
        return newest;
      }

      @Override
      public void useVersion(int inForce) {
        version = inForce;
      }

      @Override
      public void upgrade(int to) {
        notes.add("upgrade " + to + " in " + version);
      }

      @Override
      public Reply apply(long txid, ByteBuffer transaction) {
        notes.add(textOf(transaction) + version);
        return Reply.OK;
      }
    };
  }

  @Test
  public void theOldRulesHoldUntilTheUpgradeIsFinalized() throws Exception {
    Replica old = start(versions(1, 1));
    write(old, "a");
    old.close();
    Replica both = start(versions(1, 2));
    write(both, "b");
    both.finalizeUpgrade();
    write(both, "c");
    assertEquals(2, both.status().version());
    both.close();

    VarveException outdated = assertThrows(VarveException.class, () -> start(versions(1, 1)));
    expect(ErrorCode.REFUSED, "version 2", outdated);
    assertEquals("a1,b1,upgrade 2 in 2,c2", read(start(versions(2, 2))));
  }

  @Test
  public void aNewBuildThatReplaysInAnotherWayDoesNotStart() throws Exception {
    class Counting extends Notes {
      final int step;

      Counting(int step) {
        this.step = step;
      }

      @Override
      public long checksum() {
        return (long) step * notes.size();
      }
    }
    Replica replica = start(new Counting(1));
    write(replica, "a");
    replica.close();
    // Another class is another build.
    VarveException changed = assertThrows(VarveException.class, () -> start(new Counting(2) {}));
    expect(ErrorCode.REFUSED, "apply() has changed", changed);
    assertEquals("a", read(start(new Counting(1) {})));
  }

  @Test
  public void theToolRestoresItsBackup() throws Exception {
    Replica replica = own(file().backup(path("backup").toString()).start(new Notes()));
    write(replica, "a");
    replica.checkpoint();
    write(replica, "b");
    replica.close();
    run(tool(), "restore", path("backup").toString(), Files.createDirectory(path("new")) + "/log");
    assertEquals("a,b", read(own(Replica.builder("file://" + path("new/log")).start(new Notes()))));
  }

  @Test
  public void theListenerHearsEachChangeAndTheLeadershipEnds() throws Exception {
    List<Leadership> led = new CopyOnWriteArrayList<>();
    CompletableFuture<VarveException> ended = new CompletableFuture<>();
    RoleListener listener =
        new RoleListener() {
          @Override
          public void onActive(Replica self, Leadership leadership) throws Exception {
            leadership.awaitHold();
            write(self, "led");
            led.add(leadership);
          }

          @Override
          public void onStandby(VarveException why) {
            ended.complete(why);
          }
        };
    Replica replica = own(file().listener(listener).start(new Notes()));
    until(() -> led.size() == 1);
    assertTrue(led.get(0).holds());
    replica.stepDown();
    assertEquals(ErrorCode.NOT_ACTIVE, ended.get().errorCode());
    assertFalse(replica.leader().isPresent());
    replica.lead();
    until(() -> led.size() == 2);
    assertFalse(led.get(0).holds());
    assertEquals(replica.status().epoch(), led.get(1).epoch());
    assertEquals("led,led", read(replica));
  }

  @Test
  public void aLeadershipWritesOnlyInItsTermAndWaitsForNoForwardedTransaction() throws Exception {
    List<Leadership> led = new CopyOnWriteArrayList<>();
    RoleListener listener = (self, leadership) -> led.add(leadership);
    Replica replica =
        own(file().listen("127.0.0.1:0").forward(true).listener(listener).start(new Notes()));
    until(() -> led.size() == 1);
    led.get(0).submit(bytes("first")).get();
    replica.stepDown();
    CompletableFuture<Answer> forwarded = replica.submit(bytes("forwarded"));
    assertEquals(ErrorCode.NOT_ACTIVE, failureOf(led.get(0).submit(bytes("late"))).errorCode());
    assertFalse(forwarded.isDone());
    replica.lead();
    forwarded.get();
    until(() -> led.size() == 2);
    CompletableFuture<Answer> late = led.get(0).submit(bytes("late"));
    led.get(1).submit(bytes("second")).get();
    assertEquals(ErrorCode.NOT_ACTIVE, failureOf(late).errorCode());
    assertEquals("first,forwarded,second", read(replica));
    replica.close();
    assertEquals(ErrorCode.CLOSED, failureOf(led.get(1).submit(bytes("late"))).errorCode());
  }

  @Test
  public void aWrongOptionIsNamed() {
    refuses("there is no option images", file().option("images", 3));
    refuses("images_kept takes a number", file().option("images_kept", "3"));
    refuses("images_kept takes a number", file().option("images_kept", 1L << 32));
    refuses("queue_bytes_max takes a number", file().option("queue_bytes_max", -1));
    refuses("images_kept", file().option("images_kept", 0));
    refuses("mark_delay takes a Duration", file().option("mark_delay", 5));
    refuses("\uD83D\uDE00", file().option("\uD83D\uDE00", true));
    Replica.Builder missing = Replica.builder(path("missing.toml"));
    VarveException error = assertThrows(VarveException.class, () -> missing.start(new Notes()));
    expect("missing.toml", error.getMessage());
  }

  private static void refuses(String part, Replica.Builder builder) {
    VarveException error = assertThrows(VarveException.class, () -> builder.start(new Notes()));
    expect(ErrorCode.INVALID_ARGUMENT, part, error);
  }
}
