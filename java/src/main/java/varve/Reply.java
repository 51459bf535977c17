package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Objects;

/** The answer of your program to a transaction or a query. Varve does not look into it. */
public final class Reply {
  private static final byte[] NO_DATA = {};

  /** The code 0, without data. */
  public static final Reply OK = new Reply(0, NO_DATA);

  private final long code;
  private final byte[] data;

  private Reply(long code, byte[] data) {
    this.code = code;
    this.data = data;
  }

  /** A reply without data. */
  public static Reply of(long code) {
    return of(code, NO_DATA);
  }

  /** A reply that shares the array. */
  public static Reply of(long code, byte[] data) {
    return data.length == 0 && code == 0 ? OK : new Reply(code, data);
  }

  /** A reply with a text in UTF-8. */
  public static Reply of(long code, String text) {
    return of(code, text.getBytes(UTF_8));
  }

  /** The number that your program has given. */
  public long code() {
    return code;
  }

  /** The array itself, and no copy. */
  public byte[] data() {
    return data;
  }

  /** The data, read as UTF-8. */
  public String text() {
    return new String(data, UTF_8);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Reply
        && code == ((Reply) other).code
        && Arrays.equals(data, ((Reply) other).data);
  }

  @Override
  public int hashCode() {
    return Objects.hash(code, Arrays.hashCode(data));
  }

  @Override
  public String toString() {
    return "code " + code + " with " + data.length + " bytes";
  }
}
