package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.PrivilegedExceptionAction;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.authentication.client.AuthenticatedURL;
import org.apache.hadoop.security.authentication.client.AuthenticationException;
import org.apache.hadoop.security.authentication.client.ConnectionConfigurator;
import org.apache.hadoop.security.ssl.SSLFactory;

/** What the web pages of a NameNode tell. Any thread may call it. */
final class NameNodePages {
  private static final String BEAN = "/jmx?qry=Hadoop:service=NameNode,name=";
  private static final int SILENCE_MAX_MS = 60_000;

  private final Configuration conf;
  private final List<String> origins;

  NameNodePages(Configuration conf, List<String> origins) {
    this.conf = conf;
    this.origins = origins;
  }

  /** HOST:PORT, or null. */
  String rpcAddress() {
    return find("\"HostAndPort\"\\s*:\\s*\"([\\w.:\\[\\]-]+)\"", read(BEAN + "NameNodeStatus"));
  }

  /** As store/http/hdfs_layout.cc. */
  List<String> stallRisks(int copies) {
    List<String> risks = new ArrayList<>();
    String state = read(BEAN + "FSNamesystemState");
    int nodes = count("Live", state);
    for (String leaving :
        new String[] {"DecomLive", "Decommissioning", "InMaintenanceLive", "EnteringMaintenance"}) {
      nodes -= count(leaving, state);
    }
    if (!state.contains("NumLiveDataNodes")) {
      risks.add(
          "the NameNode's page /jmx does not tell the number of DataNodes; make sure that there"
              + " are more than dfs.replication, which is "
              + copies);
    } else if (nodes <= copies) {
      risks.add(
          String.format(
              "HDFS has no more DataNodes (%s) than copies of a file (%s), so each commit waits a"
                  + " minute for a silent one, until that counts as dead; add a DataNode",
              nodes, copies));
    }
    for (String access : new String[] {"write", "read"}) {
      String key = "dfs.namenode.avoid." + access + ".stale.datanode";
      String page = read("/conf?name=" + key);
      String value = find(key + "\\W+(?:name><)?value\\W+(\\w+)", page);
      if (value == null) {
        risks.add("the NameNode's page /conf does not tell " + key + "; make sure that it is true");
      } else if (!value.equalsIgnoreCase("true")) {
        risks.add(
            String.format(
                "%s is off, so %ss go to a silent DataNode until it counts as dead; set it to true"
                    + " on the NameNodes",
                key, access));
      }
    }
    return risks;
  }

  private static int count(String kind, String state) {
    String found = find("\"Num" + kind + "DataNodes\"\\s*:\\s*(\\d{1,9})", state);
    return found == null ? 0 : Integer.parseInt(found);
  }

  private static String find(String pattern, String page) {
    Matcher match = Pattern.compile(pattern).matcher(page);
    return match.find() ? match.group(1) : null;
  }

  /** Empty: no origin has that page. */
  private String read(String page) {
    for (String origin : origins) {
      try {
        PrivilegedExceptionAction<String> reading = () -> readAt(origin + page);
        return UserGroupInformation.getCurrentUser().doAs(reading);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      } catch (IOException | RuntimeException e) {
        Journal.LOG.debug("{} does not give {}", origin, page, e);
      }
    }
    return "";
  }

  private String readAt(String url)
      throws IOException, GeneralSecurityException, AuthenticationException {
    SSLFactory tls = url.startsWith("https:") ? new SSLFactory(SSLFactory.Mode.CLIENT, conf) : null;
    ConnectionConfigurator setUp =
        connection -> {
          connection.setConnectTimeout(SILENCE_MAX_MS);
          connection.setReadTimeout(SILENCE_MAX_MS);
          return tls == null ? connection : tls.configure(connection);
        };
    if (tls != null) {
      tls.init();
    }
    try (InputStream in =
        new AuthenticatedURL(null, setUp)
            .openConnection(URI.create(url).toURL(), new AuthenticatedURL.Token())
            .getInputStream()) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      IOUtils.copyBytes(in, bytes, 4096);
      return new String(bytes.toByteArray(), UTF_8);
    } finally {
      if (tls != null) {
        tls.destroy();
      }
    }
  }
}
