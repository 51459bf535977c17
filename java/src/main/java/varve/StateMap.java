package varve;

import java.util.Map;
import java.util.function.BiFunction;

/**
 * A map of a {@link MapState}. It stores bytes, in the order of the keys' bytes. Neither keys nor
 * values may be null.
 *
 * <p>A loop or a stream may change the map. It visits the keys that were there when it began, if
 * they still exist, and sees their present values. Before the log has feature version 7, it shows
 * the map as it was at its beginning.
 *
 * <p>Within one transaction a value is an object, as in any map: {@code apps.get(id).attempts++}
 * changes the state. The map encodes such values when the transaction ends, and before each read of
 * an index. A later change of the object has no effect, and neither has a change in a query.
 *
 * @param <K> the keys
 * @param <V> the values
 */
public final class StateMap<K, V> extends OrderedMap<K, V> {
  // This class is no SortedMap. A TreeMap or a PriorityQueue that copies one takes its order, so a
  // stored log would replay to another state.
  private final StateRange<K, V> all;

  StateMap(StateRange<K, V> all) {
    this.all = all;
  }

  /** Returns the same entries as a NavigableMap, for ranges. A change of it changes this map. */
  public StateRange<K, V> sorted() {
    return all;
  }

  /**
   * Returns this map as it is in a view of {@link Replica#view}. Any thread may read the result,
   * which refuses every change.
   */
  public StateMap<K, V> in(View view) {
    return new StateMap<>(all.in(view));
  }

  /** Returns the entry with the lowest key, or null. */
  public Map.Entry<K, V> firstEntry() {
    return all.firstEntry();
  }

  @Override
  public int size() {
    return all.size();
  }

  @Override
  public boolean containsKey(Object key) {
    return all.containsKey(key);
  }

  @Override
  public V get(Object key) {
    return all.get(key);
  }

  @Override
  public V put(K key, V value) {
    return all.put(key, value);
  }

  @Override
  public V remove(Object key) {
    return all.remove(key);
  }

  @Override
  public void clear() {
    all.clear();
  }

  @Override
  <T> Iterable<T> walk(K first, BiFunction<K, V, T> make) {
    return all.walk(first, make);
  }

  @Override
  Iterable<K> walkKeys() {
    return all.walkKeys();
  }

  @Override
  boolean hasLiveLoops() {
    return all.hasLiveLoops();
  }
}
