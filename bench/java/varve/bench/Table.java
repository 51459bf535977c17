package varve.bench;

import java.util.Arrays;
import java.util.function.UnaryOperator;
import varve.PersistentMap;

/**
 * The state of both systems: a sorted map of entries. An entry is a key and then its value. Ratis
 * reads it on other threads than the one that changes it, so it has a lock.
 */
final class Table {
  static final int KEY_BYTES = 16;
  static final int VALUE_BYTES = 256;

  /** A transaction that is only a key makes this many entries, so a large state is made soon. */
  static final int RUN = 1000;

  private final PersistentMap<byte[], byte[]> entries = new PersistentMap<>(Arrays::compare);

  static byte[] key(long number) {
    byte[] key = new byte[KEY_BYTES];
    for (int i = 0; i < KEY_BYTES; i++) {
      key[KEY_BYTES - 1 - i] = (byte) Character.forDigit((int) (number >>> 4 * i) & 15, 16);
    }
    return key;
  }

  /** The value repeats the key, so a reader knows what it must get. */
  static byte[] entry(long number) {
    byte[] entry = Arrays.copyOf(key(number), KEY_BYTES + VALUE_BYTES);
    for (int at = KEY_BYTES; at < entry.length; at += KEY_BYTES) {
      System.arraycopy(entry, 0, entry, at, KEY_BYTES);
    }
    return entry;
  }

  static byte[] valueOf(byte[] entry) {
    return entry == null ? new byte[0] : Arrays.copyOfRange(entry, KEY_BYTES, entry.length);
  }

  void apply(byte[] transaction) {
    if (transaction.length > KEY_BYTES) {
      put(transaction);
      return;
    }
    long first = 0;
    for (byte digit : transaction) {
      first = first * 16 + Character.digit(digit, 16);
    }
    for (int i = 0; i < RUN; i++) {
      put(entry(first + i));
    }
  }

  synchronized void put(byte[] entry) {
    entries.put(Arrays.copyOf(entry, KEY_BYTES), entry);
  }

  /** The value, or no bytes. */
  synchronized byte[] get(byte[] key) {
    return valueOf(entries.get(key));
  }

  synchronized void clear() {
    entries.clear();
  }

  /** Answers as {@link #get} does now, whatever changes later. */
  synchronized UnaryOperator<byte[]> view() {
    PersistentMap<byte[], byte[]> frozen = entries.freeze();
    return key -> valueOf(frozen.get(key));
  }

  /** The entries as they are now, in the order of their keys. */
  synchronized Iterable<byte[]> snapshot() {
    return entries.records((key, entry) -> entry);
  }
}
