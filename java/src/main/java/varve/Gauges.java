package varve;

import varve.internal.FieldWriter;

/** Collects a program's own lines for /metrics: see {@link MapState#gauges}. */
public final class Gauges {
  final FieldWriter fields = new FieldWriter();

  Gauges() {}

  /**
   * Adds one line, as in {@code add("queued_jobs", 7, "user", "ann")}.
   *
   * @param labels a name and any text for each label
   */
  public void add(String name, double value, String... labels) {
    if (labels.length % 2 != 0) {
      throw new IllegalArgumentException("each label of " + name + " needs a name and a value");
    }
    fields.text(name).number(Double.doubleToLongBits(value)).number(labels.length);
    for (String label : labels) {
      fields.text(label);
    }
  }
}
