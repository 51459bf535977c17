package varve;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;

/**
 * A sorted map that gives an unchanging copy of itself in constant time. That is what {@link
 * StateMachine#save} and {@link StateMachine#view} need. A {@link MapState} needs neither.
 *
 * <p>The copies share keys and values, so never change one that is in the map: put a new one.
 * Neither may be null. One thread at a time may use the map, and any number may read a frozen copy.
 * An iterator shows the map as it was when the iterator was made.
 *
 * @param <K> the keys
 * @param <V> the values
 */
public final class PersistentMap<K, V> extends OrderedMap<K, V> {
  private final Comparator<? super K> order;
  private final Tree<K, V> tree;
  private final PersistentMap<K, V> live; // of which this is a frozen copy, or this

  /** Saving.newest() when the map last changed, or handed out a value that can change. */
  private volatile long touchedAt;

  /** Saving.newest() when the map last changed. */
  private volatile long changedAt;

  /** Of the images that are being written. */
  private volatile List<WeakReference<Encoder>> encoders = Collections.emptyList();

  /** An empty map in the natural order of its keys. */
  @SuppressWarnings("unchecked")
  public PersistentMap() {
    this((Comparator<? super K>) Comparator.naturalOrder());
  }

  /** An empty map in this order. */
  @SuppressWarnings("unchecked")
  public PersistentMap(Comparator<? super K> order) {
    this.order = Objects.requireNonNull(order);
    tree = new Tree<>(new Keys(new Object[0], (Comparator<Object>) order));
    live = this;
  }

  private PersistentMap(PersistentMap<K, V> live, Tree<K, V> frozen) {
    order = live.order;
    tree = frozen;
    this.live = live;
  }

  /** Returns the map as it is now. The copy refuses every change. */
  public PersistentMap<K, V> freeze() {
    return live == this ? checked(new PersistentMap<>(this, tree.freeze())) : this;
  }

  /**
   * Returns the map as it is now, for {@link StateMachine#save}. Entries are encoded later, one at
   * a time. While Varve writes the image, the map encodes a value before it hands that value out.
   * So a change in place does not reach the image. If that delays commits by 250 ms within a
   * second, Varve logs a warning, and ends this protection for the image.
   */
  public Iterable<byte[]> records(BiFunction<? super K, ? super V, byte[]> encode) {
    Saving saving = Saving.ofThisThread();
    if (saving == null) {
      return tree.walk(null, encode);
    }
    Encoder encoder = new Encoder(saving, tree.freeze(), encode);
    live.renewEncoders(Collections.singletonList(saving.untilTheEnd(encoder)));
    return checked(encoder.frozen.walk(null, encoder::recordOf));
  }

  /** Returns the entry with the lowest key, or null. */
  public Map.Entry<K, V> firstEntry() {
    return checked(
        tree.first((key, value) -> new SimpleImmutableEntry<>(key, handOut(key, value))));
  }

  @Override
  public int size() {
    return checked(tree.size());
  }

  @Override
  @SuppressWarnings("unchecked")
  public boolean containsKey(Object key) {
    return key != null && lookedUp(tree.get((K) key)) != null;
  }

  @Override
  @SuppressWarnings("unchecked")
  public V get(Object key) {
    return key == null ? null : handOut((K) key, lookedUp(tree.get((K) key)));
  }

  @Override
  public V put(K key, V value) {
    beginChange();
    return handOut(key, tree.set(Objects.requireNonNull(key), Objects.requireNonNull(value)));
  }

  @Override
  @SuppressWarnings("unchecked")
  public V remove(Object key) {
    beginChange();
    return key == null ? null : handOut((K) key, tree.set((K) key, null));
  }

  @Override
  public void clear() {
    beginChange();
    tree.clear();
  }

  @Override
  <T> Iterable<T> walk(K first, BiFunction<K, V, T> make) {
    return checked(tree.walk(first, (key, value) -> make.apply(key, handOut(key, value))));
  }

  @Override
  Iterable<K> walkKeys() {
    return checked(tree.walk(null, (key, value) -> key));
  }

  private void beginChange() {
    if (live != this) {
      throw new UnsupportedOperationException("a frozen map cannot be changed");
    }
    touch();
    if (changedAt != touchedAt) {
      changedAt = touchedAt;
    }
  }

  private void touch() {
    long newest = Saving.newest();
    if (touchedAt != newest && Saving.ofThisThread() == null) {
      touchedAt = newest;
    }
  }

  /** Follows a read of the whole map. A change sets changedAt first, so none is missed. */
  private <T> T checked(T read) {
    Saving saving = live == this ? Saving.ofThisThread() : null;
    if (saving != null && saving.isOlderThan(changedAt)) {
      throw new IllegalStateException(
          "the records of save() read a PersistentMap that apply() has changed since, so the image"
              + " would be newer than its txid. Call records() or freeze() in save() itself, and"
              + " not in a lambda that runs later");
    }
    return lookedUp(read);
  }

  /** Follows the read of one entry, which may be the same as at save(). */
  private <T> T lookedUp(T read) {
    Saving saving = live == this ? Saving.ofThisThread() : null;
    if (saving != null && saving.isOlderThan(touchedAt)) {
      saving.fail("its records read a PersistentMap that apply() has used since save()");
    }
    return read;
  }

  /** The caller may change the value, which an image may share. */
  private V handOut(K key, V value) {
    if (live != this || value == null || Immutables.include(value)) {
      return value;
    }
    touch();
    if (!encoders.isEmpty() && Saving.ofThisThread() == null) {
      for (WeakReference<Encoder> reference : encoders) {
        Encoder encoder = reference.get();
        if (encoder == null) {
          renewEncoders(Collections.emptyList());
        } else {
          encoder.encodeEarly(key, value);
        }
      }
    }
    return value;
  }

  private void renewEncoders(List<WeakReference<Encoder>> added) {
    synchronized (tree) {
      List<WeakReference<Encoder>> all = new ArrayList<>(encoders);
      all.removeIf(reference -> reference.get() == null);
      all.addAll(added);
      encoders = all;
    }
  }

  /** Makes the records of one image. */
  private final class Encoder {
    final Tree<K, V> frozen;
    private final Saving saving;
    private final BiFunction<? super K, ? super V, byte[]> encode;
    private final Map<K, byte[]> early = new ConcurrentSkipListMap<>(order);

    Encoder(Saving saving, Tree<K, V> frozen, BiFunction<? super K, ? super V, byte[]> encode) {
      this.saving = saving;
      this.frozen = frozen;
      this.encode = encode;
    }

    void encodeEarly(K key, V value) {
      if (frozen.get(key) == value && !early.containsKey(key)) {
        // The image has the key that is in the map, which may only compare equal to this one.
        saving.help(() -> frozen.walk(key, this::keep).iterator().next());
      }
    }

    byte[] recordOf(K key, V value) {
      return saving.alone(
          () -> {
            byte[] record = early.get(key);
            return record != null ? record : encode.apply(key, value).clone();
          });
    }

    private byte[] keep(K key, V value) {
      return early.putIfAbsent(key, encode.apply(key, value).clone());
    }
  }
}
