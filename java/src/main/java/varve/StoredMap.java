package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import varve.internal.FieldWriter;

/**
 * The bytes of one map of a MapState, with its indexes, its checksum and its undo. Each key here is
 * encoded. A StateRange shows a range of one of its trees.
 */
final class StoredMap<V> {
  /** The number of the tree that has the keys themselves. Each further tree is an index. */
  static final int PRIMARY = 0;

  private static final int ENTRIES_BYTES = 128 << 10;
  private static final byte[][] NO_PLACES = {};

  /** An entry of one tree. */
  record Entry(byte[] key, byte[] value) {}

  final String name;
  final MapState state;
  int place; // among the names of the state; the start sets it
  private final Codec<?> keys;
  private final Codec<V> values;
  // An index has the key of the index, joined with the entry's key. All trees share the values.
  private final List<Tree<byte[], byte[]>> trees = new ArrayList<>();
  private final List<Function<V, byte[]>> indexKeys = new ArrayList<>();
  private final Loans<V> loans = new Loans<>();
  private long checksum; // the sum over all entries
  private long valueBytes; // the same
  private long changes;

  StoredMap(MapState state, String name, Codec<?> keys, Codec<V> values) {
    this.state = state;
    this.name = name;
    this.keys = Objects.requireNonNull(keys, "keys");
    this.values = Objects.requireNonNull(values, "values");
    trees.add(new Tree<>(ByteKeys.NONE));
  }

  /** Returns the number of its tree. The function gives null for a value that the index lacks. */
  int addIndex(Function<V, byte[]> keyOf) {
    indexKeys.add(keyOf);
    trees.add(new Tree<>(ByteKeys.NONE));
    return indexKeys.size();
  }

  /** This map as the present thread may see it. */
  StoredMap<V> visible() {
    return isFrozen() ? this : state.visible(this);
  }

  boolean isEmpty() {
    return trees.get(PRIMARY).size() == 0;
  }

  /** An index must show the values that the program has changed in place. */
  Tree<byte[], byte[]> tree(int number) {
    if (number != PRIMARY) {
      storeChangedLoans();
    }
    return trees.get(number);
  }

  /** Gives the value of each entry of that tree, as the tree is now. */
  BiFunction<byte[], byte[], V> lender(int number) {
    if (isFrozen() || state.isRebuilding()) {
      return (key, stored) -> decode(values, stored);
    }
    long changesThen = changes;
    return (key, stored) -> lend(keyInMap(number, key), stored, changes == changesThen);
  }

  /** For the key of an entry of that tree. */
  static byte[] keyInMap(int number, byte[] key) {
    return number == PRIMARY ? key : CompoundKey.secondOf(key);
  }

  /** It grows with each change. */
  long changes() {
    return changes;
  }

  /** Whether a loop follows the changes of this map. Otherwise it shows a frozen copy. */
  boolean hasLiveLoops() {
    return !isFrozen() && !Native.hasOldRules();
  }

  /**
   * Returns what has become of an entry that the tree had after `changesThen` changes: the same
   * object if nothing, and null if the tree lacks the entry. In an index its key may be another.
   */
  Entry present(int number, Entry old, long changesThen) {
    if (changes == changesThen && (number == PRIMARY || loans.isEmpty())) {
      return old;
    }
    byte[] key = keyInMap(number, old.key);
    // A change in place may move the entry. To store each loan at each step would take too long.
    Loans.Loan<V> loan = number == PRIMARY ? null : loans.get(key);
    if (loan != null) {
      storeIfChanged(loan);
    }
    byte[] value = changes == changesThen ? old.value : trees.get(PRIMARY).get(key);
    if (value == null || value == old.value) {
      return value == null ? null : old;
    }
    byte[] place = number == PRIMARY ? key : placesOf(key, value)[number - 1];
    return place == null ? null : new Entry(place, value);
  }

  V put(byte[] key, V value) {
    byte[] stored = encode(values, Objects.requireNonNull(value, "value"));
    V before = replace(key, stored);
    if (!Immutables.include(value)) {
      loans.put(key, value, stored);
    }
    return before;
  }

  /** Null removes the entry. Returns the value before. */
  V replace(byte[] key, byte[] stored) {
    byte[] before = store(key, stored);
    V lent = loans.remove(key);
    return lent != null ? lent : before == null ? null : decode(values, before);
  }

  void clear() {
    state.undoLog.beforeChange(new Cleared());
    try {
      forget();
    } catch (Error interruption) {
      state.undoLog.interruption = interruption;
      throw interruption;
    }
  }

  void checkMayChange() {
    if (visible().isFrozen() || state.isRebuilding()) {
      throw new UnsupportedOperationException(
          "only apply() and upgradeTo() may change the map \"" + name + "\"");
    }
  }

  /** Stores the values that the program has changed in place, and ends the loans. */
  void settle() {
    storeChangedLoans();
    loans.clear();
  }

  /** Before an undo. */
  void dropLoans() {
    loans.clear();
  }

  void forget() {
    loans.clear();
    trees.forEach(Tree::clear);
    checksum = 0;
    valueBytes = 0;
    changes++;
  }

  long checksum() {
    settle();
    return checksum;
  }

  StoredMap<V> freeze() {
    settle();
    return frozenCopy();
  }

  /** With a writer each step of the iterator appends its record there, and gives null. */
  Iterable<byte[]> records(FieldWriter out) {
    settle();
    byte[] map = name.getBytes(UTF_8);
    BiFunction<byte[], byte[], byte[]> make =
        out == null
            ? (key, value) -> MapRecord.encode(map, key, value)
            : (key, value) -> MapRecord.write(out, map, key, value);
    return trees.get(PRIMARY).walk(null, make);
  }

  /** The two codecs, by the numbers of EncodedMaps::Codec in library/records/encoded_maps.h. */
  void describe(FieldWriter out) {
    List<Codec<?>> known = List.of(Codec.STRING, Codec.LONG, Codec.INTEGER);
    out.number(known.indexOf(keys) + 1).number(known.indexOf(values) + 1);
  }

  void putUsage(ByteBuffer out) {
    out.putLong(trees.get(PRIMARY).size()).putLong(valueBytes);
  }

  /** As EncodedMaps::entries(). Precondition: this map is frozen. */
  byte[] entries(byte[] from, int count) {
    FieldWriter out = new FieldWriter().number(trees.get(PRIMARY).size());
    Iterator<Entry> walk = trees.get(PRIMARY).walk(from, Entry::new).iterator();
    for (int left = count; left > 0 && out.size() < ENTRIES_BYTES && walk.hasNext(); left--) {
      Entry entry = walk.next();
      out.bytes(entry.key).bytes(entry.value);
    }
    return out.toBytes();
  }

  void load(MapRecord record) {
    check(record.key.clone(), record.value.clone());
    byte[][] places = placesOf(record.key, record.value);
    byte[] before = trees.get(PRIMARY).set(record.key, record.value);
    follow(record.key, before, record.value, NO_PLACES, places);
    if (before != null) {
      throw new IllegalArgumentException(
          "the image has the key \"" + decode(keys, record.key) + "\" of \"" + name + "\" twice");
    }
  }

  /**
   * Bytes that the codecs cannot read fail the checkpoint or the load. The codecs get these very
   * arrays. Any thread may call it.
   */
  void check(byte[] key, byte[] value) {
    try {
      decodeInPlace(keys, key);
      decodeInPlace(values, value);
    } catch (Exception e) {
      throw new IllegalArgumentException(
          "the codecs of the map \"" + name + "\" cannot decode an entry of the image: " + e, e);
    }
  }

  /** The result is a copy, because a codec may return the same array again. */
  static <T> byte[] encode(Codec<T> codec, T object) {
    return encodeInPlace(codec, object).clone();
  }

  static <T> T decode(Codec<T> codec, byte[] stored) {
    return decodeInPlace(codec, stored.clone());
  }

  private static <T> T decodeInPlace(Codec<T> codec, byte[] bytes) {
    try {
      return Objects.requireNonNull(codec.decode(bytes), "decode() has returned null");
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    }
  }

  private static <T> byte[] encodeInPlace(Codec<T> codec, T object) {
    try {
      return Objects.requireNonNull(codec.encode(object), "encode() has returned null");
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    }
  }

  private boolean isFrozen() {
    return trees.get(PRIMARY).isFrozen();
  }

  private StoredMap<V> frozenCopy() {
    StoredMap<V> copy = new StoredMap<>(state, name, keys, values);
    copy.trees.clear();
    trees.forEach(tree -> copy.trees.add(tree.freeze()));
    return copy;
  }

  /** An iterator may have bytes that were replaced since, unless `isCurrent`. */
  private V lend(byte[] key, byte[] stored, boolean isCurrent) {
    Loans.Loan<V> loan = loans.get(key);
    if (loan != null && loan.isOf(stored)) {
      return loan.value;
    }
    V value = decode(values, stored);
    if (!Immutables.include(value) && (isCurrent || trees.get(PRIMARY).get(key) == stored)) {
      loans.put(key, value, stored);
    }
    return value;
  }

  private void storeChangedLoans() {
    if (!loans.isEmpty()) {
      loans.forEach(this::storeIfChanged);
    }
  }

  private void storeIfChanged(Loans.Loan<V> loan) {
    byte[] now = encodeInPlace(values, loan.value);
    if (Arrays.equals(now, loan.stored)) {
      return;
    }
    now = now.clone();
    // A newer codec may write the same value in another way. A mere read must change nothing.
    if (!Arrays.equals(now, encodeInPlace(values, decode(values, loan.stored)))) {
      store(loan.key, now);
      loan.follow(now);
    }
  }

  /** The program's functions run first, so that their exceptions leave no tree half changed. */
  private byte[] store(byte[] key, byte[] value) {
    byte[][] from = indexKeys.isEmpty() ? NO_PLACES : placesOf(key, trees.get(PRIMARY).get(key));
    byte[][] to = placesOf(key, value);
    Replaced replaced = new Replaced(key, from, to);
    state.undoLog.beforeChange(replaced);
    replaced.value = trees.get(PRIMARY).set(key, value);
    replaced.isReplaced = true;
    try {
      follow(key, replaced.value, value, from, to);
    } catch (Error interruption) {
      state.undoLog.interruption = interruption;
      throw interruption;
    }
    return replaced.value;
  }

  /** The entry's key in each index, or null where that index lacks the entry. */
  private byte[][] placesOf(byte[] key, byte[] stored) {
    if (stored == null || indexKeys.isEmpty()) {
      return NO_PLACES;
    }
    V value = decode(values, stored);
    byte[][] places = new byte[indexKeys.size()][];
    for (int i = 0; i < places.length; i++) {
      byte[] indexKey = indexKeys.get(i).apply(value);
      places[i] = indexKey == null ? null : CompoundKey.join(indexKey, key);
    }
    return places;
  }

  /** Lets the indexes and the checksum follow a change of the primary tree. */
  private void follow(byte[] key, byte[] before, byte[] value, byte[][] from, byte[][] to) {
    moveInIndexes(value, from, to);
    long ofKey = (long) Bytes.crcOf(key) << 32;
    checksum += checksumOf(ofKey, value) - checksumOf(ofKey, before);
    valueBytes += (value == null ? 0 : value.length) - (before == null ? 0 : before.length);
    changes++;
  }

  private void moveInIndexes(byte[] value, byte[][] from, byte[][] to) {
    for (int i = 0; i < from.length; i++) {
      if (from[i] != null && (to == NO_PLACES || !Arrays.equals(from[i], to[i]))) {
        trees.get(i + 1).set(from[i], null);
      }
    }
    for (int i = 0; i < to.length; i++) {
      if (to[i] != null) {
        trees.get(i + 1).set(to[i], value);
      }
    }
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

  /** The step that undoes one clear(). */
  private final class Cleared implements UndoLog.Step {
    private final StoredMap<V> before = frozenCopy();
    private final long checksumBefore = checksum;
    private final long valueBytesBefore = valueBytes;

    @Override
    public void run() {
      for (int i = 0; i < trees.size(); i++) {
        trees.get(i).restore(before.trees.get(i));
      }
      checksum = checksumBefore;
      valueBytes = valueBytesBefore;
      changes++;
    }

    @Override
    public boolean addTo(ChangedKeys keys) {
      for (Entry entry : before.trees.get(PRIMARY).walk(null, Entry::new)) {
        if (!keys.add(StoredMap.this, entry.key, entry.value)) {
          return false;
        }
      }
      return true;
    }
  }

  /** The step that undoes one store(), however far that has come. */
  private final class Replaced implements UndoLog.Step {
    private final byte[] key;
    private final byte[][] from;
    private final byte[][] to;
    private final long checksumBefore = checksum;
    private final long valueBytesBefore = valueBytes;
    byte[] value; // null: the map lacked the key
    boolean isReplaced; // false: no tree has changed

    Replaced(byte[] key, byte[][] from, byte[][] to) {
      this.key = key;
      this.from = from;
      this.to = to;
    }

    @Override
    public void run() {
      if (isReplaced) {
        trees.get(PRIMARY).set(key, value);
        moveInIndexes(value, to, from);
        checksum = checksumBefore;
        valueBytes = valueBytesBefore;
        changes++;
      }
    }

    @Override
    public boolean addTo(ChangedKeys keys) {
      return !isReplaced || keys.add(StoredMap.this, key, value);
    }
  }
}
