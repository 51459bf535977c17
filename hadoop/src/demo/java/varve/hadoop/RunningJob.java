package varve.hadoop;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapred.ShuffleHandler;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.Mapper;
import org.apache.hadoop.mapreduce.lib.input.NLineInputFormat;
import org.apache.hadoop.mapreduce.lib.output.NullOutputFormat;
import org.apache.hadoop.yarn.api.records.ContainerId;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.nodemanager.NodeManager;

/**
 * A NodeManager, and a MapReduce job of three maps. Two of them run until finish(). The third one
 * gets its container afterwards, from the ResourceManager that is active then.
 *
 * <p>MapReduce listens on all interfaces, so hadoop/demo gives it a network of its own.
 */
final class RunningJob implements AutoCloseable {
  private static final String DIRECTORY_KEY = "demo.job.directory";
  private static final int MAPS = 3;
  private static final int MAPS_AT_ONCE = 2;
  private static final String SMALL_JVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx320m";

  /** Notes its container, and waits for the file "go". */
  public static final class WaitingMap extends Mapper<LongWritable, Text, Text, Text> {
    @Override
    protected void map(LongWritable offset, Text line, Context context)
        throws IOException, InterruptedException {
      Path directory = Paths.get(context.getConfiguration().get(DIRECTORY_KEY));
      Files.createTempFile(directory.resolve("started"), System.getenv("CONTAINER_ID") + " ", "");
      while (!Files.exists(directory.resolve("go"))) {
        context.progress();
        Thread.sleep(200);
      }
    }
  }

  private final Cluster cluster;
  private final Path directory;
  private Job job;

  /** Adds its keys to the site. So the ResourceManagers must not run yet. */
  RunningJob(Cluster cluster) throws IOException {
    this.cluster = cluster;
    directory = cluster.directory.resolve("job");
    Files.createDirectories(directory.resolve("started"));
    Configuration site = cluster.site;
    site.set("hadoop.tmp.dir", directory.toString());
    site.set(YarnConfiguration.NM_LOG_DIRS, directory + "/logs");
    site.set(YarnConfiguration.NM_ADDRESS, Site.freeAddress());
    site.set(YarnConfiguration.NM_LOCALIZER_ADDRESS, Site.freeAddress());
    site.set(YarnConfiguration.NM_WEBAPP_ADDRESS, Site.freeAddress());
    site.set(YarnConfiguration.NM_AUX_SERVICES, ShuffleHandler.MAPREDUCE_SHUFFLE_SERVICEID);
    site.setBoolean(YarnConfiguration.NM_VMEM_CHECK_ENABLED, false);
    site.setBoolean(YarnConfiguration.NM_CONTAINER_MONITOR_ENABLED, false);
    site.setFloat(YarnConfiguration.NM_MAX_PER_DISK_UTILIZATION_PERCENTAGE, 100);
    site.setFloat("yarn.scheduler.capacity.maximum-am-resource-percent", 1);
  }

  /** Returns when the first maps run. */
  void start() throws Exception {
    cluster.launch("nodemanager", (SMALL_JVM + " " + NodeManager.class.getName()).split(" "));
    Configuration conf = Site.of(cluster.site, "rm1");
    String options = SMALL_JVM + " " + String.join(" ", cluster.jvmOptions);
    conf.set("mapreduce.framework.name", "yarn");
    conf.set(MRJobConfig.MR_AM_STAGING_DIR, directory + "/staging");
    conf.set(MRJobConfig.MAPREDUCE_APPLICATION_CLASSPATH, cluster.classPath());
    conf.set(MRJobConfig.MR_AM_COMMAND_OPTS, options);
    conf.set(MRJobConfig.MAP_JAVA_OPTS, options);
    conf.setInt(MRJobConfig.JOB_RUNNING_MAP_LIMIT, MAPS_AT_ONCE);
    conf.setBoolean(MRJobConfig.MAP_SPECULATIVE, false);
    conf.set(DIRECTORY_KEY, directory.toString());
    Path lines = Files.write(directory.resolve("input"), Collections.nCopies(MAPS, "a line"));
    job = Job.getInstance(conf, "waits through fail-overs");
    job.setInputFormatClass(NLineInputFormat.class);
    NLineInputFormat.setInputPaths(job, lines.toUri().toString());
    job.setMapperClass(WaitingMap.class);
    job.setNumReduceTasks(0);
    job.setOutputFormatClass(NullOutputFormat.class);
    job.submit();
    Wait.until(
        "the maps run",
        500,
        () -> {
          cluster.checkAlive("nodemanager");
          return started().size() >= MAPS_AT_ONCE;
        });
    System.out.printf("%s runs on a NodeManager, with %d maps%n", job.getJobID(), MAPS_AT_ONCE);
  }

  /** Lets the maps end, and checks that no container was started again. */
  void finish() throws Exception {
    Files.createFile(directory.resolve("go"));
    Wait.until("the job ends", 500, job::isComplete);
    JobStatus.State state = job.getJobState();
    List<String> started = started();
    boolean hadOneMaster =
        started.stream()
            .map(name -> ContainerId.fromString(name.split(" ")[0]).getApplicationAttemptId())
            .allMatch(attempt -> attempt.getAttemptId() == 1);
    if (state != JobStatus.State.SUCCEEDED || started.size() != MAPS || !hadOneMaster) {
      throw new IllegalStateException("the job is " + state + ", and has started " + started);
    }
    System.out.printf(
        "%s %s: %d maps, and no container was started twice%n", job.getJobID(), state, MAPS);
  }

  /** A NodeManager that is asked to end takes its containers with it. */
  @Override
  public void close() throws IOException {
    if (job != null) {
      cluster.stop("nodemanager");
      job.close();
    }
  }

  private List<String> started() {
    return Arrays.asList(new File(directory + "/started").list());
  }
}
