package varve;

import java.util.Arrays;

/** The byte strings from `low` up to, but without, `high`, in one direction. It never changes. */
final class KeyRange {
  static final byte[] NO_BYTES = {};
  static final KeyRange ALL = new KeyRange(NO_BYTES, null, false);

  final byte[] low;
  final byte[] high; // null: no end
  final boolean descends;

  KeyRange(byte[] low, byte[] high, boolean descends) {
    this.low = low;
    this.high = high;
    this.descends = descends;
  }

  boolean isAll() {
    return low.length == 0 && high == null;
  }

  boolean contains(byte[] key) {
    return ByteKeys.compare(low, key) <= 0 && (high == null || ByteKeys.compare(key, high) < 0);
  }

  /** An exclusive bound of a part may also be one of this range's own exclusive bounds. */
  boolean takesBound(byte[] key, boolean inclusive) {
    return contains(key)
        || !inclusive && (Arrays.equals(key, high) || Arrays.equals(after(key), low));
  }

  KeyRange reversed() {
    return new KeyRange(low, high, !descends);
  }

  /** What is left from that key on, in this range's direction. */
  KeyRange from(byte[] key, boolean inclusive) {
    return descends ? below(inclusive ? after(key) : key) : atLeast(inclusive ? key : after(key));
  }

  KeyRange until(byte[] key, boolean inclusive) {
    return reversed().from(key, inclusive).reversed();
  }

  /** Precondition: the last byte of the prefix is not 0xff. */
  KeyRange startingWith(byte[] prefix) {
    return atLeast(prefix).below(afterAllWith(prefix));
  }

  /** What is left from the keys with that prefix on. It has the precondition of startingWith(). */
  KeyRange fromPrefix(byte[] prefix) {
    return descends ? below(afterAllWith(prefix)) : atLeast(prefix);
  }

  private KeyRange atLeast(byte[] key) {
    return ByteKeys.compare(key, low) > 0 ? new KeyRange(key, high, descends) : this;
  }

  private KeyRange below(byte[] key) {
    boolean isLower = high == null || ByteKeys.compare(key, high) < 0;
    return isLower ? new KeyRange(low, key, descends) : this;
  }

  private static byte[] afterAllWith(byte[] prefix) {
    byte[] end = prefix.clone();
    end[end.length - 1]++;
    return end;
  }

  /** No byte string lies between the key and the result. */
  private static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }
}
