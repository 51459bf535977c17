package varve;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The values of a map that the program has, and may change until the transaction ends. A loop
 * borrows its values in the order of the keys, and such loans need no search.
 */
final class Loans<V> {
  static final class Loan<V> {
    final byte[] key;
    V value; // null: the entry has been replaced or removed
    byte[] stored;
    private List<byte[]> storedBefore; // an older iterator may have these; null: none

    private Loan(byte[] key) {
      this.key = key;
    }

    boolean isOf(byte[] bytes) {
      return bytes == stored || storedBefore != null && storedBefore.contains(bytes);
    }

    /** The map has stored the changed value, and the program still has that value. */
    void follow(byte[] bytes) {
      storedBefore = storedBefore != null ? storedBefore : new ArrayList<>();
      storedBefore.add(stored);
      stored = bytes;
    }
  }

  private List<Loan<V>> ascending = new ArrayList<>();
  private final Map<byte[], Loan<V>> others = new TreeMap<>(ByteKeys::compare); // below the last

  Loan<V> get(byte[] key) {
    Loan<V> loan = find(key);
    return loan == null || loan.value == null ? null : loan;
  }

  void put(byte[] key, V value, byte[] stored) {
    boolean isLast = isAboveAll(key);
    Loan<V> loan = isLast ? null : find(key);
    if (loan == null) {
      loan = new Loan<>(key);
      if (isLast) {
        ascending.add(loan);
      } else {
        others.put(key, loan);
      }
    }
    loan.value = value;
    loan.stored = stored;
    loan.storedBefore = null;
  }

  /** Returns the value that was lent, or null. */
  V remove(byte[] key) {
    Loan<V> loan = get(key);
    if (loan == null) {
      return null;
    }
    V value = loan.value;
    loan.value = null;
    return value;
  }

  void forEach(Consumer<Loan<V>> use) {
    Consumer<Loan<V>> ifLent =
        loan -> {
          if (loan.value != null) {
            use.accept(loan);
          }
        };
    ascending.forEach(ifLent);
    others.values().forEach(ifLent);
  }

  boolean isEmpty() {
    return ascending.isEmpty();
  }

  void clear() {
    if (!isEmpty()) {
      ascending = new ArrayList<>(); // a list would keep the room of the longest loop
      others.clear();
    }
  }

  private boolean isAboveAll(byte[] key) {
    return isEmpty() || ByteKeys.compare(ascending.get(ascending.size() - 1).key, key) < 0;
  }

  private Loan<V> find(byte[] key) {
    if (isAboveAll(key)) {
      return null;
    }
    for (int low = 0, end = ascending.size(); low < end; ) {
      int middle = (low + end) >>> 1;
      int side = ByteKeys.compare(ascending.get(middle).key, key);
      if (side == 0) {
        return ascending.get(middle);
      }
      low = side < 0 ? middle + 1 : low;
      end = side < 0 ? end : middle;
    }
    return others.get(key);
  }
}
