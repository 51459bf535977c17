package varve.hadoop;

import static org.apache.hadoop.yarn.api.records.YarnApplicationState.ACCEPTED;
import static org.apache.hadoop.yarn.api.records.YarnApplicationState.RUNNING;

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
import org.apache.hadoop.mapreduce.TypeConverter;
import org.apache.hadoop.mapreduce.lib.input.NLineInputFormat;
import org.apache.hadoop.mapreduce.lib.output.NullOutputFormat;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ApplicationReport;
import org.apache.hadoop.yarn.api.records.ContainerId;
import org.apache.hadoop.yarn.client.api.YarnClient;
import org.apache.hadoop.yarn.conf.YarnConfiguration;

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
  private final Node node;
  private Job job;

  /** Adds its keys to the site. So the ResourceManagers must not run yet. */
  RunningJob(Cluster cluster) throws IOException {
    this.cluster = cluster;
    directory = cluster.directory.resolve("job");
    Files.createDirectories(directory.resolve("started"));
    node = new Node(cluster);
    cluster.site.set(YarnConfiguration.NM_AUX_SERVICES, ShuffleHandler.MAPREDUCE_SHUFFLE_SERVICEID);
  }

  /** Returns when the first maps run. */
  void start(String queue) throws Exception {
    node.start();
    Configuration conf = Site.of(cluster.site, "rm1");
    String options = Node.SMALL_JVM + " " + String.join(" ", cluster.jvmOptions);
    conf.set("mapreduce.framework.name", "yarn");
    conf.set(MRJobConfig.QUEUE_NAME, queue);
    conf.set(MRJobConfig.MR_AM_STAGING_DIR, directory + "/staging");
    conf.set(MRJobConfig.MAPREDUCE_APPLICATION_CLASSPATH, cluster.classPath());
    conf.set(MRJobConfig.MR_AM_COMMAND_OPTS, options);
    conf.set(MRJobConfig.MAP_JAVA_OPTS, options);
    conf.setInt(MRJobConfig.JOB_RUNNING_MAP_LIMIT, MAPS_AT_ONCE);
    conf.setBoolean(MRJobConfig.MAP_SPECULATIVE, false);
    conf.set(DIRECTORY_KEY, directory.toString());
    Path lines = Files.write(directory.resolve("input"), Collections.nCopies(MAPS, "a line"));
    job = Job.getInstance(conf, "waits through failovers");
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
          node.checkAlive();
          return started().size() >= MAPS_AT_ONCE;
        });
    System.out.printf("%s runs on a NodeManager, with %d maps%n", job.getJobID(), MAPS_AT_ONCE);
  }

  /** Returns when the job's master has reached the active ResourceManager. */
  void checkRunsIn(String queue) throws Exception {
    ApplicationId id = TypeConverter.toYarn(job.getJobID()).getAppId();
    try (YarnClient client = Freeze.clientOf(cluster.site)) {
      Wait.until(
          "the master has registered",
          200,
          () -> client.getApplicationReport(id).getYarnApplicationState() != ACCEPTED);
      ApplicationReport report = client.getApplicationReport(id);
      if (report.getYarnApplicationState() != RUNNING || !report.getQueue().equals(queue)) {
        throw new IllegalStateException("the job does not run in " + queue + ": " + report);
      }
    }
    System.out.printf("%s still runs in %s%n", job.getJobID(), queue);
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

  @Override
  public void close() throws IOException {
    node.close();
    if (job != null) {
      job.close();
    }
  }

  private List<String> started() {
    return Arrays.asList(new File(directory + "/started").list());
  }
}
