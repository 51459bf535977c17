package varve;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * A sorted map that gives an unchanging copy of itself in constant time. That is what {@link
 * StateMachine#save} and {@link StateMachine#view} need.
 *
 * <p>The copies share keys and values, so never change one that is in the map: put a new one.
 * Neither may be null. One thread at a time may use the map, and any number may read a frozen copy.
 * An iterator shows the map as it was when the iterator was made, and cannot change it.
 *
 * @param <K> the keys
 * @param <V> the values
 */
public final class PersistentMap<K, V> extends AbstractMap<K, V> {
  private static final long FROZEN = -1;

  /** A node of an AVL tree. Only a map of the same generation changes it in place. */
  private static final class Node<K, V> {
    final long generation;
    K key;
    V value;
    Node<K, V> left;
    Node<K, V> right;
    int height = 1;

    Node(long generation, K key, V value) {
      this.generation = generation;
      this.key = key;
      this.value = value;
    }
  }

  private final Comparator<? super K> order;
  private Node<K, V> root;
  private int size;
  private long generation;
  private V replaced; // by the put() or remove() under way

  /** An empty map in the natural order of its keys. */
  @SuppressWarnings("unchecked")
  public PersistentMap() {
    this((Comparator<? super K>) Comparator.naturalOrder());
  }

  /** An empty map in this order. */
  public PersistentMap(Comparator<? super K> order) {
    this.order = Objects.requireNonNull(order);
  }

  /** Returns the map as it is now. The copy refuses every change. */
  public PersistentMap<K, V> freeze() {
    if (generation == FROZEN) {
      return this;
    }
    generation++;
    PersistentMap<K, V> copy = new PersistentMap<>(order);
    copy.root = root;
    copy.size = size;
    copy.generation = FROZEN;
    return copy;
  }

  /** Returns the map as it is now, for {@link StateMachine#save}. Entries are encoded later. */
  public Iterable<byte[]> records(BiFunction<? super K, ? super V, byte[]> encode) {
    PersistentMap<K, V> frozen = freeze();
    return () -> frozen.new Walk<>(null, encode);
  }

  /** Returns the entries from this key on, as they are now. */
  public Iterable<Map.Entry<K, V>> from(K first) {
    Objects.requireNonNull(first);
    PersistentMap<K, V> frozen = freeze();
    return () -> frozen.new Walk<Map.Entry<K, V>>(first, SimpleImmutableEntry::new);
  }

  /** Returns the entry with the lowest key, or null. */
  public Map.Entry<K, V> firstEntry() {
    if (root == null) {
      return null;
    }
    Node<K, V> first = lowest(root);
    return new SimpleImmutableEntry<>(first.key, first.value);
  }

  @Override
  public Set<Map.Entry<K, V>> entrySet() {
    return new AbstractSet<Map.Entry<K, V>>() {
      @Override
      public Iterator<Map.Entry<K, V>> iterator() {
        return freeze().new Walk<Map.Entry<K, V>>(null, SimpleImmutableEntry::new);
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public boolean containsKey(Object key) {
    return get(key) != null;
  }

  @Override
  @SuppressWarnings("unchecked")
  public V get(Object key) {
    Node<K, V> node = root;
    while (node != null) {
      int side = order.compare((K) key, node.key);
      if (side == 0) {
        return node.value;
      }
      node = side < 0 ? node.left : node.right;
    }
    return null;
  }

  @Override
  public V put(K key, V value) {
    beginChange();
    root = insert(root, Objects.requireNonNull(key), Objects.requireNonNull(value));
    size += replaced == null ? 1 : 0;
    return replaced;
  }

  @Override
  @SuppressWarnings("unchecked")
  public V remove(Object key) {
    beginChange();
    root = delete(root, (K) key);
    size -= replaced == null ? 0 : 1;
    return replaced;
  }

  @Override
  public void replaceAll(BiFunction<? super K, ? super V, ? extends V> change) {
    forEach((key, value) -> put(key, change.apply(key, value)));
  }

  @Override
  public void clear() {
    beginChange();
    root = null;
    size = 0;
  }

  private void beginChange() {
    if (generation == FROZEN) {
      throw new UnsupportedOperationException("a frozen map cannot be changed");
    }
    replaced = null;
  }

  private Node<K, V> insert(Node<K, V> node, K key, V value) {
    if (node == null) {
      return new Node<>(generation, key, value);
    }
    int side = order.compare(key, node.key);
    if (side == 0) {
      Node<K, V> own = own(node);
      replaced = own.value;
      own.value = value;
      return own;
    }
    Node<K, V> before = side < 0 ? node.left : node.right;
    int heightBefore = height(before);
    Node<K, V> after = insert(before, key, value);
    return after == before && after.height == heightBefore ? node : withChild(node, side, after);
  }

  private Node<K, V> delete(Node<K, V> node, K key) {
    if (node == null) {
      return null;
    }
    int side = order.compare(key, node.key);
    if (side != 0) {
      Node<K, V> child = delete(side < 0 ? node.left : node.right, key);
      return replaced == null ? node : withChild(node, side, child);
    }
    replaced = node.value;
    if (node.left == null || node.right == null) {
      return node.left == null ? node.right : node.left;
    }
    Node<K, V> next = lowest(node.right);
    Node<K, V> own = own(node);
    own.key = next.key;
    own.value = next.value;
    return withChild(own, 1, withoutLowest(own.right));
  }

  private Node<K, V> withoutLowest(Node<K, V> node) {
    return node.left == null ? node.right : withChild(node, -1, withoutLowest(node.left));
  }

  /** Replaces the child on the left (side below 0) or on the right, and restores the balance. */
  private Node<K, V> withChild(Node<K, V> node, int side, Node<K, V> child) {
    Node<K, V> own = own(node);
    if (side < 0) {
      own.left = child;
    } else {
      own.right = child;
    }
    if (lean(own) > 1) {
      own.left = lean(own.left) < 0 ? rotateLeft(own(own.left)) : own.left;
      return rotateRight(own);
    }
    if (lean(own) < -1) {
      own.right = lean(own.right) > 0 ? rotateRight(own(own.right)) : own.right;
      return rotateLeft(own);
    }
    return measured(own);
  }

  private Node<K, V> rotateRight(Node<K, V> own) {
    Node<K, V> top = own(own.left);
    own.left = top.right;
    top.right = measured(own);
    return measured(top);
  }

  private Node<K, V> rotateLeft(Node<K, V> own) {
    Node<K, V> top = own(own.right);
    own.right = top.left;
    top.left = measured(own);
    return measured(top);
  }

  /** Returns the node, or a copy if a frozen map may share it. */
  private Node<K, V> own(Node<K, V> node) {
    if (node.generation == generation) {
      return node;
    }
    Node<K, V> copy = new Node<>(generation, node.key, node.value);
    copy.left = node.left;
    copy.right = node.right;
    copy.height = node.height;
    return copy;
  }

  private static <K, V> Node<K, V> measured(Node<K, V> node) {
    node.height = 1 + Math.max(height(node.left), height(node.right));
    return node;
  }

  private static <K, V> Node<K, V> lowest(Node<K, V> node) {
    return node.left == null ? node : lowest(node.left);
  }

  private static int lean(Node<?, ?> node) {
    return height(node.left) - height(node.right);
  }

  private static int height(Node<?, ?> node) {
    return node == null ? 0 : node.height;
  }

  private final class Walk<T> implements Iterator<T> {
    private final ArrayDeque<Node<K, V>> path = new ArrayDeque<>();
    private final BiFunction<? super K, ? super V, T> make;

    Walk(K first, BiFunction<? super K, ? super V, T> make) {
      this.make = make;
      descend(root, first);
    }

    private void descend(Node<K, V> top, K first) {
      for (Node<K, V> node = top; node != null; ) {
        if (first != null && order.compare(node.key, first) < 0) {
          node = node.right;
        } else {
          path.push(node);
          node = node.left;
        }
      }
    }

    @Override
    public boolean hasNext() {
      return !path.isEmpty();
    }

    @Override
    public T next() {
      if (path.isEmpty()) {
        throw new NoSuchElementException();
      }
      Node<K, V> node = path.pop();
      descend(node.right, null);
      return make.apply(node.key, node.value);
    }
  }
}
