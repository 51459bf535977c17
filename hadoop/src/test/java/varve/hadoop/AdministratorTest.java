package varve.hadoop;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertTrue;
import static varve.hadoop.ResourceManagerTest.awaitActive;
import static varve.hadoop.ResourceManagerTest.isActive;
import static varve.hadoop.ResourceManagerTest.metric;
import static varve.hadoop.ResourceManagerTest.submit;

import java.io.File;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** An administrator who has only the jar, its metrics and yarn-site.xml. */
public class AdministratorTest {
  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void seesAWipedDiskAndReplacesItWithTls() throws Exception {
    Configuration site = world.site();
    Site.secure(site, world.newFolder().toPath().resolve("certificates"));
    Configuration first = Site.of(site, "rm1");
    site.unset(Settings.PREFIX + "create-if-missing");
    List<ResourceManager> all = world.startAll(site);
    ToolRun.of(first, "journal", "format", "--timeout", "1m").check();
    submit(awaitActive(all), 1);
    Wait.until("one may fail", () -> metric(all.get(0), "SurvivableFailures") == 1);

    all.get(2).stop();
    FileUtil.fullyDelete(new File(site.get(Settings.PREFIX + "node.directory.rm3")));
    ResourceManager wiped = world.start(site, "rm3");
    Wait.until("it follows", () -> metric(wiped, "Healthy") == 1 && metric(wiped, "Copies") == 2);
    assertEquals(0, metric(wiped, "NodeVotes"));
    assertEquals(3, metric(wiped, "Voters"));
    assertEquals(0, metric(wiped, "SurvivableFailures"));
    assertEquals(1, Tool.run(first, "ha", "safe-to-stop", "--timeout", "1s", "rm2"));

    awaitActive(all);
    String node =
        site.get(Settings.PREFIX + "node.listen.rm3").replace("127.0.0.1", "rm3.localhost");
    ToolRun.of(first, "journal", "remove", node).check();
    ToolRun.of(first, "journal", "add", node).check();
    Wait.until("it votes", () -> metric(wiped, "NodeVotes") == 1);
    Wait.until("one may fail again", () -> metric(wiped, "SurvivableFailures") == 1);
    ToolRun.of(first, "ha", "safe-to-stop", "--timeout", "2m", "rm2").check();
    ToolRun.of(first, "ha", "transfer", "--to", "rm3").check();
    Wait.until("it is active", () -> isActive(wiped));
    assertEquals(1, wiped.getRMContext().getRMApps().size());
  }

  @Test
  public void explainsAnApplicationInZooKeeperByEachOfItsIds() throws Exception {
    Configuration site = world.zk();
    try (OpenStore open = new OpenStore(site)) {
      VarveStateAccess.write(Samples.completed(7), open.store);
    }
    for (String id :
        Arrays.asList(
            "application_1700000000000_0007",
            "appattempt_1700000000000_0007_000001",
            "job_1700000000000_0007",
            "container_e02_1700000000000_0007_01_000003")) {
      String story = ToolRun.of(site, "explain", id).check();
      assertTrue(story, story.contains(id.matches("job.*|appl.*") ? "job 7" : "succeeded"));
    }
    assertNotEquals(0, ToolRun.of(site, "explain", "job_1700000000000_0008").status);
  }

  @Test
  public void setsTheLeaseAndABackupByKeys() throws Exception {
    Configuration site = world.startNodes(world.site());
    world.active(World.journal(site.get(Settings.PREFIX + "journal"))).close();
    String backup = world.newFolder() + "/backup";
    site.setInt(Settings.PREFIX + "lease-ms", 3000);
    site.set(Settings.PREFIX + "backup", backup);
    site.setInt(Settings.PREFIX + "backup-interval-ms", 100);
    ResourceManager rm = world.start(site, "rm1");
    submit(awaitActive(Collections.singletonList(rm)), 1);
    Wait.until(
        "the journal has the lease",
        200,
        () -> ToolRun.of(site, "ha", "status", "--json").check().contains("\"lease_ms\":3000"));
    rm.stop();

    String restored = world.newFolder() + "/journal";
    ToolRun.of(new Configuration(false), "restore", backup, restored).check();
    VarveRMStateStore store = world.active(World.journal("file://" + restored));
    assertEquals(
        Collections.singleton(Samples.id(1)), store.loadState().getApplicationState().keySet());
  }
}
