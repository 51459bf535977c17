package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import varve.internal.Events;
import varve.internal.FieldReader;
import varve.internal.Handle;

/**
 * Owns a native Session (java/native/session.h), and the futures of its operations. Transactions
 * have the numbers 1, 2, 3, and other requests -1, -2, -3. Those of a Leadership count from 2^62.
 *
 * <p>Any thread may call it. The thread "varve-events" completes the futures. After the close, when
 * the last call has left, that thread also frees the native object.
 */
final class Session {
  interface Question<T> {
    T ask(long handle) throws VarveException;
  }

  interface Order {
    void run(long handle) throws VarveException;
  }

  private interface Request {
    void send(long handle, long number) throws VarveException;
  }

  /**
   * Transactions whose futures complete in order. The futures link each other, because a full heap
   * must not keep a submitted transaction out of the line.
   */
  private static final class Line {
    final long base;
    Pending newest = new Pending(null, 0); // under the line's lock
    final AtomicLong heard = new AtomicLong(); // see java/native/session.h

    // These belong to the thread of the events.
    Pending finished = newest; // the open futures follow this one
    long completed; // it includes the future whose callbacks run

    Line(long base) {
      this.base = newest.number = completed = base;
    }

    Pending oldestSubmitted() {
      Pending oldest = finished.next;
      if (oldest != null) {
        return oldest;
      }
      synchronized (this) { // its submitter has not added it yet
        return finished.next;
      }
    }
  }

  /** An Answer or a VarveException with its number, or a line of the log with its level. */
  private static final class Event {
    final long subject;
    final Object content; // null: the native object is unused

    Event(long subject, Object content) {
      this.subject = subject;
      this.content = content;
    }
  }

  static final Logger LOG = LoggerFactory.getLogger(Replica.class);
  private static final long FULL_QUEUE_PAUSE_NS = MILLISECONDS.toNanos(1);

  /** The exception that has left the state unusable, if there is one. */
  volatile Throwable thrown;
  volatile Throwable undone; // it stops the replica only if no record skips its transaction

  /** A thread of the program that runs a method of the state machine now. */
  volatile Thread inStateMachine;

  /** A replica has started. */
  volatile boolean isReplica;

  final Throwables refusals = new Throwables();
  final Watch watch = new Watch(this::failure, this::closeNative);

  private final Handle handle;
  private final Thread events = new Thread(this::takeEvents, "varve-events");
  private volatile boolean closing;
  private volatile Throwable lost; // why no more events are taken

  // A forwarded transaction may wait for the next leader. The end of a term must not wait for it.
  private final Line ofEndpoint = new Line(0);
  private final Line ofLeaders = new Line(1L << 62);

  private final AtomicLong lastQuery = new AtomicLong();
  private final Map<Long, Pending> queries = new ConcurrentHashMap<>();
  private final Map<Long, QueryWatch> watches = new ConcurrentHashMap<>();

  // These belong to the thread of the events. A result is an Answer or a VarveException.
  private final Map<Long, Object> earlyResults = new HashMap<>();
  private byte[] unread;
  private Event undelivered;

  // These are made beforehand, because they are needed when the heap is full.
  private final Events.Work<List<Event>, VarveException> read = this::read;
  private final Events.Work<Void, RuntimeException> deliver = this::deliver;
  private final Events.Work<Void, RuntimeException> abandon = this::abandon;

  private Session(long address) {
    handle = new Handle(address, Native::unused);
    events.setDaemon(true);
  }

  static Session create(Path nativeDirectory) throws VarveException {
    Session session = new Session(Waits.call(() -> createNative(nativeDirectory)));
    session.watch.start();
    session.events.start();
    return session;
  }

  private static long createNative(Path nativeDirectory) throws VarveException {
    try {
      Native.LIBRARY.load(nativeDirectory, "libvarve_java.so", "index");
    } catch (IOException e) {
      throw new VarveException(ErrorCode.IO, e.getMessage(), e);
    }
    Native.isLoaded = true;
    return Native.create();
  }

  /** After a failure the session is closed. */
  void start(Order opening) throws VarveException {
    try {
      run(opening);
    } catch (VarveException | RuntimeException | Error e) {
      try {
        close();
      } catch (VarveException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  <T> T ask(Question<T> question) throws VarveException {
    checkIsOutsideView();
    return Waits.call(() -> askAtOnce(question));
  }

  /** For a native call that never waits. A virtual thread makes that call itself. */
  <T> T askAtOnce(Question<T> question) throws VarveException {
    enter();
    try {
      return question.ask(handle.address);
    } catch (VarveException e) {
      throw withCause(e);
    } finally {
      handle.leave();
    }
  }

  void run(Order order) throws VarveException {
    ask(
        address -> {
          order.run(address);
          return null;
        });
  }

  /** The cause, if the state machine has stopped the replica. */
  Throwable causeOfStop() {
    return thrown != null ? thrown : undone;
  }

  VarveException withCause(VarveException error) {
    Throwable cause = thrown;
    if (cause != null && error.getCause() == null) {
      error.initCause(cause);
    }
    return error;
  }

  CompletableFuture<Answer> submit(byte[] transaction) {
    return submit(0, transaction);
  }

  /** The epoch is that of a Leadership, or 0. */
  CompletableFuture<Answer> submit(long epoch, byte[] transaction) {
    Objects.requireNonNull(transaction, "transaction");
    Pending future = new Pending(this, Throwables.idOf(false, transaction));
    try {
      while (!offer(epoch, future, transaction)) {
        LockSupport.parkNanos(FULL_QUEUE_PAUSE_NS);
      }
    } catch (VarveException e) {
      future.completeExceptionally(e);
    }
    return future;
  }

  /** False: the queue is full. */
  private boolean offer(long epoch, Pending future, byte[] transaction) throws VarveException {
    Line line = epoch == 0 ? ofEndpoint : ofLeaders;
    enter();
    try {
      long known = isEventsThread() ? line.completed : line.heard.get();
      synchronized (line) {
        if (lost != null) {
          throw closed();
        }
        long number = line.newest.number + 1;
        if (!Native.submit(handle.address, epoch, number, known, transaction)) {
          if (!Thread.currentThread().isInterrupted()) {
            return false;
          }
          Native.refuse(handle.address, epoch, number, known);
        }
        future.number = number;
        line.newest.next = future;
        line.newest = future;
        return true;
      }
    } finally {
      handle.leave();
    }
  }

  CompletableFuture<Answer> query(byte[] question, Freshness wanted) {
    return queryAs("", question, wanted);
  }

  /** Only a replica takes a caller. */
  CompletableFuture<Answer> queryAs(String caller, byte[] question, Freshness wanted) {
    byte[] name = caller.getBytes(UTF_8);
    Objects.requireNonNull(question, "question");
    Objects.requireNonNull(wanted, "freshness");
    return request(
        question,
        !caller.isEmpty(), // a client of that name asks, and waits for the answer when it ends
        (at, number) ->
            Native.query(at, number, name, question, wanted.latest, wanted.txid, wanted.withinMs));
  }

  /** Only a replica takes a caller. */
  CompletableFuture<Answer> callAs(String caller, byte[] message) {
    byte[] name = caller.getBytes(UTF_8);
    Objects.requireNonNull(message, "message");
    return request(message, false, (at, number) -> Native.call(at, number, name, message));
  }

  CompletableFuture<Answer> readState(byte[] question) {
    return request(question, false, (at, number) -> Native.readState(at, number, question));
  }

  private CompletableFuture<Answer> request(byte[] input, boolean waits, Request request) {
    Pending future = new Pending(this, Throwables.idOf(true, input));
    long number = lastQuery.decrementAndGet();
    queries.put(number, future);
    Question<Void> send =
        at -> {
          request.send(at, number);
          return null;
        };
    try {
      if (waits) {
        ask(send);
      } else {
        askAtOnce(send);
      }
    } catch (VarveException e) {
      queries.remove(number);
      future.completeExceptionally(e);
    }
    return future;
  }

  QueryWatch watch(byte[] question, BiConsumer<Answer, VarveException> listener)
      throws VarveException {
    Objects.requireNonNull(question, "question");
    long number = lastQuery.decrementAndGet();
    QueryWatch made = new QueryWatch(this, number, Objects.requireNonNull(listener, "listener"));
    try {
      run(
          at -> {
            watches.put(number, made);
            Native.watch(at, number, question);
            if (!watches.containsKey(number)) { // its first answer has ended it meanwhile
              Native.unwatch(at, number);
            }
          });
    } catch (VarveException e) {
      watches.remove(number);
      throw e;
    }
    return made;
  }

  void unwatch(long number) {
    try {
      if (watches.remove(number) != null) {
        run(at -> Native.unwatch(at, number));
      }
    } catch (VarveException closed) {
      // The close ends each native watch.
    }
  }

  /** The program knows that this transaction has failed. */
  void hear(long number) {
    lineOf(number).heard.accumulateAndGet(number, Math::max);
  }

  private Line lineOf(long number) {
    return number > ofLeaders.base ? ofLeaders : ofEndpoint;
  }

  boolean isEventsThread() {
    return Thread.currentThread() == events;
  }

  boolean isClosing() {
    return closing;
  }

  void await(boolean endsAtFailure) throws InterruptedException {
    if (isInCallback()) {
      throw new IllegalStateException("a callback waits for the close, which waits for it");
    }
    watch.await(endsAtFailure);
  }

  void close() throws VarveException {
    beginClose();
    if (!isInCallback() && !watch.awaitClose()) {
      cutCloseShort();
    }
  }

  /** The JVM ends, and waits for this call. The native object stays, because threads may use it. */
  private void cutCloseShort() throws VarveException {
    try {
      if (handle.enterUntilGivenUp()) {
        Waits.call(
            () -> {
              Native.cutCloseShort(handle.address);
              return null;
            });
      }
      LOG.warn("the JVM ends before the close has; nothing acknowledged is lost");
    } finally {
      watch.giveUp();
    }
    watch.throwIfFailed();
  }

  private void beginClose() {
    closing = true;
    handle.close();
    watch.beginClose();
  }

  private boolean isInCallback() {
    return isEventsThread() || Native.inside() != Native.INSIDE_NOTHING;
  }

  /** Why the replica applies nothing more, or null. Only the watch asks, before it closes. */
  private VarveException failure() {
    if (!isReplica) {
      return null;
    }
    try {
      Status status = new Status(new FieldReader(Native.status(handle.address)), causeOfStop());
      if (status.role() != Status.Role.FAILED) {
        return null;
      }
      String why = "the replica has failed: " + status.failure();
      return new VarveException(ErrorCode.CLOSED, why, causeOfStop());
    } catch (VarveException noStatus) {
      return null;
    }
  }

  /** Returns the error, or null. */
  private VarveException closeNative() {
    try {
      Native.close(handle.address);
      return null;
    } catch (VarveException e) {
      return withCause(e);
    } finally {
      handle.leave();
    }
  }

  private void checkIsOutsideView() throws VarveException {
    if (inStateMachine == Thread.currentThread()) {
      throw new VarveException(ErrorCode.INVALID_ARGUMENT, "view() has called Varve", null);
    }
  }

  private void enter() throws VarveException {
    checkIsOutsideView();
    if (!handle.enter()) {
      throw closed();
    }
  }

  private VarveException closed() {
    return new VarveException(ErrorCode.CLOSED, "it is closed", lost);
  }

  private void takeEvents() {
    try {
      takeUntilUnused();
      Native.stop(handle.address);
      takeUntilUnused();
      watches.values().forEach(one -> one.tell(closed()));
      Native.free(handle.address);
    } catch (VarveException | RuntimeException | Error e) {
      lost = e;
      beginClose();
      Events.whenTheHeapHasRoom(Integer.MAX_VALUE, abandon);
    } finally {
      watch.end();
    }
  }

  private void takeUntilUnused() throws VarveException {
    for (boolean unused = false; !unused; ) {
      List<Event> piece = Events.whenTheHeapHasRoom(Events.ATTEMPTS, read);
      for (int i = 0; i < piece.size(); i++) { // an iterator would need the heap
        Event event = piece.get(i);
        if (event.content instanceof String) {
          log(event.subject, (String) event.content);
        } else if (event.content != null) {
          undelivered = event;
          Events.whenTheHeapHasRoom(Events.ATTEMPTS, deliver);
          undelivered = null;
        }
        unused |= event.content == null;
      }
      Thread.interrupted(); // a callback may have left the flag
    }
  }

  /** After an OutOfMemoryError the next call gives the same events. */
  private List<Event> read() throws VarveException {
    if (unread == null) {
      unread = Native.events(handle.address);
    }
    List<Event> piece = new ArrayList<>();
    for (FieldReader in = new FieldReader(unread); in.hasMore(); ) {
      Events.Kind kind = Events.kind(in);
      long subject = in.number();
      if (kind == Events.Kind.ANSWERED) {
        piece.add(new Event(subject, new Answer(in.number(), Reply.of(in.number(), in.bytes()))));
      } else if (kind == Events.Kind.FAILED) {
        piece.add(new Event(subject, new VarveException(in)));
      } else {
        piece.add(new Event(subject, kind == Events.Kind.LOG ? in.text() : null));
      }
    }
    unread = null;
    return piece;
  }

  private static void log(long level, String line) {
    try {
      Events.log(LOG, level, line);
    } catch (RuntimeException | OutOfMemoryError e) {
      // A broken logger has nowhere to report, and must not hold up the answers.
    }
  }

  /** After an OutOfMemoryError the next call does the rest. */
  private Void deliver() {
    long number = undelivered.subject;
    if (number >= 0) {
      deliverInOrder(lineOf(number), number, undelivered.content);
      return null;
    }
    Pending query = queries.get(number);
    QueryWatch watched = query == null ? watches.get(number) : null;
    if (query != null) {
      query.finish(undelivered.content);
      queries.remove(number);
    } else if (watched != null) {
      watched.tell(undelivered.content);
    }
    return null;
  }

  /** A refusal of the binding may overtake the answers before it. */
  private void deliverInOrder(Line line, long number, Object result) {
    if (number > line.finished.number + 1) {
      earlyResults.put(number, result);
      return;
    }
    if (number == line.finished.number + 1) {
      finishOldest(line, result);
    }
    while (!earlyResults.isEmpty()) {
      Long next = line.finished.number + 1;
      Object early = earlyResults.get(next);
      if (early == null) {
        return;
      }
      finishOldest(line, early);
      earlyResults.remove(next);
    }
  }

  private void finishOldest(Line line, Object result) {
    Pending oldest = line.oldestSubmitted();
    line.completed = oldest.number;
    oldest.finish(result);
    if (result instanceof VarveException) {
      hear(oldest.number);
    }
    line.finished.next = null; // a future that the program keeps must not keep all later ones
    line.finished = oldest; // until here abandon() finds it
  }

  /**
   * Events are lost, as when the heap stays full. Nobody may wait for ever, and a replica that
   * cannot answer must not lead. The native object stays, because a call may still use it.
   */
  private Void abandon() {
    String why = "Varve has closed, because it could not hand out its answers: " + lost;
    watch.fail(new VarveException(ErrorCode.CLOSED, why, lost));
    VarveException error =
        new VarveException(ErrorCode.OUTCOME_UNKNOWN, "the answer is lost: " + lost, lost);
    for (Line line : new Line[] {ofEndpoint, ofLeaders}) {
      synchronized (line) {
        for (Pending open = line.finished.next; open != null; open = open.next) {
          open.finish(error);
        }
      }
    }
    queries.values().forEach(future -> future.finish(error));
    watches.values().forEach(one -> one.tell(closed()));
    log(Events.ERROR, why);
    return null;
  }
}
