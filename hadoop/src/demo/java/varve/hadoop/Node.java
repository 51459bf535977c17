package varve.hadoop;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.nodemanager.NodeManager;

/** The process of a NodeManager. */
final class Node implements AutoCloseable {
  static final String SMALL_JVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx320m";
  private static final String NAME = "nodemanager";

  private final Cluster cluster;
  private boolean isStarted;

  /** Adds its keys to the site. So the ResourceManagers must not run yet. */
  Node(Cluster cluster) {
    this.cluster = cluster;
    Path directory = cluster.directory.resolve("job");
    Configuration site = cluster.site;
    site.set("hadoop.tmp.dir", directory.toString());
    site.set(YarnConfiguration.NM_LOG_DIRS, directory + "/logs");
    site.set(YarnConfiguration.NM_ADDRESS, Site.freeAddress());
    site.set(YarnConfiguration.NM_LOCALIZER_ADDRESS, Site.freeAddress());
    site.set(YarnConfiguration.NM_WEBAPP_ADDRESS, Site.freeAddress());
    site.setBoolean(YarnConfiguration.NM_VMEM_CHECK_ENABLED, false);
    site.setBoolean(YarnConfiguration.NM_CONTAINER_MONITOR_ENABLED, false);
    site.setFloat(YarnConfiguration.NM_MAX_PER_DISK_UTILIZATION_PERCENTAGE, 100);
    site.setFloat("yarn.scheduler.capacity.maximum-am-resource-percent", 1);
  }

  void start() throws IOException {
    cluster.launch(NAME, (SMALL_JVM + " " + NodeManager.class.getName()).split(" "));
    isStarted = true;
  }

  void checkAlive() {
    cluster.checkAlive(NAME);
  }

  /** A NodeManager that is asked to end takes its containers with it. */
  @Override
  public void close() throws IOException {
    if (isStarted) {
      cluster.stop(NAME);
    }
  }
}
