package varve.hadoop;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.util.StringUtils;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/** The keys of the capacity scheduler, wherever they were stored. */
final class Queues {
  private static final String PREFIX = "yarn.scheduler.capacity.";

  private final Map<String, String> keys = new TreeMap<>();

  /** XML keeps no empty value. */
  Queues(Configuration conf) {
    conf.forEach(key -> keys.put(key.getKey(), key.getValue()));
    keys.values().removeIf(String::isEmpty);
  }

  /** Those of capacity-scheduler.xml on the class path. */
  static Queues ofFile() {
    Configuration conf = new Configuration(false);
    conf.addResource(YarnConfiguration.CS_CONFIGURATION_FILE);
    return new Queues(conf);
  }

  /** The journal's document is a file of the scheduler's store "fs". */
  static Queues ofDocument(byte[] xml) {
    Configuration conf = new Configuration(false);
    conf.addResource(new ByteArrayInputStream(xml));
    return new Queues(conf);
  }

  byte[] toDocument() throws IOException {
    ByteArrayOutputStream xml = new ByteArrayOutputStream();
    toConfiguration().writeXml(xml);
    return xml.toByteArray();
  }

  Configuration toConfiguration() {
    Configuration conf = new Configuration(false);
    keys.forEach(conf::set);
    return conf;
  }

  boolean hasKeysOf(Queues other) {
    return keys.equals(other.keys);
  }

  /** The full names of all queues below the root. The scheduler reads `site` too. */
  Set<String> paths(Configuration site) {
    Set<String> paths = new TreeSet<>();
    addChildren("root", site, paths);
    return paths;
  }

  /**
   * False when the queue may be there: also when a parent makes it, or no queue is known. YARN
   * recovers no application in a queue that has become a parent.
   */
  boolean lacks(String name, Configuration site) {
    Set<String> paths = paths(site);
    if (paths.isEmpty()) {
      return false;
    }
    paths.add("root");
    for (String path : paths) {
      boolean mayBeBelow =
          !name.startsWith("root.") || name.startsWith(path + "."); // YARN may store a short name
      boolean isNamed = path.equals(name) || path.endsWith("." + name);
      if (isNamed ? isLeaf(path, site) : mayBeBelow && makes(path, site)) {
        return false;
      }
    }
    return true;
  }

  private boolean isLeaf(String path, Configuration site) {
    return get(path + ".queues", site).isEmpty() && !makes(path, site);
  }

  private boolean makes(String path, Configuration site) {
    return Boolean.parseBoolean(get(path + ".auto-create-child-queue.enabled", site))
        || Boolean.parseBoolean(get(path + ".auto-queue-creation-v2.enabled", site));
  }

  private void addChildren(String parent, Configuration site, Set<String> paths) {
    for (String name : StringUtils.getTrimmedStringCollection(get(parent + ".queues", site))) {
      paths.add(parent + "." + name);
      addChildren(parent + "." + name, site, paths);
    }
  }

  private String get(String key, Configuration site) {
    return keys.getOrDefault(PREFIX + key, site.get(PREFIX + key, "")).trim();
  }
}
