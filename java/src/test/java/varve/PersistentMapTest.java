package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

public class PersistentMapTest {
  @Test
  public void itAndEachFrozenCopyAgreeWithATreeMap() {
    Random random = new Random(1);
    PersistentMap<Integer, Integer> map = new PersistentMap<>();
    TreeMap<Integer, Integer> model = new TreeMap<>();
    List<PersistentMap<Integer, Integer>> frozen = new ArrayList<>();
    List<TreeMap<Integer, Integer>> copies = new ArrayList<>();
    for (int step = 0; step < 50_000; step++) {
      int key = random.nextInt(300);
      if (random.nextInt(100) < (step / 5000 % 2 == 0 ? 70 : 25)) {
        assertEquals(model.put(key, step), map.put(key, step));
      } else {
        assertEquals(model.remove(key), map.remove(key));
      }
      assertEquals(model.firstEntry(), map.firstEntry());
      if (random.nextInt(40) == 0) {
        frozen.add(map.freeze());
        copies.add(new TreeMap<>(model));
      }
    }
    for (int i = 0; i < frozen.size(); i++) {
      assertEquals(copies.get(i), frozen.get(i));
      int first = i % 301 - 1;
      List<Map.Entry<Integer, Integer>> tail = new ArrayList<>();
      frozen.get(i).from(first).forEach(tail::add);
      assertEquals(new ArrayList<>(copies.get(i).tailMap(first).entrySet()), tail);
    }
  }

  @Test
  public void itStaysBalanced() {
    int[] compared = {0};
    PersistentMap<Integer, Integer> map =
        new PersistentMap<>(
            (one, other) -> {
              compared[0]++;
              return one.compareTo(other);
            });
    for (int key = 0; key < 20_000; key++) {
      map.put(key, key);
      map.put(-key, key);
      map.remove(key / 2);
    }
    for (int key : map.keySet()) {
      compared[0] = 0;
      map.get(key);
      assertTrue(compared[0] <= 22); // 1.44 times the logarithm of 30,000
    }
  }

  /** A class loader without Varve's jar cannot find the type of its field. */
  public static final class WithOptionalPart {
    Reply part;
  }

  @Test
  public void aValueMayHaveAFieldOfAnAbsentClass() throws Exception {
    URL[] tests = {getClass().getProtectionDomain().getCodeSource().getLocation()};
    try (URLClassLoader loader = new URLClassLoader(tests, null)) {
      Class<?> type = loader.loadClass(WithOptionalPart.class.getName());
      PersistentMap<String, Object> map = new PersistentMap<>();
      map.put("a", type.getConstructor().newInstance());
      assertEquals(type, map.get("a").getClass());
    }
  }

  @Test
  public void aKeyThatIsRemovedMayChange() {
    PersistentMap<int[], Integer> queue = new PersistentMap<>((one, other) -> one[0] - other[0]);
    for (int i = 0; i < 5000; i++) {
      queue.put(new int[] {i}, i);
    }
    for (int[] key : queue.keySet()) {
      if (key[0] % 4 == 0) {
        queue.remove(key);
        key[0] = -1;
      }
    }
    for (int i = 0; i < 5000; i++) {
      assertEquals(i % 4 != 0, queue.containsKey(new int[] {i}));
    }
  }

  @Test
  public void aFrozenCopyRefusesChangesAndTheMapMayChangeDuringAnIteration() {
    PersistentMap<String, String> map = new PersistentMap<>();
    map.put("a", "1");
    map.put("b", "2");
    PersistentMap<String, String> frozen = map.freeze();
    assertThrows(UnsupportedOperationException.class, () -> frozen.put("c", "3"));
    assertThrows(UnsupportedOperationException.class, () -> frozen.remove("a"));
    assertThrows(UnsupportedOperationException.class, frozen::clear);
    map.replaceAll((key, value) -> value + key);
    assertEquals("{a=1a, b=2b}", map.toString());
    assertEquals("{a=1, b=2}", frozen.toString());
  }
}
