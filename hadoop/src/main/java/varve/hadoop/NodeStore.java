package varve.hadoop;

import java.io.Closeable;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.service.AbstractService;

/**
 * What the stores of node labels and of node attributes share. Each change saves all that the
 * manager has. A store lives for one reign: YARN starts it after the state store.
 */
abstract class NodeStore<M extends AbstractService> implements Closeable {
  private final NodeDocument<M> document;
  private Configuration conf;
  private M manager;
  private Journal journal;
  private Reign reign;

  NodeStore(NodeDocument<M> document) {
    this.document = document;
  }

  final void attach(Configuration conf, M manager) throws IOException {
    this.conf = conf;
    this.manager = manager;
    Host host = Host.find(conf, document.directory.classKey);
    journal = host.journal;
    reign = host.reignOfStore();
  }

  /** Until the journal has the document, the directory of Hadoop's own store counts. */
  public final void recover() throws IOException {
    byte[] saved = journal.document(document.name);
    if (saved != null) {
      document.fill(manager, saved);
      return;
    }
    NodeDocument.Content found = document.readDirectory(conf);
    if (found != null) {
      reign.save(document.toOperation(found).toBytes());
      document.fill(manager, found.bytes);
      Journal.LOG.info("Took the {} from {}", document.name, document.directory.path(conf));
    }
  }

  /** YARN would end the process after an exception, and the embedded node with it. */
  final void save() {
    try {
      reign.save(document.toOperation(document.contentOf(manager)).toBytes());
    } catch (IOException e) {
      Journal.LOG.error("The last change of the {} may be lost: {}", document.name, e.getMessage());
      journal.stepDown(reign, "the " + document.name + " were not saved");
    }
  }

  @Override
  public final void close() {}
}
