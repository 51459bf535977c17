package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.util.VersionInfo;
import org.apache.hadoop.util.VersionUtil;
import org.apache.hadoop.util.ZKUtil.ZKAuthInfo;
import org.apache.hadoop.util.curator.ZKCuratorManager;
import org.apache.hadoop.yarn.conf.HAUtil;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;

/**
 * Finds the settings that can never work, from the keys and from this machine alone. The native
 * library refuses others, such as a malformed address. This class must load on any Hadoop.
 */
final class SetUpCheck {
  private static final String OLDEST_HADOOP = "3.3.6";
  private static final String FIRST_UNTRIED_HADOOP = "3.6.0";
  private static final List<String> TRIED_JAVAS = Arrays.asList("1.8", "11", "17");
  private static final int LOGIN_FILE_BYTES_MAX = 64 << 10;
  private static final String AUTH = CommonConfigurationKeys.ZK_AUTH;
  private static final String ACL_KEY = CommonConfigurationKeys.ZK_ACL;
  private static final int ASKING_MS = 5000;

  final List<String> faults = new ArrayList<>();
  final List<String> warnings = new ArrayList<>();
  private final Settings settings;
  private final Configuration conf;

  SetUpCheck(Settings settings) {
    this(settings, VersionInfo.getVersion(), System.getProperty("java.specification.version"));
  }

  SetUpCheck(Settings settings, String hadoop, String java) {
    this.settings = settings;
    conf = settings.conf;
    checkVersions(hadoop, java);
    checkJournal();
    checkPlace(Settings.PREFIX + "arbiter", settings.arbiter());
    checkBackup();
    if (hasPasswordInKeys(conf)) {
      warnings.add(
          AUTH
              + " has the password itself. Each job and each daemon that reads this file shows"
              + " it. Put it into a file that only the ResourceManagers can read, and set the key"
              + " to @FILE");
    }
  }

  /** Hadoop hides these keys on the page /conf: from 3.4 on always, and before only in JSON. */
  static void hidePassword(Configuration conf) {
    String key = CommonConfigurationKeys.HADOOP_SECURITY_SENSITIVE_CONFIG_KEYS;
    String usual = CommonConfigurationKeys.HADOOP_SECURITY_SENSITIVE_CONFIG_KEYS_DEFAULT;
    if (hasPasswordInKeys(conf)) {
      conf.set(key, conf.get(key, usual) + ",zk[.-]auth$");
    }
  }

  /** A fault stops a first start. A cluster that has run before goes on, and is told. */
  void enforce() throws IOException {
    warnings.forEach(Journal.LOG::warn);
    if (!faults.isEmpty() && !hasRunBefore()) {
      throw refusal();
    }
    faults.forEach(fault -> Journal.LOG.error("The store is not healthy: {}", fault));
  }

  IOException refusal() {
    return new IOException("this set-up cannot work: " + String.join(". Also, ", faults));
  }

  private static boolean hasPasswordInKeys(Configuration conf) {
    return Arrays.asList(AUTH, YarnConfiguration.RM_ZK_AUTH).stream()
        .anyMatch(key -> conf.getTrimmed(key, "").contains("digest:"));
  }

  /** A new machine of an old cluster has no sign on its disk. */
  private boolean hasRunBefore() {
    if (settings.hasUsedAJournal()) {
      return true;
    }
    Configuration brief = new Configuration(conf);
    brief.setInt(Settings.PREFIX + "timeout-ms." + settings.rmId, ASKING_MS);
    try (CommandJournal look = CommandJournal.ofExisting(brief)) {
      return look != null && look.journal.version() != null;
    } catch (IOException | LinkageError e) {
      Journal.LOG.info("The journal does not show an earlier start: {}", e.toString());
      return false;
    }
  }

  private void checkVersions(String hadoop, String java) {
    Matcher release = Pattern.compile("\\d+\\.\\d+\\.\\d+").matcher(hadoop);
    boolean isKnown = release.lookingAt();
    if (isKnown && VersionUtil.compareVersions(release.group(), OLDEST_HADOOP) < 0) {
      faults.add("this is Hadoop " + hadoop + ", and the jar needs " + OLDEST_HADOOP + " or newer");
    } else if (!isKnown
        || VersionUtil.compareVersions(release.group(), FIRST_UNTRIED_HADOOP) >= 0) {
      warnings.add("Varve's jar has never run on Hadoop " + hadoop);
    }
    if (!TRIED_JAVAS.contains(java)) {
      warnings.add("Varve's jar has never run on Java " + java + ", but on 8, 11 and 17");
    }
  }

  private void checkJournal() {
    String key = Settings.PREFIX + "journal";
    String address = settings.journal();
    // An archive with options of its own takes the rest of the address.
    Matcher archive = Pattern.compile("[?&]archive=([^?&]*(\\?.*)?)").matcher(address);
    if (archive.find()) {
      checkPlace("the archive of " + key, archive.group(1));
      address = address.substring(0, archive.start() + 1) + address.substring(archive.end());
    }
    checkPlace(key, address);
    if (settings.isQuorum()
        && HAUtil.isHAEnabled(conf)
        && address.split(",").length == 2
        && settings.arbiter().isEmpty()) {
      warnings.add(key + " names two nodes. Without an arbiter both stop when either one fails");
    }
  }

  private void checkBackup() {
    String key = Settings.PREFIX + "backup";
    String place = settings.backup().replaceFirst("^file://", "");
    if (place.isEmpty() || place.matches("(zk|hdfs|s3|store)://.*")) {
      checkPlace(key, place);
      return;
    }
    File directory = new File(place).getAbsoluteFile();
    File nearest = directory.exists() ? directory : directory.getParentFile();
    if (!nearest.isDirectory() || !nearest.canWrite()) {
      faults.add(key + " needs " + nearest + " as a directory that this user may write to");
    }
  }

  private void checkPlace(String name, String address) {
    List<String> parts = Arrays.asList(address.split("[?&]"));
    if (address.matches("(s3|store)://.*")) {
      faults.add(name + " is in a store that the jar lacks: it has only zk:// and hdfs://");
    } else if (address.startsWith("zk://") && parts.contains("tls=yes")) {
      faults.add(name + " has tls=yes: leave it out, because Hadoop's own keys turn TLS on");
    } else if (address.startsWith("zk://")) {
      checkZooKeeper(name, parts.contains("open=yes"));
    } else if (address.startsWith("hdfs://")) {
      try {
        FileSystem.getFileSystemClass("hdfs", conf);
      } catch (IOException | RuntimeException e) {
        faults.add(name + " is on HDFS, and the class path has no client for it");
        return;
      }
    }
    Matcher store = Pattern.compile("(zk|hdfs)://([^/]+)").matcher(address);
    if (store.lookingAt() && !parts.contains("open=yes")) {
      checkEncryption(name, store.group(1), store.group(2).replace(';', ','));
    }
  }

  private void checkEncryption(String name, String scheme, String hosts) {
    try {
      ClearText.objection(conf, scheme, hosts).ifPresent(why -> faults.add(name + ": " + why));
    } catch (IOException e) {
      faults.add(name + ": " + e.getMessage());
    }
  }

  private void checkZooKeeper(String name, boolean isOpen) {
    List<ACL> acl;
    Set<String> logins = new HashSet<>();
    try {
      checkSizeOfFile(conf.getTrimmed(AUTH, ""));
      acl = ZKCuratorManager.getZKAcls(conf);
      for (ZKAuthInfo login : ZKCuratorManager.getZKAuths(conf)) {
        if (hasOtherText(login)) {
          faults.add(
              String.format(
                  "%s needs %s, which has other text than SCHEME:USER:PASSWORD. Hadoop takes a"
                      + " comment or a second line for a part of the login",
                  name, AUTH));
          return;
        }
        logins.add(login.getScheme() + ":" + idOf(login));
      }
    } catch (IOException | NoSuchAlgorithmException | IllegalArgumentException e) {
      // The text of a wrong format would have the password.
      String why = e instanceof IOException ? e.getMessage() : "the format is wrong";
      faults.add(name + " needs " + AUTH + " and " + ACL_KEY + ", which cannot be read: " + why);
      return;
    }
    if (!isOpen && acl.stream().anyMatch(ZooKeeperStore::isForAll)) {
      faults.add(
          String.format(
              "%s is in ZooKeeper, and %s gives permissions to everybody: name a user there, or add"
                  + " open=yes to the address",
              name, ACL_KEY));
      return;
    }
    int rights = 0;
    for (ACL entry : acl) {
      rights |= mayApply(entry, logins) ? entry.getPerms() : 0;
    }
    if ((rights | ZooDefs.Perms.ADMIN) != ZooDefs.Perms.ALL) {
      faults.add(
          String.format(
              "%s is in ZooKeeper, and %s does not give the permissions rwcd to the login of %s",
              name, ACL_KEY, AUTH));
    }
  }

  /** Hadoop reads all of the file that a value "@FILE" names. */
  private static void checkSizeOfFile(String value) throws IOException {
    if (!value.startsWith("@")) {
      return;
    }
    File file = new File(value.substring(1).trim());
    if (file.exists() && (!file.isFile() || file.length() > LOGIN_FILE_BYTES_MAX)) {
      throw new IOException(file + " is not a regular file of at most 64 KiB");
    }
  }

  private static boolean hasOtherText(ZKAuthInfo login) {
    return !login.getScheme().matches("[\\w.-]+")
        || Pattern.compile("[\\r\\n]|\\s#").matcher(new String(login.getAuth(), UTF_8)).find();
  }

  private static String idOf(ZKAuthInfo login) throws NoSuchAlgorithmException {
    String secret = new String(login.getAuth(), UTF_8);
    return DigestAuthenticationProvider.generateDigest(secret);
  }

  /** False only when the keys prove that the entry is not for this process. */
  private boolean mayApply(ACL entry, Set<String> logins) {
    switch (entry.getId().getScheme()) {
      case "digest":
        // A server may use another hash, which gives ids of another length.
        String id = "digest:" + entry.getId().getId();
        return logins.contains(id) || (!logins.isEmpty() && !id.matches(".*:[^:]{27}="));
      case "auth":
        return !logins.isEmpty() || mayHaveAnotherLogin();
      default:
        return true;
    }
  }

  /** By Kerberos, or by a certificate. */
  private boolean mayHaveAnotherLogin() {
    return System.getProperty("java.security.auth.login.config") != null
        || System.getProperty("zookeeper.ssl.keyStore.location") != null
        || !conf.getValByRegex("^hadoop\\.zk\\.(kerberos|ssl)\\.").isEmpty();
  }
}
