package varve.hadoop;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.Assert.assertEquals;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.http.FilterContainer;
import org.apache.hadoop.yarn.client.api.YarnClient;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.webproxy.amfilter.AmFilterInitializer;
import org.junit.BeforeClass;
import org.junit.Rule;
import org.junit.Test;

/** What the keys of docs/operating/hadoop.md do to YARN's clients and to the master of a job. */
public class GuideTest {
  @Rule public final World world = new World();

  @BeforeClass
  public static void shareTheProcess() {
    ResourceManagerTest.shareTheProcess();
  }

  @Test
  public void theMasterOfAJobFindsThePagesOfAllResourceManagers() {
    for (SetUp setUp : SetUp.values()) {
      Configuration conf = new YarnConfiguration();
      // An address needs no look-up.
      setUp.keys().forEach(key -> conf.set(key.getKey(), asAddresses(key.getValue())));
      Map<String, String> found = new HashMap<>();
      FilterContainer master =
          new FilterContainer() {
            @Override
            public void addFilter(String name, String type, Map<String, String> parameters) {
              found.putAll(parameters);
            }

            @Override
            public void addGlobalFilter(String name, String type, Map<String, String> parameters) {}
          };
      new AmFilterInitializer().initFilter(master, conf);
      assertEquals(
          "127.0.0.1:8088,127.0.0.2:8088" + (setUp == SetUp.THREE ? ",127.0.0.3:8088" : ""),
          found.get("RM_HA_URLS"));
    }
  }

  /** With Hadoop's default the client would wait for two minutes. */
  @Test
  public void aClientLeavesAResourceManagerThatIsSilent() throws Exception {
    Configuration site = world.startNodes(world.site());
    world.active(World.journal(site.get(Settings.PREFIX + "journal"))).close();
    ResourceManager second = world.start(site, "rm2");
    ServerSocket silent = world.own(new ServerSocket(0, 10, InetAddress.getLoopbackAddress()));
    site.set(YarnConfiguration.RM_ADDRESS + ".rm1", "127.0.0.1:" + silent.getLocalPort());
    Wait.until("rm2 is active", () -> ResourceManagerTest.isActive(second));
    YarnClient client = world.own(Freeze.clientOf(site));
    FutureTask<Integer> call = new FutureTask<>(() -> client.getApplications().size());
    Journal.daemons("client").newThread(call).start();
    assertEquals(0, (int) call.get(100, SECONDS));
  }

  private static String asAddresses(String value) {
    return value.replaceAll("rm([123])\\.example\\.com", "127.0.0.$1");
  }
}
