package varve.hadoop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.service.ServiceStateException;
import org.apache.hadoop.util.GenericOptionsParser;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.FileSystemRMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.LeveldbRMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.ZKRMStateStore;

/** The commands of the jar: `yarn varve.hadoop.Tool`. `varve rm` calls them too. */
public final class Tool {
  static final String USAGE =
      String.join(
          "\n",
          "usage: yarn varve.hadoop.Tool [-D KEY=VALUE]... COMMAND",
          "  import --from-zookeeper HOSTS | --from-leveldb DIRECTORY | --from-fs URI [OPTION]...",
          "  export --to-zookeeper HOSTS | --to-leveldb DIRECTORY | --to-fs URI [OPTION]...",
          "    --dry-run        says what the command would do",
          "    --undo           opens the source of that move again, and closes its target",
          "    --replace        deletes the state that the target has",
          "    --discard-newer  the same, also if that state is the newer one",
          "    --queues STORE   Hadoop's store of mutable queues: zk, leveldb, a URI, or none",
          "    --allow-missing  continues although live applications would miss a queue or a label",
          "  begin-empty  lets the ResourceManagers begin on an empty journal, without an import",
          "  node     runs this machine's embedded journal node without its ResourceManager",
          "  any command of the tool varve, such as: journal status, ha transfer --to rm2,",
          "           ha safe-to-stop rm1, explain job_1700000000000_0007; --help lists them",
          "The journal, the certificates and all other settings are those of yarn-site.xml.");

  private static final List<String> OWN_COMMANDS =
      Arrays.asList("import", "export", "node", "begin-empty");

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
      } else if (words.equals(Collections.singletonList("begin-empty"))) {
        beginEmpty(conf);
      } else if (words.isEmpty() || OWN_COMMANDS.contains(words.get(0))) {
        migrate(conf, new MoveOrder(words));
      } else if (ClusterSteps.isFor(words)) {
        return ClusterSteps.run(new Settings(conf), words, System.out);
      } else {
        return NativeTool.run(new Settings(conf), words, ProcessBuilder.Redirect.INHERIT);
      }
      return 0;
    } catch (IllegalArgumentException e) {
      System.err.println("varve: " + e.getMessage());
      return 2;
    } catch (Exception e) {
      Journal.LOG.debug("The command failed", e);
      System.err.println("varve: " + textOf(e));
      return 1;
    }
  }

  static String textOf(Exception e) {
    Throwable cause = e instanceof ServiceStateException && e.getCause() != null ? e.getCause() : e;
    return cause instanceof IOException ? cause.getMessage() : cause.toString();
  }

  static Configuration hadoopStore(Configuration base, String kind, String place) {
    Configuration conf =
        kind.equals("zookeeper") ? ZooKeepers.at(base, place) : new Configuration(base);
    if (kind.equals("zookeeper")) {
      conf.set(YarnConfiguration.RM_STORE, ZKRMStateStore.class.getName());
    } else if (kind.equals("leveldb")) {
      conf.set(YarnConfiguration.RM_STORE, LeveldbRMStateStore.class.getName());
      conf.set(YarnConfiguration.RM_LEVELDB_STORE_PATH, place);
    } else {
      conf.set(YarnConfiguration.RM_STORE, FileSystemRMStateStore.class.getName());
      conf.set(YarnConfiguration.FS_RM_STATE_STORE_URI, place);
    }
    return conf;
  }

  private static void migrate(Configuration conf, MoveOrder order) throws Exception {
    if (!new Settings(conf).hasJournal()) {
      throw new IllegalArgumentException(
          Settings.PREFIX
              + "journal is not set. Both directions need the yarn-site.xml with Varve's keys:"
              + " put the old file back only after an export");
    }
    Migration.run(order, conf, System.out);
  }

  /** A ResourceManager looks for an earlier state only while the journal has no version. */
  private static void beginEmpty(Configuration conf) throws Exception {
    SetUpCheck setUp = new SetUpCheck(new Settings(conf));
    if (!setUp.faults.isEmpty()) {
      throw setUp.refusal();
    }
    Managers.checkNoneListens(conf);
    try (JournalSide journal = new JournalSide(conf)) {
      journal.checkUnused();
      Mark mark = Mark.of(journal.version());
      if ((mark != Mark.NONE && mark != Mark.OPEN)
          || !Migration.records(journal.state()).isEmpty()) {
        throw new IOException(
            journal + " is not empty: `yarn resourcemanager -format-state-store` deletes a state");
      }
      journal.setVersion(VarveStateAccess.currentVersion(journal.take()));
      System.out.println("the ResourceManagers may begin on " + journal + ", which is empty");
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
