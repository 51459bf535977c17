package varve.hadoop;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.io.Closeable;
import java.io.File;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.minikdc.MiniKdc;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.util.Shell;
import org.apache.hadoop.util.VersionInfo;
import org.apache.zookeeper.server.NettyServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.auth.ProviderRegistry;
import org.apache.zookeeper.server.auth.SASLAuthenticationProvider;
import org.apache.zookeeper.server.auth.X509AuthenticationProvider;
import org.junit.Rule;
import org.junit.Test;
import org.junit.runner.JUnitCore;

/** TLS and Kerberos set properties of the whole process. So each case runs in one of its own. */
public class SecuredZooKeeperTest {
  @Test
  public void withTls() throws Exception {
    runApart(WithTls.class);
  }

  @Test
  public void withKerberos() throws Exception {
    runApart(WithKerberos.class);
  }

  /** The server has only a port with TLS. */
  public static class WithTls {
    private static final String PASSWORD = "dummy-password";

    @Rule public final World world = new World();

    @Test
    public void aJournalWorksAndAServerWithAnotherNameIsRefused() throws Exception {
      assertEquals(0, world.active(serverWithCertificateFor("localhost")).getAndIncrementEpoch());

      Configuration conf = serverWithCertificateFor("other.test");
      String hosts = conf.get("hadoop.zk.address");
      PassiveStore strict = world.own(new ZooKeeperStore(conf, hosts, "/j", true));
      String text = assertThrows(VarveException.class, () -> strict.list("tail")).getMessage();
      assertTrue(text, text.contains("no server of ZooKeeper answers"));

      // So the name was the only cause.
      System.setProperty("zookeeper.ssl.hostnameVerification", "false");
      assertEquals(0, world.active(serverWithCertificateFor("other.test")).getAndIncrementEpoch());
    }

    private Configuration serverWithCertificateFor(String name) throws Exception {
      String folder = world.newFolder().toString();
      String commands =
          "cd \"$0\" && openssl req -x509 -newkey rsa:2048 -nodes -subj \"/CN=$1\" -addext"
              + " \"subjectAltName=DNS:$1\" -keyout key.pem -out trust.pem && openssl pkcs12"
              + " -export -inkey key.pem -in trust.pem -passout \"pass:$2\" -out keys.p12";
      Shell.execCommand("sh", "-c", commands, folder, name, PASSWORD);
      System.setProperty("zookeeper.ssl.keyStore.location", folder + "/keys.p12");
      System.setProperty("zookeeper.ssl.keyStore.password", PASSWORD);
      System.setProperty("zookeeper.ssl.trustStore.location", folder + "/trust.pem");
      System.setProperty(
          ServerCnxnFactory.ZOOKEEPER_SERVER_CNXN_FACTORY, NettyServerCnxnFactory.class.getName());
      System.setProperty("zookeeper.authProvider.x509", X509AuthenticationProvider.class.getName());
      ProviderRegistry.reset(); // the provider has the certificates of the server before
      ServerCnxnFactory server = ServerCnxnFactory.createFactory();
      server.configure(new InetSocketAddress("127.0.0.1", 0), 100, -1, true);
      server.startup(new ZooKeeperServer(world.newFolder(), world.newFolder(), 2000));
      world.<Closeable>own(server::shutdown);

      Configuration conf = journalAt(server, world);
      conf.set("hadoop.zk.auth", "digest:yarn:" + PASSWORD);
      conf.set("hadoop.zk.acl", "auth::rwcda");
      if (VersionInfo.getVersion().startsWith("3.3.")) {
        System.setProperty("zookeeper.client.secure", "true");
        System.setProperty(
            "zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
      } else {
        conf.setBoolean("yarn.resourcemanager.zk-client-ssl.enabled", true);
        conf.set("hadoop.zk.ssl.keystore.location", folder + "/keys.p12");
        conf.set("hadoop.zk.ssl.keystore.password", PASSWORD);
        conf.set("hadoop.zk.ssl.truststore.location", folder + "/trust.pem");
        conf.set("hadoop.zk.ssl.truststore.password", PASSWORD);
      }
      return conf;
    }
  }

  /** Only the principal `yarn` has rights to the journal. */
  public static class WithKerberos {
    @Rule public final World world = new World();

    @Test
    public void aJournalWorksAndALateKeytabIsWaitedOut() throws Exception {
      MiniKdc kdc = new MiniKdc(MiniKdc.createConf(), world.newFolder());
      kdc.start();
      world.<Closeable>own(kdc::stop);
      File keytab = new File(world.newFolder(), "yarn.keytab");
      kdc.createPrincipal(keytab, "yarn");
      ServerCnxnFactory server = startServer(kdc);
      Configuration conf = journalAt(server, world);
      conf.set("hadoop.zk.acl", "sasl:yarn:rwcda");
      conf.set("hadoop.zk.server.principal", "zookeeper");
      conf.set("hadoop.zk.kerberos.principal", "yarn@" + kdc.getRealm());
      conf.set("hadoop.zk.kerberos.keytab", keytab.toString());
      UserGroupInformation.setConfiguration(conf);
      VarveRMStateStore journal = world.active(conf);
      assertEquals(0, journal.getAndIncrementEpoch());
      PassiveStore store =
          world.own(new ZooKeeperStore(conf, conf.get("hadoop.zk.address"), "/j", false));
      store.create("before", new byte[1]);

      Path aside = Files.move(keytab.toPath(), new File(keytab + ".new").toPath());
      server.closeAll(ServerCnxn.DisconnectReason.CLOSE_ALL_CONNECTIONS_FORCED);
      Wait.until("the break is seen", () -> store.reconnects() > 0);
      VarveException refusal =
          assertThrows(VarveException.class, () -> store.create("without", new byte[1]));
      assertEquals("io", refusal.code());
      assertTrue(refusal.getMessage(), refusal.getMessage().contains("the login has failed"));
      Files.move(aside, keytab.toPath());
      store.create("after", new byte[1]);
      assertEquals(1, journal.getAndIncrementEpoch());
    }

    private ServerCnxnFactory startServer(MiniKdc kdc) throws Exception {
      File keytab = new File(world.newFolder(), "zookeeper.keytab");
      kdc.createPrincipal(keytab, "zookeeper/localhost");
      String login =
          String.format(
              "Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true"
                  + " storeKey=true keyTab=\"%s\" principal=\"zookeeper/localhost@%s\"; };",
              keytab, kdc.getRealm());
      Path file = Files.write(world.newFile().toPath(), Collections.singleton(login));
      System.setProperty("java.security.auth.login.config", file.toString());
      System.setProperty("zookeeper.authProvider.1", SASLAuthenticationProvider.class.getName());
      System.setProperty("zookeeper.kerberos.removeRealmFromPrincipal", "true");
      world.zooKeeper();
      return world.zooKeepers.get(0);
    }
  }

  private static Configuration journalAt(ServerCnxnFactory server, World world) throws Exception {
    String hosts = "localhost:" + server.getLocalPort();
    Configuration conf = World.journal("zk://" + hosts + "/varve/yarn");
    conf.set("hadoop.zk.address", hosts);
    conf.set(Settings.PREFIX + "image-directory", world.newFolder().toString());
    return conf;
  }

  private static void runApart(Class<?> tests) throws Exception {
    Process child =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                JUnitCore.class.getName(),
                tests.getName())
            .inheritIO()
            .start();
    try {
      assertEquals(0, child.waitFor());
    } finally {
      child.destroyForcibly();
    }
  }
}
