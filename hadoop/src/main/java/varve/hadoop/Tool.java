package varve.hadoop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.util.GenericOptionsParser;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.FileSystemRMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.LeveldbRMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.ZKRMStateStore;

/** The commands of the jar: `yarn varve.hadoop.Tool`. `varve rm` calls them too. */
public final class Tool {
  private static final String USAGE =
      String.join(
          "\n",
          "usage: yarn varve.hadoop.Tool [-D KEY=VALUE]... COMMAND",
          "  import --from-zookeeper HOSTS | --from-leveldb DIRECTORY | --from-fs URI [--replace]",
          "  export --to-zookeeper HOSTS | --to-leveldb DIRECTORY | --to-fs URI [--replace]",
          "  node     runs this machine's embedded journal node without its ResourceManager",
          "  any command of the tool varve, such as: journal status, ha transfer --to rm2,",
          "           ha safe-to-stop rm1, explain job_1700000000000_0007; --help lists them",
          "The journal, the certificates and all other settings are those of yarn-site.xml.");

  private static final List<String> OWN_COMMANDS = Arrays.asList("import", "export", "node");

  /** A new replica has heard from the nodes after this time. */
  private static final long HEARING_MS = 500;

  private Tool() {}

  public static void main(String[] arguments) {
    System.exit(run(new YarnConfiguration(), arguments));
  }

  /** Returns the exit status: 0 success, 1 a failure, 2 wrong usage. */
  static int run(Configuration site, String... arguments) {
    try {
      List<String> words =
          new ArrayList<>(
              Arrays.asList(new GenericOptionsParser(site, arguments).getRemainingArgs()));
      Configuration conf = Settings.ofThisMachine(site);
      if (!words.isEmpty() && words.get(0).equals("rm")) {
        words.remove(0); // as in `varve rm import`
      }
      if (words.equals(Collections.singletonList("node"))) {
        runNode(conf);
      } else if (words.isEmpty() || OWN_COMMANDS.contains(words.get(0))) {
        migrate(conf, words);
      } else {
        return NativeTool.run(new Settings(conf), words, ProcessBuilder.Redirect.INHERIT);
      }
      return 0;
    } catch (IllegalArgumentException e) {
      System.err.println("varve: " + e.getMessage());
      return 2;
    } catch (Exception e) {
      Journal.LOG.debug("The command failed", e);
      System.err.println("varve: " + (e instanceof IOException ? e.getMessage() : e));
      return 1;
    }
  }

  private static void migrate(Configuration conf, List<String> words) throws Exception {
    boolean replace = words.remove("--replace");
    Matcher command =
        Pattern.compile("(import --from|export --to)-(zookeeper|leveldb|fs)")
            .matcher(words.size() == 3 ? words.get(0) + " " + words.get(1) : "");
    if (!command.matches()) {
      throw new IllegalArgumentException(USAGE);
    }
    Configuration other = hadoopStore(conf, command.group(2), words.get(2));
    conf.set(YarnConfiguration.RM_STORE, VarveRMStateStore.class.getName());
    checkNobodyLeads(conf);
    System.out.println(
        words.get(0).equals("import")
            ? Migration.copy(other, conf, replace)
            : Migration.copy(conf, other, replace));
  }

  static Configuration hadoopStore(Configuration base, String kind, String place) {
    Configuration conf = new Configuration(base);
    if (kind.equals("zookeeper")) {
      conf.set(YarnConfiguration.RM_STORE, ZKRMStateStore.class.getName());
      conf.set(YarnConfiguration.RM_ZK_ADDRESS, place);
      conf.set(CommonConfigurationKeys.ZK_ADDRESS, place);
    } else if (kind.equals("leveldb")) {
      conf.set(YarnConfiguration.RM_STORE, LeveldbRMStateStore.class.getName());
      conf.set(YarnConfiguration.RM_LEVELDB_STORE_PATH, place);
    } else {
      conf.set(YarnConfiguration.RM_STORE, FileSystemRMStateStore.class.getName());
      conf.set(YarnConfiguration.FS_RM_STATE_STORE_URI, place);
    }
    return conf;
  }

  private static void checkNobodyLeads(Configuration conf) throws Exception {
    if (new Settings(conf).isLocal()) {
      return;
    }
    try (CommandJournal command = new CommandJournal(conf)) {
      command.journal.version(); // waits until the journal is open
      Thread.sleep(HEARING_MS);
      Optional<String> active = command.journal.active();
      if (active.isPresent()) {
        throw new IOException(active.get() + " is active: first stop all ResourceManagers");
      }
    }
  }

  private static void runNode(Configuration conf) throws Exception {
    Settings settings = new Settings(conf);
    if (!settings.hasNode()) {
      throw new IllegalArgumentException(Settings.PREFIX + "node.listen is not set");
    }
    Journal journal = new Journal(settings);
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> IOUtils.cleanupWithLogger(Journal.LOG, journal)));
    System.out.println("the journal node runs; end it with Ctrl-C");
    Thread.currentThread().join();
  }
}
