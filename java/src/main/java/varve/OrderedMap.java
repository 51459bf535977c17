package varve;

import static java.util.Spliterator.DISTINCT;
import static java.util.Spliterator.ORDERED;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The views of PersistentMap and StateMap. An iterator or a stream shows the map as it was when
 * that was made, unless it is a Loop. Its changes go to the map as it is.
 */
abstract class OrderedMap<K, V> extends AbstractMap<K, V> {
  /** Returns the entries from `first` on, or all if that is null. */
  abstract <T> Iterable<T> walk(K first, BiFunction<K, V, T> make);

  /** Returns the keys, and hands out no value. */
  abstract Iterable<K> walkKeys();

  /** False: size() must count. A stream of the first entries must not pay for that. */
  boolean knowsSize() {
    return true;
  }

  /** True: walk() and walkKeys() give a Loop. */
  boolean hasLiveLoops() {
    return false;
  }

  /** Returns the entries from this key on. */
  public Iterable<Map.Entry<K, V>> from(K first) {
    Iterable<Map.Entry<K, V>> rest = walk(Objects.requireNonNull(first), SimpleImmutableEntry::new);
    if (!hasLiveLoops()) {
      return rest;
    }
    return new Iterable<>() {
      @Override
      public Iterator<Map.Entry<K, V>> iterator() {
        return rest.iterator();
      }

      @Override
      public Spliterator<Map.Entry<K, V>> spliterator() {
        return split(rest, ORDERED);
      }
    };
  }

  @Override
  public Set<K> keySet() {
    return new Part<K>() {
      @Override
      public Iterator<K> iterator() {
        return new Remover<>(walkKeys(), key -> key, key -> key);
      }

      @Override
      public boolean contains(Object key) {
        return containsKey(key);
      }

      @Override
      public boolean remove(Object key) {
        return OrderedMap.this.remove(key) != null;
      }
    };
  }

  @Override
  public Set<Map.Entry<K, V>> entrySet() {
    return new Part<Map.Entry<K, V>>() {
      @Override
      public Iterator<Map.Entry<K, V>> iterator() {
        return entries(entry -> entry);
      }

      @Override
      public boolean contains(Object other) {
        V value = other instanceof Map.Entry ? get(((Map.Entry<?, ?>) other).getKey()) : null;
        return value != null && value.equals(((Map.Entry<?, ?>) other).getValue());
      }

      @Override
      public boolean remove(Object other) {
        return contains(other) && keySet().remove(((Map.Entry<?, ?>) other).getKey());
      }
    };
  }

  @Override
  public Collection<V> values() {
    return new AbstractCollection<V>() {
      @Override
      public Iterator<V> iterator() {
        return entries(Map.Entry::getValue);
      }

      @Override
      public Spliterator<V> spliterator() {
        return split(this, ORDERED);
      }

      @Override
      public int size() {
        return OrderedMap.this.size();
      }

      @Override
      public boolean isEmpty() {
        return OrderedMap.this.isEmpty();
      }

      @Override
      public void clear() {
        OrderedMap.this.clear();
      }
    };
  }

  private <T> Spliterator<T> split(Iterable<T> items, int traits) {
    if (hasLiveLoops()) {
      return new StepByStep<>(items, traits);
    }
    return knowsSize()
        ? Spliterators.spliterator(items.iterator(), size(), traits)
        : Spliterators.spliteratorUnknownSize(items.iterator(), traits);
  }

  private <T> Iterator<T> entries(Function<Map.Entry<K, V>, T> shown) {
    return new Remover<Map.Entry<K, V>, T>(walk(null, Setter::new), Map.Entry::getKey, shown);
  }

  /**
   * The stream of a Loop. Each step may change what follows. So it promises no size, and never
   * splits: a parallel stream would read ahead, on threads that may not use the map.
   */
  private static final class StepByStep<T> extends Spliterators.AbstractSpliterator<T> {
    private final Iterable<T> items;
    private Iterator<T> begun; // by the stream's terminal operation

    StepByStep(Iterable<T> items, int traits) {
      super(Long.MAX_VALUE, traits);
      this.items = items;
    }

    @Override
    public boolean tryAdvance(Consumer<? super T> action) {
      begun = begun != null ? begun : items.iterator();
      if (!begun.hasNext()) {
        return false;
      }
      action.accept(begun.next());
      return true;
    }

    @Override
    public Spliterator<T> trySplit() {
      return null;
    }
  }

  private abstract class Part<T> extends AbstractSet<T> {
    @Override
    public Spliterator<T> spliterator() {
      return split(this, ORDERED | DISTINCT);
    }

    @Override
    public int size() {
      return OrderedMap.this.size();
    }

    @Override
    public boolean isEmpty() {
      return OrderedMap.this.isEmpty();
    }

    @Override
    public void clear() {
      OrderedMap.this.clear();
    }
  }

  @SuppressWarnings("serial")
  private final class Setter extends SimpleEntry<K, V> {
    Setter(K key, V value) {
      super(key, value);
    }

    @Override
    public V setValue(V value) {
      put(getKey(), value);
      return super.setValue(value);
    }
  }

  private final class Remover<E, T> implements Iterator<T> {
    private final Iterator<E> items;
    private final Function<E, K> keyOf;
    private final Function<E, T> shown;
    private E last;

    Remover(Iterable<E> items, Function<E, K> keyOf, Function<E, T> shown) {
      this.items = items.iterator();
      this.keyOf = keyOf;
      this.shown = shown;
    }

    @Override
    public boolean hasNext() {
      return items.hasNext();
    }

    @Override
    public T next() {
      last = items.next();
      return shown.apply(last);
    }

    @Override
    public void remove() {
      if (last == null) {
        throw new IllegalStateException("remove() needs a call of next() before it");
      }
      if (items instanceof Loop) {
        items.remove();
      } else {
        OrderedMap.this.remove(keyOf.apply(last));
      }
      last = null;
    }
  }
}
