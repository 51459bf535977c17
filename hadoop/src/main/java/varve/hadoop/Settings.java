package varve.hadoop;

import java.io.File;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.conf.HAUtil;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.exceptions.YarnRuntimeException;
import varve.internal.FieldWriter;

/** The store's keys in yarn-site.xml. docs/operating/hadoop.md explains them. */
final class Settings {
  static final String PREFIX = "yarn.resourcemanager.varve.";

  /** A transaction may have 64 MiB. So every later update of an accepted application fits. */
  private static final long APPLICATION_BYTES_MAX = 16 << 20;

  final Configuration conf;
  final String rmId;
  private final Map<String, String> fixed = new HashMap<>();
  private boolean isMove;

  Settings(Configuration conf) {
    this.conf = conf;
    rmId = conf.getTrimmed(YarnConfiguration.RM_HA_ID, "");
  }

  /**
   * A command may run beside a ResourceManager. It must not use that one's node, name or images.
   */
  static Settings ofCommand(Configuration conf, Path scratch) {
    Settings settings = new Settings(ofThisMachine(conf));
    settings.fixed.put("name", scratch.getFileName().toString());
    settings.fixed.put("elector", "yarn");
    settings.fixed.put("node.listen", "");
    settings.fixed.put("backup", "");
    if (!settings.isLocal()) {
      settings.fixed.put("image-directory", scratch.toString());
    }
    return settings;
  }

  /** All moves have one name, because `varve ha status` remembers each name for a day. */
  static Settings ofMove(Configuration conf, Path scratch) {
    Settings settings = ofCommand(conf, scratch);
    settings.fixed.put("name", "varve-move");
    settings.isMove = true;
    return settings;
  }

  /** The same, but it makes no journal. */
  static Settings ofLook(Configuration conf, Path scratch) {
    Settings settings = ofMove(conf, scratch);
    settings.fixed.put("create-if-missing", "false");
    return settings;
  }

  /**
   * Finds this machine's id among the ResourceManagers, as a ResourceManager does at its start.
   * YARN's own commands for the store do not. On another machine only the keys without an id count.
   */
  static Configuration ofThisMachine(Configuration site) {
    if (!HAUtil.isHAEnabled(site) || site.get(YarnConfiguration.RM_HA_ID) != null) {
      return site;
    }
    Configuration conf = new Configuration(site);
    try {
      HAUtil.verifyAndSetConfiguration(conf);
      return conf;
    } catch (YarnRuntimeException | IllegalArgumentException e) {
      Journal.LOG.warn(
          "Keys that end with the id of a ResourceManager are ignored: {}", e.getMessage());
      return site;
    }
  }

  String journal() {
    return required("journal");
  }

  boolean hasJournal() {
    return !text("journal", "").isEmpty();
  }

  String arbiter() {
    return text("arbiter", "");
  }

  String backup() {
    return text("backup", "");
  }

  boolean isQuorum() {
    return journal().startsWith("quorum:");
  }

  boolean isLocal() {
    return journal().startsWith("file:");
  }

  boolean hasNode() {
    return !text("node.listen", "").isEmpty();
  }

  boolean electsByLease() {
    return choice("elector", "yarn", "lease").equals("lease");
  }

  /** Whether an open may make the journal. A move is an operator's order, and a start is none. */
  boolean creates() {
    return choice("create-if-missing", "" + isMove, "" + !isMove).equals("true");
  }

  /** Whether these are the settings of ofLook(), whose caller expects a missing journal. */
  boolean onlyLooks() {
    return fixed.containsKey("create-if-missing");
  }

  /** Whether the image directory shows that this machine has opened a journal before. */
  boolean hasUsedAJournal() {
    String[] names = new File(text("image-directory", "")).list();
    return names != null
        && Arrays.stream(names).anyMatch(name -> name.matches("members|used_journal|fsimage_.*"));
  }

  /** Only the first ResourceManager formats, because two at once would make different journals. */
  boolean formats() {
    String[] ids = conf.getTrimmedStrings(YarnConfiguration.RM_HA_IDS);
    boolean isCommand = !fixed.isEmpty();
    return isQuorum()
        && creates()
        && !hasUsedAJournal()
        && (isCommand || !HAUtil.isHAEnabled(conf) || ids[0].equals(rmId));
  }

  long timeoutMs() {
    return number("timeout-ms", 60_000, 100, 3_600_000);
  }

  long takeOverMaxMs() {
    return number("take-over-max-ms", 120_000, 100, Integer.MAX_VALUE);
  }

  boolean endsWaitEarly() {
    return choice("scheduling-wait.end-early", "true", "false").equals("true");
  }

  int capacityPercent() {
    return (int) number("scheduling-wait.capacity-percent", 100, 1, 100);
  }

  long applicationBytesMax() {
    return number("application-bytes-max", APPLICATION_BYTES_MAX, 1, APPLICATION_BYTES_MAX);
  }

  Path nativeDirectory() {
    String property =
        System.getProperty(PREFIX + "native-directory", System.getProperty("java.io.tmpdir"));
    return Paths.get(text("native-directory", property));
  }

  /**
   * Encodes the settings for hadoop/native/yarn_settings.cc. The native library finds each key in
   * its table of options, and checks the value.
   */
  byte[] toBytes() {
    if (electsByLease()) {
      checkLease();
    }
    Map<String, String> keys = new HashMap<>();
    for (Map.Entry<String, String> entry : conf) {
      if (entry.getKey().startsWith(PREFIX)) {
        String key = entry.getKey().substring(PREFIX.length());
        keys.put(key, text(key, ""));
        if (key.endsWith("." + rmId)) {
          String withoutId = key.substring(0, key.length() - rmId.length() - 1);
          keys.put(withoutId, text(withoutId, ""));
        }
      }
    }
    keys.putAll(fixed);
    keys.put("journal", journal());
    keys.put(
        "image-directory", isLocal() ? text("image-directory", "") : required("image-directory"));
    keys.put("node.directory", hasNode() ? required("node.directory") : "");
    keys.put("name", text("name", rmId));
    keys.put("checkpoint-transactions", text("checkpoint-transactions", "100000"));
    keys.put("create-if-missing", Boolean.toString(creates()));

    FieldWriter out = new FieldWriter();
    out.text(ofThisRm(YarnConfiguration.RM_ADDRESS, "")).flag(electsByLease());
    out.number(number("jvm-pause-max-ms", 10_000, 500, Integer.MAX_VALUE));
    keys.forEach((key, value) -> out.text(key).text(value));
    return out.toBytes();
  }

  /** The variables from which the tool `varve` takes the journal and the certificates. */
  Map<String, String> toEnvironment() {
    Map<String, String> variables = new HashMap<>();
    variables.put("VARVE_PROFILE", "");
    variables.put("VARVE_JOURNAL", text("journal", ""));
    variables.put("VARVE_TLS_CERTIFICATE", text("tls.certificate", ""));
    variables.put("VARVE_TLS_KEY", text("tls.key", ""));
    variables.put("VARVE_TLS_AUTHORITIES", text("tls.authorities", ""));
    return variables;
  }

  @SuppressWarnings("deprecation") // YARN has no other way to switch its own elector off.
  private void checkLease() {
    if (!isQuorum() && !journal().startsWith("zk:") && !journal().startsWith("hdfs:")) {
      throw wrong("elector", "is lease, which needs a quorum://, zk:// or hdfs:// journal");
    }
    if (!HAUtil.isHAEnabled(conf)
        || !HAUtil.isAutomaticFailoverEnabled(conf)
        || HAUtil.isAutomaticFailoverEmbedded(conf)) {
      throw wrong(
          "elector",
          String.format(
              "is lease, which needs %s=true, %s=true and %s=false",
              YarnConfiguration.RM_HA_ENABLED,
              YarnConfiguration.AUTO_FAILOVER_ENABLED,
              YarnConfiguration.AUTO_FAILOVER_EMBEDDED));
    }
  }

  private String ofThisRm(String key, String fallback) {
    return conf.getTrimmed(key + "." + rmId, conf.getTrimmed(key, fallback));
  }

  private String text(String key, String fallback) {
    return fixed.getOrDefault(key, ofThisRm(PREFIX + key, fallback));
  }

  private String required(String key) {
    String value = text(key, "");
    if (value.isEmpty()) {
      throw wrong(key, "is not set");
    }
    return value;
  }

  private String choice(String key, String fallback, String other) {
    String value = text(key, fallback);
    if (!value.equals(fallback) && !value.equals(other)) {
      throw wrong(key, "is '" + value + "'; it must be " + fallback + " or " + other);
    }
    return value;
  }

  private long number(String key, long fallback, long min, long max) {
    String value = text(key, Long.toString(fallback));
    long number = value.matches("[0-9]{1,18}") ? Long.parseLong(value) : -1;
    if (number < min || number > max) {
      throw wrong(key, "is '" + value + "'; it must be a number from " + min + " to " + max);
    }
    return number;
  }

  private static IllegalArgumentException wrong(String key, String problem) {
    return new IllegalArgumentException(PREFIX + key + " " + problem);
  }
}
