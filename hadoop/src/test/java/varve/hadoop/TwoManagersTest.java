package varve.hadoop;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotNull;
import static org.junit.Assert.assertNull;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static varve.hadoop.ResourceManagerTest.awaitActive;
import static varve.hadoop.ResourceManagerTest.failOver;
import static varve.hadoop.ResourceManagerTest.metric;

import java.io.Closeable;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** Two ResourceManagers with a ZooKeeper and an HDFS, which Hadoop's own clients reach. */
public class TwoManagersTest {
  private static final String JOURNAL = Settings.PREFIX + "journal";

  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void oneOfAPairGoesOnAloneAndSaysSo() throws Exception {
    Configuration site = world.site(SetUp.PAIR);
    List<ResourceManager> both = world.startAll(site);
    for (ResourceManager rm : both) {
      Wait.until(
          "either one may fail",
          () -> metric(rm, "SurvivableFailures") == 1 && metric(rm, "ArbiterReady") == 1);
    }
    ResourceManager survivor = failOver(both);
    Wait.until("it is alone", () -> metric(survivor, "Voters") == 1);
    assertEquals(0, metric(survivor, "SurvivableFailures"));
    assertTrue(ToolRun.of(site, "ha", "status").check().contains("ONE COPY"));
  }

  @Test
  public void aJournalInZooKeeperHasItsImagesOnHdfs() throws Exception {
    Configuration site = world.site(SetUp.ZK);
    FileSystem hdfs = startHdfs();
    site.set(JOURNAL, site.get(JOURNAL) + "?archive=" + hdfs.getUri() + "/varve/yarn");
    site.setInt(Settings.PREFIX + "checkpoint-transactions", 3);
    ResourceManager second = failOver(world.startAll(site));
    Path parts = new Path("/varve/yarn/parts");
    Wait.until(
        "HDFS has an image", () -> hdfs.globStatus(new Path(parts, "*.images.*")).length > 0);
    assertEquals("rwx------", hdfs.getFileStatus(parts).getPermission().toString());
    second.stop();

    site.set(Settings.PREFIX + "image-directory.rm1", world.newFolder().toString());
    ResourceManager fresh = awaitActive(Arrays.asList(world.start(site, "rm1")));
    assertEquals(2, fresh.getRMContext().getRMApps().size());
  }

  @Test
  public void bothClientsKeepTheContractOfAStore() throws Exception {
    Configuration conf = world.zk();
    ToolRun.of(conf, "journal", "check").check();
    conf.set(JOURNAL, startHdfs().getUri() + "/checked");
    ToolRun.of(conf, "journal", "check").check();
  }

  @Test
  public void secretsGoToAnOpenZooKeeperOnlyByRequest() throws Exception {
    Configuration conf = world.zk();
    conf.unset("hadoop.zk.acl");
    conf.setInt(Settings.PREFIX + "timeout-ms", 3000);
    String text = assertThrows(Exception.class, () -> world.active(conf)).getMessage();
    assertTrue(text, text.contains("open=yes"));
    conf.set(JOURNAL, conf.get(JOURNAL) + "?open=yes");
    conf.unset(Settings.PREFIX + "timeout-ms");
    assertEquals(0, world.active(conf).getAndIncrementEpoch());
  }

  /** From Hadoop 3.5 on, YARN's key and the common one are two. */
  @Test
  public void theJournalIsAtTheHostsOfItsAddress() throws Exception {
    Configuration conf = world.zk();
    conf.set(YarnConfiguration.RM_ZK_ADDRESS, world.zooKeeper());
    world.active(conf).getAndIncrementEpoch();
    assertNotNull(world.zooKeepers.get(0).getZooKeeperServer().getZKDatabase().getNode("/varve"));
    assertNull(world.zooKeepers.get(1).getZooKeeperServer().getZKDatabase().getNode("/varve"));
  }

  private FileSystem startHdfs() throws Exception {
    MiniDFSCluster cluster =
        new MiniDFSCluster.Builder(new HdfsConfiguration(), world.newFolder()).build();
    world.<Closeable>own(cluster::shutdown);
    return cluster.getFileSystem();
  }
}
