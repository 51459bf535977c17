package varve.hadoop;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.api.records.NodeId;
import org.apache.hadoop.yarn.api.records.NodeLabel;
import org.apache.hadoop.yarn.nodelabels.CommonNodeLabelsManager;
import org.apache.hadoop.yarn.nodelabels.NodeLabelsStore;

/** Keeps YARN's node labels in the journal of VarveRMStateStore; see docs/operating/hadoop.md. */
public final class VarveNodeLabelsStore extends NodeStore<CommonNodeLabelsManager>
    implements NodeLabelsStore {
  public VarveNodeLabelsStore() {
    super(NodeDocument.LABELS);
  }

  @Override
  public void init(Configuration conf, CommonNodeLabelsManager manager) throws IOException {
    attach(conf, manager);
  }

  @Override
  public void updateNodeToLabelsMappings(Map<NodeId, Set<String>> changed) {
    save();
  }

  @Override
  public void storeNewClusterNodeLabels(List<NodeLabel> added) {
    save();
  }

  @Override
  public void removeClusterNodeLabels(Collection<String> removed) {
    save();
  }
}
