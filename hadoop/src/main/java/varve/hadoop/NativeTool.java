package varve.hadoop;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.util.Shell;
import varve.internal.FieldWriter;

/**
 * Runs the tool `varve` of the jar, with the journal and the certificates of yarn-site.xml. The
 * tool reaches ZooKeeper and HDFS through this process: see hadoop/native/piped_back_end.cc.
 */
final class NativeTool {
  private NativeTool() {}

  /** Returns the tool's exit status. `output` gets its standard output. */
  static int run(Settings settings, List<String> words, Redirect output)
      throws IOException, InterruptedException {
    Path directory = NativeJournal.LIBRARY.unpack(settings.nativeDirectory(), "tool-index");
    Thread tidy = new Thread(() -> FileUtil.fullyDelete(directory.toFile()));
    Runtime.getRuntime().addShutdownHook(tidy);
    try {
      Shell.execCommand("mkfifo", directory + "/requests", directory + "/answers");
      // A pipe that is opened for both directions does not wait for its other end.
      try (StoreService stores = new StoreService(settings.conf);
          RandomAccessFile requests = new RandomAccessFile(directory + "/requests", "rw");
          RandomAccessFile answers = new RandomAccessFile(directory + "/answers", "rw")) {
        Process tool = start(settings, directory, words, output);
        Runnable serving = () -> serve(stores, requests, answers, tool);
        Journal.daemons("varve-tool").newThread(serving).start();
        Runtime.getRuntime().addShutdownHook(new Thread(tool::destroy));
        int status = tool.waitFor();
        requests.writeLong(0); // ends serve()
        return status;
      }
    } finally {
      tidy.run();
    }
  }

  private static Process start(Settings settings, Path directory, List<String> words, Redirect out)
      throws IOException {
    List<String> command = new ArrayList<>(words);
    command.add(0, directory + "/varve");
    FileUtil.setExecutable(directory.resolve("varve").toFile(), true);
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO().redirectOutput(out);
    builder.environment().putAll(settings.toEnvironment());
    builder.environment().put("VARVE_JAR_PIPES", directory.toString());
    try {
      return builder.start();
    } catch (IOException e) {
      throw new IOException(
          String.format(
              "%s. If %s is mounted noexec, name another directory in %snative-directory",
              e.getMessage(), directory.getParent(), Settings.PREFIX),
          e);
    }
  }

  /** Each request and each answer follows its length. */
  private static void serve(
      StoreService stores, RandomAccessFile requests, RandomAccessFile answers, Process tool) {
    try {
      for (long size; (size = Long.reverseBytes(requests.readLong())) > 0; ) {
        byte[] request = new byte[Math.toIntExact(size)];
        requests.readFully(request);
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        stores.start(request, answer::complete);
        answers.write(new FieldWriter().bytes(answer.join()).toBytes());
      }
    } catch (IOException | RuntimeException e) {
      if (tool.isAlive()) {
        Journal.LOG.error("The tool cannot reach its store any more", e);
        tool.destroyForcibly();
      }
    }
  }
}
