package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Each callback throws. */
public class ThrowTest extends World {
  private static final String TEXT = "a bug \uD83D\uDC1E";
  private final RuntimeException bug = new IllegalStateException(TEXT);

  @Test
  public void applyStopsTheReplicaAndTheNextStartSkipsTheTransaction() throws Exception {
    Replica replica = start(new Notes().throwing("apply poison", bug));
    write(replica, "a");
    VarveException error = failureOf(replica.submit(bytes("poison")));
    assertSame(bug, error.getCause());
    until(() -> replica.status().role() == Status.Role.FAILED);
    assertSame(bug, replica.status().failureCause().get());
    expect(TEXT, replica.status().failure());
    closeAll();

    Replica skipping = start(new Notes().throwing("apply poison", bug));
    write(skipping, "b");
    assertEquals("a,b", read(skipping));
  }

  @Test
  public void aFullHeapAmongTheCausesAdvisesNoSkip() throws Exception {
    RuntimeException wrapped = new IllegalStateException("a task failed", new OutOfMemoryError());
    Replica replica = start(new Notes().throwing("apply large", wrapped));
    failureOf(replica.submit(bytes("large")));
    closeAll();
    Notes again = new Notes().throwing("apply large", wrapped);
    VarveException error = assertThrows(VarveException.class, () -> start(again));
    expect(ErrorCode.REFUSED, "out of memory at transaction", error);
    assertEquals("large", read(start(new Notes())));
  }

  @Test
  public void aLinkThatAFullHeapHasBrokenClosesTheReplica() throws Exception {
    Error broken = new BootstrapMethodError();
    Notes notes = new Notes().throwing("query link", broken);
    Replica replica = start(notes.throwing("query large", new OutOfMemoryError()));
    failureOf(replica.query(bytes("link")));
    write(replica, "the heap has never been full");
    failureOf(replica.query(bytes("large")));
    write(replica, "a full heap alone is no reason");
    failureOf(replica.query(bytes("link")));
    Throwable closed = assertThrows(UncheckedIOException.class, replica::await).getCause();
    assertSame(broken, closed.getCause());
  }

  @Test
  public void aTransactionAtWhichApplyHasThrownIsDurable() throws Exception {
    Replica replica = start(new Notes().throwing("apply poison", new IOException("unchecked")));
    VarveException error = failureOf(replica.submit(bytes("poison")));
    assertEquals(ErrorCode.OUTCOME_UNKNOWN, error.errorCode());
    closeAll();
    Replica mended = start(new Notes());
    Ticket ticket = Ticket.of(error.ticket().get().toBytes());
    assertEquals(Ticket.Outcome.COMMITTED, mended.outcome(ticket));
    assertThrows(VarveException.class, () -> mended.outcome(Ticket.of(new byte[3])));
    assertEquals("poison", read(mended));
  }

  private static int deeper(int depth) {
    return deeper(depth + 1) + 1;
  }

  private String failureOfApply(Notes notes) throws Exception {
    Replica replica = own(Replica.builder("memory:" + System.nanoTime()).start(notes));
    failureOf(replica.submit(bytes("a")));
    until(() -> replica.status().role() == Status.Role.FAILED);
    return replica.status().failure();
  }

  @Test
  public void errorsOfTheJvmInApplyEndOnlyTheReplica() throws Exception {
    expect("StackOverflowError", failureOfApply(new Notes().on("apply a", () -> deeper(0))));
    Notes greedy = new Notes().on("apply a", () -> ByteBuffer.allocate(Integer.MAX_VALUE - 9));
    String lack = failureOfApply(greedy);
    expect("java.lang.OutOfMemoryError", lack);
    expect("out of memory at transaction", lack);
    Notes silent =
        new Notes() {
          @Override
          public Reply apply(long txid, ByteBuffer transaction) {
            return null;
          }
        };
    expect("apply() has returned null", failureOfApply(silent));
  }

  @Test
  public void validateRefusesOneTransactionAlone() throws Exception {
    Replica replica = start(new Notes().throwing("validate bad", bug));
    replica.submit(bytes("a"));
    expect(ErrorCode.REFUSED, TEXT, failureOf(replica.submit(bytes("bad"))));
    assertSame(bug, failureOf(replica.submit(bytes("bad"))).getCause());
    replica.submit(bytes("bad"));
    write(replica, "b");
    assertEquals("a,b", read(replica));
  }

  @Test
  public void anExceptionThatCannotBePrintedIsOneToo() throws Exception {
    @SuppressWarnings("serial")
    RuntimeException mute =
        new RuntimeException() {
          @Override
          public String toString() {
            throw bug;
          }
        };
    Replica replica = start(new Notes().throwing("validate a", mute));
    expect(ErrorCode.REFUSED, "cannot be printed", failureOf(replica.submit(bytes("a"))));
  }

  @Test
  public void aQueryAndAViewFailAlone() throws Exception {
    Notes notes = new Notes().throwing("query bad", bug);
    Replica replica = start(notes);
    expect(ErrorCode.REFUSED, TEXT, failureOf(replica.query(bytes("bad"))));
    assertSame(bug, failureOf(replica.query(bytes("bad"))).getCause());
    notes.throwing("view", bug);
    write(replica, "a");
    expect(ErrorCode.REFUSED, TEXT, failureOf(replica.query(bytes(""))));
    VarveException error =
        assertThrows(VarveException.class, () -> replica.view(View.class, Freshness.LATEST));
    assertSame(bug, error.getCause());
    notes.on("view", replica::status);
    error = assertThrows(VarveException.class, () -> replica.view(View.class, Freshness.LATEST));
    expect(ErrorCode.REFUSED, "has called Varve", error);
    notes.mend();
    assertEquals("a", read(replica));
    assertEquals(1, replica.view(Notes.Frozen.class, Freshness.LATEST).all.size());
    write(replica, "b");
    assertEquals("a,b", read(replica));
  }

  @Test
  public void saveAndItsRecordsFailOneCheckpoint() throws Exception {
    Notes notes = new Notes();
    Replica replica = start(notes);
    for (String place : new String[] {"save", "record"}) {
      notes.throwing(place, bug);
      write(replica, place);
      expect(TEXT, assertThrows(VarveException.class, replica::checkpoint).getMessage());
      expect(TEXT, replica.status().checkpointError());
      notes.mend();
      assertEquals(replica.checkpoint(), replica.status().imageTxid());
    }
  }

  private void writeAnImage() throws Exception {
    Replica replica = start(new Notes());
    write(replica, "a");
    write(replica, "b");
    replica.checkpoint();
    replica.close();
  }

  @Test
  public void loadAndFinishLoadFailTheStartAndKeepTheImage() throws Exception {
    writeAnImage();
    for (String place : new String[] {"load b", "finishLoad"}) {
      Notes notes = new Notes().throwing(place, bug);
      VarveException error = assertThrows(VarveException.class, () -> start(notes));
      expect(ErrorCode.REFUSED, TEXT, error);
      assertSame(bug, error.getCause());
    }
    Notes mended = new Notes();
    assertEquals("a,b", read(start(mended)));
    assertEquals(2, mended.loaded);
  }

  @Test
  public void resetFailsTheStart() throws Exception {
    Notes notes = new Notes().throwing("reset", bug);
    assertSame(bug, assertThrows(VarveException.class, () -> start(notes)).getCause());
    writeAnImage();
    assertSame(bug, assertThrows(VarveException.class, () -> start(notes)).getCause());
    assertEquals("a,b", read(start(new Notes())));
  }

  @Test
  public void aResetThatLackedMemoryIsRepeated() throws Exception {
    Notes notes = new Notes();
    notes.on(
        "reset",
        () -> {
          notes.mend();
          throw new OutOfMemoryError();
        });
    notes.notes.add("of the old state");
    Replica replica = start(notes);
    write(replica, "a");
    assertEquals("a", read(replica));
  }

  @Test
  public void aLoadThatLacksMemoryForItsChecksumPassesOverNoImage() throws Exception {
    AtomicBoolean isFull = new AtomicBoolean();
    class Summed extends Notes {
      @Override
      public long checksum() {
        if (isFull.get()) {
          throw new OutOfMemoryError();
        }
        return notes.size();
      }
    }
    Replica replica = start(new Summed());
    write(replica, "a");
    replica.checkpoint();
    replica.close();
    isFull.set(true);
    expect(
        ErrorCode.REFUSED,
        "has not given the checksums",
        assertThrows(VarveException.class, () -> start(new Summed())));
    isFull.set(false);
    Notes again = new Summed();
    assertEquals("a", read(start(again)));
    assertEquals(1, again.loaded);
  }

  @Test
  public void upgradeStopsTheReplicaAndChecksumDoesNot() throws Exception {
    writeAnImage();
    Replica replica =
        start(
            new Notes() {
              @Override
              public int newestVersion() {
                return 2;
              }

              @Override
              public long checksum() {
                throw new ArithmeticException();
              }

              @Override
              public void upgrade(int to) {
                throw bug;
              }
            });
    write(replica, "c");
    assertSame(bug, assertThrows(VarveException.class, replica::finalizeUpgrade).getCause());
  }

  @Test
  public void aListenerThatThrowsMakesTheReplicaResign() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    RoleListener listener =
        new RoleListener() {
          @Override
          public void onActive(Replica replica, Leadership leadership) {
            if (calls.incrementAndGet() == 1) {
              throw bug;
            }
          }

          @Override
          public void onStandby(VarveException why) {
            calls.incrementAndGet();
            throw bug;
          }
        };
    Replica replica = own(file().listener(listener).start(new Notes()));
    until(() -> calls.get() == 2);
    replica.lead();
    write(replica, "a");
  }
}
