package varve.hadoop;

import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FSInputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

/**
 * varve:///queues, one directory for the scheduler's store "fs"; see docs/operating/hadoop.md.
 * YARN takes no other class for its mutable queues, but it takes any file system. QueueFiles has
 * the files.
 */
public final class VarveQueueFileSystem extends FileSystem {
  private static final Path DIRECTORY = new Path("varve:///queues");

  private QueueFiles files;

  public VarveQueueFileSystem() {}

  @Override
  public void initialize(URI uri, Configuration conf) throws IOException {
    super.initialize(uri, conf);
    setConf(conf);
    String key = YarnConfiguration.SCHEDULER_CONFIGURATION_FS_PATH;
    if (!new Path(uri).equals(DIRECTORY)) {
      throw new IOException(key + " must be varve:///queues, not " + uri);
    }
    // With another elector YARN reads its queues before it becomes the writer. They could be old.
    if (!new Settings(conf).electsByLease()) {
      throw new IOException(
          key + " is " + uri + ", which needs " + Settings.PREFIX + "elector=lease");
    }
    files = Host.find(conf, key).queues;
  }

  @Override
  public String getScheme() {
    return "varve";
  }

  @Override
  public URI getUri() {
    return URI.create("varve:///");
  }

  @Override
  public FSDataInputStream open(Path file, int bufferBytes) throws IOException {
    return new FSDataInputStream(new Input(bytesOf(file)));
  }

  @Override
  public FSDataOutputStream create(
      Path file,
      FsPermission rights,
      boolean overwrite,
      int bufferBytes,
      short replication,
      long blockBytes,
      Progressable progress) {
    return new FSDataOutputStream(
        new ByteArrayOutputStream() {
          @Override
          public void close() throws IOException {
            files.write(file.getName(), toByteArray());
          }
        },
        null);
  }

  @Override
  public FSDataOutputStream append(Path file, int bufferBytes, Progressable progress) {
    throw new UnsupportedOperationException("varve:///queues is only for the scheduler's store");
  }

  @Override
  public boolean rename(Path from, Path to) throws IOException {
    files.rename(from.getName(), to.getName());
    return true;
  }

  @Override
  public boolean delete(Path file, boolean recursive) {
    return files.delete(file.getName());
  }

  @Override
  public FileStatus[] listStatus(Path directory) throws IOException {
    return files.all().entrySet().stream()
        .map(file -> status(new Path(DIRECTORY, file.getKey()), file.getValue()))
        .toArray(FileStatus[]::new);
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    return path.equals(DIRECTORY)
        ? new FileStatus(0, true, 1, 0, 0, path)
        : status(path, bytesOf(path));
  }

  @Override
  public boolean mkdirs(Path directory, FsPermission rights) {
    return directory.equals(DIRECTORY);
  }

  @Override
  public Path getWorkingDirectory() {
    return DIRECTORY;
  }

  @Override
  public void setWorkingDirectory(Path directory) {}

  private static FileStatus status(Path file, byte[] bytes) {
    return new FileStatus(bytes.length, false, 1, bytes.length, 0, file);
  }

  private byte[] bytesOf(Path file) throws IOException {
    byte[] bytes = files.all().get(file.getName());
    if (bytes == null) {
      throw new FileNotFoundException(file.toString());
    }
    return bytes;
  }

  private static final class Input extends FSInputStream {
    private final byte[] bytes;
    private long position;

    Input(byte[] bytes) {
      this.bytes = bytes;
    }

    @Override
    public int read() {
      return position < bytes.length ? bytes[(int) position++] & 0xff : -1;
    }

    @Override
    public void seek(long to) {
      position = to;
    }

    @Override
    public long getPos() {
      return position;
    }

    @Override
    public boolean seekToNewSource(long to) {
      return false;
    }
  }
}
