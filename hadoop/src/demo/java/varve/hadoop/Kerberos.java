package varve.hadoop;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivilegedExceptionAction;
import java.util.Arrays;
import java.util.Collections;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.minikdc.MiniKdc;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.token.SecretManager.InvalidToken;
import org.apache.hadoop.security.token.Token;
import org.apache.hadoop.yarn.client.ClientRMProxy;
import org.apache.hadoop.yarn.client.api.YarnClient;
import org.apache.hadoop.yarn.util.ConverterUtils;
import org.apache.zookeeper.server.auth.SASLAuthenticationProvider;

/**
 * A KDC on loopback, Apache Kerby. YARN and ZooKeeper then take nobody without a ticket or a token.
 */
final class Kerberos implements AutoCloseable {
  private final Cluster cluster;
  private final MiniKdc kdc;
  private final String user = System.getProperty("user.name");
  private Token<?> valid;
  private Token<?> cancelled;

  /** Adds its keys to the site, and logs this process in. No process of the cluster runs yet. */
  Kerberos(Cluster cluster) throws Exception {
    this.cluster = cluster;
    Path directory = Files.createDirectory(cluster.directory.resolve("kdc"));
    kdc = new MiniKdc(MiniKdc.createConf(), directory.toFile());
    kdc.start();
    File keytab = directory.resolve("all.keytab").toFile();
    kdc.createPrincipal(keytab, user, "yarn/localhost", "HTTP/localhost", "zookeeper/localhost");
    cluster.jvmOptions.add("-Djava.security.krb5.conf=" + kdc.getKrb5conf());

    Configuration site = cluster.site;
    site.set("hadoop.security.authentication", "kerberos");
    for (String daemon : Arrays.asList("yarn.resourcemanager.", "yarn.nodemanager.")) {
      site.set(daemon + "principal", principal("yarn"));
      site.set(daemon + "keytab", keytab.toString());
      site.set(daemon + "webapp.spnego-principal", principal("HTTP"));
      site.set(daemon + "webapp.spnego-keytab-file", keytab.toString());
    }
    secureZooKeeper(directory, keytab);
    UserGroupInformation.setConfiguration(Site.of(site, "rm1"));
    UserGroupInformation.loginUserFromKeytab(user, keytab.toString());
  }

  /** Takes two delegation tokens, and cancels one of them. */
  void takeTokens() throws Exception {
    Configuration conf = Site.of(cluster.site, "rm1");
    Text service = ClientRMProxy.getRMDelegationTokenService(conf);
    try (YarnClient client = Freeze.clientOf(conf)) {
      valid = ConverterUtils.convertFromYarn(client.getRMDelegationToken(new Text(user)), service);
      cancelled =
          ConverterUtils.convertFromYarn(client.getRMDelegationToken(new Text(user)), service);
    }
    useOnly(cancelled);
    cancelled.cancel(conf);
  }

  void checkTokens() throws Exception {
    useOnly(valid);
    valid.renew(Site.of(cluster.site, "rm1"));
    try {
      useOnly(cancelled);
    } catch (InvalidToken refused) {
      System.out.println("Kerberos: a delegation token still works, a cancelled one is refused");
      return;
    }
    throw new IllegalStateException("a cancelled token works again");
  }

  @Override
  public void close() {
    kdc.stop();
  }

  private String principal(String service) {
    return service + "/localhost@" + kdc.getRealm();
  }

  private void secureZooKeeper(Path directory, File keytab) throws IOException {
    String login =
        String.format(
            "Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true"
                + " storeKey=true keyTab=\"%s\" principal=\"%s\"; };",
            keytab, principal("zookeeper"));
    Path file = Files.write(directory.resolve("jaas.conf"), Collections.singleton(login));
    cluster.zooKeeperOptions.add("-Djava.security.auth.login.config=" + file);
    Collections.addAll(
        cluster.zooKeeperSettings,
        "authProvider.sasl=" + SASLAuthenticationProvider.class.getName(),
        "sessionRequireClientSASLAuth=true",
        "kerberos.removeHostFromPrincipal=true",
        "kerberos.removeRealmFromPrincipal=true");
    cluster.site.unset("hadoop.zk.auth");
    cluster.site.set("hadoop.zk.acl", "sasl:yarn:rwcda");
    cluster.site.set("hadoop.zk.server.principal", "zookeeper");
    cluster.site.set("hadoop.zk.kerberos.principal", principal("yarn"));
    cluster.site.set("hadoop.zk.kerberos.keytab", keytab.toString());
  }

  /** Calls YARN as a user who has no ticket. */
  private void useOnly(Token<?> token) throws Exception {
    UserGroupInformation holder = UserGroupInformation.createRemoteUser(user);
    holder.addToken(token);
    PrivilegedExceptionAction<Object> call =
        () -> {
          try (YarnClient client = Freeze.clientOf(cluster.site)) {
            return client.getYarnClusterMetrics();
          }
        };
    holder.doAs(call);
  }
}
