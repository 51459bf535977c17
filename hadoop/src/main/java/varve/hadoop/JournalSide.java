package varve.hadoop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import varve.hadoop.Operation.Kind;

/** The journal of yarn-site.xml as one end of a move. */
final class JournalSide implements Side {
  /** A new replica has heard from the others after this time. */
  private static final long HEARING_MS = 500;

  private final Configuration conf;
  private final String address;
  private boolean hasLooked;
  private CommandJournal reader; // null: there is no journal, or `writer` has it
  private VarveRMStateStore writer;

  JournalSide(Configuration site) {
    conf = new Configuration(site);
    conf.set(YarnConfiguration.RM_STORE, VarveRMStateStore.class.getName());
    address = new Settings(conf).journal();
  }

  /** A new replica cannot tell a leader from one that has died, until a lease has passed. */
  @Override
  public void checkUnused() throws IOException, InterruptedException {
    Journal journal = journal();
    if (journal == null || journal.settings.isLocal()) {
      return; // The lock of a directory lets take() fail.
    }
    Thread.sleep(HEARING_MS);
    long leaseMs = journal.leaseMs();
    long end = System.nanoTime() + MILLISECONDS.toNanos(2 * leaseMs);
    for (Optional<String> active; (active = journal.active()).isPresent(); Thread.sleep(100)) {
      if (System.nanoTime() - end > 0) {
        throw new IOException(active.get() + " is active: first stop all ResourceManagers");
      }
    }
  }

  @Override
  public Version version() throws IOException {
    return journal() == null ? null : journal().version();
  }

  @Override
  public RMState state() throws IOException {
    return journal() == null ? new RMState() : journal().takeState();
  }

  /** Returns null when there is no such document. */
  byte[] document(String name) throws IOException {
    return journal() == null ? null : journal().document(name);
  }

  @Override
  public RMStateStore take() throws IOException {
    close();
    writer = new VarveRMStateStore(Settings::ofMove);
    writer.init(conf);
    writer.start();
    return writer;
  }

  @Override
  public void setVersion(Version version) throws IOException {
    writer.storeVersion(version);
  }

  @Override
  public void clear() throws IOException {
    writer.deleteAllBut(version());
  }

  /** In a range of one, an increment stores the base. */
  @Override
  public void setEpoch(long epoch) throws IOException {
    save(new Operation(Kind.INCREMENT_EPOCH).number(epoch).number(1));
  }

  void save(Operation operation) throws IOException {
    writer.reign().save(operation.toBytes());
  }

  @Override
  public void close() throws IOException {
    Closeable open = writer == null ? reader : writer;
    reader = null;
    writer = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public String toString() {
    return "the journal " + address;
  }

  private Journal journal() throws IOException {
    if (writer != null) {
      return writer.journal();
    }
    if (!hasLooked) {
      reader = CommandJournal.ofExisting(conf);
      hasLooked = true;
    }
    return reader == null ? null : reader.journal;
  }
}
