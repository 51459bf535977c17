import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.nio.file.Paths;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import varve.Call;
import varve.Codec;
import varve.CompoundKey;
import varve.Gauges;
import varve.MapState;
import varve.Replica;
import varve.Reply;
import varve.Rollback;
import varve.StateMap;
import varve.StateRange;
import varve.Timers;

/** The scheduler of manager.h in Java. Its messages are the JSON of manager.capnp. */
public final class Manager extends MapState {
  private static final Reply UNKNOWN = Reply.of(1); // no such worker, or no such attempt
  private static final Reply NO_ROOM = Reply.of(2); // for a gang
  private static final Gson JSON = new Gson();

  /** A worker or a job in a request. */
  private static final class Fields {
    String name = "";
    String user = "";
    String worker = "";
    String state = "queued";
    List<String> command = new ArrayList<>();
    long id;
    long after;
    Integer cores;
    int memoryMib;
    int attempt;
    int exitStatus;
    int leaseMs = 10_000;
    int limit = 100;
  }

  /** A transaction or a question. It has one of these. */
  private static final class Request {
    Fields register;
    Fields submit;
    Fields finish;
    List<Fields> submitGang;
    Long job;
    Fields list;
  }

  /** What a worker has free, or what a job needs. The values of the maps are immutable. */
  private static final class Room {
    final int cores;
    final int memoryMib;

    Room(int cores, int memoryMib) {
      this.cores = cores;
      this.memoryMib = memoryMib;
    }

    boolean covers(Room need) {
      return cores >= need.cores && memoryMib >= need.memoryMib;
    }

    Room plus(int sign, Room other) {
      return new Room(cores + sign * other.cores, memoryMib + sign * other.memoryMib);
    }
  }

  private static final class Job {
    final long id;
    final String user;
    final String command; // a list in JSON
    final Room need;
    final long submittedUs;
    final String state;
    final String worker;
    final int attempt;
    final int exitStatus;

    Job(long id, Fields wanted, Instant now) {
      this.id = id;
      user = wanted.user;
      command = JSON.toJson(wanted.command);
      need = new Room(wanted.cores == null ? 1 : wanted.cores, wanted.memoryMib);
      submittedUs = ChronoUnit.MICROS.between(Instant.EPOCH, now);
      state = "queued";
      worker = null;
      attempt = exitStatus = 0;
    }

    Job(Job old, String state, String worker, int attempt, int exitStatus) {
      id = old.id;
      user = old.user;
      command = old.command;
      need = old.need;
      submittedUs = old.submittedUs;
      this.state = state;
      this.worker = worker;
      this.attempt = attempt;
      this.exitStatus = exitStatus;
    }

    String workerIfRunning() {
      return state.equals("running") ? worker : null;
    }

    JsonObject shown() {
      JsonObject job = JSON.toJsonTree(this).getAsJsonObject();
      job.add("command", JSON.fromJson(command, JsonElement.class));
      job.remove("need");
      job.addProperty("cores", need.cores);
      job.addProperty("memoryMib", need.memoryMib);
      return job;
    }
  }

  private final StateMap<String, Room> workers = map("workers", Codec.STRING, json(Room.class));
  private final StateMap<Long, Job> jobs = map("jobs", Codec.LONG, json(Job.class));
  private final Map<String, Long> counters = map("counters", Codec.STRING, Codec.LONG);

  private final StateRange<CompoundKey<String, Long>, Job> byState =
      index(jobs, Codec.STRING, job -> job.state);
  private final StateRange<CompoundKey<String, Long>, Job> byWorker =
      index(jobs, Codec.STRING, Job::workerIfRunning);
  private final StateRange<CompoundKey<CompoundKey<String, String>, Long>, Job> byUser =
      index(
          jobs,
          CompoundKey.codec(Codec.STRING, Codec.STRING),
          job -> CompoundKey.of(job.user, job.state));
  private final StateRange<CompoundKey<CompoundKey<Integer, Integer>, String>, Room> byRoom =
      index(
          workers,
          CompoundKey.codec(Codec.INTEGER, Codec.INTEGER),
          room -> CompoundKey.of(room.cores, room.memoryMib));

  private final Timers leases = timers("workers", this::lose);
  private final Timers cleanups = timers("jobs", id -> jobs.remove(Long.valueOf(id)));

  /** Takes the path of a host's file. */
  public static void main(String[] args) throws Exception {
    try (Replica replica = Replica.start(Paths.get(args[0]), new Manager())) {
      replica.await();
    }
  }

  @Override
  protected void validate(byte[] transaction) {
    for (Fields one : partsOf(parse(transaction, Request.class))) {
      if (one.cores != null && one.cores < 0 || one.memoryMib < 0 || one.command.contains(null)) {
        throw new IllegalArgumentException("expected no negative size, and no null in a command");
      }
    }
  }

  @Override
  protected void checkSubmitter(String name, byte[] transaction) {
    Request request = parse(transaction, Request.class);
    boolean isOfWorker = request.register != null || request.finish != null;
    for (Fields one : partsOf(request)) {
      String acts = request.register != null ? one.name : isOfWorker ? one.worker : one.user;
      if (!name.equals(acts) || name.startsWith("worker") != isOfWorker) {
        throw new SecurityException("workers and users act only as themselves");
      }
    }
  }

  @Override
  protected Reply apply(long txid, byte[] transaction) {
    Request request = parse(transaction, Request.class);
    if (request.register != null) {
      return enrol(request.register);
    } else if (request.finish != null) {
      return finish(request.finish);
    }
    StringJoiner ids = new StringJoiner(" ");
    for (Fields wanted : partsOf(request)) {
      Job job = new Job(counters.merge("lastJob", 1L, Long::sum), wanted, transactionTime());
      jobs.put(job.id, job);
      if (!place(job) && request.submitGang != null) {
        throw new Rollback(NO_ROOM);
      }
      ids.add(Long.toString(job.id));
    }
    return Reply.of(0, ids.toString());
  }

  @Override
  protected Reply query(byte[] question) {
    Request request = parse(question, Request.class);
    if (request.job != null) {
      return pageOf(jobs.sorted().subMap(request.job, true, request.job, true).values(), 1);
    }
    Fields list = request.list;
    StateRange<Long, Job> all =
        StateRange.startingWith(byUser, CompoundKey.of(list.user, list.state));
    return pageOf(all.tailMap(list.after, false).values(), Math.min(list.limit, 255));
  }

  /** The answer to a heartbeat has all jobs that the worker shall run. */
  @Override
  protected Reply onCall(Call call, byte[] heartbeat) {
    if (!leases.renew(call.caller())) {
      return UNKNOWN;
    }
    return pageOf(StateRange.startingWith(byWorker, call.caller()).values(), Integer.MAX_VALUE);
  }

  @Override
  protected void gauges(Gauges gauges) {
    gauges.add("manager_workers", workers.size());
    gauges.add("manager_jobs", jobs.size());
  }

  /** A worker that registers again has lost its processes. */
  private Reply enrol(Fields worker) {
    lose(worker.name);
    workers.put(worker.name, new Room(worker.cores == null ? 0 : worker.cores, worker.memoryMib));
    leases.setLease(worker.name, Duration.ofMillis(Math.max(worker.leaseMs, 1)));
    placeQueued();
    return Reply.OK;
  }

  private void lose(String worker) {
    if (workers.remove(worker) == null) {
      return;
    }
    for (Job job : StateRange.startingWith(byWorker, worker).values()) {
      jobs.put(job.id, new Job(job, "queued", worker, job.attempt, 0));
    }
    placeQueued();
  }

  private Reply finish(Fields report) {
    Job job = jobs.get(report.id);
    if (job == null
        || !report.worker.equals(job.workerIfRunning())
        || job.attempt != report.attempt) {
      return UNKNOWN;
    }
    workers.compute(job.worker, (name, room) -> room.plus(1, job.need));
    jobs.put(job.id, new Job(job, "finished", job.worker, job.attempt, report.exitStatus));
    cleanups.setAt(Long.toString(job.id), transactionTime().plus(Duration.ofHours(1)));
    placeQueued();
    return Reply.OK;
  }

  /** apply() must be quick: only the oldest jobs get a try, and none that is like a failed one. */
  private void placeQueued() {
    Room failed = null;
    Iterator<Job> queued = StateRange.startingWith(byState, "queued").values().iterator();
    for (int tries = 0; tries < 1000 && queued.hasNext(); tries++) {
      Job job = queued.next();
      if (failed != null && job.need.covers(failed) || place(job)) {
        continue;
      }
      if (fullestWith(new Room(1, 0)) == null) {
        return;
      }
      failed = job.need;
    }
  }

  private boolean place(Job job) {
    String worker = fullestWith(job.need);
    if (worker != null) {
      workers.compute(worker, (name, room) -> room.plus(-1, job.need));
      jobs.put(job.id, new Job(job, "running", worker, job.attempt + 1, 0));
    }
    return worker != null;
  }

  /** It takes one look for each number of free cores. Null: no worker has that room. */
  private String fullestWith(Room need) {
    for (int cores = need.cores; ; ) {
      CompoundKey<CompoundKey<Integer, Integer>, String> found =
          byRoom.ceilingKey(CompoundKey.of(CompoundKey.of(cores, need.memoryMib), ""));
      if (found == null || found.first().second() >= need.memoryMib) {
        return found == null ? null : found.second();
      }
      cores = found.first().first();
    }
  }

  private static List<Fields> partsOf(Request request) {
    List<Fields> parts = new ArrayList<>();
    Collections.addAll(parts, request.register, request.submit, request.finish);
    parts.removeIf(one -> one == null);
    if (parts.size() != (request.submitGang == null ? 1 : 0)) {
      throw new IllegalArgumentException("expected one of register, submit, finish and submitGang");
    }
    return request.submitGang == null ? parts : request.submitGang;
  }

  private static Reply pageOf(Collection<Job> all, int limit) {
    JsonArray shown = new JsonArray();
    Iterator<Job> rest = all.iterator();
    while (shown.size() < limit && rest.hasNext()) {
      shown.add(rest.next().shown());
    }
    JsonObject page = new JsonObject();
    page.add("jobs", shown);
    page.addProperty("more", rest.hasNext());
    return Reply.of(0, page.toString());
  }

  private static <T> T parse(byte[] bytes, Class<T> type) {
    return JSON.fromJson(new String(bytes, UTF_8), type);
  }

  private static <T> Codec<T> json(Class<T> type) {
    return Codec.of(value -> JSON.toJson(value).getBytes(UTF_8), bytes -> parse(bytes, type));
  }
}
