import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.crypto.CryptoProtocolVersion;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.protocol.HdfsConstants.SafeModeAction;
import org.apache.hadoop.hdfs.server.namenode.EditLogFileOutputStream;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.hdfs.server.namenode.startupprogress.Phase;
import org.apache.hadoop.hdfs.server.protocol.NamenodeProtocols;
import org.apache.hadoop.io.EnumSetWritable;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;

/**
 * The steps of bench/namenode/file_tree.cc on a NameNode: {@code DIRECTORY fill|save|compress|load}.
 * The step {@code compress} saves with compression. The times of a start are those of the
 * NameNode's own phases, so they leave out the start of the JVM.
 */
public final class FileTree {
  private static final String CLIENT = "DFSClient_NONMAPREDUCE_1234567_1";

  private FileTree() {}

  public static void main(String[] arguments) {
    int status = 0;
    try {
      run(arguments[0], arguments[1]);
    } catch (IOException | RuntimeException failure) {
      failure.printStackTrace();
      status = 1;
    }
    Runtime.getRuntime().halt(status);
  }

  private static void run(String directory, String step) throws IOException {
    Logger.getRootLogger().setLevel(Level.OFF);
    DefaultMetricsSystem.setMiniClusterMode(true);
    Configuration keys = new HdfsConfiguration();
    keys.set("fs.defaultFS", "hdfs://127.0.0.1:0");
    keys.set("dfs.namenode.http-address", "127.0.0.1:0");
    keys.set("dfs.namenode.name.dir", "file://" + directory);
    keys.setLong("dfs.namenode.checkpoint.txns", Long.MAX_VALUE / 4);
    keys.setBoolean("dfs.namenode.enable.retrycache", false);
    keys.setBoolean("dfs.image.compress", step.equals("compress"));
    keys.setBoolean("dfs.image.parallel.load", true);
    keys.setInt("dfs.image.parallel.inode.threshold", 1000);
    if (step.equals("fill")) {
      keys.setBoolean("dfs.namenode.edits.asynclogging", false);
      EditLogFileOutputStream.setShouldSkipFsyncForTesting(true);
      NameNode.format(keys);
    }
    NameNode node = NameNode.createNameNode(new String[0], keys);
    if (step.equals("fill")) {
      fill(node.getRpcServer());
    } else if (step.equals("load")) {
      print("load", timeOf(Phase.LOADING_FSIMAGE));
      System.gc();
      Runtime jvm = Runtime.getRuntime();
      print("memory", (jvm.totalMemory() - jvm.freeMemory()) / 1024);
      print("inodes", node.getNamesystem().getFilesTotal() - 1);
    } else {
      print("replay", timeOf(Phase.LOADING_EDITS));
      node.getRpcServer().setSafeMode(SafeModeAction.SAFEMODE_ENTER, false);
      long began = System.nanoTime();
      node.getRpcServer().saveNamespace(0, 0);
      print("save", (System.nanoTime() - began) / 1_000_000);
    }
  }

  private static void fill(NamenodeProtocols names) throws IOException {
    FsPermission mode = new FsPermission((short) 0644);
    EnumSetWritable<CreateFlag> create = new EnumSetWritable<>(EnumSet.of(CreateFlag.CREATE));
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      String path = line.substring(2);
      if (line.startsWith("d")) {
        names.mkdirs(path, mode, false);
        continue;
      }
      long id = names.create(path, mode, CLIENT, create, false, (short) 3, 128 << 20,
          CryptoProtocolVersion.supported(), null, null).getFileId();
      names.complete(path, CLIENT, null, id);
    }
    names.rollEditLog();
  }

  private static long timeOf(Phase phase) {
    return NameNode.getStartupProgress().createView().getElapsedTime(phase);
  }

  private static void print(String name, long figure) {
    System.out.println(name + " " + figure);
  }
}
