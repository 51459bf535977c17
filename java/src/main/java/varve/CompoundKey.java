package varve;

import java.util.Arrays;
import java.util.Objects;

/**
 * A key of two parts, in the order of its first part, and then of its second. Either part may be a
 * compound key too. {@link StateRange#startingWith} finds the keys that share their first part.
 *
 * @param <A> the first part
 * @param <B> the second part
 */
public final class CompoundKey<A, B> {
  // The first part ends with the bytes 0 and END. A byte 0 within that part is followed by ZERO.
  private static final byte END = 1;
  private static final byte ZERO = -1;

  private final A first;
  private final B second;

  private CompoundKey(A first, B second) {
    this.first = Objects.requireNonNull(first, "first");
    this.second = Objects.requireNonNull(second, "second");
  }

  /** Neither part may be null. */
  public static <A, B> CompoundKey<A, B> of(A first, B second) {
    return new CompoundKey<>(first, second);
  }

  /** The codec of the keys whose parts have these codecs. */
  public static <A, B> Codec<CompoundKey<A, B>> codec(Codec<A> first, Codec<B> second) {
    return new Parts<>(Objects.requireNonNull(first), Objects.requireNonNull(second));
  }

  /** Returns the first part. */
  public A first() {
    return first;
  }

  /** Returns the second part. */
  public B second() {
    return second;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CompoundKey
        && Objects.deepEquals(first, ((CompoundKey<?, ?>) other).first)
        && Objects.deepEquals(second, ((CompoundKey<?, ?>) other).second);
  }

  @Override
  public int hashCode() {
    return Arrays.deepHashCode(new Object[] {first, second});
  }

  @Override
  public String toString() {
    return first + "/" + second;
  }

  static byte[] join(byte[] first, byte[] second) {
    int zeros = 0;
    for (byte one : first) {
      zeros += one == 0 ? 1 : 0;
    }
    byte[] joined = new byte[first.length + zeros + 2 + second.length];
    int at = 0;
    for (byte one : first) {
      joined[at++] = one;
      if (one == 0) {
        joined[at++] = ZERO;
      }
    }
    joined[at + 1] = END;
    System.arraycopy(second, 0, joined, at + 2, second.length);
    return joined;
  }

  static byte[] secondOf(byte[] joined) {
    return Arrays.copyOfRange(joined, endOfFirst(joined) + 2, joined.length);
  }

  private static byte[] firstOf(byte[] joined) {
    int end = endOfFirst(joined);
    byte[] first = new byte[end];
    int size = 0;
    for (int at = 0; at < end; at += joined[at] == 0 ? 2 : 1) {
      first[size++] = joined[at];
    }
    return Arrays.copyOf(first, size);
  }

  private static int endOfFirst(byte[] joined) {
    for (int at = 0; at + 1 < joined.length; at++) {
      if (joined[at] == 0 && joined[at + 1] == END) {
        return at;
      } else if (joined[at] == 0 && joined[at + 1] != ZERO) {
        break;
      }
    }
    throw new IllegalArgumentException("the bytes are not those of a compound key");
  }

  static final class Parts<A, B> implements Codec<CompoundKey<A, B>> {
    final Codec<A> first;
    final Codec<B> second;

    Parts(Codec<A> first, Codec<B> second) {
      this.first = first;
      this.second = second;
    }

    @Override
    public byte[] encode(CompoundKey<A, B> key) throws Exception {
      // Both codecs may return the same buffer.
      return join(first.encode(key.first).clone(), second.encode(key.second));
    }

    @Override
    public CompoundKey<A, B> decode(byte[] bytes) throws Exception {
      return of(first.decode(firstOf(bytes)), second.decode(secondOf(bytes)));
    }
  }
}
