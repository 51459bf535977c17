package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A second build that declares no version changes no acknowledged state. */
public class ChangedProgramTest extends World {
  private Replica startBuild(String build, StateMachine machine) throws VarveException {
    return own(file().option("build", build).start(machine));
  }

  private String refusalOf(String build, StateMachine machine) {
    VarveException error = assertThrows(VarveException.class, () -> startBuild(build, machine));
    assertEquals(ErrorCode.REFUSED, error.errorCode(), error.getMessage());
    return error.getMessage();
  }

  @Test
  public void aRuleThatOnlyTheMapsShowFailsTheStartAndNamesTheMap() throws Exception {
    class Jobs extends MapState {
      final Map<String, String> audit = map("audit", Codec.STRING, Codec.STRING);
      final Map<String, String> jobs = map("jobs", Codec.STRING, Codec.STRING);
      final String first;

      Jobs(String first) {
        this.first = first;
      }

      @Override
      protected Reply apply(long txid, byte[] job) {
        audit.put(new String(job, UTF_8), "added");
        jobs.put(new String(job, UTF_8), first);
        return Reply.OK;
      }
    }
    Replica replica = startBuild("1", new Jobs("waiting"));
    write(replica, "x");
    replica.close();
    String refusal = refusalOf("2", new Jobs("paused"));
    expect("\"jobs\"", refusal);
    assertEquals(-1, refusal.indexOf("\"audit\""), refusal);
    write(startBuild("3", new Jobs("waiting")), "y");
  }

  @Test
  public void aRuleThatTheRepliesShowFailsTheStartWithoutAChecksum() throws Exception {
    Replica replica = startBuild("1", new Notes());
    write(replica, "take x old");
    write(replica, "add y");
    replica.close();
    refusalOf(
        "2",
        new Notes() {
          @Override
          public Reply apply(long txid, ByteBuffer transaction) {
            boolean isOld = textOf(transaction.duplicate()).endsWith("old");
            return isOld ? Reply.of(0) : super.apply(txid, transaction);
          }
        });
    assertEquals("take x old,add y", read(startBuild("3", new Notes())));
  }

  private static Notes withoutPause() {
    return new Notes().throwing("validate pause", new IllegalArgumentException("what is pause?"));
  }

  @Test
  public void anOldBuildDoesNotReplayAnOperationThatItWouldRefuse() throws Exception {
    Replica replica = startBuild("2", new Notes());
    write(replica, "pause");
    replica.close();
    expect("what is pause?", refusalOf("1", withoutPause()));
    assertEquals("pause", read(startBuild("2", new Notes())));
  }

  @Test
  public void onlyAnOptionLetsABuildReplayAnOperationThatItWouldRefuse() throws Exception {
    Replica replica = startBuild("2", new Notes());
    write(replica, "pause");
    replica.close();
    expect("outdated", refusalOf("1", withoutPause()));
    Replica.Builder accepting = file().option("build", "1").option("accept_changed_replay", true);
    assertEquals("pause", read(own(accepting.start(withoutPause()))));
  }

  @Test
  public void anOldStandbyStopsBeforeAnOperationThatItWouldRefuse() throws Exception {
    String node = "127.0.0.1:" + freePort();
    String journal = "quorum://" + node + "/notes";
    Replica leader = own(member("new", node, journal).option("build", "2").start(new Notes()));
    write(leader, "add");
    Notes old = withoutPause();
    Replica.Builder standby = Replica.builder(journal).name("old").imageDirectory(path("old"));
    Replica outdated = own(standby.option("build", "1").start(old));
    write(leader, "pause");
    Exception failure = assertThrows(UncheckedIOException.class, outdated::awaitCloseOrFailure);
    expect("what is pause?", failure.getMessage());
    outdated.close();
    assertEquals(Arrays.asList("add"), old.notes);
    assertEquals("add,pause", read(leader));
  }

  @Test
  public void validateKnowsTheVersionOfANewLogAtOnce() throws Exception {
    class Second implements StateMachine {
      volatile int version;

      @Override
      public int newestVersion() {
        return 2;
      }

      @Override
      public void useVersion(int inForce) {
        version = inForce;
      }

      @Override
      public void validate(ByteBuffer transaction) {
        assertEquals(2, version);
      }

      @Override
      public Reply apply(long txid, ByteBuffer transaction) {
        return Reply.OK;
      }

      @Override
      public Iterable<byte[]> save() {
        return Arrays.asList();
      }

      @Override
      public void reset() {}

      @Override
      public void load(ByteBuffer record) {}
    }
    for (int start = 0; start < 2; start++) {
      Replica replica = start(new Second());
      write(replica, "new");
      replica.close();
    }
  }
}
