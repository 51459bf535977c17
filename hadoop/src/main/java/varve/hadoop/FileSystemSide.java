package varve.hadoop;

import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.FileSystemRMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;

/** FileSystemRMStateStore as one end of a move. It has no lock, and fences nobody. */
final class FileSystemSide extends HadoopSide {
  private final Path root;
  private FileSystem files;

  FileSystemSide(String address, Configuration conf) {
    super("fs", address, conf);
    root = new Path(address, "FSRMStateRoot");
  }

  @Override
  boolean exists() throws IOException {
    return files().exists(root);
  }

  /** When the store loads, it tidies up the files that a running ResourceManager is writing. */
  @Override
  void prepareToRead(RMStateStore fresh) throws IOException {
    VarveStateAccess.setFileSystem(
        (FileSystemRMStateStore) fresh,
        new FilterFileSystem(files()) {
          @Override
          public String getScheme() {
            return "read-only"; // On "hdfs" the store would also set attributes.
          }

          @Override
          public boolean delete(Path path, boolean recursive) {
            return true;
          }

          @Override
          public boolean rename(Path from, Path to) {
            return true;
          }

          @Override
          public void close() {}
        });
  }

  /** Hadoop's store would delete the old file before it renames the new one. */
  @Override
  void writeVersion(byte[] bytes) throws IOException {
    Path file = new Path(root, VERSION_NODE);
    Path draft = file.suffix(".tmp");
    LocalFileSystem local = files() instanceof LocalFileSystem ? (LocalFileSystem) files() : null;
    FileSystem plain = local == null ? files() : local.getRaw();
    try (FSDataOutputStream out = plain.create(draft, true)) {
      out.write(bytes);
      out.hsync();
    }
    if (local == null) {
      FileUtil.rename(plain, draft, file, Options.Rename.OVERWRITE);
      return;
    }
    plain.delete(local.getChecksumFile(file), false);
    if (!plain.rename(draft, file)) {
      throw new IOException("renaming " + draft + " has failed");
    }
  }

  @Override
  public void clear() throws IOException {
    for (FileStatus entry : files().listStatus(root)) {
      Path path = entry.getPath();
      if (!path.getName().equals(VERSION_NODE) && !files().delete(path, true)) {
        throw new IOException("deleting " + path + " has failed");
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      super.close();
    } finally {
      if (files != null) {
        files.close();
      }
    }
  }

  @Override
  public String toString() {
    return "FileSystemRMStateStore at " + place;
  }

  private FileSystem files() throws IOException {
    if (files == null) {
      files = FileSystem.newInstance(root.toUri(), conf);
    }
    return files;
  }
}
