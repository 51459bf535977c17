package varve.hadoop;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/**
 * The files of the scheduler's store "fs" in one ResourceManager. Any thread may call it.
 *
 * <p>The journal has two of them: the newest configuration, and its number. Each reign loads them
 * before the scheduler reads its queues. A standby writes only to memory: YARN puts the queues of
 * capacity-scheduler.xml there, which count until the journal has others. A removal is not saved,
 * because YARN always writes a new configuration behind it, and both shall take effect together.
 */
final class QueueFiles {
  static final String QUEUES = "queues";
  private static final String VERSION = "queues-version";
  private static final String VERSION_FILE = "ConfigVersion";

  private final Journal journal;
  private final BooleanSupplier yarnIsActive;
  private final Map<String, byte[]> files = new TreeMap<>();
  private Reign loadedIn;

  QueueFiles(Journal journal, BooleanSupplier yarnIsActive) {
    this.journal = journal;
    this.yarnIsActive = yarnIsActive;
  }

  synchronized Map<String, byte[]> all() throws IOException {
    load();
    return new TreeMap<>(files);
  }

  synchronized void write(String name, byte[] bytes) throws IOException {
    load();
    if (name.equals(VERSION_FILE) && bytes.length > 0 && yarnIsActive.getAsBoolean()) {
      save(VERSION, bytes);
    }
    files.put(name, bytes);
  }

  /** YARN confirms a configuration in this way. Older ones go, whatever their names say. */
  synchronized void rename(String from, String to) throws IOException {
    load();
    byte[] bytes = files.get(from);
    if (bytes == null) {
      throw new FileNotFoundException(from);
    }
    if (yarnIsActive.getAsBoolean()) {
      save(QUEUES, bytes);
    } else if (files.keySet().stream().anyMatch(QueueFiles::isConfiguration)) {
      throw new VarveException("not_active", "a standby cannot change the queues");
    }
    files.remove(from);
    setConfiguration(to, bytes);
  }

  synchronized boolean delete(String name) {
    return files.remove(name) != null;
  }

  private static boolean isConfiguration(String name) {
    return name.startsWith(YarnConfiguration.CS_CONFIGURATION_FILE) && !name.endsWith(".tmp");
  }

  private void setConfiguration(String name, byte[] bytes) {
    files.keySet().removeIf(QueueFiles::isConfiguration);
    files.put(name, bytes);
  }

  private void load() throws IOException {
    Reign reign = journal.reign();
    if (reign == null || reign == loadedIn) {
      return;
    }
    byte[] queues = journal.document(QUEUES);
    byte[] version = journal.document(VERSION);
    if (queues != null) {
      setConfiguration(YarnConfiguration.CS_CONFIGURATION_FILE + ".saved", queues);
    }
    if (version != null) {
      files.put(VERSION_FILE, version);
    }
    loadedIn = reign;
  }

  private void save(String name, byte[] bytes) throws IOException {
    if (loadedIn == null) {
      throw new VarveException("not_active", "this ResourceManager is not elected");
    }
    try {
      loadedIn.save(Operation.document(name, "", bytes).toBytes());
    } catch (VarveException e) {
      journal.stepDown(loadedIn, "the queues were not saved");
      throw e;
    }
  }
}
