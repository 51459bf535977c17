package varve.hadoop;

import static java.util.Collections.singletonList;
import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.MiniDFSNNTopology;
import org.apache.hadoop.hdfs.server.namenode.NameNodeAdapter;
import org.apache.hadoop.security.AccessControlException;
import org.junit.After;
import org.junit.AfterClass;
import org.junit.Before;
import org.junit.BeforeClass;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import org.junit.rules.TestName;
import org.junit.rules.Timeout;
import varve.hadoop.PassiveStore.Read;

/** The client for hdfs://, on two NameNodes. The second one is active. */
public class HdfsStoreTest {
  private static final byte[] BYTES = {1, 2, 3};

  @ClassRule public static final TemporaryFolder FOLDER = new TemporaryFolder();
  private static MiniDFSCluster cluster;
  private static volatile String refusal;

  @Rule public final TestName name = new TestName();
  @Rule public final Timeout timeout = Timeout.seconds(100);
  private final Configuration conf = new Configuration();
  private HdfsStore store;

  /** Refuses a login while the test wants that. */
  public static final class RefusingFileSystem extends DistributedFileSystem {
    @Override
    public boolean delete(Path path, boolean recursive) throws IOException {
      throw new AccessControlException(refusal);
    }
  }

  @BeforeClass
  public static void startHdfs() throws IOException {
    cluster =
        new MiniDFSCluster.Builder(new HdfsConfiguration(), FOLDER.newFolder())
            .nnTopology(MiniDFSNNTopology.simpleHATopology())
            .build();
  }

  @AfterClass
  public static void stopHdfs() {
    cluster.shutdown();
  }

  @Before
  public void activateTheSecond() throws IOException {
    activate(1);
  }

  @After
  public void closeStore() {
    store.close();
  }

  @Test
  public void webPortsAndRpcPortsAndANameServiceLeadToTheSameFiles() throws Exception {
    open(activeWebAddress() + "," + rpc(1)).create("t/1", BYTES);
    activate(1);
    assertArrayEquals(BYTES, open(rpc(0) + "," + rpc(1)).get("t/1", Read.FRESH));
    nameService(rpc(0), rpc(1));
    conf.set("dfs.namenode.http-address.prod.b", "127.0.0.1:1");
    for (String hosts : new String[] {"prod", rpc(1), "127.0.0.1:1"}) {
      assertArrayEquals(hosts, BYTES, open(hosts).get("t/1", Read.FRESH));
    }
  }

  @Test
  public void aSilentStandbyHoldsUpNoCall() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      nameService("127.0.0.1:" + silent.getLocalPort(), rpc(1));
      open("prod").create("t/1", BYTES);
      store.reroute();
      assertEquals(singletonList("1"), store.list("t"));
    }
  }

  @Test
  public void aRerouteTakesANewConnectionAndLeavesASilentNameNode() throws Exception {
    try (Relay relay = new Relay(cluster.getNameNodePort(1))) {
      nameService("127.0.0.1:" + relay.port(), rpc(0));
      open("prod").create("t/1", BYTES);
      int connections = relay.connections.get();
      store.reroute();
      store.create("t/2", BYTES);
      assertTrue(relay.connections.get() > connections);
      assertEquals(0, store.reconnects());

      relay.isSilent = true;
      activate(0);
      store.reroute();
      assertArrayEquals(BYTES, store.get("t/2", Read.FRESH));
      assertEquals(1, store.reconnects());
    }
  }

  @Test
  public void aFailoverCostsOneCallAndCountsAsABreak() throws Exception {
    open(rpc(0) + "," + rpc(1)).create("t/1", BYTES);
    activate(0);
    assertThrows(IOException.class, () -> store.create("t/2", BYTES));
    store.create("t/2", BYTES);
    assertTrue(store.reconnects() > 0);
  }

  @Test
  public void safeModeAllowsAFreshReadWhileEachOtherNameNodeIsAStandby() throws Exception {
    open(rpc(0) + "," + rpc(1)).create("t/1", BYTES);
    NameNodeAdapter.enterSafeMode(cluster.getNameNode(1), false);
    try {
      assertArrayEquals(BYTES, store.get("t/1", Read.FRESH));
      assertEquals(singletonList("1"), store.list("t"));
      assertThrows(IOException.class, () -> store.create("t/2", BYTES));
      try (Relay away = new Relay(cluster.getNameNodePort(0))) {
        open("127.0.0.1:" + away.port() + "," + rpc(1));
      }
      assertArrayEquals(BYTES, store.get("t/1", Read.DURABLE));
      assertThrows(IOException.class, () -> store.get("t/1", Read.FRESH));
    } finally {
      NameNodeAdapter.leaveSafeMode(cluster.getNameNode(1));
    }
  }

  @Test
  public void aLoginThatHasWorkedIsWaitedForAndAMissingRightIsNot() throws Exception {
    conf.setClass("fs.hdfs.impl", RefusingFileSystem.class, FileSystem.class);
    open(rpc(1));
    refusal = "Client cannot authenticate via:[TOKEN, KERBEROS]";
    assertThrows(IOException.class, () -> store.remove("t/1"));
    refusal = "Permission denied: user=yarn, access=WRITE";
    assertTrue(assertThrows(VarveException.class, () -> store.remove("t/1")).is("permission"));
  }

  @Test
  public void theLayoutsAndSettingsThatStallAreNamed() throws Exception {
    List<String> risks = open(activeWebAddress()).stallRisks();
    String[] expected = {
      "no more DataNodes (1)",
      "write.stale.datanode is off",
      "read.stale.datanode is off",
      "one NameNode"
    };
    assertEquals(risks.toString(), expected.length, risks.size());
    for (int i = 0; i < expected.length; i++) {
      assertTrue(risks.get(i), risks.get(i).contains(expected[i]));
    }
  }

  private HdfsStore open(String hosts) throws IOException {
    if (store != null) {
      store.close();
    }
    store = new HdfsStore(conf, hosts, "/" + name.getMethodName());
    return store;
  }

  private void nameService(String first, String second) {
    conf.set("dfs.nameservices", "prod");
    conf.set("dfs.ha.namenodes.prod", "a,b");
    conf.set("dfs.namenode.rpc-address.prod.a", first);
    conf.set("dfs.namenode.rpc-address.prod.b", second);
    conf.set(
        "dfs.client.failover.proxy.provider.prod",
        "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider");
  }

  private static void activate(int nameNode) throws IOException {
    cluster.transitionToStandby(1 - nameNode);
    cluster.transitionToActive(nameNode);
  }

  private static String rpc(int nameNode) {
    return "127.0.0.1:" + cluster.getNameNodePort(nameNode);
  }

  /** The pages of both NameNodes tell of the first one, because they share a process. */
  private static String activeWebAddress() throws IOException {
    activate(0);
    return "127.0.0.1:" + cluster.getNameNode(0).getHttpAddress().getPort();
  }
}
