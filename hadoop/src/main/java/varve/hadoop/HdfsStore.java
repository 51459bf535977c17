package varve.hadoop;

import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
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
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.security.AccessControlException;
import varve.hadoop.NameNodes.Route;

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

  /** All requests of one call go to one NameNode. */
  private interface Work<T> {
    T on(Route route) throws IOException;
  }

  private final NameNodes nameNodes;
  private final Path root;
  private final Path drafts;
  private final Set<Path> made = ConcurrentHashMap.newKeySet();
  private volatile boolean hasRoot;
  private volatile boolean hasLoggedIn;
  private volatile long nextSweepS;

  HdfsStore(Configuration conf, String hosts, String path) throws IOException {
    nameNodes = new NameNodes(conf, hosts);
    root = new Path(path);
    drafts = new Path(root, "tmp");
  }

  @Override
  public void create(String name, byte[] bytes) throws Exception {
    call(route -> put(route.files, new Path(root, name), bytes, Options.Rename.NONE));
  }

  @Override
  public void overwrite(String name, byte[] bytes) throws Exception {
    call(route -> put(route.files, new Path(root, name), bytes, Options.Rename.OVERWRITE));
  }

  @Override
  public byte[] get(String name, Read read) throws Exception {
    Path file = new Path(root, name);
    return call(
        route -> {
          if (read == Read.FRESH) {
            proveActive(route);
          }
          boolean inSafeMode = read != Read.ANY && !touch(route.files, file);
          ByteArrayOutputStream bytes = new ByteArrayOutputStream();
          try (InputStream in = route.files.open(file)) {
            IOUtils.copyBytes(in, bytes, BUFFER_BYTES);
          }
          if (inSafeMode) {
            touch(route.files, file); // it may have left safe mode before the read
          }
          return bytes.toByteArray();
        });
  }

  @Override
  public List<String> list(String folder) throws Exception {
    return call(
        route -> {
          List<String> names = new ArrayList<>();
          try {
            proveActive(route);
            for (FileStatus file : route.files.listStatus(new Path(root, folder))) {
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
        route -> {
          // The removal of another caller may not be durable yet.
          if (!route.files.delete(new Path(root, name), false) && route.files.exists(root)) {
            proveActive(route);
          }
          return null;
        });
  }

  @Override
  public long reconnects() {
    return nameNodes.reconnects();
  }

  @Override
  public void reroute() {
    nameNodes.reroute();
  }

  @Override
  public List<String> stallRisks() throws Exception {
    return call(nameNodes::stallRisks);
  }

  @Override
  public void close() {
    nameNodes.close();
  }

  /** False: the NameNode is in safe mode. It has synced its edit log when it entered that. */
  private static boolean touch(FileSystem files, Path path) throws IOException {
    try {
      files.setTimes(path, System.currentTimeMillis(), -1);
      return true;
    } catch (RemoteException e) {
      // It may come wrapped in another exception.
      if ((e.getClassName() + e.getMessage()).contains("SafeModeException")) {
        return false;
      }
      throw e;
    }
  }

  private void proveActive(Route route) throws IOException {
    boolean hadRoot = hasRoot;
    try {
      if (!touch(route.files, root)) {
        nameNodes.proveOthersStandby(route);
        route.files.getFileStatus(root);
      }
      hasRoot = true;
    } catch (FileNotFoundException e) {
      throw hadRoot ? new IOException("the directory was removed, or the NameNode is stale") : e;
    }
  }

  private Path put(FileSystem files, Path file, byte[] bytes, Options.Rename mode)
      throws IOException {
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
      removeOldDrafts(files, nowS);
      write(files, draft, bytes);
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
  private static void write(FileSystem files, Path draft, byte[] bytes) throws IOException {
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

  private void removeOldDrafts(FileSystem files, long nowS) throws IOException {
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

  private <T> T call(Work<T> work) throws Exception {
    Route route = null;
    try {
      route = nameNodes.route();
      hasLoggedIn = true;
      return work.on(route);
    } catch (FileNotFoundException e) {
      throw new VarveException("not_found", e.toString());
    } catch (FileAlreadyExistsException e) {
      throw new VarveException("exists", e.toString());
    } catch (AccessControlException e) {
      // A login that has worked gets a new ticket soon, so the caller waits as for a server that
      // is down. Hadoop has no class of its own for that refusal.
      if (hasLoggedIn && e.toString().matches("(?s).*authenticat(e via|ion is not enabled).*")) {
        throw e;
      }
      throw new VarveException("permission", e.toString());
    } catch (IOException e) {
      // These classes belong to HDFS's client, which a ResourceManager need not have.
      if (e.getClass().getName().endsWith("QuotaExceededException")) {
        throw new VarveException("no_space", e.toString());
      }
      if (route != null) {
        nameNodes.leave(route);
      }
      throw e;
    }
  }
}
