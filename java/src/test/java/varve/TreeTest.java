package varve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The model's keys are texts with one character for each byte. */
public class TreeTest {
  private static final String[] STEMS = {"", "\0\0\0\0\0\0", "application_", "application_0000000"};
  private final Random random = new Random(1);

  private String key() {
    StringBuilder key = new StringBuilder(STEMS[random.nextInt(STEMS.length)]);
    for (int more = random.nextInt(10); more > 0; more--) {
      key.append("\0a\u0080\u00ff".charAt(random.nextInt(4)));
    }
    return key.toString();
  }

  private static byte[] bytes(String key) {
    return key.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String entry(byte[] key, int value) {
    return new String(key, StandardCharsets.ISO_8859_1) + "=" + value;
  }

  @Test
  public void threeLevelsGrowAndShrinkAndEachFrozenCopyAgreesWithATreeMap() {
    Tree<byte[], Integer> tree = new Tree<>(ByteKeys.NONE);
    TreeMap<String, Integer> model = new TreeMap<>();
    List<Runnable> checks = new ArrayList<>();
    for (int step = 0; step < 30_000 || !model.isEmpty(); step++) {
      boolean removes = random.nextInt(10) < (step < 30_000 ? 1 : 9);
      String key = key();
      key = removes && model.ceilingKey(key) != null ? model.ceilingKey(key) : key;
      key = removes && step % 3 == 0 && !model.isEmpty() ? model.lastKey() : key;
      assertEquals(model.get(key), tree.get(bytes(key)));
      assertEquals(
          removes ? model.remove(key) : model.put(key, step),
          tree.set(bytes(key), removes ? null : step));
      assertEquals(model.size(), tree.size());
      if (random.nextInt(1000) == 0) {
        String first = key();
        List<String> expected = new ArrayList<>();
        model.tailMap(first).forEach((one, value) -> expected.add(one + "=" + value));
        Iterable<String> frozen = tree.walk(bytes(first), TreeTest::entry);
        checks.add(
            () -> {
              List<String> found = new ArrayList<>();
              frozen.forEach(found::add);
              assertEquals(expected, found);
            });
      }
    }
    assertNull(tree.first(TreeTest::entry));
    checks.forEach(Runnable::run);
  }
}
