package varve.hadoop;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.service.AbstractService;
import org.apache.hadoop.yarn.api.records.NodeAttribute;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.nodelabels.CommonNodeLabelsManager;
import org.apache.hadoop.yarn.nodelabels.FileSystemNodeLabelsStore;
import org.apache.hadoop.yarn.nodelabels.NodeAttributesManager;
import org.apache.hadoop.yarn.nodelabels.store.op.FSNodeStoreLogOp;
import org.apache.hadoop.yarn.nodelabels.store.op.NodeAttributeMirrorOp;
import org.apache.hadoop.yarn.nodelabels.store.op.NodeLabelMirrorOp;
import org.apache.hadoop.yarn.server.resourcemanager.nodelabels.FileSystemNodeAttributeStore;
import org.apache.hadoop.yarn.server.resourcemanager.nodelabels.NodeAttributesManagerImpl;

/**
 * All node labels, or all node attributes, as one document of the journal. Its bytes are those of
 * the file "mirror" in the directory of Hadoop's own store. M is the class of their manager.
 */
final class NodeDocument<M extends AbstractService> {
  static final NodeDocument<CommonNodeLabelsManager> LABELS =
      new NodeDocument<>(
          "node-labels",
          new Directory(
              YarnConfiguration.FS_NODE_LABELS_STORE_IMPL_CLASS,
              FileSystemNodeLabelsStore.class,
              YarnConfiguration.FS_NODE_LABELS_STORE_ROOT_DIR,
              "node-labels",
              "nodelabel"),
          CommonNodeLabelsManager::new,
          new NodeLabelMirrorOp(),
          NodeDocument::describeLabels);
  static final NodeDocument<NodeAttributesManager> ATTRIBUTES =
      new NodeDocument<>(
          "node-attributes",
          new Directory(
              YarnConfiguration.FS_NODE_ATTRIBUTE_STORE_IMPL_CLASS,
              FileSystemNodeAttributeStore.class,
              YarnConfiguration.FS_NODE_ATTRIBUTE_STORE_ROOT_DIR,
              "node-attribute",
              "nodeattribute"),
          NodeAttributesManagerImpl::new,
          new NodeAttributeMirrorOp(),
          NodeDocument::describeAttributes);
  static final List<NodeDocument<?>> ALL = Arrays.asList(LABELS, ATTRIBUTES);

  /** How Hadoop's own store is chosen, and where it has its files. */
  static final class Directory {
    final String classKey;
    final Class<?> store;
    final String pathKey;
    private final String defaultName;
    private final String fileName;

    Directory(
        String classKey, Class<?> store, String pathKey, String defaultName, String fileName) {
      this.classKey = classKey;
      this.store = store;
      this.pathKey = pathKey;
      this.defaultName = defaultName;
      this.fileName = fileName;
    }

    Path path(Configuration conf) throws IOException {
      String user = UserGroupInformation.getCurrentUser().getShortUserName();
      return new Path(conf.get(pathKey, "file:///tmp/hadoop-yarn-" + user + "/" + defaultName));
    }

    Path file(Configuration conf, String ending) throws IOException {
      return new Path(path(conf), fileName + ending);
    }
  }

  /** The bytes, with a text that is the same for the same content, and empty without any. */
  static final class Content {
    final byte[] bytes;
    final String text;

    Content(byte[] bytes, String text) {
      this.bytes = bytes;
      this.text = text;
    }
  }

  private static final List<String> FILES = Arrays.asList(".mirror", ".mirror.old", ".editlog");

  final String name;
  final Directory directory;
  private final Supplier<M> managers;
  private final FSNodeStoreLogOp<M> mirror;
  private final Function<M, String> describe;

  private NodeDocument(
      String name,
      Directory directory,
      Supplier<M> managers,
      FSNodeStoreLogOp<M> mirror,
      Function<M, String> describe) {
    this.name = name;
    this.directory = directory;
    this.managers = managers;
    this.mirror = mirror;
    this.describe = describe;
  }

  boolean isInUse(Configuration conf) {
    return this != LABELS || YarnConfiguration.areNodeLabelsEnabled(conf);
  }

  boolean isInJournal(Configuration conf) {
    return isInUse(conf) && conf.getTrimmed(directory.classKey, "").startsWith("varve.hadoop.");
  }

  Operation toOperation(Content content) {
    return Operation.document(name, content.text, content.bytes);
  }

  /** An administrator may change the manager meanwhile. Two equal readings show one moment. */
  Content contentOf(M manager) throws IOException {
    byte[] bytes = null;
    while (true) {
      String text = describe.apply(manager);
      ByteArrayOutputStream again = new ByteArrayOutputStream();
      mirror.write(again, manager);
      if (Arrays.equals(bytes, again.toByteArray())) {
        return new Content(bytes, text);
      }
      bytes = again.toByteArray();
    }
  }

  void fill(M manager, byte[] bytes) throws IOException {
    mirror.recover(new ByteArrayInputStream(bytes), manager);
  }

  String describe(Configuration site, byte[] bytes) throws IOException {
    M manager = managers.get();
    manager.init(new Configuration(site));
    fill(manager, bytes);
    return describe.apply(manager);
  }

  /**
   * Hadoop's own classes read a copy, because they write the files anew. Returns null when the
   * directory has nothing.
   */
  Content readDirectory(Configuration site) throws IOException {
    File copy = null;
    try (FileSystem files = fileSystem(site)) {
      for (String ending : FILES) {
        Path file = directory.file(site, ending);
        if (files.exists(file)) {
          copy = copy == null ? Files.createTempDirectory("varve-" + name).toFile() : copy;
          FileUtil.copy(files, file, new File(copy, file.getName()), false, site);
        }
      }
      return copy == null ? null : readCopy(site, copy);
    } finally {
      if (copy != null) {
        FileUtil.fullyDelete(copy);
      }
    }
  }

  private Content readCopy(Configuration site, File copy) throws IOException {
    Configuration conf = new Configuration(site);
    conf.set(directory.classKey, directory.store.getName());
    conf.set(directory.pathKey, copy.toURI().toString());
    // Hadoop's store closes its file system, which others in this process may share.
    conf.setBoolean("fs.file.impl.disable.cache", true);
    M manager = managers.get();
    try {
      manager.init(conf);
      manager.start();
      Content content = contentOf(manager);
      return content.text.isEmpty() ? null : content;
    } finally {
      manager.stop();
    }
  }

  /** Replaces all that the directory has, and reads it back. */
  void writeDirectory(Configuration conf, byte[] bytes) throws IOException {
    try (FileSystem files = fileSystem(conf)) {
      for (String ending : FILES) {
        files.delete(directory.file(conf, ending), false);
      }
      try (OutputStream out = files.create(directory.file(conf, ".mirror"))) {
        out.write(bytes);
      }
    }
    Content found = readDirectory(conf);
    if (!describe(conf, bytes).equals(found == null ? "" : found.text)) {
      throw new IOException("reading the copy back: " + name + " differ");
    }
  }

  /** Without files of checksums, as Hadoop's store has it. */
  private FileSystem fileSystem(Configuration conf) throws IOException {
    FileSystem files = FileSystem.newInstance(directory.path(conf).toUri(), conf);
    return files instanceof LocalFileSystem ? ((LocalFileSystem) files).getRaw() : files;
  }

  private static String describeLabels(CommonNodeLabelsManager manager) {
    Set<String> labels = new TreeSet<>();
    manager.getClusterNodeLabels().forEach(label -> labels.add(label.toString()));
    return labels.isEmpty() ? "" : labels + " " + new TreeMap<>(manager.getNodeLabels());
  }

  private static String describeAttributes(NodeAttributesManager manager) {
    Map<String, Set<String>> nodes = new TreeMap<>();
    manager
        .getNodeToAttributes(Collections.singleton(NodeAttribute.PREFIX_CENTRALIZED))
        .forEach(
            node -> {
              for (NodeAttribute attribute : node.getNodeAttributes()) {
                nodes
                    .computeIfAbsent(node.getNode(), name -> new TreeSet<>())
                    .add(attribute.toString());
              }
            });
    return nodes.isEmpty() ? "" : nodes.toString();
  }
}
