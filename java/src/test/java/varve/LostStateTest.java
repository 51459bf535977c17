package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.ImmutableList;
import com.google.gson.Gson;
import java.lang.invoke.MethodHandles;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A start refuses each field that can hold state, and no other field. */
public class LostStateTest extends World {
  private static class Jobs extends MapState {
    final StateMap<Long, Boolean> jobs =
        map("jobs", Codec.LONG, Codec.of(_ -> bytes(""), _ -> true));

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      jobs.put(txid, true);
      return Reply.OK;
    }
  }

  private static final class WithField extends Jobs {
    final Object field;

    WithField(Function<Jobs, Object> make) {
      field = make.apply(this);
    }
  }

  private static final class Counter {
    long last;
  }

  private record Box(Object content) {}

  private static final class AuditLogger {
    final List<String> lines = new ArrayList<>();
  }

  /** mistakeOfStatic() loads this class anew for each value. */
  public static final class WithStatic extends MapState {
    static final Object FIELD = System.getProperties().remove("varve.field");

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      return Reply.OK;
    }
  }

  private static String mistakeOfStatic(Object value) throws Exception {
    byte[] code;
    try (var in = Jobs.class.getResourceAsStream("LostStateTest$WithStatic.class")) {
      code = in.readAllBytes();
    }
    System.getProperties().put("varve.field", value);
    Class<?> type = MethodHandles.lookup().defineHiddenClass(code, true).lookupClass();
    return ((MapState) type.getConstructor().newInstance()).mistake();
  }

  private static List<Object> constants() {
    return List.of(
        LoggerFactory.getLogger("a"), System.getLogger("a"), java.util.logging.Logger.getGlobal(),
        List.of(), List.of("a", 1), Set.of(1, 2, 3), Map.of("a", List.of(1)), Optional.of("a"),
        Collections.emptyList(), Collections.singleton(1), Stream.of(1).toList(),
        Collections.unmodifiableMap(new HashMap<>(Map.of(1, 2))), ImmutableList.of(1, 2),
        Duration.ZERO, DateTimeFormatter.ISO_DATE, BigDecimal.ONE, Pattern.compile("a"),
        StandardCharsets.UTF_8, Path.of("a"), String.class, Reply.of(1, "a"), Codec.LONG,
        Comparator.comparing(String::length), new Box(List.of("a")), new byte[0], new Object());
  }

  @Test
  public void aConstantPassesInEachKindOfField() throws Exception {
    for (Object value : constants()) {
      assertNull(new WithField(_ -> value).mistake(), value.getClass().getName());
      assertNull(mistakeOfStatic(value), value.getClass().getName());
    }
  }

  @Test
  public void aContainerFailsInEachKindOfField() throws Exception {
    Counter counter = new Counter();
    for (Object value :
        List.of(
            new AtomicLong(), new LongAdder(), new ArrayList<>(), new HashMap<>(), new BitSet(),
            new ArrayDeque<>(List.of(1)), new ConcurrentHashMap<>(Map.of(1, 2)), new Random(1),
            new StringBuilder(), ByteBuffer.allocate(8), HashMultimap.create(), counter,
            new PersistentMap<>(), new Box(counter), List.of(counter), Optional.of(counter),
            Map.of("a", new AtomicLong()), new Object[] {counter}, new AuditLogger(),
            (Supplier<Long>) () -> counter.last++, Collections.newSetFromMap(new HashMap<>()),
            new Jobs(), new Jobs().jobs)) {
      assertNotNull(new WithField(_ -> value).mistake(), value.getClass().getName());
      assertNotNull(mistakeOfStatic(value), value.getClass().getName());
    }
  }

  @Test
  public void aToolAndATablePassInAStaticField() throws Exception {
    for (Object value :
        List.of(
            new Gson(), new SecureRandom(), new ReentrantLock(), bytes("a"), new String[] {"a"},
            Arrays.asList("a"), new HashSet<>(List.of("a")), new HashMap<>(Map.of(1, 2)))) {
      assertNull(mistakeOfStatic(value), value.getClass().getName());
    }
    assertNotNull(new WithField(_ -> new long[] {1}).mistake());
    assertNotNull(new WithField(_ -> Arrays.asList(1)).mistake());
  }

  @Test
  public void aReferenceToAMapOfTheStatePasses() throws Exception {
    List<Function<Jobs, Object>> references =
        List.of(
            own -> own,
            own -> own.jobs.keySet(),
            own -> own.jobs.sorted().descendingKeySet(),
            own -> own.jobs.values(),
            own -> Collections.newSetFromMap(own.jobs),
            own -> Collections.unmodifiableMap(own.jobs),
            own -> Optional.of(own.jobs),
            own -> Optional.of(own.timers("clock", _ -> {})),
            own -> List.of(own.jobs),
            own -> new Box(own.jobs),
            own -> (Supplier<Integer>) own.jobs::size,
            _ -> Optional.empty(),
            _ -> null);
    for (Function<Jobs, Object> reference : references) {
      assertNull(new WithField(reference).mistake());
    }
    class Optionals extends Jobs {
      static Logger log = LoggerFactory.getLogger("a");
      static transient int setting;
      StateMap<Long, Long> absentMap;
      Timers absentTimers;
    }
    assertEquals(Reply.OK, write(start(new Optionals()), "a").reply());
  }

  @Test
  public void aStaticCounterFailsTheStart() {
    class Counting extends Jobs {
      static long lastId;
    }
    VarveException refusal = assertThrows(VarveException.class, () -> start(new Counting() {}));
    expect(ErrorCode.INVALID_ARGUMENT, "the static field lastId", refusal);
  }

  @Test
  public void aStaticTableThatChangesGetsIntoNoImage() throws Exception {
    class Counting extends Jobs {
      static final long[] LAST_ID = {0};
    }
    Replica replica = start(new Counting());
    write(replica, "a");
    replica.checkpoint();
    Counting.LAST_ID[0]++;
    write(replica, "b");
    expect("LAST_ID", assertThrows(VarveException.class, replica::checkpoint).getMessage());
  }
}
