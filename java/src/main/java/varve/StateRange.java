package varve;

import static java.util.Objects.requireNonNull;
import static varve.KeyRange.NO_BYTES;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.NoSuchElementException;
import java.util.function.BiFunction;

/**
 * A {@link StateMap} in its order, an index, or a range of either. All that StateMap says of its
 * values and its loops holds here too. {@code size()} of a part counts its entries.
 *
 * @param <K> the keys
 * @param <V> the values
 */
public final class StateRange<K, V> extends OrderedMap<K, V> implements NavigableMap<K, V> {
  final StoredMap<V> stored;
  final Codec<K> keys;
  private final int tree;
  private final byte[] prefix; // the first parts that startingWith() has taken off the keys
  private final KeyRange range; // of whole keys

  StateRange(StoredMap<V> stored, int tree, Codec<K> keys) {
    this(stored, tree, keys, NO_BYTES, KeyRange.ALL);
  }

  private StateRange(StoredMap<V> stored, int tree, Codec<K> keys, byte[] prefix, KeyRange range) {
    this.stored = stored;
    this.tree = tree;
    this.keys = keys;
    this.prefix = prefix;
    this.range = range;
  }

  /**
   * Returns the entries whose keys begin with this part, by the rest of their keys. For an index
   * these are the entries with that key of the index, by their own keys.
   */
  public static <A, B, V> StateRange<B, V> startingWith(
      StateRange<CompoundKey<A, B>, V> map, A first) {
    byte[] prefix = prefixOf(map, first);
    return new StateRange<>(
        map.stored, map.tree, partsOf(map).second, prefix, map.range.startingWith(prefix));
  }

  /**
   * Returns the entries from this first part on, in the direction of the map. For an index these
   * are the entries from that key of the index on. So {@code from(byRoom, need).firstEntry()} is
   * the best fit.
   */
  public static <A, B, V> StateRange<CompoundKey<A, B>, V> from(
      StateRange<CompoundKey<A, B>, V> map, A first) {
    return map.with(map.range.fromPrefix(prefixOf(map, first)));
  }

  private static <A, B> byte[] prefixOf(StateRange<CompoundKey<A, B>, ?> map, A first) {
    byte[] part = StoredMap.encode(partsOf(map).first, requireNonNull(first));
    return map.behindPrefix(CompoundKey.join(part, NO_BYTES));
  }

  private static <A, B> CompoundKey.Parts<A, B> partsOf(StateRange<CompoundKey<A, B>, ?> map) {
    if (map.keys instanceof CompoundKey.Parts<A, B> parts) {
      return parts;
    }
    throw new IllegalArgumentException("the keys' codec is not from CompoundKey.codec()");
  }

  /**
   * Returns this map as it is in a view of {@link Replica#view}. Any thread may read the result,
   * which refuses every change.
   */
  public StateRange<K, V> in(View view) {
    return new StateRange<>(stored.state.find(stored, view), tree, keys, prefix, range);
  }

  @Override
  public int size() {
    Tree<byte[], byte[]> entries = stored.visible().tree(tree);
    if (range.isAll()) {
      return entries.size();
    }
    int size = 0;
    for (Iterator<?> all = entries.iterate(range, (key, value) -> key); all.hasNext(); all.next()) {
      size++;
    }
    return size;
  }

  @Override
  public boolean isEmpty() {
    return firstOf(range, (key, value) -> key) == null;
  }

  @Override
  public boolean containsKey(Object key) {
    byte[] bytes = bytesIfInRange(key);
    return bytes != null && stored.visible().tree(tree).get(bytes) != null;
  }

  @Override
  public V get(Object key) {
    StoredMap<V> map = stored.visible();
    byte[] bytes = bytesIfInRange(key);
    byte[] value = bytes == null ? null : map.tree(tree).get(bytes);
    return value == null ? null : map.lender(tree).apply(bytes, value);
  }

  /** An index refuses that. */
  @Override
  public V put(K key, V value) {
    stored.checkMayChange();
    if (tree != StoredMap.PRIMARY) {
      throw new UnsupportedOperationException(
          "put the value into the map \"" + stored.name + "\", and not into its index");
    }
    return stored.put(boundOf(key, true), value);
  }

  /** An index removes the entry from its map. */
  @Override
  public V remove(Object key) {
    stored.checkMayChange();
    byte[] bytes = bytesIfInRange(key);
    if (bytes != null && tree != StoredMap.PRIMARY) {
      bytes = stored.tree(tree).get(bytes) == null ? null : CompoundKey.secondOf(bytes);
    }
    return bytes == null ? null : stored.replace(bytes, null);
  }

  @Override
  public void clear() {
    stored.checkMayChange();
    if (isWhole()) {
      stored.clear();
      return;
    }
    for (byte[] key : stored.tree(tree).walkRange(range, (key, value) -> key)) {
      stored.replace(StoredMap.keyInMap(tree, key), null);
    }
  }

  /** Compares the bytes of the keys. */
  @Override
  public Comparator<? super K> comparator() {
    Codec<K> codec = keys;
    Comparator<K> order =
        Comparator.comparing(key -> StoredMap.encode(codec, key), ByteKeys::compare);
    return range.descends ? order.reversed() : order;
  }

  @Override
  public Map.Entry<K, V> firstEntry() {
    return firstEntryOf(range);
  }

  @Override
  public Map.Entry<K, V> lastEntry() {
    return firstEntryOf(range.reversed());
  }

  @Override
  public Map.Entry<K, V> ceilingEntry(K key) {
    return firstEntryOf(range.from(bytesOf(key), true));
  }

  @Override
  public Map.Entry<K, V> higherEntry(K key) {
    return firstEntryOf(range.from(bytesOf(key), false));
  }

  @Override
  public Map.Entry<K, V> floorEntry(K key) {
    return firstEntryOf(range.reversed().from(bytesOf(key), true));
  }

  @Override
  public Map.Entry<K, V> lowerEntry(K key) {
    return firstEntryOf(range.reversed().from(bytesOf(key), false));
  }

  @Override
  public K firstKey() {
    return present(firstKeyOf(range));
  }

  @Override
  public K lastKey() {
    return present(firstKeyOf(range.reversed()));
  }

  @Override
  public K ceilingKey(K key) {
    return firstKeyOf(range.from(bytesOf(key), true));
  }

  @Override
  public K higherKey(K key) {
    return firstKeyOf(range.from(bytesOf(key), false));
  }

  @Override
  public K floorKey(K key) {
    return firstKeyOf(range.reversed().from(bytesOf(key), true));
  }

  @Override
  public K lowerKey(K key) {
    return firstKeyOf(range.reversed().from(bytesOf(key), false));
  }

  @Override
  public Map.Entry<K, V> pollFirstEntry() {
    stored.checkMayChange();
    K key = firstKeyOf(range);
    return key == null ? null : new SimpleImmutableEntry<>(key, remove(key));
  }

  @Override
  public Map.Entry<K, V> pollLastEntry() {
    return descendingMap().pollFirstEntry();
  }

  @Override
  public StateRange<K, V> descendingMap() {
    return with(range.reversed());
  }

  @Override
  public StateRange<K, V> subMap(K from, boolean fromInclusive, K to, boolean toInclusive) {
    if (comparator().compare(requireNonNull(from), requireNonNull(to)) > 0) {
      throw new IllegalArgumentException("the range ends at " + to + ", before its start " + from);
    }
    KeyRange tail = range.from(boundOf(from, fromInclusive), fromInclusive);
    return with(tail.until(boundOf(to, toInclusive), toInclusive));
  }

  @Override
  public StateRange<K, V> subMap(K from, K to) {
    return subMap(from, true, to, false);
  }

  @Override
  public StateRange<K, V> headMap(K to, boolean inclusive) {
    return with(range.until(boundOf(to, inclusive), inclusive));
  }

  @Override
  public StateRange<K, V> headMap(K to) {
    return headMap(to, false);
  }

  @Override
  public StateRange<K, V> tailMap(K from, boolean inclusive) {
    return with(range.from(boundOf(from, inclusive), inclusive));
  }

  @Override
  public StateRange<K, V> tailMap(K from) {
    return tailMap(from, true);
  }

  @Override
  public NavigableSet<K> keySet() {
    return new NavigableKeys<>(this, super.keySet());
  }

  @Override
  public NavigableSet<K> navigableKeySet() {
    return keySet();
  }

  @Override
  public NavigableSet<K> descendingKeySet() {
    return descendingMap().keySet();
  }

  @Override
  <T> Iterable<T> walk(K first, BiFunction<K, V, T> make) {
    StoredMap<V> map = stored.visible();
    KeyRange rest = first == null ? range : range.from(bytesOf(first), true);
    BiFunction<byte[], byte[], V> lender = map.lender(tree);
    return walk(map, rest, (key, value) -> make.apply(keyOf(key), lender.apply(key, value)));
  }

  @Override
  Iterable<K> walkKeys() {
    return walk(stored.visible(), range, (key, value) -> keyOf(key));
  }

  private <T> Iterable<T> walk(
      StoredMap<V> map, KeyRange some, BiFunction<byte[], byte[], T> make) {
    return map.hasLiveLoops()
        ? () -> new Loop<>(map, tree, some, make)
        : map.tree(tree).walkRange(some, make);
  }

  @Override
  boolean hasLiveLoops() {
    return stored.visible().hasLiveLoops();
  }

  @Override
  boolean knowsSize() {
    return range.isAll();
  }

  private boolean isWhole() {
    return tree == StoredMap.PRIMARY && range.isAll();
  }

  private StateRange<K, V> with(KeyRange other) {
    return new StateRange<>(stored, tree, keys, prefix, other);
  }

  private <T> T firstOf(KeyRange some, BiFunction<byte[], byte[], T> make) {
    Iterator<T> all = stored.visible().tree(tree).iterate(some, make);
    return all.hasNext() ? all.next() : null;
  }

  private K firstKeyOf(KeyRange some) {
    return firstOf(some, (key, value) -> keyOf(key));
  }

  private Map.Entry<K, V> firstEntryOf(KeyRange some) {
    StoredMap<V> map = stored.visible();
    return firstOf(
        some,
        (key, value) -> new SimpleImmutableEntry<>(keyOf(key), map.lender(tree).apply(key, value)));
  }

  private static <K> K present(K key) {
    if (key == null) {
      throw new NoSuchElementException("the map is empty");
    }
    return key;
  }

  private K keyOf(byte[] whole) {
    return StoredMap.decode(
        keys, prefix.length == 0 ? whole : Arrays.copyOfRange(whole, prefix.length, whole.length));
  }

  private byte[] bytesOf(K key) {
    return behindPrefix(StoredMap.encode(keys, requireNonNull(key, "key")));
  }

  @SuppressWarnings("unchecked")
  private byte[] bytesIfInRange(Object key) {
    byte[] bytes = key == null ? null : bytesOf((K) key);
    return bytes != null && range.contains(bytes) ? bytes : null;
  }

  private byte[] boundOf(K key, boolean inclusive) {
    byte[] bytes = bytesOf(key);
    if (!range.takesBound(bytes, inclusive)) {
      throw new IllegalArgumentException("the key " + key + " is outside this range");
    }
    return bytes;
  }

  private byte[] behindPrefix(byte[] rest) {
    if (prefix.length == 0) {
      return rest;
    }
    byte[] whole = Arrays.copyOf(prefix, prefix.length + rest.length);
    System.arraycopy(rest, 0, whole, prefix.length, rest.length);
    return whole;
  }
}
