package varve;

import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.BiFunction;

/**
 * A loop over a range of a live map or index. It visits the entries that the range had when the
 * loop began, once each and in that order. It leaves out an entry that is removed or has left the
 * range, and gives the present key and value of the others.
 *
 * <p>The program may change the map between any two calls, so hasNext() passes no entry.
 */
final class Loop<V, T> implements Iterator<T> {
  private final StoredMap<V> map;
  private final int tree;
  private final KeyRange range;
  private final BiFunction<byte[], byte[], T> make;
  private final Tree<byte[], byte[]> began;
  private final long changesThen;
  private final Iterator<StoredMap.Entry> later; // of `began`
  private StoredMap.Entry upcoming; // of `began`; null: the end
  private StoredMap.Entry last; // of `began`: next() has given its present form

  Loop(StoredMap<V> map, int tree, KeyRange range, BiFunction<byte[], byte[], T> make) {
    this.map = map;
    this.tree = tree;
    this.range = range;
    this.make = make;
    checkThread();
    began = map.tree(tree).freeze();
    changesThen = map.changes();
    later = began.iterate(range, StoredMap.Entry::new);
    advance();
  }

  @Override
  public boolean hasNext() {
    checkThread();
    if (upcoming == null || present(upcoming) != null) {
      return upcoming != null;
    }
    KeyRange rest = range.from(upcoming.key(), false);
    for (StoredMap.Entry old : began.walkRange(rest, StoredMap.Entry::new)) {
      if (present(old) != null) {
        return true;
      }
    }
    return false;
  }

  @Override
  public T next() {
    checkThread();
    for (; upcoming != null; advance()) {
      StoredMap.Entry now = present(upcoming);
      if (now != null) {
        last = upcoming;
        advance();
        return make.apply(now.key(), now.value());
      }
    }
    throw new NoSuchElementException(
        "the loop over \"" + map.name + "\" is at its end, or its other entries are removed");
  }

  /** The entry may have moved within the index since next(). */
  @Override
  public void remove() {
    map.checkMayChange();
    if (last == null) {
      throw new IllegalStateException("remove() needs a call of next() before it");
    }
    if (present(last) != null) {
      map.replace(StoredMap.keyInMap(tree, last.key()), null);
    }
    last = null;
  }

  private void advance() {
    upcoming = later.hasNext() ? later.next() : null;
  }

  /** Null: the entry is removed, or has left the range. */
  private StoredMap.Entry present(StoredMap.Entry old) {
    StoredMap.Entry now = map.present(tree, old, changesThen);
    return now == old || now != null && range.contains(now.key()) ? now : null;
  }

  private void checkThread() {
    if (map.visible() != map) {
      throw new IllegalStateException(
          "a query uses a loop that apply() has begun over the map \"" + map.name + "\"");
    }
  }
}
