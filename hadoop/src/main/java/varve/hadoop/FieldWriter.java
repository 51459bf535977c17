package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;

/** Writes the encoding of hadoop/native/fields.h. */
final class FieldWriter {
  private ByteBuffer buffer = allocate(1024);

  FieldWriter number(long value) {
    room(Long.BYTES).putLong(value);
    return this;
  }

  FieldWriter flag(boolean value) {
    return number(value ? 1 : 0);
  }

  FieldWriter bytes(byte[] value) {
    number(value.length).room(value.length).put(value);
    return this;
  }

  FieldWriter text(String value) {
    return bytes(value.getBytes(UTF_8));
  }

  <T> FieldWriter list(Collection<T> values, Consumer<T> write) {
    number(values.size());
    values.forEach(write);
    return this;
  }

  byte[] toBytes() {
    return Arrays.copyOf(buffer.array(), buffer.position());
  }

  private ByteBuffer room(int bytes) {
    if (buffer.remaining() < bytes) {
      buffer = allocate(2 * buffer.position() + bytes).put(buffer.array(), 0, buffer.position());
    }
    return buffer;
  }

  private static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
