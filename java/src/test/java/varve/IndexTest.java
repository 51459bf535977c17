package varve;

import static java.util.stream.Collectors.toList;
import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import org.junit.Test;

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

  private void step(Random random) {
    int key = random.nextInt(KEYS);
    byte queue = (byte) (1 + random.nextInt(QUEUES - 1));
    long seed = random.nextLong();
    StateRange<Integer, byte[]> ofQueue = StateRange.startingWith(state.byQueue, (int) queue);
    switch (random.nextInt(8)) {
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
