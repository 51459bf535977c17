package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.service.ServiceStateException;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.LeveldbRMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.WriteOptions;

/** LeveldbRMStateStore as one end of a move. Its lock lets only one process open it. */
final class LevelDbSide extends HadoopSide {
  private static final byte[] VERSION_KEY = VERSION_NODE.getBytes(UTF_8);

  LevelDbSide(String directory, Configuration conf) {
    super("leveldb", directory, conf);
  }

  static boolean isIn(String directory) {
    return new File(new Path(directory).toUri().getPath(), "yarn-rm-state/CURRENT").exists();
  }

  @Override
  boolean exists() {
    return isIn(place);
  }

  @Override
  void prepareToRead(RMStateStore fresh) throws IOException {
    try {
      fresh.start();
    } catch (ServiceStateException e) {
      throw new IOException(
          String.format(
              "opening %s: %s. If a ResourceManager uses it, first stop that one",
              this, e.getMessage()),
          e);
    }
  }

  /** Hadoop's store does not sync. This write syncs those before it too. */
  @Override
  void writeVersion(byte[] bytes) {
    database().put(VERSION_KEY, bytes, new WriteOptions().sync(true));
  }

  @Override
  public void clear() throws IOException {
    try (DBIterator records = database().iterator()) {
      for (records.seekToFirst(); records.hasNext(); ) {
        byte[] key = records.next().getKey();
        if (!Arrays.equals(key, VERSION_KEY)) {
          database().delete(key);
        }
      }
    }
  }

  @Override
  public String toString() {
    return "LeveldbRMStateStore in " + place;
  }

  private DB database() {
    return VarveStateAccess.database((LeveldbRMStateStore) store());
  }
}
