package varve.hadoop;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileUtil;

/** The journal of a command, which has no ResourceManager. It owns a temporary directory. */
final class CommandJournal implements Closeable {
  final Journal journal;
  private final Path scratch = Files.createTempDirectory("varve-command");

  CommandJournal(Configuration conf) throws IOException {
    try {
      journal = new Journal(Settings.ofCommand(conf, scratch));
    } catch (IOException | RuntimeException e) {
      Files.delete(scratch);
      throw e;
    }
    journal.follow();
  }

  @Override
  public void close() throws IOException {
    try {
      journal.close();
    } finally {
      FileUtil.fullyDelete(scratch.toFile());
    }
  }
}
