package varve;

import static com.google.common.collect.testing.features.CollectionFeature.KNOWN_ORDER;
import static com.google.common.collect.testing.features.CollectionFeature.SUPPORTS_ITERATOR_REMOVE;
import static com.google.common.collect.testing.features.MapFeature.ALLOWS_ANY_NULL_QUERIES;
import static com.google.common.collect.testing.features.MapFeature.GENERAL_PURPOSE;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.common.collect.testing.MapTestSuiteBuilder;
import com.google.common.collect.testing.NavigableMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.TestStringSortedMapGenerator;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.Feature;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import junit.framework.Test;
import junit.framework.TestCase;
import junit.framework.TestSuite;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.TestFactory;

/** Guava's testlib checks the contract of java.util.Map, with all views and iterators. */
public class MapContractTest {
  private static final Feature<?>[] CHANGES = {GENERAL_PURPOSE, SUPPORTS_ITERATOR_REMOVE};

  private static final class Words extends MapState {
    final StateMap<String, String> map = map("words", Codec.STRING, Codec.STRING);
    final StateMap<CompoundKey<String, String>, String> byUser =
        map("by_user", CompoundKey.codec(Codec.STRING, Codec.STRING), Codec.STRING);

    StateRange<String, String> ofAnn() {
      for (String neighbour : new String[] {"an", "ann\0", "anna"}) {
        byUser.put(CompoundKey.of(neighbour, ""), "of another user");
      }
      return StateRange.startingWith(byUser.sorted(), "ann");
    }

    @Override
    protected Reply apply(long txid, byte[] transaction) {
      return Reply.OK;
    }
  }

  @TestFactory
  public Stream<DynamicNode> eachMapKeepsTheContract() {
    return Stream.of(
            suiteOf("PersistentMap", PersistentMap::new, map -> map, CHANGES),
            suiteOf("StateMap", () -> new Words().map, map -> map, CHANGES),
            navigable("StateRange", () -> new Words().map.sorted()),
            suiteOf("frozen", PersistentMap<String, String>::new, PersistentMap::freeze),
            suiteOf("in a view", () -> new Words().map, MapContractTest::inView),
            suiteOf("by a first part", () -> new Words().ofAnn(), map -> map, CHANGES))
        .map(MapContractTest::nodeOf);
  }

  /** Guava makes suites for JUnit 3. Each of their cases becomes a test of Jupiter. */
  private static DynamicNode nodeOf(Test test) {
    if (test instanceof TestSuite suite) {
      return dynamicContainer(
          suite.getName(), Collections.list(suite.tests()).stream().map(MapContractTest::nodeOf));
    }
    TestCase one = (TestCase) test;
    return dynamicTest(one.getName(), one::runBare);
  }

  private static StateMap<String, String> inView(StateMap<String, String> map) {
    return map.in(map.sorted().stored.state.view());
  }

  /** With all ranges, in both directions. */
  private static Test navigable(String name, Supplier<StateRange<String, String>> empty) {
    return NavigableMapTestSuiteBuilder.using(
            new TestStringSortedMapGenerator() {
              @Override
              protected SortedMap<String, String> create(Map.Entry<String, String>[] entries) {
                SortedMap<String, String> map = empty.get();
                for (Map.Entry<String, String> entry : entries) {
                  map.put(entry.getKey(), entry.getValue());
                }
                return map;
              }
            })
        .named(name)
        .withFeatures(CollectionSize.ANY, KNOWN_ORDER, ALLOWS_ANY_NULL_QUERIES)
        .withFeatures(CHANGES)
        .createTestSuite();
  }

  private static <M extends Map<String, String>> Test suiteOf(
      String name, Supplier<M> empty, UnaryOperator<M> shown, Feature<?>... features) {
    return MapTestSuiteBuilder.using(
            new TestStringMapGenerator() {
              @Override
              protected Map<String, String> create(Map.Entry<String, String>[] entries) {
                M map = empty.get();
                for (Map.Entry<String, String> entry : entries) {
                  map.put(entry.getKey(), entry.getValue());
                }
                return shown.apply(map);
              }

              @Override
              public Iterable<Map.Entry<String, String>> order(
                  List<Map.Entry<String, String>> entries) {
                entries.sort(Map.Entry.comparingByKey());
                return entries;
              }
            })
        .named(name)
        .withFeatures(CollectionSize.ANY, KNOWN_ORDER, ALLOWS_ANY_NULL_QUERIES)
        .withFeatures(features)
        .createTestSuite();
  }
}
