package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;

/** One finished command of the jar's `varve`. Its errors go to this process's standard error. */
final class ToolRun {
  final int status;
  private final String command;
  private final String output;

  private ToolRun(String command, int status, String output) {
    this.command = command;
    this.status = status;
    this.output = output;
  }

  static ToolRun of(Configuration conf, String... words) throws IOException, InterruptedException {
    Path file = Files.createTempFile("varve-tool", ".txt");
    try {
      int status =
          NativeTool.run(new Settings(conf), Arrays.asList(words), Redirect.to(file.toFile()));
      String output = new String(Files.readAllBytes(file), UTF_8);
      return new ToolRun(String.join(" ", words), status, output);
    } finally {
      Files.delete(file);
    }
  }

  /** Returns the output of a command that has succeeded. */
  String check() throws IOException {
    if (status != 0) {
      throw new IOException("`varve " + command + "` has ended with " + status + "\n" + output);
    }
    return output;
  }
}
