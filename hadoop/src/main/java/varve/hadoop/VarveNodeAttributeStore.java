package varve.hadoop;

import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.nodelabels.NodeAttributeStore;
import org.apache.hadoop.yarn.nodelabels.NodeAttributesManager;
import org.apache.hadoop.yarn.server.api.protocolrecords.NodeToAttributes;

/**
 * Keeps YARN's node attributes in the journal of VarveRMStateStore; see docs/operating/hadoop.md.
 */
public final class VarveNodeAttributeStore extends NodeStore<NodeAttributesManager>
    implements NodeAttributeStore {
  public VarveNodeAttributeStore() {
    super(NodeDocument.ATTRIBUTES);
  }

  @Override
  public void init(Configuration conf, NodeAttributesManager manager) throws IOException {
    attach(conf, manager);
  }

  @Override
  public void replaceNodeAttributes(List<NodeToAttributes> replaced) {
    save();
  }

  @Override
  public void addNodeAttributes(List<NodeToAttributes> added) {
    save();
  }

  @Override
  public void removeNodeAttributes(List<NodeToAttributes> removed) {
    save();
  }
}
