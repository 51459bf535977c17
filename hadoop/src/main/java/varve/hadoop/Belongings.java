package varve.hadoop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.conf.HAUtil;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;

/**
 * The labels, attributes and queues of one move. Hadoop keeps them apart from its state store.
 * plan() reads them, and fails if a live application would miss one. Only write() changes anything.
 */
final class Belongings {
  private interface Write {
    void run() throws Exception;
  }

  /** One line for each part that moves. */
  final List<String> parts = new ArrayList<>();

  /** What the administrator must do after the move. */
  final List<String> advice = new ArrayList<>();

  private final MoveOrder order;
  private final Configuration conf;
  private final JournalSide journal;
  private final List<ApplicationSubmissionContext> live;
  private final boolean mayReplace;
  private final List<Write> writes = new ArrayList<>();
  private final Map<String, byte[]> documents = new TreeMap<>();

  /** `conf` has the keys of the ResourceManagers on Varve, and the hosts of Hadoop's store. */
  Belongings(
      MoveOrder order, Configuration conf, JournalSide journal, RMState state, boolean mayReplace) {
    this.order = order;
    this.conf = conf;
    this.journal = journal;
    this.mayReplace = mayReplace;
    live = States.live(state);
  }

  Belongings plan() throws Exception {
    for (NodeDocument<?> document : NodeDocument.ALL) {
      if (order.isImport) {
        planImport(document);
      } else {
        planExport(document);
      }
    }
    if (conf.get(YarnConfiguration.RM_SCHEDULER, "").endsWith("CapacityScheduler")) {
      checkQueues(order.isImport ? planImportOfQueues() : planExportOfQueues());
    }
    return this;
  }

  /** Hadoop's directories and stores are read back at once. */
  void write() throws Exception {
    for (Write write : writes) {
      write.run();
    }
  }

  void checkDocuments() throws IOException {
    for (Map.Entry<String, byte[]> document : documents.entrySet()) {
      if (!Arrays.equals(document.getValue(), journal.document(document.getKey()))) {
        throw new IOException("reading the copy back: the " + document.getKey() + " differ");
      }
    }
  }

  private void planImport(NodeDocument<?> document) throws IOException {
    if (!document.isInJournal(conf)) {
      return;
    }
    Path directory = document.directory.path(conf);
    NodeDocument.Content content = document.readDirectory(conf);
    if (content != null) {
      addDocument(document.name, content.text, content.bytes, directory);
    }
    if (document == NodeDocument.LABELS) {
      Set<String> missing = labelsInUse();
      missing.removeIf(label -> content != null && content.text.contains("<" + label + ":"));
      need(
          missing,
          "the labels %s, which %s lacks: run this command on the machine that was active last",
          directory);
    }
  }

  private void planExport(NodeDocument<?> document) throws IOException {
    byte[] bytes = journal.document(document.name);
    if (bytes == null || !document.isInUse(conf)) {
      return;
    }
    Path directory = document.directory.path(conf);
    if (!mayReplace && document.readDirectory(conf) != null) {
      throw new IOException(directory + " has " + document.name + ": --replace deletes them");
    }
    parts.add("the " + document.name + " to " + directory);
    writes.add(() -> document.writeDirectory(conf, bytes));
    if (HAUtil.isHAEnabled(conf) && LocalStores.isLocal(conf, directory)) {
      adviseToCopy(directory);
      if (document == NodeDocument.LABELS) {
        need(
            labelsInUse(),
            "the labels %s, and only this machine would have them: name a shared directory in %s",
            document.directory.pathKey);
      }
    }
  }

  /** Returns the queues that the ResourceManagers will have. */
  private Queues planImportOfQueues() throws Exception {
    if (!QueueStore.isInJournal(conf)) {
      if (isStoreNamed()) {
        throw new IOException(
            "--queues needs the keys that put the queues into the journal: see \"Labels,"
                + " attributes and queues\" in Varve's operating/hadoop.md");
      }
      return queuesOfKeys();
    }
    QueueStore store = chooseStore();
    if (store == null) {
      return Queues.ofFile();
    }
    if (!store.exists()) {
      throw new IOException(store + " has no queues: check --queues");
    }
    Queues queues = store.read();
    addDocument(QueueFiles.QUEUES, "", queues.toDocument(), store);
    return queues;
  }

  /** The same. The keys that an export has do not tell which store Hadoop will use. */
  private Queues planExportOfQueues() throws Exception {
    if (!QueueStore.isInJournal(conf) && !isStoreNamed()) {
      return queuesOfKeys();
    }
    byte[] document = journal.document(QueueFiles.QUEUES);
    Queues queues = document == null ? Queues.ofFile() : Queues.ofDocument(document);
    QueueStore store = chooseStore();
    if (store == null && document != null && order.queues.isEmpty()) {
      throw new IOException(
          String.format(
              "the journal has the queues %s: name their new store with --queues zk, leveldb or"
                  + " ADDRESS, or leave them behind with --queues none",
              String.join(", ", queues.paths(conf))));
    }
    if (store == null) {
      return Queues.ofFile();
    }
    if (document == null && !isStoreNamed()) {
      return store.read(); // The journal has none, so this older store keeps its own.
    }
    if (!mayReplace && store.exists()) {
      throw new IOException(store + " has queues: --replace deletes them");
    }
    parts.add("the queues to " + store);
    advice.add("Set " + store.keys() + ".");
    writes.add(() -> store.write(queues));
    if (HAUtil.isHAEnabled(conf) && store.isLocal()) {
      adviseToCopy(store.place());
      need(
          queuesMissingIn(Queues.ofFile()),
          "the queues %s, and only this machine would have them: name a shared store with %s",
          "--queues");
    }
    return queues;
  }

  private boolean isStoreNamed() {
    return !order.queues.isEmpty() && !order.queues.equals("none");
  }

  /** Returns null when the queues shall not move, or no store of Hadoop has any. */
  private QueueStore chooseStore() throws Exception {
    if (!order.queues.isEmpty()) {
      return isStoreNamed() ? new QueueStore(conf, order.queues) : null;
    }
    List<QueueStore> found = QueueStore.find(conf);
    if (found.size() > 1) {
      throw new IOException("several stores have queues: " + found + "; choose with --queues");
    }
    return found.isEmpty() ? null : found.get(0);
  }

  private Queues queuesOfKeys() throws Exception {
    QueueStore store = QueueStore.ofKeys(conf);
    return store != null && store.exists() ? store.read() : Queues.ofFile();
  }

  private void checkQueues(Queues queues) throws IOException {
    need(
        queuesMissingIn(queues),
        "the queues %s, which the target would lack, and YARN would kill them: add the queues to"
            + " %s, or name their store with --queues",
        YarnConfiguration.CS_CONFIGURATION_FILE);
  }

  private Set<String> queuesMissingIn(Queues queues) {
    Set<String> names = new TreeSet<>();
    live.forEach(application -> names.add(application.getQueue()));
    names.removeIf(name -> name.isEmpty() || !queues.lacks(name, conf));
    return names;
  }

  private Set<String> labelsInUse() {
    List<String> labels = new ArrayList<>();
    for (ApplicationSubmissionContext application : live) {
      labels.add(application.getNodeLabelExpression());
      application
          .getAMContainerResourceRequests()
          .forEach(request -> labels.add(request.getNodeLabelExpression()));
    }
    labels.removeIf(label -> label == null || label.isEmpty());
    return new TreeSet<>(labels);
  }

  /** `problem` is a format for the names and for `place`. */
  private void need(Set<String> missing, String problem, Object place) throws IOException {
    if (!missing.isEmpty() && !order.allowMissing) {
      throw new IOException(
          String.format(
              "live applications use " + problem + ". --allow-missing continues anyway",
              String.join(", ", missing),
              place));
    }
  }

  private void addDocument(String name, String summary, byte[] bytes, Object source) {
    parts.add("the " + name + " from " + source);
    documents.put(name, bytes);
    writes.add(() -> journal.save(Operation.document(name, summary, bytes)));
  }

  private void adviseToCopy(Object directory) {
    advice.add(
        "Only this machine has " + directory + ": copy it to the other ResourceManagers first.");
  }
}
