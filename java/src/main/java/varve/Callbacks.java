package varve;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptyList;
import static java.util.Collections.emptySet;
import static java.util.Collections.singleton;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import varve.internal.FieldReader;
import varve.internal.FieldWriter;

/**
 * What java/native/java_machine.cc and session.cc call. Bytes have the encoding of FieldWriter. The
 * native caller takes each exception, and gives it the effect that StateMachine describes.
 *
 * <p>The lock of this object lets a query call view() between two calls of the loop.
 */
final class Callbacks extends Peer {
  private static final int EXCHANGE_BYTES = 64 << 10;
  private static final int REPLY_HEAD_BYTES = 2 * Long.BYTES;

  /** Small transactions and replies cross here. The program never sees it. */
  final ByteBuffer exchange = ByteBuffer.allocateDirect(EXCHANGE_BYTES).order(LITTLE_ENDIAN);

  private final StateMachine machine;
  private final MapState maps; // the same object, or null
  private final List<StoredMap<?>> storedMaps;
  private final RoleListener listener;
  private final Replica replica;
  private final Session session;
  private final int oldest;
  private final int newest;
  private int version; // that the machine knows of
  private long changes; // counts the calls that may change the state
  private volatile Throwable failedReset;
  private boolean hasBegunChange; // of a machine without maps; false again when the change ends
  private Throwable failedActive; // by onActive() in this term; the listener's thread has it

  Callbacks(
      StateMachine machine,
      RoleListener listener,
      Replica replica,
      Session session,
      Path nativeDirectory) {
    super(nativeDirectory);
    this.machine = machine;
    maps = machine instanceof MapState ? (MapState) machine : null;
    storedMaps = maps != null ? maps.storedMaps() : List.of();
    this.listener = listener;
    this.replica = replica;
    this.session = session;
    oldest = machine.oldestVersion();
    newest = machine.newestVersion();
  }

  byte[] traits() {
    Set<String> ofPlain = overrides("checksum") ? singleton("state") : emptySet();
    FieldWriter out = new FieldWriter();
    out.text(machine.getClass().getName().replaceFirst(".*\\.", ""))
        .number(Math.max(oldest, 0))
        .number(Math.max(newest, 0))
        .flag(
            maps != null
                ? maps.overrides("validate", byte[].class)
                : overrides("validate", ByteBuffer.class))
        .flag(maps != null && maps.overrides("checkSubmitter", String.class, byte[].class))
        .flag(maps != null && maps.overrides("onCall", Call.class, byte[].class))
        .flag(maps != null && maps.overrides("gauges", Gauges.class))
        .list(maps != null ? maps.timerSets : emptyList(), (Timers set) -> out.text(set.name))
        .flag(overrides("view"))
        .flag(maps != null)
        .list(maps != null ? maps.names() : ofPlain, out::text);
    for (int place = 0; place < storedMaps.size(); place++) {
      storedMaps.get(place).place = place;
      storedMaps.get(place).describe(out);
    }
    return out.toBytes();
  }

  /** The library cannot know that reset() has failed, so the start asks. */
  void checkReset() throws VarveException {
    if (failedReset != null && lackOfMemoryIn(failedReset) == null) {
      throw new VarveException(ErrorCode.REFUSED, "reset() has thrown " + failedReset, failedReset);
    }
  }

  /** The program's await() then throws, so that its supervisor starts a new JVM. */
  @Override
  void closeForGood(Throwable brokenLink) {
    String why = "Varve has closed, because a full heap has left code unusable: restart the JVM";
    session.watch.fail(new VarveException(ErrorCode.CLOSED, why, brokenLink));
    try {
      session.close(); // on a thread of Varve it only begins to close
    } catch (VarveException alsoFailed) {
      Session.LOG.error(why, alsoFailed);
    }
  }

  void validate(byte[] transaction) {
    try {
      machine.validate(ByteBuffer.wrap(transaction));
    } catch (Throwable thrown) {
      session.refusals.keep(Throwables.idOf(false, transaction), "validate()", thrown);
      throw thrown;
    }
  }

  void checkSubmitter(byte[] submitter, byte[] transaction) throws Exception {
    maps.checkSubmitter(new String(submitter, UTF_8), transaction);
  }

  /** After an exception the next call that needs the version tries again, and fails. */
  synchronized void useVersion(int inForce) {
    if (inForce != version && oldest <= inForce && inForce <= newest) {
      machine.useVersion(inForce);
      version = inForce;
    }
  }

  byte[] apply(int inForce, long txid, int size) {
    byte[] transaction = new byte[size];
    exchange.clear();
    exchange.get(transaction);
    return applyLarge(inForce, txid, transaction);
  }

  /**
   * Puts the reply into the exchange. Returns its data if that does not fit, and else null. Nothing
   * is allocated after the machine has returned, because nobody could undo the transaction then.
   */
  synchronized byte[] applyLarge(int inForce, long txid, byte[] transaction) {
    ByteBuffer bytes = ByteBuffer.wrap(transaction);
    try {
      beginChange(inForce);
      Reply reply = machine.apply(txid, bytes);
      if (reply == null) {
        throw new NullPointerException("apply() has returned null");
      }
      byte[] data = reply.data();
      boolean fits = data.length <= EXCHANGE_BYTES - REPLY_HEAD_BYTES;
      int size = fits ? data.length : 0;
      exchange.clear();
      exchange.putLong(reply.code()).putLong(size).put(data, 0, size);
      endChange();
      return fits ? null : data;
    } catch (Throwable thrown) {
      failed("apply() at txid " + txid, transaction, thrown);
      throw thrown;
    }
  }

  synchronized void upgrade(int to) {
    try {
      beginChange(to);
      machine.upgrade(to);
      endChange();
    } catch (Throwable thrown) {
      failed("upgrade()", new byte[0], thrown);
      throw thrown;
    }
  }

  synchronized void expire(int inForce, int set, byte[] key) {
    try {
      beginChange(inForce);
      maps.expire(set, new String(key, UTF_8));
      endChange();
    } catch (Throwable thrown) {
      failed("The function of a timer", key, thrown);
      throw thrown;
    }
  }

  /**
   * After a change has failed, also if a full heap has kept it from beginning. Returns null if the
   * state may differ from that before. It allocates nothing.
   */
  synchronized Object hasUndone() {
    boolean mayDiffer = maps != null ? maps.hasBegunChange : hasBegunChange;
    return mayDiffer || failedReset != null ? null : this;
  }

  /** Puts one number for each name in traits() into the exchange. */
  synchronized void checksum(int inForce) {
    try {
      enter(inForce);
      exchange.clear();
      if (maps != null) {
        maps.putChecksums(exchange);
      } else {
        exchange.putLong(machine.checksum());
      }
    } catch (Throwable thrown) {
      session.refusals.logOnce("checksum()", thrown);
      throw thrown;
    }
  }

  /** It leaves a number in the exchange. After a full heap failedView() needs that number. */
  synchronized Object view(int inForce) {
    exchange.putLong(0, changes);
    try {
      enter(inForce);
      return machine.view();
    } catch (Throwable thrown) {
      session.refusals.logOnce("view()", thrown);
      return new FailedView(inForce, changes, thrown);
    }
  }

  Object failedView(int inForce, long changesThen) {
    return new FailedView(inForce, changesThen, new OutOfMemoryError("the heap was full"));
  }

  byte[] query(Object view, byte[] question) {
    try {
      View made = madeOf(view);
      Callable<Reply> ask = () -> QueryCaller.run(made, ByteBuffer.wrap(question), true);
      Reply reply = maps == null ? StateMachines.unchecked(ask) : maps.readForLibrary(made, ask);
      return fieldsOf(Objects.requireNonNull(reply, "query() has returned null"));
    } catch (Throwable thrown) {
      session.refusals.keep(Throwables.idOf(true, question), "A query", thrown);
      throw thrown;
    }
  }

  byte[] call(Object view, long epoch, byte[] caller, byte[] message) {
    Call call = new Call(new String(caller, UTF_8), new Leadership(session, epoch));
    try {
      Reply reply = maps.readForLibrary(madeOf(view), () -> maps.onCall(call, message));
      return fieldsOf(Objects.requireNonNull(reply, "onCall() has returned null"));
    } catch (Throwable thrown) {
      session.refusals.keep(Throwables.idOf(true, message), "A call", thrown);
      throw thrown;
    }
  }

  byte[] gauges(Object view) {
    Gauges gauges = new Gauges();
    return maps.readForLibrary(
        madeOf(view),
        () -> {
          maps.gauges(gauges);
          return gauges.fields.toBytes();
        });
  }

  /** As EncodedMaps::entries() in library/records/encoded_maps.h. */
  byte[] entries(Object view, int map, byte[] from, int count) {
    return maps.find(storedMaps.get(map), madeOf(view)).entries(from, count);
  }

  /** Puts the records and the bytes of each map into the exchange. */
  synchronized void usage() {
    exchange.clear();
    storedMaps.forEach(map -> map.putUsage(exchange));
  }

  /** The changes of the last transaction, or null if those have more bytes. */
  synchronized byte[] changes(long bytesMax) {
    ChangedKeys keys = new ChangedKeys(bytesMax);
    for (UndoLog.Step step : maps.undoLog.takeCommitted()) {
      if (!step.addTo(keys)) {
        return null;
      }
    }
    return keys.encode(new FieldWriter());
  }

  private static View madeOf(Object view) {
    return view instanceof FailedView ? ((FailedView) view).retry() : (View) view;
  }

  synchronized Object save(int inForce) {
    try {
      enter(inForce);
      return new Saving(machine);
    } catch (Throwable thrown) {
      Session.LOG.error("save() has thrown", thrown);
      throw thrown;
    }
  }

  byte[] nextRecords(Object saving) {
    try {
      return ((Saving) saving).nextBatch();
    } catch (Throwable thrown) {
      Session.LOG.error("The records of save() have thrown", thrown);
      throw thrown;
    }
  }

  synchronized void reset(int inForce) {
    changes++;
    tryReset(inForce);
  }

  private void tryReset(int inForce) {
    failedReset = null;
    session.thrown = null;
    try {
      enter(inForce);
      machine.reset();
      endChange();
    } catch (Throwable thrown) {
      failedReset = thrown;
      stopped("reset()", thrown);
      throw thrown;
    }
  }

  /** Reads a chunk of a new image of a MapState back, while apply() goes on. */
  void check(ByteBuffer records) {
    for (int end = records.limit(); records.limit(end).hasRemaining(); ) {
      int size = (int) records.order(LITTLE_ENDIAN).getLong();
      records.limit(records.position() + size);
      MapRecord entry = new MapRecord(records);
      maps.mapOfEntry(entry).check(entry.key, entry.value);
    }
  }

  synchronized void load(byte[] records) {
    try {
      for (FieldReader in = new FieldReader(records); in.hasMore(); ) {
        machine.load(ByteBuffer.wrap(in.bytes()));
      }
    } catch (Throwable thrown) {
      stopped("load()", thrown);
      throw thrown;
    }
  }

  synchronized void finishLoad() {
    try {
      machine.finishLoad();
    } catch (Throwable thrown) {
      stopped("finishLoad()", thrown);
      throw thrown;
    }
  }

  /** The library repeats this call after an OutOfMemoryError. The listener hears of it once. */
  void active(long epoch) throws VarveException {
    if (listener != null && failedActive == null) {
      Leadership leadership = new Leadership(session, epoch);
      session.watch.ofListener.begin();
      try {
        listener.onActive(replica, leadership);
      } catch (Throwable thrown) {
        failedActive = thrown;
      } finally {
        session.watch.ofListener.end();
        Thread.interrupted();
      }
    }
    if (failedActive != null && !session.isClosing()) {
      Session.LOG.error("onActive() has thrown, so this replica resigns", failedActive);
      replica.resign("onActive() has thrown " + failedActive);
    }
  }

  /** As active(). */
  void standby(byte[] why) {
    failedActive = null;
    if (listener == null) {
      return;
    }
    VarveException error = session.withCause(new VarveException(why));
    session.watch.ofListener.begin();
    try {
      listener.onStandby(error);
    } catch (Throwable thrown) {
      try {
        Session.LOG.error("onStandby() has thrown", thrown);
      } catch (OutOfMemoryError full) {
        // A repeated call would tell the listener twice.
      }
    } finally {
      session.watch.ofListener.end();
      Thread.interrupted();
    }
  }

  /** Before each call that reads or changes the state. It repeats a reset that lacked memory. */
  private void enter(int inForce) {
    if (failedReset != null && lackOfMemoryIn(failedReset) != null) {
      tryReset(inForce);
    }
    if (failedReset != null) {
      throw new IllegalStateException(
          "reset() has failed, so restart the replica and skip nothing", failedReset);
    }
    if (inForce != version) {
      useVersion(inForce);
    }
  }

  private void beginChange(int inForce) {
    changes++;
    try {
      enter(inForce);
    } finally {
      hasBegunChange = true; // also after an exception, because useVersion() is the program's code
    }
  }

  private void endChange() {
    hasBegunChange = false;
    if (maps != null) {
      maps.hasBegunChange = false;
    }
  }

  private void failed(String method, byte[] input, Throwable thrown) {
    if (hasUndone() != null) {
      session.undone = thrown;
      session.refusals.keep(Throwables.idOf(false, input), method, thrown);
    } else {
      stopped(method, thrown);
    }
  }

  private void stopped(String method, Throwable thrown) {
    session.thrown = thrown;
    Session.LOG.error("{} has thrown", method, thrown);
  }

  private boolean overrides(String method, Class<?>... parameters) {
    try {
      return machine.getClass().getMethod(method, parameters).getDeclaringClass()
          != StateMachine.class;
    } catch (NoSuchMethodException e) {
      throw new AssertionError(e);
    }
  }

  private static byte[] fieldsOf(Reply reply) {
    byte[] data = reply.data();
    ByteBuffer fields = ByteBuffer.allocate(REPLY_HEAD_BYTES + data.length).order(LITTLE_ENDIAN);
    return fields.putLong(reply.code()).putLong(data.length).put(data).array();
  }

  /**
   * Stands for a view() that has thrown. The engine asks for no other one before the next write. So
   * each reader tries again, as long as the state is the same.
   */
  final class FailedView implements View {
    private final long changesThen;
    private final int inForce;
    private Throwable thrown;
    private volatile View made;

    private FailedView(int inForce, long changesThen, Throwable thrown) {
      this.inForce = inForce;
      this.changesThen = changesThen;
      this.thrown = thrown;
    }

    @Override
    public Reply query(ByteBuffer question) {
      return (made != null ? made : retry()).query(question);
    }

    /** For Replica.view(). */
    View retryHere() throws VarveException {
      try {
        return retry();
      } catch (Throwable again) {
        throw new VarveException(ErrorCode.REFUSED, "view: " + again, again);
      }
    }

    private View retry() {
      synchronized (Callbacks.this) {
        if (made == null && changes == changesThen && inForce == version) {
          session.inStateMachine = Thread.currentThread();
          try {
            enter(inForce);
            made = Objects.requireNonNull(machine.view(), "view() has returned null");
          } catch (Throwable again) {
            thrown = again;
          } finally {
            session.inStateMachine = null;
          }
        }
        if (made == null) {
          throw Throwables.unchecked(thrown);
        }
        return made;
      }
    }
  }
}
