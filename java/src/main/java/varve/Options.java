package varve;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import varve.internal.FieldWriter;

/** Options by name, as java/native/named_options.cc reads them. Java checks none of them. */
final class Options {
  private enum Type {
    TEXT,
    NUMBER,
    FLAG,
    TIME,
    TEXTS
  }

  private static final Duration FOR_EVER = Duration.ofMillis(Long.MAX_VALUE);

  private final String file;
  private final Map<String, byte[]> values = new LinkedHashMap<>();

  /** The options begin with their defaults. */
  Options() {
    this("");
  }

  Options(Path file) {
    this(file.toAbsolutePath().toString());
  }

  private Options(String file) {
    this.file = file;
  }

  Options text(String name, String value) {
    return set(name, of(Type.TEXT).text(value));
  }

  Options number(String name, long value) {
    return set(name, of(Type.NUMBER).number(value));
  }

  Options flag(String name, boolean value) {
    return set(name, of(Type.FLAG).flag(value));
  }

  Options time(String name, Duration value) {
    return set(name, of(Type.TIME).number(millisOf(value)));
  }

  Options texts(String name, Collection<String> texts) {
    FieldWriter out = of(Type.TEXTS);
    return set(name, out.list(texts, out::text));
  }

  /** Returns a copy in which this option has that value, unless it has one already. */
  Options withDefault(String name, String value) {
    Options copy = new Options(file).text(name, value);
    copy.values.putAll(values);
    return copy;
  }

  byte[] toBytes() {
    FieldWriter out = new FieldWriter().text(file);
    values.forEach((name, value) -> out.text(name).fields(value));
    return out.toBytes();
  }

  static long millisOf(Duration time) {
    return time.compareTo(FOR_EVER) > 0 ? Long.MAX_VALUE : time.toMillis();
  }

  private static FieldWriter of(Type type) {
    return new FieldWriter().number(type.ordinal());
  }

  private Options set(String name, FieldWriter value) {
    values.put(name, value.toBytes());
    return this;
  }
}
