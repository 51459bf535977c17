package varve;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static varve.World.bytes;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

public class StateMachinesTest {
  private static void check(Supplier<Notes> machines) {
    StateMachines.check(machines, Arrays.asList(bytes("a"), bytes("b"), bytes("c")), bytes(""));
  }

  private static void finds(String problem, Supplier<Notes> machines) {
    World.expect(problem, assertThrows(AssertionError.class, () -> check(machines)).getMessage());
  }

  @Test
  public void aSoundMachinePasses() {
    check(Notes::new);
    check(
        () -> new Notes().throwing("validate b", new RuntimeException()).throwing("apply b", null));
  }

  /** Only users may draw a number. */
  private static class Lottery extends MapState {
    final Map<String, Long> numbers = map("numbers", Codec.STRING, Codec.LONG);

    long draw() {
      return numbers.size();
    }

    @Override
    protected void checkSubmitter(String submitter, byte[] transaction) {
      if (submitter.equals("worker")) {
        throw new SecurityException("no user");
      }
    }

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      if (submitter().isEmpty()) {
        return Reply.of(1);
      }
      numbers.put(submitter(), draw());
      return Reply.OK;
    }

    @Override
    protected Reply query(byte[] question) {
      return Reply.of(View.time().getNano());
    }
  }

  private static AssertionError failureAs(String submitter, Supplier<Lottery> machines) {
    List<Map.Entry<String, byte[]>> story = List.of(Map.entry(submitter, bytes("")));
    return assertThrows(AssertionError.class, () -> StateMachines.checkAs(machines, story));
  }

  @Test
  public void theNamesOfSubmittersReachTheRules() {
    StateMachines.checkAs(
        Lottery::new, List.of(Map.entry("ann", bytes("")), Map.entry("bob", bytes(""))), bytes(""));
    Random random = new Random(1);
    class Fair extends Lottery {
      @Override
      long draw() {
        return random.nextLong();
      }
    }
    World.expect("not deterministic", failureAs("ann", Fair::new).getMessage());
  }

  @Test
  public void itFailsWhenNoTransactionHasChangedTheState() {
    World.expect("nothing: 0 of 1 were refused", failureAs("", Lottery::new).getMessage());
    World.expect("no user", failureAs("worker", Lottery::new).getCause().getMessage());
    assertThrows(AssertionError.class, () -> StateMachines.check(Notes::new, List.of()));
    class Peeking extends Lottery {
      @Override
      protected void validate(byte[] transaction) {
        numbers.size();
      }
    }
    World.expect("may use the map", failureAs("ann", Peeking::new).getCause().getMessage());
  }

  @Test
  public void aChangeOfATimerIsAChangeOfTheState() {
    class Alarm extends MapState {
      final Timers alarms = timers("alarms", key -> {});

      @Override
      protected Reply apply(long txid, byte[] transaction) {
        if (transaction.length > 0) {
          alarms.setAt("a", transactionTime());
        }
        return Reply.OK;
      }
    }
    StateMachines.check(Alarm::new, List.of(bytes("set")));
    assertThrows(AssertionError.class, () -> StateMachines.check(Alarm::new, List.of(bytes(""))));
  }

  @Test
  public void itFindsARebuildThatAddsToWhatIsThere() {
    class Listing extends Lottery {
      final transient List<String> names = new ArrayList<>();

      @Override
      long draw() {
        names.add(submitter());
        return names.size();
      }

      @Override
      protected void rebuild() {
        names.addAll(numbers.keySet());
      }
    }
    List<Map.Entry<String, byte[]>> story =
        List.of(Map.entry("ann", bytes("")), Map.entry("bob", bytes("")));
    AssertionError found =
        assertThrows(AssertionError.class, () -> StateMachines.checkAs(Listing::new, story));
    World.expect("leaves behind", found.getMessage());
  }

  @Test
  public void itFindsALoadThatDisagreesWithSave() {
    finds(
        "load() does not restore what save() gave, before transaction 2: as number 1 expected"
            + " \"a\", found \"A\"",
        () ->
            new Notes() {
              @Override
              public void load(ByteBuffer record) {
                notes.add(textOf(record).toUpperCase());
              }
            });
    finds(
        "load() does not restore what save() gave, before transaction 3: the answers",
        () ->
            new Notes() {
              @Override
              public void load(ByteBuffer record) {
                notes.add(0, textOf(record));
              }
            });
  }

  @Test
  public void theRecordsMayComeInAnyOrder() {
    Random random = new Random(1);
    check(
        () ->
            new Notes() {
              @Override
              public Iterable<byte[]> save() {
                List<byte[]> records = new ArrayList<>();
                super.save().forEach(records::add);
                Collections.shuffle(records, random);
                return records;
              }

              @Override
              public void finishLoad() {
                Collections.sort(notes);
              }
            });
  }

  @Test
  public void itFindsAFieldThatIsNotSaved() {
    finds(
        "save() and load() do not keep",
        () ->
            new Notes() {
              int count;

              @Override
              public Reply apply(long txid, ByteBuffer transaction) {
                return Reply.of(count++);
              }
            });
  }

  @Test
  public void itFindsAClock() {
    finds(
        "apply() is not deterministic",
        () ->
            new Notes() {
              @Override
              public Reply apply(long txid, ByteBuffer transaction) {
                return Reply.of(System.nanoTime());
              }
            });
  }

  @Test
  public void itFindsRecordsAndViewsThatChange() {
    finds(
        "the result of save() changes",
        () ->
            new Notes() {
              @Override
              public Iterable<byte[]> save() {
                return () -> notes.stream().map(World::bytes).iterator();
              }
            });
    finds(
        "the result of view() changes",
        () ->
            new Notes() {
              @Override
              public View view() {
                return question -> Reply.of(notes.size());
              }
            });
  }

  @Test
  public void itFindsAResetThatForgetsSomething() {
    finds(
        "reset() leaves something behind",
        () ->
            new Notes() {
              @Override
              public void reset() {}
            });
  }
}
