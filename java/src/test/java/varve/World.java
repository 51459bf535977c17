package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The verbs of the tests. All that a test opens through own() is closed at its end. */
@Timeout(value = 60, threadMode = SEPARATE_THREAD)
public abstract class World {
  @TempDir private Path folder;
  private final Deque<Endpoint> owned = new ArrayDeque<>();

  Path path(String name) {
    return folder.resolve(name);
  }

  String journal() {
    return "file://" + path("journal");
  }

  Replica.Builder file() {
    return Replica.builder(journal())
        .option("create_if_missing", true)
        .option("segment_bytes_max", 1 << 20)
        .option("prepared_segments", 1);
  }

  /** A replica with its journal node. */
  Replica.Builder member(String name, String node, String journal) {
    return Replica.builder(journal)
        .name(name)
        .imageDirectory(path(name))
        .node(node, path(name + "-node"))
        .option("node.segment_bytes_max", 1 << 20)
        .listen("127.0.0.1:0")
        .forward(true)
        .formatIfEmpty(true)
        .startPatience(Duration.ofSeconds(30));
  }

  static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  Replica start(StateMachine machine) throws VarveException {
    return own(file().start(machine));
  }

  <T extends Endpoint> T own(T endpoint) {
    owned.push(endpoint);
    return endpoint;
  }

  @AfterEach
  @Timeout(value = 60, threadMode = SEPARATE_THREAD)
  public void closeAll() {
    while (!owned.isEmpty()) {
      try {
        owned.pop().close();
      } catch (VarveException ofAFailedReplica) {
        System.err.println(ofAFailedReplica);
      }
    }
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static String times(int count, char letter) {
    return new String(new char[count]).replace('\0', letter);
  }

  static Answer write(Endpoint to, String note) throws Exception {
    return to.submit(bytes(note)).get();
  }

  static String read(Endpoint from) throws Exception {
    return from.query(bytes("")).get().reply().text();
  }

  static VarveException failureOf(CompletableFuture<?> future) {
    return (VarveException) assertThrows(ExecutionException.class, future::get).getCause();
  }

  static void expect(ErrorCode code, String part, VarveException error) {
    assertEquals(code, error.errorCode(), error.getMessage());
    expect(part, error.getMessage());
  }

  static void expect(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  static void until(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(5);
    }
  }

  static FutureTask<Void> beside(Notes.Action action) {
    FutureTask<Void> task = new FutureTask<>(() -> new Notes().on("", action).pass(""), null);
    new Thread(task).start();
    return task;
  }

  static String classPath() {
    return System.getProperty("java.class.path");
  }

  String runJava(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Paths.get(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-XX:TieredStopAtLevel=1");
    command.addAll(Arrays.asList(arguments));
    return run(command.toArray(new String[0]));
  }

  /** Runs a command that must succeed, and returns its output. */
  String run(String... command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Redirect.to(path("output").toFile()))
            .start();
    int status = process.waitFor();
    String said = new String(Files.readAllBytes(path("output")), UTF_8);
    assertEquals(0, status, said);
    return said;
  }

  static String tool() {
    return System.getProperty("varve.tool");
  }
}
