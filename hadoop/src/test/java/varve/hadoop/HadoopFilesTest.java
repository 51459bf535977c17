package varve.hadoop;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static java.util.Collections.singletonList;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;
import static org.junit.Assume.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.hdfs.DFSUtil;
import org.apache.hadoop.hdfs.DFSUtilClient;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.net.NetUtils;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import org.junit.rules.Timeout;

/**
 * Gives the same files to Hadoop, to the jar and to `varve`, and compares the NameNodes that they
 * find. In a file and in an address, "@1" to "@3" stand for three hosts on loopback.
 */
public class HadoopFilesTest {
  private static final String VARVE = System.getProperty("test.varve", "build/release/bin/varve");
  private static final String CORE = "core-site.xml";
  private static final String HDFS = "hdfs-site.xml";
  private static final String RPC = "dfs.namenode.rpc-address";
  private static final String HTTP = "dfs.namenode.http-address";
  private static final String ONE = set("fs.defaultFS=hdfs://@1:9000");
  private static final String WEB = set(HTTP + "=@2:7001");
  private static final String PAIR =
      set(
          "dfs.ha.namenodes.prod=a,b",
          RPC + ".prod.a=@2:9000",
          RPC + ".prod.b=@3:9000",
          "dfs.client.failover.proxy.provider.prod=any");
  private static final int[] WEB_PORTS = {9870, 9871, 7001, 7002};
  private static final int TLS_HANDSHAKE = 22;

  @Rule public final TemporaryFolder folder = new TemporaryFolder();
  @Rule public final Timeout timeout = Timeout.seconds(200);
  private final Random random = new Random();
  private Path directory;
  private String hostPrefix;

  @Test
  public void olderKeysAndFormsOfAddresses() throws Exception {
    same(ONE, "");
    same(set("fs.default.name=hdfs://@1:9000/"), set("dfs.http.address=@2:7001"));
    same(set("fs.defaultFS=@1:9000"), set(HTTP + "=0.0.0.0:7001"));
    same(set("fs.defaultFS=HDFS://@1:9000"), set(HTTP + "=[::]:7001"));
    same(ONE, set(RPC + "=0.0.0.0:9000"));
    same("", set(RPC + "=hdfs://@1:9000", HTTP + "=http://@2:7001/"));
    same(ONE, set("dfs.http.policy=https_only"));
    same(ONE, set("dfs.http.policy=HTTPS_ONLY", "dfs.https.address=@2:7002"));
    same(ONE, WEB + set("dfs.http.policy=HTTP_AND_HTTPS"));
  }

  @Test
  public void theOrderOfValues() throws Exception {
    String last = "<property><name>" + HTTP + "</name><value>@3:7002</value><final>%s</final>";
    same(ONE + WEB + set("dfs.http.policy=HTTPS_ONLY"), "");
    same(ONE + String.format(last, "true") + "</property>", WEB);
    same(ONE + String.format(last, " true") + "</property>", WEB);
    same(ONE, WEB + set(HTTP + "="));
    same(ONE, set("dfs.http.address=@3:7002") + WEB);
    same(ONE, WEB + set("dfs.http.address=@3:7002"));
    same(ONE, "<property name='" + HTTP + "' final='true'/>" + WEB);
    same(ONE, "<property name='" + HTTP + "' value='@3:7002'><value/></property>");
    same(ONE, "<name>" + HTTP + "</name><property><value>@3:7002</value></property>");
    same(ONE, "<configuration>" + set(" " + HTTP + "\n=\n @2:7001 ") + "</configuration>");
    same(ONE, set(HTTP + "=<![CDATA[@2]]>:<!-- the port -->70<b>0</b>&#49;"));
  }

  @Test
  public void variables() throws Exception {
    same(set("fs.defaultFS=hdfs://${env.VARVE_NONE:-@1}:${env.VARVE_NONE-9000}"), "");
    same(ONE + set("site=x", "port.x=7001"), set(HTTP + "=@2:${port.${site}}"));
    same(ONE + set(System.getenv("HOME") + "=7002"), set(HTTP + "=@2:${${env.HOME}}"));
    same(ONE, set(RPC + "=${fs.default.name}", "unused=${unknown}"));
    same(ONE + set("env.VARVE_NONE=7001"), set(HTTP + "=@2:${env.VARVE_NONE}"));
    refused(ONE, set(HTTP + "=@2:${user.name}"), "hdfs-site.xml, line 1: " + HTTP + " has ${user");
  }

  @Test
  public void includes() throws Exception {
    String other = "<xi:fallback>" + set(HTTP + "=@3:7002") + "</xi:fallback>";
    for (String include :
        new String[] {
          include("web.xml", ""),
          include("web.xml", other),
          include("none.xml", other),
          include("none.xml", "<xi:fallback/>"),
          include("none.xml", "<xi:fallback>" + include("web.xml", "") + "</xi:fallback>"),
          include("below/inner.xml", ""),
          include("@directory/web.xml", ""),
          include("file://@directory/web.xml", ""),
          "<include xmlns='http://www.w3.org/2001/XInclude' href='web.xml'/>"
        }) {
      begin(ONE, include);
      write("web.xml", file(WEB), UTF_8);
      write("below/inner.xml", file(include("web.xml", "")), UTF_8);
      write("below/web.xml", file(set(HTTP + "=@3:7001")), UTF_8);
      compare("@1:9000", null);
    }
    begin("", include("none.xml", ""));
    expectRefusal("@1:8020", "hdfs-site.xml, line 1: the included file none.xml");
  }

  @Test
  public void encodingsAndEntities() throws Exception {
    for (Charset charset : asList(UTF_16, ISO_8859_1)) {
      begin(ONE, "");
      String head = "<?xml version='1.0' encoding='" + charset + "'?><!-- \u00e4 -->";
      write(HDFS, head + file(WEB), charset);
      compare("@1:9000", null);
    }
    begin(ONE, "");
    write(HDFS, "<!DOCTYPE c [<!ENTITY e '@2'>]>" + file(set(HTTP + "=&e;:7001")), UTF_8);
    compare("@1:9000", null);
    write(HDFS, "<!DOCTYPE c [<!ENTITY e SYSTEM 'web.xml'>]>" + file("&e;"), UTF_8);
    expectRefusal("@1:9000", "hdfs-site.xml, line 1: Varve reads no external entity");
    write(HDFS, "<?xml version='1.0' encoding='windows-1252'?>" + file(WEB), UTF_8);
    expectRefusal("@1:9000", "hdfs-site.xml, line 1: the encoding");
  }

  @Test
  public void nameServices() throws Exception {
    for (String keys :
        new String[] {
          set("dfs.nameservices=prod", HTTP + ".prod.a=@1:7001", HTTP + ".prod.b=0.0.0.0:7002"),
          set("dfs.federation.nameservices=prod", HTTP + "=0.0.0.0:7001"),
          set("dfs.nameservices=other\nprod", HTTP + ".prod=0.0.0.0:7002"),
          set("dfs.nameservices=prod", "dfs.ha.namenodes.prod=\n b\n a,,b\n")
        }) {
      for (String host : asList("prod", "prod:8020")) {
        begin(set("fs.defaultFS=hdfs://prod"), PAIR + keys);
        compare(host, "prod");
      }
    }
  }

  /** Hadoop's client asks for no web address here, so it has no answer to compare with. */
  @Test
  public void aKeyOfOneNameNodeServesNoOtherOne() throws Exception {
    begin(ONE, PAIR + set("dfs.nameservices=prod", HTTP + "=@1:7001"));
    expect("prod", asList(real("http://@2:7001"), real("http://@3:7001")));
    begin(ONE, PAIR + set("dfs.nameservices=prod", HTTP + "=@1:7001"));
    expect("@3:9000", singletonList(real("http://@3:7001")));

    begin(ONE, set("dfs.nameservices=second", RPC + ".second=@1:9020"));
    expectRefusal("second", "may be that of the NameNode " + real("@1:9000"));
    assertEquals(0, NameNodeAddress.allOf(hadoopsReading(), "second").get(0).origins.size());
    assertEquals(
        real("@1:9000"), NameNodeAddress.allOf(hadoopsReading(), real("@1:9870")).get(0).rpc);
  }

  // --- Files ---

  /** Each one is KEY=VALUE. */
  private static String set(String... settings) {
    StringBuilder text = new StringBuilder();
    for (String setting : settings) {
      Object[] parts = setting.split("=", 2);
      text.append(String.format("<property><name>%s</name><value>%s</value></property>", parts));
    }
    return text.toString();
  }

  private static String include(String href, String inside) {
    return "<xi:include href='" + href + "'>" + inside + "</xi:include>";
  }

  private static String file(String inside) {
    return "<configuration xmlns:xi='http://www.w3.org/2001/XInclude'>"
        + inside
        + "</configuration>";
  }

  /** Each case has its own hosts, so it gets no late request of the case before. */
  private void begin(String core, String hdfs) throws IOException {
    directory = folder.newFolder().toPath();
    hostPrefix = "127." + (1 + random.nextInt(250)) + "." + random.nextInt(250) + ".";
    write(CORE, file(core), UTF_8);
    write(HDFS, file(hdfs), UTF_8);
  }

  private void write(String name, String text, Charset charset) throws IOException {
    Files.createDirectories(directory.resolve(name).getParent());
    Files.write(directory.resolve(name), real(text).getBytes(charset));
  }

  private String real(String text) {
    return text.replaceAll("@(?=\\d)", hostPrefix).replace("@directory", directory.toString());
  }

  // --- The three readers ---

  private void same(String core, String hdfs) throws Exception {
    begin(core, hdfs);
    compare("@1:9000", null);
  }

  private void refused(String core, String hdfs, String why) throws Exception {
    begin(core, hdfs);
    expectRefusal("@1:9000", why);
  }

  /** `service` is null for a single NameNode. */
  private void compare(String host, String service) throws Exception {
    Configuration conf = hadoopsReading();
    List<String> origins = new ArrayList<>();
    for (String id :
        service == null
            ? singletonList((String) null)
            : DFSUtilClient.getNameNodeIds(conf, service)) {
      origins.add(placeOfPages(new Configuration(conf), service, id));
    }
    expect(host, origins);
  }

  /** As in a process of Hadoop, the directory comes first on the class path. */
  private Configuration hadoopsReading() throws IOException {
    Configuration conf = new HdfsConfiguration();
    conf.setClassLoader(
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader()) {
          @Override
          public URL getResource(String name) {
            URL own = findResource(name);
            return own != null ? own : super.getResource(name);
          }
        });
    return conf;
  }

  /** Where that NameNode would serve its pages with these files. */
  private static String placeOfPages(Configuration conf, String service, String id) {
    String host = FileSystem.getDefaultUri(conf).getHost();
    if (service != null) {
      DFSUtil.setGenericConf(conf, service, id, NameNode.NAMENODE_SPECIFIC_KEYS);
      host = NetUtils.createSocketAddr(conf.getTrimmed(RPC)).getHostString();
    }
    String scheme = DFSUtil.getHttpClientScheme(conf);
    InetSocketAddress web =
        NetUtils.createSocketAddr(conf.getTrimmed("dfs.namenode." + scheme + "-address"));
    if (!web.getAddress().isAnyLocalAddress()) {
      host = web.getAddress().getHostAddress();
    }
    return scheme + "://" + host + ":" + web.getPort();
  }

  private void expect(String host, List<String> origins) throws Exception {
    String files =
        new String(Files.readAllBytes(directory.resolve(CORE)), UTF_8)
            + new String(Files.readAllBytes(directory.resolve(HDFS)), UTF_8);
    List<String> ofTheJar = new ArrayList<>();
    for (NameNodeAddress node : NameNodeAddress.allOf(hadoopsReading(), real(host))) {
      ofTheJar.add(node.origins.get(0));
    }
    assertEquals("the jar, with " + files, origins, ofTheJar);
    List<String> asked = new ArrayList<>();
    String said = runVarve(host, asked);
    assertEquals("`varve` says \"" + said + "\", with " + files, origins, asked);
  }

  private void expectRefusal(String host, String why) throws Exception {
    List<String> asked = new ArrayList<>();
    String said = runVarve(host, asked);
    assertTrue(said, said.contains(why));
    assertEquals(asList(), asked);
  }

  /**
   * Each server closes each connection, so `varve` goes on to the next NameNode. It is ended when
   * it comes back to the first one. Returns its output.
   */
  private String runVarve(String host, List<String> asked) throws Exception {
    File output = folder.newFile();
    ProcessBuilder command =
        new ProcessBuilder(VARVE, "journal", "status", real("hdfs://" + host + "/j"));
    command.environment().put("HADOOP_CONF_DIR", directory.toString());
    try (Selector servers = Selector.open()) {
      Process varve = null;
      try {
        listen(servers);
        varve = command.redirectErrorStream(true).redirectOutput(output).start();
        while (varve.isAlive() && takeRequests(servers, asked)) {
          continue;
        }
      } finally {
        if (varve != null) {
          varve.destroyForcibly().waitFor();
        }
        for (SelectionKey server : servers.keys()) {
          server.channel().close();
        }
      }
    }
    String said = new String(Files.readAllBytes(output.toPath()), UTF_8);
    assumeFalse(said, said.contains("has no back end"));
    return said;
  }

  private void listen(Selector servers) throws IOException {
    for (int host = 1; host <= 3; host++) {
      for (int port : WEB_PORTS) {
        ServerSocketChannel server = ServerSocketChannel.open();
        server.configureBlocking(false);
        server.register(servers, SelectionKey.OP_ACCEPT, hostPrefix + host + ":" + port);
        server.bind(new InetSocketAddress(hostPrefix + host, port));
      }
    }
  }

  /** False: a server was asked a second time. */
  private static boolean takeRequests(Selector servers, List<String> asked) throws IOException {
    servers.selectedKeys().clear();
    servers.select(20);
    for (SelectionKey server : servers.selectedKeys()) {
      try (SocketChannel client = ((ServerSocketChannel) server.channel()).accept()) {
        boolean isTls = client.socket().getInputStream().read() == TLS_HANDSHAKE;
        String origin = (isTls ? "https://" : "http://") + server.attachment();
        if (asked.contains(origin)) {
          return false;
        }
        asked.add(origin);
      }
    }
    return true;
  }
}
