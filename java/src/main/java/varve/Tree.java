package varve;

import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.BiFunction;

/**
 * A B+ tree that gives a frozen copy of itself in constant time. Only a tree of the same generation
 * changes a node in place, and each freeze begins a new generation.
 *
 * <p>One thread at a time may change it. Any thread may read a frozen copy.
 */
final class Tree<K, V> {
  private static final int SLOTS_MAX = 64;
  private static final int SLOTS_MIN = 16; // but for the root
  private static final int DEPTH_MAX = 10;
  private static final Object[] NOTHING = {};

  /** A leaf has a value for each key. Another node has children, and the lowest key of each. */
  private static final class Node {
    final Object generation;
    final boolean isLeaf;
    final Keys keys;
    final Object[] slots;

    Node(Object generation, boolean isLeaf, Keys keys, Object[] slots) {
      this.generation = generation;
      this.isLeaf = isLeaf;
      this.keys = keys;
      this.slots = slots;
    }

    Node child(int at) {
      return (Node) slots[at];
    }

    /** The index of the child that has the key, or would get it. */
    int childFor(Object key) {
      int at = keys.find(key);
      return at >= 0 ? at : Math.max(~at - 1, 0);
    }
  }

  private final Node empty;
  private volatile Object generation; // null: frozen
  private Node root;
  private int size;
  private Object replaced; // by the change under way

  /** `none` decides the order. */
  Tree(Keys none) {
    root = empty = new Node(null, true, none, NOTHING);
    generation = new Object();
  }

  private Tree(Tree<K, V> live) {
    empty = live.empty;
    root = live.root;
    size = live.size;
  }

  Tree<K, V> freeze() {
    if (isFrozen()) {
      return this;
    }
    generation = new Object();
    return new Tree<>(this);
  }

  boolean isFrozen() {
    return generation == null;
  }

  int size() {
    return size;
  }

  @SuppressWarnings("unchecked")
  V get(K key) {
    Node node = root;
    while (!node.isLeaf) {
      node = node.child(node.childFor(key));
    }
    int at = node.keys.find(key);
    return at < 0 ? null : (V) node.slots[at];
  }

  /** Returns what `make` makes of the entry with the lowest key, or null. */
  <T> T first(BiFunction<? super K, ? super V, T> make) {
    return size == 0 ? null : new Walk<>(null, null, false, make).next();
  }

  /** Returns the entries as they are now, from `first` on, or all if that is null. */
  <T> Iterable<T> walk(K first, BiFunction<? super K, ? super V, T> make) {
    Tree<K, V> frozen = freeze();
    return () -> frozen.new Walk<T>(first, null, false, make);
  }

  /** The same for a range. Precondition: the keys are byte arrays. */
  <T> Iterable<T> walkRange(KeyRange range, BiFunction<? super K, ? super V, T> make) {
    Tree<K, V> frozen = freeze();
    return () -> frozen.iterate(range, make);
  }

  /** Makes no frozen copy, so the tree must not change before the last use of the result. */
  <T> Iterator<T> iterate(KeyRange range, BiFunction<? super K, ? super V, T> make) {
    byte[] low = range.low.length == 0 ? null : range.low;
    return range.descends
        ? new Walk<>(range.high, low, true, make)
        : new Walk<>(low, range.high, false, make);
  }

  /**
   * The value null removes the key. Returns the value before, or null. After a full heap or a full
   * stack the tree is unchanged: no call and no allocation follows a change in place.
   */
  @SuppressWarnings("unchecked")
  V set(K key, V value) {
    replaced = null;
    Node top = set(root, key, value);
    if (top.slots.length > SLOTS_MAX) {
      top = withChildren(new Node(null, false, empty.keys, NOTHING), 0, 0, top);
    }
    root = top.isLeaf || top.slots.length > 1 ? top : top.child(0);
    size += (value == null ? 0 : 1) - (replaced == null ? 0 : 1);
    return (V) replaced;
  }

  void clear() {
    root = empty;
    size = 0;
  }

  /** Returns to the entries of a frozen copy. */
  void restore(Tree<K, V> frozen) {
    root = frozen.root;
    size = frozen.size;
  }

  /** The result may have one slot too many or too few. */
  private Node set(Node node, K key, V value) {
    if (!node.isLeaf) {
      int at = node.childFor(key);
      Node child = set(node.child(at), key, value);
      return child == node.slots[at] ? node : withChild(node, at, child);
    }
    int at = node.keys.find(key);
    if (at < 0) {
      return value == null ? node : spliced(node, ~at, 0, new Object[] {key}, new Object[] {value});
    }
    replaced = node.slots[at];
    return value == null ? spliced(node, at, 1, NOTHING, NOTHING) : withSlot(node, at, value);
  }

  private Node withChild(Node node, int at, Node child) {
    if (child.keys == node.child(at).keys) {
      return withSlot(node, at, child);
    } else if (child.slots.length < SLOTS_MIN) {
      return at == 0
          ? withChildren(node, 0, 2, joined(child, node.child(1)))
          : withChildren(node, at - 1, 2, joined(node.child(at - 1), child));
    } else if (child.slots.length > SLOTS_MAX || child.keys.all[0] != node.keys.all[at]) {
      return withChildren(node, at, 1, child);
    }
    return withSlot(node, at, child);
  }

  /** Puts the child in the place of `count` others. A child that is too large becomes two. */
  private Node withChildren(Node node, int at, int count, Node child) {
    Object[] keys = child.keys.all;
    if (keys.length <= SLOTS_MAX) {
      return spliced(node, at, count, new Object[] {keys[0]}, new Object[] {child});
    }
    int half = keys.length / 2;
    Object[] halves = {part(child, 0, half), part(child, half, keys.length)};
    return spliced(node, at, count, new Object[] {keys[0], keys[half]}, halves);
  }

  private Node withSlot(Node node, int at, Object item) {
    Node own =
        node.generation == generation
            ? node
            : new Node(generation, node.isLeaf, node.keys, node.slots.clone());
    own.slots[at] = item;
    return own;
  }

  private Node spliced(Node node, int at, int count, Object[] keys, Object[] items) {
    Object[] slots = Keys.splice(node.slots, at, count, items);
    return new Node(generation, node.isLeaf, node.keys.spliced(at, count, keys), slots);
  }

  private Node joined(Node left, Node right) {
    return spliced(left, left.slots.length, 0, right.keys.all, right.slots);
  }

  private Node part(Node node, int from, int end) {
    Keys keys = node.keys.of(Arrays.copyOfRange(node.keys.all, from, end));
    return new Node(generation, node.isLeaf, keys, Arrays.copyOfRange(node.slots, from, end));
  }

  private final class Walk<T> implements Iterator<T> {
    private final BiFunction<? super K, ? super V, T> make;
    private final byte[] end;
    private final int step;
    private final Node[] path = new Node[DEPTH_MAX];
    private final int[] next = new int[DEPTH_MAX]; // the first slot of each that is not visited
    private int depth;

    /** The lower one of `start` and `end` belongs to the walk. Null: there is no such bound. */
    Walk(Object start, byte[] end, boolean descends, BiFunction<? super K, ? super V, T> make) {
      this.make = make;
      this.end = end;
      step = descends ? -1 : 1;
      Node node = path[0] = root;
      next[0] = firstSlotOf(node);
      if (start != null) {
        for (; !node.isLeaf; path[++depth] = node) {
          int at = node.childFor(start);
          next[depth] = at + step;
          node = node.child(at);
        }
        int at = node.keys.find(start);
        next[depth] = (at < 0 ? ~at : at) - (descends ? 1 : 0);
      }
    }

    @Override
    public boolean hasNext() {
      while (depth >= 0) {
        Node node = path[depth];
        int at = next[depth];
        if (at < 0 || at == node.slots.length) {
          depth--;
        } else if (node.isLeaf) {
          return end == null || ByteKeys.compare((byte[]) node.keys.all[at], end) < 0 == step > 0;
        } else {
          next[depth] += step;
          path[++depth] = node.child(at);
          next[depth] = firstSlotOf(path[depth]);
        }
      }
      return false;
    }

    @Override
    @SuppressWarnings("unchecked")
    public T next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      int at = next[depth];
      next[depth] += step;
      return make.apply((K) path[depth].keys.all[at], (V) path[depth].slots[at]);
    }

    private int firstSlotOf(Node node) {
      return step > 0 ? 0 : node.slots.length - 1;
    }
  }
}
