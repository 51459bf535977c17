package varve;

import java.util.List;
import java.util.Objects;
import varve.internal.FieldWriter;

/** The kinds of a question in library/wire/state_wire.h, in their order there. */
enum StateQuestion {
  MAPS,
  RECORD,
  PAGE,
  CHANGES;

  private static final int VERSION = 1;

  /** The key may be null. */
  byte[] encode(RecordForm form, List<String> maps, String key, String token, int limit) {
    FieldWriter out = new FieldWriter();
    out.number(VERSION).number(ordinal()).number(form.ordinal()).flag(true).list(maps, out::text);
    out.flag(key != null).text(Objects.requireNonNullElse(key, ""));
    return out.text(token).number(limit).number(0).toBytes();
  }
}
