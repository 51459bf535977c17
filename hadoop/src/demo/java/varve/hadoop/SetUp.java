package varve.hadoop;

import java.util.Locale;
import org.apache.hadoop.conf.Configuration;

/** The set-ups of docs/operating/hadoop.md, each with the headings of its keys. */
enum SetUp {
  THREE("three embedded nodes", "Three ResourceManagers", "Embedded nodes"),
  PAIR(
      "two embedded nodes and an arbiter",
      "Two ResourceManagers and an arbiter",
      "Embedded nodes",
      "ZooKeeper"),
  ZK("a journal in ZooKeeper", "The journal in ZooKeeper", "ZooKeeper");

  final String description;
  private final String[] headings;

  SetUp(String description, String... headings) {
    this.description = description;
    this.headings = headings;
  }

  static SetUp named(String name) {
    return valueOf(name.toUpperCase(Locale.ROOT));
  }

  /** As the guide has them. */
  Configuration keys() {
    Configuration keys = Guide.keys("Keys for all set-ups");
    Guide.keys(headings).forEach(entry -> keys.set(entry.getKey(), entry.getValue()));
    return keys;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
