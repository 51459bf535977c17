package varve;

import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Indexes, compound keys and ranges. */
public class IndexTest {
  private static final int KEYS = 6000; // for three levels of a tree
  private static final int QUEUES = 5;

  /** A job is its queue and a counter. Queue 0 is in no index. */
  private static final class Jobs extends MapState {
    final StateMap<Integer, byte[]> jobs = map("jobs", Codec.INTEGER, Codec.BYTES);
    final StateRange<CompoundKey<Integer, Integer>, byte[]> byQueue =
        index(jobs, Codec.INTEGER, job -> job[0] == 0 ? null : (Integer) (int) job[0]);
    transient Runnable work;

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      work.run();
      return Reply.OK;
    }

    void transact(Runnable steps) {
      work = steps;
      apply(1, ByteBuffer.allocate(0));
    }
  }

  private final Jobs state = new Jobs();
  private NavigableMap<Integer, byte[]> model = new TreeMap<>();

  private static List<String> printed(Map<Integer, byte[]> map) {
    return map.entrySet().stream()
        .map(entry -> entry.getKey() + Arrays.toString(entry.getValue()))
        .collect(toList());
  }

  private static NavigableMap<Integer, byte[]> copyOf(Map<Integer, byte[]> map, int queue) {
    NavigableMap<Integer, byte[]> copy = new TreeMap<>();
    map.forEach((key, job) -> copy.put(key, job.clone()));
    copy.values().removeIf(job -> queue != 0 && job[0] != queue);
    return copy;
  }

  private static NavigableMap<Integer, byte[]> some(NavigableMap<Integer, byte[]> map, long seed) {
    Random random = new Random(seed);
    int low = random.nextInt(KEYS);
    NavigableMap<Integer, byte[]> range =
        map.subMap(low, random.nextBoolean(), low + random.nextInt(200), random.nextBoolean());
    return random.nextBoolean() ? range : range.descendingMap();
  }

  private static List<Integer> idsOf(Map<CompoundKey<Integer, Integer>, byte[]> index) {
    return index.keySet().stream().map(CompoundKey::second).toList();
  }

  /** Puts, removes or changes in place a job near that key, in the map and in the model. */
  private void changeNear(int near, Random random) {
    int key = near + random.nextInt(9) - 4;
    byte[] job = {(byte) random.nextInt(QUEUES), (byte) random.nextInt()};
    int kind = random.nextInt(3);
    if (kind == 0) {
      assertArrayEquals(model.remove(key), state.jobs.remove(key));
    } else if (kind == 1 || !model.containsKey(key)) {
      assertArrayEquals(model.put(key, job), state.jobs.put(key, job.clone()));
    } else {
      model.put(key, job);
      System.arraycopy(job, 0, state.jobs.get(key), 0, job.length);
    }
  }

  /** The model visits a copy of the keys, and looks each one up. Queue 0 means the whole map. */
  private void loopWithChanges(
      Random random, NavigableMap<Integer, byte[]> range, Set<Integer> keys, int queue) {
    Iterator<Integer> expected = List.copyOf(keys).iterator();
    Supplier<Integer> nextOfModel =
        () -> {
          while (expected.hasNext()) {
            int key = expected.next();
            if (model.containsKey(key) && (queue == 0 || model.get(key)[0] == queue)) {
              return key;
            }
          }
          return null;
        };
    BiConsumer<Integer, byte[]> body = // null: this view does not show that part
        (key, job) -> {
          Integer right = nextOfModel.get();
          assertNotNull(right);
          assertEquals(right, key == null ? right : key);
          assertArrayEquals(model.get(right), job == null ? model.get(right) : job);
          for (int changes = random.nextInt(4); changes > 0; changes--) {
            changeNear(right, random);
          }
        };
    switch (random.nextInt(7)) {
      case 0 -> range.forEach(body);
      case 1 -> range.keySet().forEach(key -> body.accept(key, null));
      case 2 -> range.sequencedValues().forEach(job -> body.accept(null, job));
      case 3 -> range.values().stream().peek(job -> body.accept(null, job)).toArray();
      case 4 -> range.keySet().parallelStream().forEach(key -> body.accept(key, range.get(key)));
      case 5 -> range.entrySet().stream().forEach(one -> body.accept(one.getKey(), one.getValue()));
      default -> {
        for (var all = range.entrySet().iterator(); all.hasNext(); ) {
          Map.Entry<Integer, byte[]> entry = all.next();
          all.hasNext(); // a look ahead must pass no key that the body puts back
          body.accept(entry.getKey(), entry.getValue());
        }
      }
    }
    assertNull(nextOfModel.get());
  }

  private void step(Random random) {
    int key = random.nextInt(KEYS);
    byte queue = (byte) (1 + random.nextInt(QUEUES - 1));
    long seed = random.nextLong();
    StateRange<Integer, byte[]> ofQueue = StateRange.startingWith(state.byQueue, (int) queue);
    switch (random.nextInt(11)) {
      case 0:
      case 1:
        for (int i = 0; i < 60; i++) {
          byte[] job = {(byte) random.nextInt(QUEUES), 0};
          assertArrayEquals(model.put(key + i, job), state.jobs.put(key + i, job.clone()));
        }
        break;
      case 2:
        some(model, seed).values().forEach(job -> job[0] = queue);
        some(state.jobs.sorted(), seed).values().forEach(job -> job[0] = queue);
        break;
      case 3: // a loop that changes the index over which it runs
        for (int found : some(copyOf(model, queue), seed).keySet()) {
          model.get(found)[0] = 0;
        }
        for (byte[] job : some(ofQueue, seed).values()) {
          job[0] = 0;
          ofQueue.isEmpty();
        }
        break;
      case 4:
        some(copyOf(model, queue), seed).keySet().forEach(model::remove);
        some(ofQueue, seed).clear();
        break;
      case 5:
        assertEquals(model.floorKey(key), state.jobs.sorted().floorKey(key));
        assertEquals(copyOf(model, queue).higherKey(key), ofQueue.higherKey(key));
        assertEquals(some(model, seed).size(), some(state.jobs.sorted(), seed).size());
        break;
      case 6:
        assertEquals(printed(some(copyOf(model, queue), seed)), printed(some(ofQueue, seed)));
        break;
      case 7:
        loopWithChanges(random, some(state.jobs.sorted(), seed), some(model, seed).keySet(), 0);
        break;
      case 8:
        loopWithChanges(
            random, some(ofQueue, seed), some(copyOf(model, queue), seed).keySet(), queue);
        break;
      case 9:
        List<Integer> fromQueue = new ArrayList<>();
        for (int one = queue; one < QUEUES; one++) {
          fromQueue.addAll(copyOf(model, one).keySet());
        }
        assertEquals(fromQueue, idsOf(StateRange.from(state.byQueue, (int) queue)));
        break;
      default:
        assertEquals(printed(some(model, seed)), printed(some(state.jobs.sorted(), seed)));
    }
  }

  private void expectModel(Jobs jobs, View view, Map<Integer, byte[]> expected) {
    assertEquals(printed(expected), printed(jobs.jobs.in(view)));
    for (int queue = 1; queue < QUEUES; queue++) {
      assertEquals(
          printed(copyOf(expected, queue)),
          printed(StateRange.startingWith(jobs.byQueue.in(view), queue)));
    }
  }

  @Test
  public void mapsAndIndexesAgreeWithTreeMap() {
    Random random = new Random(1);
    for (int transaction = 0; transaction < 300; transaction++) {
      NavigableMap<Integer, byte[]> before = copyOf(model, 0);
      View view = state.view();
      boolean rollsBack = random.nextInt(4) == 0;
      state.transact(
          () -> {
            for (int steps = random.nextInt(8); steps >= 0; steps--) {
              step(random);
            }
            if (rollsBack) {
              if (random.nextBoolean()) {
                state.jobs.clear();
              }
              throw new Rollback(Reply.OK);
            }
          });
      model = rollsBack ? copyOf(before, 0) : model;
      if (transaction % 10 == 0) {
        expectModel(state, view, before);
        expectModel(state, state.view(), model);
      }
    }
    Jobs loaded = new Jobs();
    state.save().forEach(record -> loaded.load(ByteBuffer.wrap(record)));
    expectModel(loaded, loaded.view(), model);
    assertEquals(state.checksum(), loaded.checksum());
  }

  @Test
  public void fromGivesTheEntriesFromAKeyOfTheIndexInBothDirections() {
    Map.of(-7, 3, 1, 1, 2, 3, 3, 4).forEach((id, queue) -> state.jobs.put(id, jobOf(queue)));
    assertEquals(List.of(-7, 2, 3), idsOf(StateRange.from(state.byQueue, 2)));
    assertEquals(List.of(-7, 2, 3), idsOf(StateRange.from(state.byQueue, 3)));
    assertEquals(List.of(2, -7, 1), idsOf(StateRange.from(state.byQueue.descendingMap(), 3)));
    assertNull(StateRange.from(state.byQueue, 5).firstEntry());
  }

  private static byte[] jobOf(int queue) {
    return new byte[] {(byte) queue};
  }

  @Test
  public void aLoopVisitsAnEntryThatMovesWithinTheIndexOnceAndWithItsNewKey() {
    Map.of(1, 1, 2, 2, 3, 3, 4, 4).forEach((id, queue) -> state.jobs.put(id, jobOf(queue)));
    List<String> seen = new ArrayList<>();
    var all = state.byQueue.headMap(CompoundKey.of(8, 0)).keySet().iterator();
    while (all.hasNext()) {
      seen.add(all.next().toString());
      if (seen.size() == 1) {
        state.jobs.get(1)[0] = 5;
        state.jobs.get(2)[0] = 6;
        state.jobs.put(3, jobOf(9));
        all.remove();
      }
    }
    assertEquals(List.of("1/1", "6/2", "4/4"), seen);
    assertEquals(Set.of(2, 3, 4), state.jobs.keySet());
  }

  @Test
  public void aLoopKeepsAValueThatAReadOfAnIndexHasStored() {
    state.transact(
        () -> {
          state.jobs.put(1, new byte[2]);
          state.jobs.put(2, new byte[2]);
          for (byte[] job : state.jobs.values()) {
            state.jobs.get(2)[0]++;
            state.byQueue.size();
            job[1] = 7;
          }
        });
    assertEquals(Arrays.asList("1[0, 7]", "2[2, 7]"), printed(state.jobs));
  }

  @Test
  public void aCopyOfAMapKeepsTheNaturalOrderOfItsKeys() {
    assertEquals(null, new PriorityQueue<>(state.jobs.keySet()).comparator());
    assertEquals(null, new TreeMap<>(state.jobs).comparator());
  }

  @Test
  public void anExceptionOfTheKeyFunctionUndoesTheTransaction() {
    Runnable steps =
        () -> {
          state.jobs.put(1, new byte[] {1});
          state.jobs.put(2, new byte[0]);
        };
    assertThrows(IndexOutOfBoundsException.class, () -> state.transact(steps));
    assertEquals(0, state.jobs.size() + state.byQueue.size());
    assertThrows(
        UnsupportedOperationException.class,
        () -> state.byQueue.put(CompoundKey.of(1, 1), new byte[] {1}));
  }

  @Test
  public void compoundKeysKeepTheOrderOfTheirPartsAndTheirStoredBytes() throws Exception {
    Codec<CompoundKey<String, String>> codec = CompoundKey.codec(Codec.STRING, Codec.STRING);
    List<String> ordered = Arrays.asList("", "\0", "\0\0", "\0\1", "\1", "a", "a\0", "a\1", "ab");
    List<byte[]> all = new ArrayList<>();
    for (String first : ordered) {
      for (String second : ordered) {
        all.add(codec.encode(CompoundKey.of(first, second)));
        assertEquals(CompoundKey.of(first, second), codec.decode(all.get(all.size() - 1)));
      }
    }
    assertEquals(all, all.stream().sorted(ByteKeys::compare).collect(toList()));
    assertArrayEquals(
        new byte[] {'a', 0, -1, 0, 1, 'b', 0}, codec.encode(CompoundKey.of("a\0", "b\0")));
    assertThrows(IllegalArgumentException.class, () -> codec.decode(new byte[] {'a'}));
  }
}
