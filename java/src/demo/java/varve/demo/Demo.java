package varve.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static varve.demo.Cluster.check;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import varve.Answer;
import varve.Client;

/** Runs java/example on each host, kills the leader under load, and looks for each job. */
public final class Demo {
  private static final int JOBS = 2000;

  private Demo() {}

  public static void main(String[] args) throws Exception {
    String classPath =
        System.getenv().getOrDefault("SCHEDULER_CLASS_PATH", System.getProperty("java.class.path"));
    List<String> scheduler = Cluster.java(classPath, "Scheduler");
    Cluster cluster = new Cluster();
    for (String host : cluster.hosts) {
      cluster.start(host, scheduler);
    }
    cluster.format();
    String first = cluster.leader();
    System.out.printf("%d schedulers run, and %s leads%n", cluster.hosts.size(), first);
    String said = cluster.run(Cluster.java(classPath, "AddJob", cluster.profile.toString(), "x"));
    check(said.matches("(.*\n)*waiting"), "AddJob has said: " + said);
    cluster.awaitSafeToStop(first);

    try (Client client = Client.open(cluster.profile)) {
      List<CompletableFuture<Answer>> added = new ArrayList<>();
      for (int job = 0; job < JOBS; job++) {
        added.add(client.submit(("add job" + job).getBytes(UTF_8)));
        if (job == JOBS / 2) {
          added.get(JOBS / 4).get();
          cluster.kill(first);
          System.out.println("kill -9 of " + first + ", while jobs are running");
        }
      }
      for (CompletableFuture<Answer> answer : added) {
        check(answer.get().reply().code() == 0, "a job was added twice");
      }
      System.out.println(cluster.leader("--not", first) + " leads, and has taken the other jobs");
      for (int job = 0; job < JOBS; job++) {
        String state = client.query(("job" + job).getBytes(UTF_8)).get().reply().text();
        check(state.equals("waiting"), "job" + job + " is " + state);
      }
    }
    cluster.start(first, scheduler);
    cluster.awaitSafeToStop(cluster.leader("--not", first));
    cluster.transferTo(first);
    System.out.println(first + " is back, and leads again");
    cluster.finish();
    System.out.printf("All %d jobs are there, each once%n", JOBS);
  }
}
