package varve.hadoop;

import java.io.File;
import java.net.URL;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import javax.net.ssl.TrustManagerFactory;
import org.apache.commons.lang3.time.FastDateFormat;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.http.conn.util.PublicSuffixMatcherLoader;

/**
 * Loads in a standby what the JVM would otherwise load during its first take-over. Loading classes
 * is about half of the time of a take-over with a small state.
 *
 * <p>It runs while the ResourceManager starts, and not in the background: two threads that
 * initialize the same classes in different orders can block each other for ever.
 */
final class WarmUp {
  // Below org.apache.hadoop. Their initializers only build tables: the transitions of state
  // machines, and the descriptors of protocols. Each of them loads many other classes.
  private static final String[] CLASSES = {
    "ipc.protobuf.IpcConnectionContextProtos",
    "ipc.protobuf.ProtobufRpcEngine2Protos",
    "ipc.protobuf.RpcHeaderProtos",
    "yarn.api.impl.pb.service.ApplicationClientProtocolPBServiceImpl",
    "yarn.api.impl.pb.service.ApplicationMasterProtocolPBServiceImpl",
    "yarn.api.records.impl.pb.ApplicationReportPBImpl",
    "yarn.proto.ApplicationClientProtocol",
    "yarn.proto.ApplicationMasterProtocol",
    "yarn.proto.ResourceTracker",
    "yarn.server.api.impl.pb.service.ResourceTrackerPBServiceImpl",
    "yarn.server.resourcemanager.rmapp.RMAppImpl",
    "yarn.server.resourcemanager.rmapp.attempt.RMAppAttemptImpl",
    "yarn.server.resourcemanager.rmcontainer.RMContainerImpl",
    "yarn.server.resourcemanager.rmnode.RMNodeImpl",
    "yarn.server.resourcemanager.scheduler.common.fica.FiCaSchedulerApp",
  };

  private interface Step {
    void run() throws Exception;
  }

  private WarmUp() {}

  /** Returns what failed. Another Hadoop may lack a class, and that only costs time later. */
  static List<Throwable> run(Configuration conf) {
    List<Step> steps = new ArrayList<>();
    steps.add(WarmUp::loadOwnClasses);
    for (String name : CLASSES) {
      // Asking for the methods loads the classes of their parameters.
      steps.add(() -> Class.forName("org.apache.hadoop." + name).getDeclaredMethods());
    }
    // For the stores of node labels and attributes.
    steps.add(() -> FileSystem.getFileSystemClass("file", conf));
    // The scheduler's format of dates. It reads the names of all time zones.
    steps.add(() -> FastDateFormat.getInstance("EEE MMM dd HH:mm:ss Z yyyy"));
    // For the proxy's CA.
    steps.add(() -> PublicSuffixMatcherLoader.getDefault());
    steps.add(
        () ->
            TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm())
                .init((KeyStore) null));
    List<Throwable> failures = new ArrayList<>();
    for (Step step : steps) {
      try {
        step.run();
      } catch (Exception | LinkageError e) {
        failures.add(e);
      }
    }
    return failures;
  }

  /** `cp` overwrites a jar in place. A class that is loaded later would then be missing. */
  private static void loadOwnClasses() throws Exception {
    URL place = WarmUp.class.getProtectionDomain().getCodeSource().getLocation();
    try (JarFile jar = new JarFile(new File(place.toURI()))) {
      for (JarEntry entry : Collections.list(jar.entries())) {
        String name = entry.getName();
        if (name.endsWith(".class") && name.toLowerCase(Locale.ROOT).contains("varve")) {
          String binary = name.substring(0, name.lastIndexOf('.')).replace('/', '.');
          Class.forName(binary, false, WarmUp.class.getClassLoader());
        }
      }
    }
  }
}
