package varve.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Reads the encoding of base/fields.h. */
public class FieldReader {
  private static final byte[] NO_BYTES = {};

  private final ByteBuffer buffer;

  public FieldReader(byte[] bytes) {
    buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  public boolean hasMore() {
    return buffer.hasRemaining();
  }

  public long number() {
    return buffer.getLong();
  }

  public int integer() {
    return (int) number();
  }

  public boolean flag() {
    return number() != 0;
  }

  public byte[] bytes() {
    int size = integer();
    byte[] bytes = size == 0 ? NO_BYTES : new byte[size];
    buffer.get(bytes);
    return bytes;
  }

  public String text() {
    return new String(bytes(), UTF_8);
  }

  public String[] texts() {
    String[] texts = new String[integer()];
    for (int i = 0; i < texts.length; i++) {
      texts[i] = text();
    }
    return texts;
  }
}
