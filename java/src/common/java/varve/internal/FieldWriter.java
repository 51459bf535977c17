package varve.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;

/** Writes the encoding of base/fields.h. */
public final class FieldWriter {
  private ByteBuffer buffer = allocate(1024);

  public FieldWriter number(long value) {
    room(Long.BYTES).putLong(value);
    return this;
  }

  public FieldWriter flag(boolean value) {
    return number(value ? 1 : 0);
  }

  public FieldWriter bytes(byte[] value) {
    number(value.length).room(value.length).put(value);
    return this;
  }

  public FieldWriter text(String value) {
    return bytes(value.getBytes(UTF_8));
  }

  public <T> FieldWriter list(Collection<T> values, Consumer<T> write) {
    number(values.size());
    values.forEach(write);
    return this;
  }

  /** Appends the result of another writer. */
  public FieldWriter fields(byte[] encoded) {
    room(encoded.length).put(encoded);
    return this;
  }

  public int size() {
    return buffer.position();
  }

  public void clear() {
    buffer.clear();
  }

  public byte[] toBytes() {
    return Arrays.copyOf(buffer.array(), buffer.position());
  }

  /** The writer's own array, of which size() bytes count. The next write changes it. */
  public byte[] array() {
    return buffer.array();
  }

  /** The caller puts that many bytes into the result. */
  public ByteBuffer room(int bytes) {
    if (buffer.remaining() < bytes) {
      buffer = allocate(2 * buffer.position() + bytes).put(buffer.array(), 0, buffer.position());
    }
    return buffer;
  }

  private static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
