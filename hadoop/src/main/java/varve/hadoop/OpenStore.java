package varve.hadoop;

import java.io.Closeable;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStoreFactory;

/** A started store of any kind, outside of a ResourceManager. */
final class OpenStore implements Closeable {
  final RMStateStore store;
  private final ResourceManager rm = new ResourceManager();

  OpenStore(Configuration conf) {
    store = RMStateStoreFactory.getStore(conf);
    store.setResourceManager(rm);
    store.init(conf);
    store.start();
  }

  @Override
  public void close() throws IOException {
    store.close();
    if (rm.getZKManager() != null) {
      rm.getZKManager().close();
    }
  }
}
