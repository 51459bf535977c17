package varve.hadoop;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.io.IOUtils;

/** The journal of a command, which has no ResourceManager. It owns a temporary directory. */
final class CommandJournal implements Closeable {
  final Journal journal;
  private final Path scratch = Files.createTempDirectory("varve-command");

  /** `settings` gets the temporary directory. */
  CommandJournal(Function<Path, Settings> settings) throws IOException {
    try {
      journal = new Journal(settings.apply(scratch));
    } catch (IOException | RuntimeException e) {
      Files.delete(scratch);
      throw e;
    }
    journal.follow();
  }

  /** Returns when the journal is open. Returns null when the address leads to none. */
  static CommandJournal ofExisting(Configuration conf) throws IOException {
    CommandJournal command = new CommandJournal(scratch -> Settings.ofLook(conf, scratch));
    try {
      command.journal.awaitOpen();
      return command;
    } catch (IOException e) {
      IOUtils.closeStream(command);
      if (e instanceof VarveException && ((VarveException) e).is("not_found")) {
        return null;
      }
      throw e;
    }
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
