package varve;

import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import varve.internal.FieldWriter;

/**
 * The keys that one transaction has changed, each with its value from before that transaction. They
 * give the changes for library/records/change_notes.h.
 */
final class ChangedKeys {
  private record Key(StoredMap<?> map, byte[] bytes) {}

  private static final Comparator<Key> ORDER =
      Comparator.comparing((Key key) -> key.map.name).thenComparing(Key::bytes, ByteKeys::compare);

  private final Map<Key, byte[]> before = new TreeMap<>(ORDER); // null: the map lacked the key
  private long freeBytes;

  ChangedKeys(long bytesMax) {
    freeBytes = bytesMax;
  }

  /** The first value of a key counts. False: the changes would be too large. */
  boolean add(StoredMap<?> map, byte[] key, byte[] value) {
    Key changed = new Key(map, key);
    if (!before.containsKey(changed)) {
      before.put(changed, value);
      freeBytes -= 2 * Long.BYTES + key.length;
    }
    return freeBytes >= 0;
  }

  /** Returns the fields of the changes, or null if those are too large. */
  byte[] encode(FieldWriter out) {
    for (Map.Entry<Key, byte[]> change : before.entrySet()) {
      Key key = change.getKey();
      byte[] now = key.map.tree(StoredMap.PRIMARY).get(key.bytes);
      byte[] shown = now != null ? now : change.getValue();
      if (shown == null) {
        continue; // the transaction has put the key, and has erased it again
      }
      freeBytes -= shown.length;
      if (freeBytes < 0) {
        return null;
      }
      out.number(key.map.place).flag(now == null).bytes(key.bytes).bytes(shown);
    }
    return out.toBytes();
  }
}
