package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * A map of a {@link MapState}. It stores bytes, in the order of the keys' bytes. Neither keys nor
 * values may be null. An iterator shows the map as it was when the iterator was made.
 *
 * <p>Within one transaction a value is an object, as in any map: {@code apps.get(id).attempts++}
 * changes the state. The map encodes such values when the transaction ends. A later change of the
 * object has no effect, and neither has a change in a query.
 *
 * @param <K> the keys
 * @param <V> the values
 */
public final class StateMap<K, V> extends OrderedMap<K, V> {
  /** A value that the program has, and may change until the transaction ends. */
  private static final class Loan<V> {
    final V value;
    final byte[] stored;

    Loan(V value, byte[] stored) {
      this.value = value;
      this.stored = stored;
    }
  }

  final String name;
  private final MapState state;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final Tree<byte[], byte[]> tree;
  private final Map<byte[], Loan<V>> loans = new TreeMap<>(ByteKeys::compare);
  private long checksum; // the sum over all entries

  StateMap(MapState state, String name, Codec<K> keys, Codec<V> values, Tree<byte[], byte[]> tree) {
    this.state = state;
    this.name = name;
    this.keys = Objects.requireNonNull(keys, "keys");
    this.values = Objects.requireNonNull(values, "values");
    this.tree = tree;
  }

  /**
   * Returns this map as it is in a view of {@link Replica#view}. Any thread may read the result,
   * which refuses every change.
   */
  public StateMap<K, V> in(View view) {
    return state.find(this, view);
  }

  /** Returns the entry with the lowest key, or null. */
  public Map.Entry<K, V> firstEntry() {
    StateMap<K, V> map = visible();
    return map.tree.first(map.decoding(SimpleImmutableEntry::new));
  }

  @Override
  public int size() {
    return visible().tree.size();
  }

  @Override
  public boolean containsKey(Object key) {
    return key != null && visible().tree.get(bytesOf(key)) != null;
  }

  @Override
  public V get(Object key) {
    StateMap<K, V> map = visible();
    byte[] bytes = key == null ? null : bytesOf(key);
    byte[] stored = key == null ? null : map.tree.get(bytes);
    return stored == null ? null : map.lend(bytes, stored);
  }

  @Override
  public V put(K key, V value) {
    checkMayChange();
    byte[] bytes = bytesOf(Objects.requireNonNull(key, "key"));
    byte[] stored = encode(values, Objects.requireNonNull(value, "value")).clone();
    V before = replaceBytes(bytes, stored);
    if (!Immutables.include(value)) {
      loans.put(bytes, new Loan<>(value, stored));
    }
    return before;
  }

  @Override
  public V remove(Object key) {
    checkMayChange();
    return key == null ? null : replaceBytes(bytesOf(key), null);
  }

  @Override
  public void clear() {
    checkMayChange();
    Tree<byte[], byte[]> before = tree.freeze();
    long checksumBefore = checksum;
    state.undoLog.beginChange();
    forget();
    state.undoLog.endChange(
        () -> {
          tree.restore(before);
          checksum = checksumBefore;
        });
  }

  @Override
  <T> Iterable<T> walk(K first, BiFunction<K, V, T> make) {
    StateMap<K, V> map = visible();
    return map.tree.walk(first == null ? null : bytesOf(first), map.decoding(make));
  }

  @Override
  Iterable<K> walkKeys() {
    return visible().tree.walk(null, (key, stored) -> decode(keys, key));
  }

  /** Stores the values that the program has changed in place, and ends the loans. */
  void settle() {
    if (loans.isEmpty()) {
      return;
    }
    for (Map.Entry<byte[], Loan<V>> entry : loans.entrySet()) {
      Loan<V> loan = entry.getValue();
      byte[] now = encode(values, loan.value);
      if (!Arrays.equals(now, loan.stored)) {
        now = now.clone();
        // A newer codec may write the same value in another way. A mere read must change nothing.
        if (!Arrays.equals(now, encode(values, decode(values, loan.stored)))) {
          store(entry.getKey(), now);
        }
      }
    }
    loans.clear();
  }

  /** Before an undo. */
  void dropLoans() {
    loans.clear();
  }

  void forget() {
    loans.clear();
    tree.clear();
    checksum = 0;
  }

  long checksum() {
    settle();
    return checksum;
  }

  StateMap<K, V> freeze() {
    settle();
    return new StateMap<>(state, name, keys, values, tree.freeze());
  }

  Iterable<byte[]> records() {
    settle();
    byte[] nameBytes = name.getBytes(UTF_8);
    return tree.walk(null, (key, value) -> MapRecord.encode(nameBytes, key, value));
  }

  void load(MapRecord record) {
    check(record);
    if (set(record.key, record.value) != null) {
      throw new IllegalArgumentException(
          "the image has the key \"" + decode(keys, record.key) + "\" of \"" + name + "\" twice");
    }
  }

  /** Bytes that the codecs cannot read fail the checkpoint or the load. Any thread may call it. */
  void check(MapRecord record) {
    try {
      decode(keys, record.key);
      decode(values, record.value);
    } catch (Exception e) {
      throw new IllegalArgumentException(
          "the codecs of the map \"" + name + "\" cannot decode an entry of the image: " + e, e);
    }
  }

  private StateMap<K, V> visible() {
    return tree.isFrozen() ? this : state.visible(this);
  }

  private void checkMayChange() {
    if (visible().tree.isFrozen() || state.isRebuilding()) {
      throw new UnsupportedOperationException(
          "only apply() and upgradeTo() may change the map \"" + name + "\"");
    }
  }

  private <T> BiFunction<byte[], byte[], T> decoding(BiFunction<K, V, T> make) {
    return (key, stored) -> make.apply(decode(keys, key), lend(key, stored));
  }

  /** An iterator may have bytes that were replaced since. */
  private V lend(byte[] key, byte[] stored) {
    if (tree.isFrozen() || state.isRebuilding()) {
      return decode(values, stored);
    }
    Loan<V> loan = loans.get(key);
    if (loan != null && loan.stored == stored) {
      return loan.value;
    }
    V value = decode(values, stored);
    if (!Immutables.include(value) && tree.get(key) == stored) {
      loans.put(key, new Loan<>(value, stored));
    }
    return value;
  }

  private V replaceBytes(byte[] key, byte[] stored) {
    byte[] before = store(key, stored);
    Loan<V> loan = loans.remove(key);
    return loan != null ? loan.value : before == null ? null : decode(values, before);
  }

  private byte[] store(byte[] key, byte[] value) {
    state.undoLog.beginChange();
    byte[] before = set(key, value);
    state.undoLog.endChange(() -> set(key, before));
    return before;
  }

  private byte[] set(byte[] key, byte[] value) {
    byte[] before = tree.set(key, value);
    long ofKey = (long) Bytes.crcOf(key) << 32;
    checksum += checksumOf(ofKey, value) - checksumOf(ofKey, before);
    return before;
  }

  /** Mixes the two CRCs. Otherwise the sum would not notice that two keys swap their values. */
  private static long checksumOf(long ofKey, byte[] value) {
    if (value == null) {
      return 0;
    }
    long mixed = ~(ofKey | Bytes.crcOf(value) & 0xffffffffL);
    for (int round = 0; round < 3; round++) {
      mixed = (mixed ^ mixed >>> 32) * 0x9e3779b97f4a7c15L;
    }
    return mixed;
  }

  @SuppressWarnings("unchecked")
  private byte[] bytesOf(Object key) {
    return encode(keys, (K) key).clone();
  }

  private static <T> byte[] encode(Codec<T> codec, T object) {
    try {
      return Objects.requireNonNull(codec.encode(object), "encode() has returned null");
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    }
  }

  private static <T> T decode(Codec<T> codec, byte[] stored) {
    try {
      return Objects.requireNonNull(codec.decode(stored.clone()), "decode() has returned null");
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    }
  }
}
