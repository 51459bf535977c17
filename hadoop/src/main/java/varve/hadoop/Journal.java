package varve.hadoop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import varve.internal.Events;

/**
 * This process's replica of the state, and its journal node if it has one.
 *
 * <p>Any thread may call it. Native calls that can wait run on the thread "varve-replica", and
 * their callers give up after the timeout. The thread "varve-events" hands out the answers.
 */
final class Journal implements Closeable {
  static final Logger LOG = LoggerFactory.getLogger(Journal.class);
  private static final long LOOK_INTERVAL_MS = 250;

  final Settings settings;
  final VarveMetrics metrics;
  private final long timeoutMs;
  private final NativeJournal journal;
  private final Follower follower;
  private final ScheduledExecutorService worker =
      Executors.newSingleThreadScheduledExecutor(daemons("varve-replica"));
  private final AtomicLong numbers = new AtomicLong();
  private volatile Reign newest;
  private volatile Consumer<Reign> onElected = reign -> {};

  /** Starts the journal node. The replica starts with follow(). */
  Journal(Settings settings) throws IOException {
    this.settings = settings;
    metrics = new VarveMetrics(() -> reign() != null, settings.isQuorum());
    timeoutMs = settings.timeoutMs();
    journal = new NativeJournal(settings);
    follower = new Follower(journal, settings, metrics);
    startLoop("varve-events", this::takeEvents);
    StoreService stores = new StoreService(settings.conf, metrics.refusals);
    startLoop("varve-stores", () -> stores.serve(journal));
  }

  /** When the heap is full, the loop's own handling of errors fails too. Then it begins again. */
  private static void startLoop(String name, Runnable loop) {
    Events.Work<Void, RuntimeException> work =
        () -> {
          loop.run();
          return null;
        };
    daemons(name).newThread(() -> Events.whenTheHeapHasRoom(Integer.MAX_VALUE, work)).start();
  }

  static ThreadFactory daemons(String name) {
    return work -> {
      Thread thread = new Thread(work, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Returns at once. The replica tries to open the journal until it succeeds. */
  void follow() {
    worker.execute(follower::open);
    worker.scheduleWithFixedDelay(
        () -> follower.look(reign()), 0, LOOK_INTERVAL_MS, MILLISECONDS);
  }

  /** Fails at once when waiting would not help. The replica goes on trying. */
  void awaitOpen() throws IOException {
    if (settings.isQuorum()) {
      journal.run(NativeJournal::checkIsFormatted);
    }
    await("opening the journal", follower.opened);
  }

  /** Says why the state cannot be read now. Empty: it can. */
  String problem() {
    return follower.problem();
  }

  void whenElected(Consumer<Reign> action) {
    onElected = action;
  }

  /** Returns null in a standby. */
  Reign reign() {
    Reign reign = newest;
    return reign == null || reign.isOver() ? null : reign;
  }

  /** Becomes the writer, and fences the one before. */
  Reign lead() throws IOException {
    return await(
        "becoming the writer", worker.submit(() -> begin(journal.ask(NativeJournal::lead))));
  }

  void stepDown(Reign reign, String why) {
    reign.end(new VarveException("not_active", why));
    try {
      worker.execute(() -> leave(reign));
    } catch (RejectedExecutionException e) {
      LOG.debug("The journal is closed already", e);
    }
  }

  Version version() throws IOException {
    return await("reading the version", worker.submit(() -> follower.refresh().version()));
  }

  /** Answers a question about all that is applied here. It must not change or keep the state. */
  <T> T ask(Function<RMState, T> question) throws IOException {
    return await(
        "reading the state", worker.submit(() -> question.apply(follower.refresh().state())));
  }

  long leaseMs() throws IOException {
    return await(
        "reading the election timeout", worker.submit(() -> journal.ask(NativeJournal::leaseMs)));
  }

  /** Returns all that is applied here. The caller may change it. */
  RMState takeState() throws IOException {
    return await("reading the state", worker.submit(follower::take));
  }

  /** As of all that is applied here. Returns null when there is no such document. */
  byte[] document(String name) throws IOException {
    byte[] original =
        await(
            "reading " + name,
            worker.submit(() -> journal.ask(h -> NativeJournal.document(h, name.getBytes(UTF_8)))));
    return original.length == 0 ? null : original;
  }

  /** The name of the replica that leads, as far as this one has heard. */
  Optional<String> active() throws IOException {
    try {
      return Optional.of(
          new String(
              await("asking who leads", worker.submit(() -> journal.ask(NativeJournal::active))),
              UTF_8));
    } catch (VarveException e) {
      if (e.is("not_found")) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    worker.shutdownNow();
    FutureTask<Void> closing =
        new FutureTask<>(
            () -> {
              journal.close();
              return null;
            });
    daemons("varve-close").newThread(closing).start();
    await("closing", closing);
  }

  private <T> T await(String doing, Future<T> result) throws IOException {
    try {
      return Uninterruptibles.getUninterruptibly(result, timeoutMs, MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException
          ? (IOException) e.getCause()
          : new IOException(doing + ": " + e.getCause(), e.getCause());
    } catch (TimeoutException e) {
      result.cancel(false);
      throw new VarveException(
          "busy",
          String.format(
              "%s: %s gave no answer within %d ms. %s",
              doing, settings.journal(), timeoutMs, follower.problem()));
    }
  }

  /** Both lead() and an event report a new reign, in any order. */
  private synchronized Reign begin(long epoch) {
    if (newest == null || newest.epoch < epoch) {
      endNewest(new VarveException("fenced", "the term of epoch " + epoch + " has begun"));
      newest = new Reign(epoch, journal, numbers, metrics);
      metrics.reigns.incr();
    }
    return newest;
  }

  private synchronized void end(long epoch, VarveException why) {
    if (newest.epoch == epoch) {
      newest.end(why);
    }
  }

  private void endNewest(VarveException why) {
    if (newest != null) {
      newest.end(why);
    }
  }

  /** A ResourceManager that could not become active lets all others try first. */
  private void leave(Reign reign) {
    try {
      if (reign.activating) {
        journal.run(handle -> NativeJournal.resign(handle, reign.epoch));
      } else {
        journal.run(handle -> NativeJournal.stepDown(handle, reign.epoch));
      }
    } catch (VarveException e) {
      LOG.info("Stepping down: {}", e.getMessage());
    }
  }

  private void takeEvents() {
    Events.Work<byte[], VarveException> take = () -> journal.ask(NativeJournal::events);
    while (true) {
      try {
        byte[] events = Events.whenTheHeapHasRoom(Events.ATTEMPTS, take);
        for (FieldReader in = new FieldReader(events); in.hasMore(); ) {
          handle(Events.kind(in), in.number(), in);
        }
      } catch (VarveException | RuntimeException | Error e) {
        if (e instanceof VarveException && ((VarveException) e).is("closed")) {
          endNewest((VarveException) e);
          return;
        }
        // Events may be lost. This thread must go on, or callers would wait for ever.
        LOG.error("Handling the journal's events failed", e);
        if (newest != null) {
          stepDown(newest, "handling the journal's events failed: " + e);
        }
      }
      Reign reign = reign();
      if (reign != null && reign.longestWaitMs() > timeoutMs) {
        stepDown(reign, "the journal has not saved an operation within " + timeoutMs + " ms");
      }
    }
  }

  private void handle(Events.Kind kind, long subject, FieldReader in) {
    switch (kind) {
      case SAVED:
        newest.answer(subject, in.number(), null);
        break;
      case FAILED:
        newest.answer(subject, 0, new VarveException(in));
        break;
      case BEGAN:
        onElected.accept(begin(subject));
        break;
      case ENDED:
        end(subject, new VarveException(in));
        break;
      case LOG:
        Events.log(LOG, subject, in.text());
        break;
      default:
        throw new IllegalStateException("an event of the kind " + kind);
    }
  }
}
