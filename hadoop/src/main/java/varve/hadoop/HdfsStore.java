package varve.hadoop;

import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.security.AccessControlException;

/**
 * hdfs:// with the same files as store/http/hdfs_store.cc, through Hadoop's own client. An object
 * is written as a draft, synced, and renamed.
 *
 * <p>A NameNode shows a change before its edit log has it. It answers setTimes() only when all
 * earlier changes are durable, and so only while it is the active one.
 */
final class HdfsStore implements PassiveStore {
  private static final FsPermission FILE_RIGHTS = new FsPermission((short) 0600);
  private static final FsPermission FOLDER_RIGHTS = new FsPermission((short) 0700);
  private static final long DRAFT_AGE_MAX_S = 15 * 60;
  private static final int BUFFER_BYTES = 64 << 10;

  private final FileSystem files;
  private final Path root;
  private final Path drafts;
  private final Set<Path> made = ConcurrentHashMap.newKeySet();
  private volatile boolean hasRoot;
  private volatile long nextSweepS;

  HdfsStore(Configuration conf, String service, String path) throws IOException {
    files = FileSystem.newInstance(URI.create("hdfs://" + service), conf);
    root = new Path(path);
    drafts = new Path(root, "tmp");
  }

  @Override
  public void create(String name, byte[] bytes) throws Exception {
    call(() -> put(new Path(root, name), bytes, Options.Rename.NONE));
  }

  @Override
  public void overwrite(String name, byte[] bytes) throws Exception {
    call(() -> put(new Path(root, name), bytes, Options.Rename.OVERWRITE));
  }

  @Override
  public byte[] get(String name, Read read) throws Exception {
    Path file = new Path(root, name);
    return call(
        () -> {
          if (read == Read.FRESH) {
            syncNameNode();
          }
          if (read != Read.ANY) {
            touch(file);
          }
          ByteArrayOutputStream bytes = new ByteArrayOutputStream();
          try (InputStream in = files.open(file)) {
            IOUtils.copyBytes(in, bytes, BUFFER_BYTES);
          }
          return bytes.toByteArray();
        });
  }

  @Override
  public List<String> list(String folder) throws Exception {
    return call(
        () -> {
          List<String> names = new ArrayList<>();
          try {
            syncNameNode();
            for (FileStatus file : files.listStatus(new Path(root, folder))) {
              names.add(file.getPath().getName());
            }
          } catch (FileNotFoundException missing) {
            names.clear();
          }
          return names;
        });
  }

  @Override
  public void remove(String name) throws Exception {
    call(
        () -> {
          // The removal of another caller may not be durable yet.
          if (!files.delete(new Path(root, name), false) && files.exists(root)) {
            syncNameNode();
          }
          return null;
        });
  }

  @Override
  public void close() throws IOException {
    files.close();
  }

  private void touch(Path path) throws IOException {
    files.setTimes(path, System.currentTimeMillis(), -1);
  }

  private void syncNameNode() throws IOException {
    boolean hadRoot = hasRoot;
    try {
      touch(root);
      hasRoot = true;
    } catch (FileNotFoundException e) {
      throw hadRoot ? new IOException("the directory was removed, or the NameNode is stale") : e;
    }
  }

  private Path put(Path file, byte[] bytes, Options.Rename mode) throws IOException {
    // A directory that HDFS makes by itself is open to all.
    for (Path folder : Arrays.asList(root, drafts, file.getParent())) {
      if (!made.contains(folder)) {
        files.mkdirs(folder, FOLDER_RIGHTS);
        made.add(folder);
      }
    }
    hasRoot = true;
    long nowS = System.currentTimeMillis() / 1000;
    Path draft = new Path(drafts, draftPrefix(nowS) + UUID.randomUUID());
    try {
      removeOldDrafts(nowS);
      write(draft, bytes);
      FileUtil.rename(files, draft, file, mode);
      return file;
    } catch (FileAlreadyExistsException e) {
      files.delete(draft, false);
      throw e;
    } catch (FileNotFoundException e) {
      made.clear();
      throw new IOException("the draft or a directory went away", e);
    }
  }

  /** Without SYNC_BLOCK a DataNode does not sync the file. */
  private void write(Path draft, byte[] bytes) throws IOException {
    try (OutputStream out =
        files.createNonRecursive(
            draft,
            FILE_RIGHTS,
            EnumSet.of(CreateFlag.CREATE, CreateFlag.SYNC_BLOCK),
            BUFFER_BYTES,
            files.getDefaultReplication(draft),
            files.getDefaultBlockSize(draft),
            null)) {
      out.write(bytes);
    }
  }

  private void removeOldDrafts(long nowS) throws IOException {
    if (nowS < nextSweepS) {
      return;
    }
    nextSweepS = nowS + DRAFT_AGE_MAX_S;
    for (FileStatus draft : files.listStatus(drafts)) {
      String name = draft.getPath().getName();
      if (name.startsWith("draft-") && name.compareTo(draftPrefix(nowS - DRAFT_AGE_MAX_S)) < 0) {
        files.delete(draft.getPath(), false);
      }
    }
  }

  private static String draftPrefix(long madeS) {
    return String.format(Locale.ROOT, "draft-%012d-", madeS);
  }

  private static <T> T call(Callable<T> work) throws Exception {
    try {
      return work.call();
    } catch (FileNotFoundException e) {
      throw new VarveException("not_found", e.toString());
    } catch (FileAlreadyExistsException e) {
      throw new VarveException("exists", e.toString());
    } catch (AccessControlException e) {
      throw new VarveException("permission", e.toString());
    } catch (IOException e) {
      // These classes belong to HDFS's client, which a ResourceManager need not have.
      boolean isFull = e.getClass().getName().endsWith("QuotaExceededException");
      throw isFull ? new VarveException("no_space", e.toString()) : e;
    }
  }
}
