package varve.bench;

import java.util.Arrays;
import java.util.Map;
import varve.Codec;
import varve.MapState;
import varve.Reply;

/** The state of both systems: a sorted map of entries. An entry is a key and then its value. */
class Table extends MapState {
  static final int KEY_BYTES = 16;
  static final int VALUE_BYTES = 256;

  /** A transaction that is only a key makes this many entries, so a large state is made soon. */
  static final int RUN = 1000;

  private final Map<byte[], byte[]> entries = map("entries", Codec.BYTES, Codec.BYTES);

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

  @Override
  protected Reply apply(long txid, byte[] transaction) {
    if (transaction.length > KEY_BYTES) {
      put(transaction);
      return Reply.OK;
    }
    long first = 0;
    for (byte digit : transaction) {
      first = first * 16 + Character.digit(digit, 16);
    }
    for (int i = 0; i < RUN; i++) {
      put(entry(first + i));
    }
    return Reply.OK;
  }

  /** Answers with the value, or with no bytes. */
  @Override
  protected Reply query(byte[] key) {
    return Reply.of(0, valueOf(entries.get(key)));
  }

  void put(byte[] entry) {
    entries.put(Arrays.copyOf(entry, KEY_BYTES), entry);
  }
}
