package varve.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static varve.demo.Cluster.check;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Kills, freezes, pauses and upgrades the JVMs of a Ledger, while clients write and read. */
public final class Chaos {
  private static final int ROUNDS = 2;

  private final Cluster cluster = new Cluster();
  private final List<Writer> writers = new ArrayList<>();
  private final Map<String, Integer> debugPorts = new HashMap<>();
  private int newest = 1;

  private Chaos() throws Exception {}

  public static void main(String[] args) throws Exception {
    new Chaos().run();
  }

  private void run() throws Exception {
    String backup = cluster.directory.resolve("backup").toString();
    for (String host : cluster.hosts) {
      cluster.addToReplicaSection(host, "backup = " + Cluster.toml(backup));
      start(host);
    }
    cluster.format();
    pause("idle");
    for (int id = 0; id < 3; id++) {
      writers.add(new Writer(id, cluster.profile, 100));
    }
    hurtTheLeader();

    newest = 2;
    for (String host : cluster.hosts) {
      restart(host, "upgrade of");
    }
    for (String host : cluster.hosts) {
      cluster.transferTo(host); // so each replica is back
    }
    dispensableLeader();
    cluster.tool("ha", "finalize-upgrade");
    tell("the log has version 2");
    hurtTheLeader();

    long writes = 0;
    for (Writer writer : writers) {
      long[] account = writer.finish();
      check(account[Ledger.UPGRADES] == 1, account[Ledger.UPGRADES] + " upgrades");
      check(account[Ledger.POINTS] > account[Ledger.LAST], "no write had the rules of version 2");
      writes += account[Ledger.LAST];
    }
    dispensableLeader();
    System.out.println(cluster.tool("ha", "status"));
    System.out.println(cluster.tool("doctor"));
    cluster.finish();
    System.out.printf("All %d acknowledged writes are there, once and in order%n", writes);
  }

  private void hurtTheLeader() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      restart(cluster.leader(), "kill -9 of the leader");
      String frozen = dispensableLeader();
      cluster.signal("STOP", frozen);
      cluster.leader("--not", frozen);
      tell("SIGSTOP of the leader " + frozen);
      cluster.signal("CONT", frozen);
      pause("busy");
    }
  }

  private void restart(String host, String what) throws Exception {
    cluster.awaitSafeToStop(host);
    cluster.kill(host);
    tell(what + " " + host);
    start(host);
  }

  private void start(String host) throws IOException {
    debugPorts.put(host, Cluster.freePort());
    String debugger =
        "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,quiet=y,address=127.0.0.1:"
            + debugPorts.get(host);
    String classPath = System.getProperty("java.class.path");
    cluster.start(
        host, Cluster.java(classPath, debugger, Ledger.class.getName(), "" + newest, "3000"));
  }

  private String dispensableLeader() throws Exception {
    String leader = cluster.leader();
    cluster.awaitSafeToStop(leader);
    return leader;
  }

  /**
   * Suspends the leader's JVM as a debugger does. Native threads go on until they enter the JVM, as
   * in a pause of the collector. The JVM resumes when the connection ends.
   */
  private void pause(String load) throws Exception {
    String paused = dispensableLeader();
    byte[] handshake = "JDWP-Handshake".getBytes(UTF_8);
    byte[] suspend = ByteBuffer.allocate(11).putInt(11).putInt(1).put(new byte[] {0, 1, 8}).array();
    try (Socket jvm = new Socket(InetAddress.getLoopbackAddress(), debugPorts.get(paused))) {
      jvm.getOutputStream().write(handshake);
      new DataInputStream(jvm.getInputStream()).readFully(handshake);
      jvm.getOutputStream().write(suspend);
      cluster.leader("--not", paused);
      tell("a pause of the JVM of the " + load + " leader " + paused);
    }
  }

  /** Waits until each writer has gone on. */
  private void tell(String event) throws Exception {
    long all = 0;
    for (Writer writer : writers) {
      for (long before = writer.acknowledged(); writer.acknowledged() < before + 400; ) {
        Thread.sleep(20);
      }
      all += writer.acknowledged();
    }
    System.out.printf("%s; %d writes so far%n", event, all);
  }
}
