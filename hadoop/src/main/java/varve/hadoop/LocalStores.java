package varve.hadoop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/** Finds the parts of YARN's state that stay on one machine, and so are lost in a fail-over. */
final class LocalStores {
  private LocalStores() {}

  /** One line for each part. */
  static List<String> warnings(Configuration conf) throws IOException {
    List<String> lines = new ArrayList<>();
    for (NodeDocument<?> document : NodeDocument.ALL) {
      String store = document.directory.store.getName();
      if (document.isInUse(conf)
          && conf.getTrimmed(document.directory.classKey, store).equals(store)
          && isLocal(conf, document.directory.path(conf))) {
        lines.add(warning(document.name, document.directory.classKey));
      }
    }
    String key = YarnConfiguration.SCHEDULER_CONFIGURATION_STORE_CLASS;
    String store = conf.getTrimmed(key, "");
    String path = conf.getTrimmed(YarnConfiguration.SCHEDULER_CONFIGURATION_FS_PATH, "");
    if (store.equals("leveldb")
        || store.equals("memory")
        || (store.equals("fs") && !path.isEmpty() && isLocal(conf, new Path(path)))) {
      lines.add(warning("mutable queues", key));
    }
    return lines;
  }

  static boolean isLocal(Configuration conf, Path path) {
    String scheme = path.toUri().getScheme();
    return "file".equals(scheme == null ? FileSystem.getDefaultUri(conf).getScheme() : scheme);
  }

  private static String warning(String what, String key) {
    return String.format(
        "Changes of the %s are stored on this machine. Unless the other ResourceManagers share that"
            + " directory, a failover loses them. See %s in Varve's operating/hadoop.md",
        what, key);
  }
}
