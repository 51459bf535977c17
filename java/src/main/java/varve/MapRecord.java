package varve;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import varve.internal.FieldWriter;

/** One entry of a MapState in an image. docs/internals/formats.md has the layout. */
final class MapRecord {
  private static final int LAYOUT = 1;
  private static final int HEAD_BYTES = 10;

  final String map;
  final byte[] key;
  final byte[] value;

  /** Takes the remaining bytes of the buffer. */
  MapRecord(ByteBuffer in) {
    in.order(LITTLE_ENDIAN);
    check(in.remaining() >= HEAD_BYTES && in.get() == LAYOUT);
    int nameBytes = in.get() & 255;
    int keyBytes = in.getInt();
    int valueBytes = in.getInt();
    check(keyBytes >= 0 && valueBytes >= 0);
    check((long) nameBytes + keyBytes + valueBytes == in.remaining());
    byte[] name = new byte[nameBytes];
    key = new byte[keyBytes];
    value = new byte[valueBytes];
    in.get(name).get(key).get(value);
    map = new String(name, UTF_8);
  }

  static byte[] encode(byte[] map, byte[] key, byte[] value) {
    ByteBuffer out = ByteBuffer.allocate(sizeOf(map, key, value)).order(LITTLE_ENDIAN);
    return put(out, map, key, value).array();
  }

  /** Appends the record as one field, without a copy on the heap. Returns null. */
  static byte[] write(FieldWriter out, byte[] map, byte[] key, byte[] value) {
    int size = sizeOf(map, key, value);
    put(out.number(size).room(size), map, key, value);
    return null;
  }

  private static int sizeOf(byte[] map, byte[] key, byte[] value) {
    return HEAD_BYTES + map.length + key.length + value.length;
  }

  private static ByteBuffer put(ByteBuffer out, byte[] map, byte[] key, byte[] value) {
    out.put((byte) LAYOUT).put((byte) map.length).putInt(key.length).putInt(value.length);
    return out.put(map).put(key).put(value);
  }

  private static void check(boolean isSound) {
    if (!isSound) {
      throw new IllegalArgumentException(
          "the image has a record that is no entry of a MapState of layout 1. A plain StateMachine"
              + " or a newer Varve has written it, so use that program");
    }
  }
}
