package varve.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files and the JVMs of one set-up on loopback. After a failure its directory stays. */
final class Cluster {
  /** java/prepare explains the two warnings that pass. */
  private static final Pattern JNI_WARNING =
      Pattern.compile("WARNING(?!.*CallStaticObjectMethod$)|Warning:(?! SIGPIPE handler)|FATAL ERROR");

  final Path directory = Files.createTempDirectory("varve-java-demo");
  final List<String> hosts = new ArrayList<>();
  final Path profile = directory.resolve("cluster/profile.toml");
  private final String setUp = System.getProperty("demo.set-up");
  private final Map<String, Process> running = new ConcurrentHashMap<>();

  Cluster() throws Exception {
    check(setUp.matches("three|pair|zk"), "the set-up must be three, pair or zk");
    hosts.addAll(Arrays.asList("a.localhost", "b.localhost", "c.localhost"));
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> running.values().forEach(Process::destroyForcibly)));
    System.out.println("The files and logs are in " + directory);
    if (setUp.equals("zk")) {
      writeFilesForStore(System.getenv("VARVE_TEST_STORE"));
      return;
    }
    if (setUp.equals("pair")) {
      hosts.remove(2);
    }
    List<String> init = new ArrayList<>(Arrays.asList("cluster", "init"));
    for (String host : hosts) {
      init.add(host + ":" + freePort());
    }
    tool(init.toArray(new String[0]));
    if (setUp.equals("pair")) {
      Path arbiter = Files.createDirectory(directory.resolve("arbiter"));
      for (String host : hosts) {
        addToReplicaSection(host, "arbiter = " + toml("shared://" + arbiter));
      }
    }
  }

  private void writeFilesForStore(String store) throws IOException {
    check(store != null, "set VARVE_TEST_STORE to an address such as zk://127.0.0.1:2181/demo");
    String journal = "journal = " + toml(store);
    Files.createDirectory(profile.getParent());
    Files.write(profile, Arrays.asList(journal));
    for (String host : hosts) {
      Path home = Files.createDirectory(file(host).getParent());
      String own =
          String.format("name = %s%ndir = %s%nhttp = \"\"", toml(host), toml(home + "/data"));
      Files.write(file(host), Arrays.asList(journal, own, "[replica]", "listen = \"127.0.0.1:0\""));
    }
  }

  /** Returns a string of TOML, with its quotes. */
  static String toml(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      if (c == '"' || c == '\\' || Character.isISOControl(c)) {
        quoted.append(String.format("\\u%04x", (int) c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }

  static void check(boolean condition, String otherwise) {
    if (!condition) {
      throw new AssertionError(otherwise);
    }
  }

  /** It is below the ports of outgoing connections, so it stays free while its server is down. */
  static int freePort() {
    while (true) {
      int port = 20_000 + new Random().nextInt(12_000);
      try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return socket.getLocalPort();
      } catch (IOException taken) {
        continue;
      }
    }
  }

  Path file(String host) {
    return profile.resolveSibling(host).resolve("journalnode.toml");
  }

  void addToReplicaSection(String host, String line) throws IOException {
    Files.write(file(host), Arrays.asList(line), APPEND);
  }

  /** The command for a JVM like this one. */
  static List<String> java(String classPath, String... words) {
    List<String> command = new ArrayList<>();
    command.add(Paths.get(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(Arrays.asList("-Xcheck:jni", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(Arrays.asList("-XX:-UsePerfData", "-Xms48m", "-Xmx48m", "-XX:+AlwaysPreTouch"));
    command.add("--enable-native-access=ALL-UNNAMED");
    command.addAll(Arrays.asList("-Dorg.slf4j.simpleLogger.showDateTime=true", "-cp", classPath));
    command.addAll(Arrays.asList(words));
    return command;
  }

  /** The last argument of the program is the host's file. */
  void start(String host, List<String> program) throws IOException {
    List<String> command = new ArrayList<>(program);
    command.add(file(host).toString());
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.redirectErrorStream(true).redirectOutput(Redirect.appendTo(log(host)));
    running.put(host, builder.start());
  }

  /** After the first start of all hosts. */
  void format() throws Exception {
    tool("journal", "format", "--timeout", "1m");
  }

  /** Waits until the other hosts can do without this one. */
  void awaitSafeToStop(String host) throws Exception {
    tool("ha", "safe-to-stop", host, "--timeout", "1m");
  }

  /** Waits until a restarted host can lead, and lets it. Its node is back before its replica. */
  void transferTo(String host) throws Exception {
    for (long began = System.nanoTime(); ; Thread.sleep(200)) {
      try {
        tool("ha", "transfer", "--to", host);
        return;
      } catch (AssertionError refused) {
        if (System.nanoTime() - began > SECONDS.toNanos(60)) {
          throw refused;
        }
      }
    }
  }

  void kill(String host) throws InterruptedException {
    Process process = running.remove(host);
    check(process.isAlive(), host + " has ended by itself");
    process.destroyForcibly().waitFor();
  }

  void signal(String name, String host) throws Exception {
    run(Arrays.asList("sh", "-c", "kill -" + name + " " + pid(host)));
  }

  String pid(String host) {
    return Long.toString(running.get(host).pid());
  }

  /** Waits for a leader. The words are options of `varve ha wait-active`. */
  String leader(String... words) throws Exception {
    String[] command = {"ha", "wait-active", "--timeout", "1m"};
    String said = tool(Stream.of(command, words).flatMap(Stream::of).toArray(String[]::new));
    return hosts.stream().filter(said::contains).findFirst().orElseThrow(() -> new Error(said));
  }

  String tool(String... words) throws Exception {
    List<String> command = new ArrayList<>(Arrays.asList(words));
    command.add(0, System.getProperty("varve.tool"));
    return run(command);
  }

  /** Returns the standard output of a command that must succeed. */
  String run(List<String> command) throws Exception {
    File output = directory.resolve("output").toFile();
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.redirectOutput(output).redirectError(Redirect.appendTo(log("commands")));
    builder.environment().remove("VARVE_PROFILE");
    if (Files.exists(profile)) {
      builder.environment().put("VARVE_PROFILE", profile.toString());
    }
    Process process = builder.start();
    boolean succeeded = process.waitFor(120, SECONDS) && process.exitValue() == 0;
    process.destroyForcibly();
    String said = new String(Files.readAllBytes(output.toPath()), UTF_8).trim();
    check(succeeded, command + " has failed; see " + log("commands") + "\n" + said);
    return said;
  }

  /** Ends the JVMs. None of them may have ended before, or have got a warning of -Xcheck:jni. */
  void finish() throws Exception {
    for (String host : hosts) {
      kill(host);
      // The JDK's agent for debuggers gets a warning of its own, before main() begins.
      String said =
          new String(Files.readAllBytes(log(host).toPath()), UTF_8)
              .replaceAll("WARNING: JNI local refs.*\n" + Ledger.BEGINS, "");
      for (String line : said.split("\n")) {
        check(!JNI_WARNING.matcher(line).find(), log(host) + " has: " + line);
      }
    }
    try (Stream<Path> all = Files.walk(directory)) {
      all.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
    }
  }

  private File log(String name) {
    return directory.resolve(name + ".log").toFile();
  }
}
