package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import varve.internal.FieldWriter;

/**
 * A state machine that is its maps and its {@link #apply(long, byte[])}. Varve supplies the images,
 * the views and the checksums.
 *
 * <pre>{@code
 * final class Counters extends MapState {
 *   private final Map<String, Long> counts = map("counts", Codec.STRING, Codec.LONG);
 *
 *   protected Reply apply(long txid, byte[] name) {
 *     return Reply.of(counts.merge(new String(name, UTF_8), 1L, Long::sum));
 *   }
 * }
 * }</pre>
 *
 * <p>Only the maps are in an image. So a start refuses another field that can hold state, also a
 * static one. Declare such a field {@code transient} if it is a setting, or if {@link #rebuild}
 * makes it anew.
 *
 * <p>A transaction is all or nothing. When {@code apply} throws, Varve undoes its changes of the
 * maps. The submitter gets the reply of a {@link Rollback}, and {@code REFUSED} after another
 * exception.
 *
 * <p>While a replica runs, only the methods below may use the maps. Other code reads a view, with
 * {@link StateMap#in}. An exception of another method has the effect that {@link StateMachine}
 * describes.
 */
public abstract class MapState implements StateMachine {
  private static final int MAPS_MAX = 200; // the engine notes a checksum of each
  private static final String TIMERS_SUFFIX = "_timers"; // a set's checksum and section have it

  final UndoLog undoLog = new UndoLog();
  final List<Timers> timerSets = new ArrayList<>();
  boolean hasBegunChange; // a transaction has begun, and was not undone; Callbacks clears it too
  private final Map<String, StoredMap<?>> maps = new TreeMap<>();
  private final ThreadLocal<Frozen> queried = new ThreadLocal<>();
  private final ThreadLocal<View> ofLibrary = new ThreadLocal<>(); // whose query it runs here
  private volatile BooleanSupplier hasReplica; // null: it has never had one
  private volatile int version;
  private Thread caller; // of the method that runs; no other thread can find itself here
  private boolean isRebuilding;
  private volatile Object replicasLock; // the replica holds it while it calls this object
  private LostState lostState; // null before the first start

  // These matter only without a replica.
  String submitterOfCheck = "";
  boolean hasChangedTimers;
  private boolean isAdmitting;
  private boolean hasShownMap;

  /** Declare the maps as fields of your class. */
  protected MapState() {}

  /**
   * Declares a map. Images name it, so keep the name. A later build may add maps, and may drop one
   * that is empty.
   *
   * @param name up to 64 letters, digits and underscores
   */
  protected final <K, V> StateMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
    if (!name.matches("\\w{1,64}") || isTaken(name) || maps.size() == MAPS_MAX) {
      throw new IllegalArgumentException(
          String.format(
              "declaring the map \"%s\": each of at most %d maps needs a name of its own, of up to"
                  + " 64 letters, digits and underscores",
              name, MAPS_MAX));
    }
    checkIsBeforeStart("the map \"" + name + "\"");
    StoredMap<V> map = new StoredMap<>(this, name, keys, values);
    maps.put(name, map);
    return new StateMap<>(new StateRange<>(map, StoredMap.PRIMARY, keys));
  }

  /**
   * Declares an index of a map. Its keys are the function's result, and then the entry's own key.
   * Varve keeps the index up to date, and makes it anew at each load, so a later build may add or
   * drop it. See also {@link StateRange#startingWith}.
   *
   * @param keyOf depends on nothing but the value. Its result null leaves the entry out
   */
  protected final <I, K, V> StateRange<CompoundKey<I, K>, V> index(
      StateMap<K, V> map, Codec<I> keys, Function<? super V, ? extends I> keyOf) {
    checkIsBeforeStart("an index");
    StoredMap<V> stored = map.sorted().stored;
    if (maps.get(stored.name) != stored || !stored.isEmpty()) {
      throw new IllegalArgumentException("an index needs an empty map of this state, from map()");
    }
    Codec<CompoundKey<I, K>> both = CompoundKey.codec(keys, map.sorted().keys);
    Objects.requireNonNull(keyOf, "keyOf");
    int tree =
        stored.addIndex(
            value -> {
              I key = keyOf.apply(value);
              return key == null ? null : StoredMap.encode(keys, key);
            });
    return new StateRange<>(stored, tree, both);
  }

  /**
   * Declares a set of timers. Images name it, so keep the name.
   *
   * @param name up to 57 small letters, digits and underscores
   */
  protected final Timers timers(String name, Timers.OnExpiry onExpiry) {
    checkIsBeforeStart("the timers \"" + name + "\"");
    if (!name.matches("[a-z0-9_]{1,57}") || isTaken(name + TIMERS_SUFFIX)) {
      throw new IllegalArgumentException(
          String.format(
              "declaring the timers \"%s\": each set needs a name of its own, of up to 57 small"
                  + " letters, digits and underscores, and no map may be NAME_timers",
              name));
    }
    Timers set = new Timers(this, timerSets.size(), name, Objects.requireNonNull(onExpiry));
    timerSets.add(set);
    return set;
  }

  /** Changes the maps. It has the duties of {@link StateMachine#apply}. */
  protected abstract Reply apply(long txid, byte[] transaction) throws Exception;

  /** As {@link StateMachine#validate}. It cannot read the maps. */
  protected void validate(byte[] transaction) throws Exception {}

  /**
   * Refuses a client's transaction by an exception, after {@link #validate} and with its duties. A
   * transaction that a replica submits itself always passes.
   *
   * @param submitter the name in the client's certificate; empty without TLS
   */
  protected void checkSubmitter(String submitter, byte[] transaction) throws Exception {}

  /**
   * For {@code apply}: the name in the certificate of the transaction's submitter. It is empty
   * without TLS, for a replica's own process, and before the log has feature version 6. A query has
   * {@link View#caller}, and a test has {@link StateMachines#checkAs}.
   */
  protected final String submitter() {
    checkIsInTransaction("submitter()");
    return hasReplica == null
        ? submitterOfCheck
        : new String(StateMachines.unchecked(Native::submitter), UTF_8);
  }

  /**
   * For {@code apply}: the leader's wall clock when it wrote this transaction. It is equal at each
   * replay. Without a replica it is the epoch. Elsewhere it throws, because the time of an idle log
   * stands still: a query or a call takes {@link View#time}.
   */
  protected final Instant transactionTime() {
    if (!isInTransaction()) {
      throw new IllegalStateException(
          "transactionTime() needs a transaction. A query or a call takes View.time()");
    }
    long micros = hasReplica == null ? 0 : StateMachines.unchecked(Native::transactionTime);
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /**
   * Answers a question, as {@link View#query}. Here the maps show the state of one txid, and refuse
   * changes. Other fields do not: {@code apply} may change them meanwhile.
   */
  protected Reply query(byte[] question) throws Exception {
    throw new UnsupportedOperationException("this program answers no queries");
  }

  /**
   * Answers {@link Client#call} at the leader, without the log. It reads the maps as {@link #query}
   * does, and may {@linkplain Timers#renew renew} leases. Several calls run at once.
   */
  protected Reply onCall(Call call, byte[] message) throws Exception {
    throw new UnsupportedOperationException("this program answers no calls");
  }

  /** Adds lines to /metrics, about once a second. It reads the maps as {@link #query} does. */
  protected void gauges(Gauges gauges) throws Exception {}

  /** Changes the maps for that version, as {@link StateMachine#upgrade}. */
  protected void upgradeTo(int version) throws Exception {}

  /**
   * Makes transient fields anew from the maps, after a reset, a load and an undo. Varve may call it
   * several times in a row. A primitive number to which it only adds begins at its first value.
   */
  protected void rebuild() throws Exception {}

  /** The version of your rules that is in force. See {@link StateMachine#newestVersion}. */
  protected final int version() {
    Frozen view = queried.get();
    return view != null ? view.version : version != 0 ? version : newestVersion();
  }

  @Override
  public final Reply apply(long txid, ByteBuffer transaction) {
    try {
      return transact(
          () ->
              Objects.requireNonNull(
                  apply(txid, Bytes.of(transaction)), "apply() has returned null"));
    } catch (Rollback rollback) {
      if (hasBegunChange) {
        throw rollback;
      }
      if (!timerSets.isEmpty() && hasReplica()) {
        timerSets.get(0).undoAll();
      }
      return rollback.reply;
    }
  }

  @Override
  public final void validate(ByteBuffer transaction) {
    try {
      validate(Bytes.of(transaction));
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    }
  }

  @Override
  public final void useVersion(int version) {
    checkIsCalledByReplica("useVersion()");
    this.version = version;
  }

  @Override
  public final void upgrade(int to) {
    transact(
        () -> {
          upgradeTo(to);
          return null;
        });
  }

  @Override
  public final Iterable<byte[]> save() {
    return records(null);
  }

  /** See StoredMap.records(). */
  Iterable<byte[]> records(FieldWriter out) {
    checkIsCalledByReplica("save()");
    if (lostState != null) {
      lostState.checkTables();
    }
    List<Iterable<byte[]>> parts = new ArrayList<>();
    maps.values().forEach(map -> parts.add(map.records(out)));
    return StateMachines.join(parts);
  }

  @Override
  public final void reset() {
    checkIsCalledByReplica("reset()");
    maps.values().forEach(StoredMap::forget);
    finishLoad();
  }

  @Override
  public final void load(ByteBuffer record) {
    checkIsCalledByReplica("load()");
    MapRecord entry = new MapRecord(record.duplicate());
    mapOfEntry(entry).load(entry);
  }

  StoredMap<?> mapOfEntry(MapRecord entry) {
    StoredMap<?> map = maps.get(entry.map);
    if (map == null) {
      throw new IllegalArgumentException(
          String.format(
              "the image has entries of the map \"%s\", and this program has only %s. Declare that"
                  + " map, or use the program that wrote the image",
              entry.map, maps.keySet()));
    }
    return map;
  }

  @Override
  public final void finishLoad() {
    checkIsCalledByReplica("finishLoad()");
    call(
        true,
        () -> {
          rebuild();
          return null;
        });
  }

  @Override
  public final View view() {
    checkIsCalledByReplica("view()");
    return new Frozen();
  }

  @Override
  public final long checksum() {
    checkIsCalledByReplica("checksum()");
    long sum = 0;
    for (StoredMap<?> map : maps.values()) {
      sum += map.checksum() * (2L * map.name.hashCode() + 1);
    }
    return sum;
  }

  Set<String> names() {
    return maps.keySet();
  }

  /** In the order of names(). */
  List<StoredMap<?>> storedMaps() {
    return List.copyOf(maps.values());
  }

  /** In the order of names(). */
  void putChecksums(ByteBuffer out) {
    undoLog.takeCommitted(); // a replica without a port never asks for those old values
    maps.values().forEach(map -> out.putLong(map.checksum()));
  }

  boolean overrides(String method, Class<?>... parameters) {
    for (Class<?> type = getClass(); type != MapState.class; type = type.getSuperclass()) {
      try {
        type.getDeclaredMethod(method, parameters);
        return true;
      } catch (NoSuchMethodException e) {
        continue;
      }
    }
    return false;
  }

  void belongTo(BooleanSupplier isOpen, Object lock) throws VarveException {
    String mistake = mistake();
    if (mistake != null) {
      throw new VarveException(ErrorCode.INVALID_ARGUMENT, mistake, null);
    }
    replicasLock = lock;
    hasReplica = isOpen;
  }

  /** Names a state that no replica could keep, or returns null. */
  String mistake() {
    if (hasReplica != null) {
      return hasReplica.getAsBoolean() ? "this MapState belongs to another replica" : null;
    }
    for (StoredMap<?> map : maps.values()) {
      if (!map.isEmpty()) {
        return "the map \"" + map.name + "\" has entries that are in no log: put them in apply()";
      }
    }
    lostState = new LostState(this);
    return lostState.mistake;
  }

  /** Those of the program's classes, static or not. */
  List<Field> fields() {
    List<Field> all = new ArrayList<>();
    for (Class<?> type = getClass(); type != MapState.class; type = type.getSuperclass()) {
      Collections.addAll(all, type.getDeclaredFields());
    }
    return all;
  }

  /** Before the start: whether this code reads a map of this state. */
  boolean readsAMap(Runnable code) {
    hasShownMap = false;
    code.run();
    return hasShownMap;
  }

  /** For StateMachines.check: runs what a replica runs before the log, with the same limits. */
  void admit(String submitter, byte[] transaction) throws Exception {
    isAdmitting = true;
    try {
      validate(transaction.clone());
      if (!submitter.isEmpty()) {
        checkSubmitter(submitter, transaction.clone());
      }
    } finally {
      isAdmitting = false;
    }
  }

  /** The map as this thread may see it. */
  <V> StoredMap<V> visible(StoredMap<V> map) {
    if (caller == Thread.currentThread()) {
      return map;
    }
    Frozen view = queried.get();
    if (view != null) {
      return find(map, view);
    }
    if (isAdmitting || hasReplica != null && hasReplica.getAsBoolean()) {
      throw new IllegalStateException(
          String.format(
              "only apply(), query(), upgradeTo() and rebuild() may use the map \"%s\" while the"
                  + " replica runs. Elsewhere read map.in(replica.view(View.class, freshness))",
              map.name));
    }
    hasShownMap = true;
    return map;
  }

  @SuppressWarnings("unchecked")
  <V> StoredMap<V> find(StoredMap<V> map, View view) {
    if (!(view instanceof Frozen) || ((Frozen) view).state != this) {
      throw new IllegalArgumentException("the view is of another state than the map");
    }
    return (StoredMap<V>) ((Frozen) view).copies.get(map.name);
  }

  void expire(int set, String key) {
    transact(
        () -> {
          timerSets.get(set).onExpiry.expire(key);
          return null;
        });
  }

  /** For the library's own queries and calls. Only these have the view's timers too. */
  <T> T readForLibrary(View view, Callable<T> method) {
    ofLibrary.set(view);
    try {
      return readIn(view, method);
    } finally {
      ofLibrary.set(null);
    }
  }

  /** Meanwhile the maps show that view to this thread. */
  private <T> T readIn(View view, Callable<T> method) {
    Frozen before = queried.get();
    queried.set((Frozen) view);
    try {
      return StateMachines.unchecked(method);
    } finally {
      queried.set(before);
    }
  }

  boolean hasReplica() {
    return hasReplica != null;
  }

  void checkIsInTransaction(String what) {
    if (!isInTransaction()) {
      throw new IllegalStateException(what + " needs a transaction: do that in apply()");
    }
  }

  /** A transaction has the live state, and a query or a call has its view. */
  void checkHasView(String what) {
    if (queried.get() == null) {
      checkIsInTransaction(what);
    } else if (hasReplica != null && queried.get() != ofLibrary.get()) {
      throw new IllegalStateException(what + " needs Replica.query(), and not View.query()");
    }
  }

  boolean isRebuilding() {
    return isRebuilding;
  }

  private boolean isTaken(String name) {
    return maps.containsKey(name)
        || timerSets.stream().anyMatch(set -> name.equals(set.name + TIMERS_SUFFIX));
  }

  private void checkIsBeforeStart(String what) {
    if (hasReplica != null || caller != null) {
      throw new IllegalStateException("declare " + what + " before the start");
    }
  }

  private boolean isInTransaction() {
    return caller == Thread.currentThread() && !isRebuilding;
  }

  /** The methods of StateMachine are public, and each uses the live maps. */
  private void checkIsCalledByReplica(String method) {
    if (hasReplica != null && !Thread.holdsLock(replicasLock) && hasReplica.getAsBoolean()) {
      throw new IllegalStateException(
          "only the replica may call "
              + method
              + " of its state. Elsewhere use replica.submit(), or replica.view()");
    }
  }

  private <T> T transact(Callable<T> method) {
    checkIsCalledByReplica("apply()");
    undoLog.begin();
    hasBegunChange = true;
    try {
      T result = call(false, method);
      undoLog.checkIsWhole();
      return result;
    } catch (Throwable thrown) {
      for (StoredMap<?> map : maps.values()) { // the link of a lambda could fail for good here
        map.dropLoans();
      }
      undoLog.undo();
      finishLoad();
      hasBegunChange = false;
      throw thrown;
    } finally {
      undoLog.end();
    }
  }

  private <T> T call(boolean rebuilds, Callable<T> method) {
    caller = Thread.currentThread();
    isRebuilding = rebuilds;
    try {
      T result = method.call();
      maps.values().forEach(StoredMap::settle);
      return result;
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    } finally {
      caller = null;
      isRebuilding = false;
    }
  }

  private final class Frozen implements View {
    final MapState state = MapState.this;
    final int version = version();
    final Map<String, StoredMap<?>> copies = new HashMap<>();

    Frozen() {
      maps.forEach((name, map) -> copies.put(name, map.freeze()));
    }

    @Override
    public Reply query(ByteBuffer question) {
      return readIn(this, () -> state.query(Bytes.of(question)));
    }
  }
}
