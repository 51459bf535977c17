package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.yarn.api.records.NodeId;
import org.apache.hadoop.yarn.api.records.Resource;

/**
 * The document "nodes": the NodeManagers that the active ResourceManager knows. It is text, in
 * layout 1 of docs/internals/formats.md.
 *
 * <p>It counts only in YARN's next epoch. So a term that has not kept it, of an older jar or in
 * another store, leaves no stale list.
 */
final class NodeList {
  static final String NAME = "nodes";

  private NodeList() {}

  static byte[] toBytes(long epoch, Map<NodeId, Resource> nodes) {
    StringBuilder text = new StringBuilder(heading(epoch)).append('\n');
    new TreeMap<>(nodes)
        .forEach(
            (id, size) ->
                text.append(id + " " + size.getMemorySize() + " " + size.getVirtualCores() + "\n"));
    return text.toString().getBytes(UTF_8);
  }

  /** Empty when there is no list, or it is of another epoch or layout, or is malformed. */
  static Map<NodeId, Resource> read(byte[] bytes, long epoch) {
    String[] lines = new String(bytes == null ? new byte[0] : bytes, UTF_8).split("\n", -1);
    if (!lines[0].equals(heading(epoch)) || !lines[lines.length - 1].isEmpty()) {
      return Collections.emptyMap();
    }
    Map<NodeId, Resource> nodes = new TreeMap<>();
    for (int i = 1; i < lines.length - 1; i++) {
      if (!lines[i].matches("\\S+:\\d{1,5} \\d{1,12} \\d{1,9}")) {
        return Collections.emptyMap();
      }
      String[] fields = lines[i].split(" ");
      int colon = fields[0].lastIndexOf(':');
      nodes.put(
          NodeId.newInstance(
              fields[0].substring(0, colon), Integer.parseInt(fields[0].substring(colon + 1))),
          Resource.newInstance(Long.parseLong(fields[1]), Integer.parseInt(fields[2])));
    }
    return nodes;
  }

  private static String heading(long epoch) {
    return "nodes 1 epoch " + epoch;
  }
}
