import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Paths;
import varve.PersistentMap;
import varve.Replica;
import varve.Reply;
import varve.StateMachine;
import varve.View;

/** Jobs and their workers. Transactions: "add JOB", "take JOB WORKER", "finish JOB". */
public final class Scheduler implements StateMachine {
  private static final String WAITING = "waiting";
  private final PersistentMap<String, String> jobs = new PersistentMap<>();

  @Override
  public Reply apply(long txid, ByteBuffer transaction) {
    String[] words = UTF_8.decode(transaction).toString().split(" ");
    boolean done;
    if (words[0].equals("add")) {
      done = jobs.putIfAbsent(words[1], WAITING) == null;
    } else if (words[0].equals("take")) {
      done = jobs.replace(words[1], WAITING, "on " + words[2]);
    } else {
      done = jobs.remove(words[1]) != null;
    }
    return done ? Reply.OK : Reply.of(1, "the job is " + jobs.getOrDefault(words[1], "unknown"));
  }

  @Override
  public Iterable<byte[]> save() {
    return jobs.records((job, state) -> (job + " " + state).getBytes(UTF_8));
  }

  @Override
  public void reset() {
    jobs.clear();
  }

  @Override
  public void load(ByteBuffer record) {
    String[] words = UTF_8.decode(record).toString().split(" ", 2);
    jobs.put(words[0], words[1]);
  }

  @Override
  public void validate(ByteBuffer transaction) { // optional: keeps nonsense out of the log
    if (!UTF_8.decode(transaction).toString().matches("(add|finish) \\S+|take \\S+ \\S+")) {
      throw new IllegalArgumentException("expected add JOB, take JOB WORKER or finish JOB");
    }
  }

  @Override
  public View view() { // optional: a query names a job, and gets its state
    PersistentMap<String, String> frozen = jobs.freeze();
    return job -> Reply.of(0, frozen.getOrDefault(UTF_8.decode(job).toString(), "unknown"));
  }

  public static void main(String[] args) throws Exception {
    try (Replica replica = Replica.start(Paths.get(args[0]), new Scheduler())) {
      replica.await();
    }
  }
}
