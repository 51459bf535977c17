package varve;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;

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
 * <p>Only the maps are in an image. So a start refuses another field, unless that field is final and
 * its object cannot change. Declare such a field {@code transient} if it is a setting, or if {@link
 * #rebuild} makes it anew.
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

  final UndoLog undoLog = new UndoLog();
  private final Map<String, StateMap<?, ?>> maps = new TreeMap<>();
  private final ThreadLocal<Frozen> queried = new ThreadLocal<>();
  private volatile BooleanSupplier hasReplica; // null: it has never had one
  private volatile int version;
  private Thread caller; // of the method that runs; no other thread can find itself here
  private boolean isRebuilding;
  private boolean hasUndone;

  /** Declare the maps as fields of your class. */
  protected MapState() {}

  /**
   * Declares a map. Images name it, so keep the name. A later build may add maps, and may drop one
   * that is empty.
   *
   * @param name up to 64 letters, digits and underscores
   */
  protected final <K, V> StateMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
    if (!name.matches("\\w{1,64}") || maps.containsKey(name) || maps.size() == MAPS_MAX) {
      throw new IllegalArgumentException(
          String.format(
              "declaring the map \"%s\": each of at most %d maps needs a name of its own, of up to"
                  + " 64 letters, digits and underscores",
              name, MAPS_MAX));
    }
    if (hasReplica != null || caller != null) {
      throw new IllegalStateException("declare the map \"" + name + "\" before the start");
    }
    StateMap<K, V> map = new StateMap<>(this, name, keys, values, new Tree<>(ByteKeys.NONE));
    maps.put(name, map);
    return map;
  }

  /** Changes the maps. It has the duties of {@link StateMachine#apply}. */
  protected abstract Reply apply(long txid, byte[] transaction) throws Exception;

  /** As {@link StateMachine#validate}. It cannot read the maps. */
  protected void validate(byte[] transaction) throws Exception {}

  /**
   * Answers a question, as {@link View#query}. Here the maps show the state of one txid, and refuse
   * changes. Other fields do not: {@code apply} may change them meanwhile.
   */
  protected Reply query(byte[] question) throws Exception {
    throw new UnsupportedOperationException("this program answers no queries");
  }

  /** Changes the maps for that version, as {@link StateMachine#upgrade}. */
  protected void upgradeTo(int version) throws Exception {}

  /** Makes transient fields anew from the maps, after a reset, a load and an undo. */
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
      if (!takeHasUndone()) {
        throw rollback;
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
    List<Iterable<byte[]>> parts = new ArrayList<>();
    maps.values().forEach(map -> parts.add(map.records()));
    return StateMachines.join(parts);
  }

  @Override
  public final void reset() {
    maps.values().forEach(StateMap::forget);
    finishLoad();
  }

  @Override
  public final void load(ByteBuffer record) {
    MapRecord entry = new MapRecord(Bytes.of(record));
    mapOfEntry(entry).load(entry);
  }

  StateMap<?, ?> mapOfEntry(MapRecord entry) {
    StateMap<?, ?> map = maps.get(entry.map);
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
    call(
        true,
        () -> {
          rebuild();
          return null;
        });
  }

  @Override
  public final View view() {
    return new Frozen();
  }

  @Override
  public final long checksum() {
    long sum = 0;
    for (StateMap<?, ?> map : maps.values()) {
      sum += map.checksum() * (2L * map.name.hashCode() + 1);
    }
    return sum;
  }

  Set<String> names() {
    return maps.keySet();
  }

  /** In the order of names(). */
  void putChecksums(ByteBuffer out) {
    maps.values().forEach(map -> out.putLong(map.checksum()));
  }

  boolean validates() {
    for (Class<?> type = getClass(); type != MapState.class; type = type.getSuperclass()) {
      try {
        type.getDeclaredMethod("validate", byte[].class);
        return true;
      } catch (NoSuchMethodException e) {
        continue;
      }
    }
    return false;
  }

  void belongTo(BooleanSupplier isOpen) throws VarveException {
    String mistake = mistake();
    if (mistake != null) {
      throw new VarveException(ErrorCode.INVALID_ARGUMENT, mistake, null);
    }
    hasReplica = isOpen;
  }

  /** Names a state that no replica could keep, or returns null. */
  String mistake() {
    if (hasReplica != null) {
      return hasReplica.getAsBoolean() ? "this MapState belongs to another replica" : null;
    }
    for (StateMap<?, ?> map : maps.values()) {
      if (!map.isEmpty()) {
        return "the map \"" + map.name + "\" has entries that are in no log: put them in apply()";
      }
    }
    for (Class<?> type = getClass(); type != MapState.class; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (isLostState(field)) {
          return String.format(
              "the field %s of %s is in no image, so a restart would lose its changes. Keep it in"
                  + " a map(). Declare it transient if it is a setting, or if rebuild() makes it",
              field.getName(), type.getName());
        }
      }
    }
    return null;
  }

  /** The map as this thread may see it. */
  <K, V> StateMap<K, V> visible(StateMap<K, V> map) {
    if (caller == Thread.currentThread()) {
      return map;
    }
    Frozen view = queried.get();
    if (view != null) {
      return find(map, view);
    }
    if (hasReplica != null && hasReplica.getAsBoolean()) {
      throw new IllegalStateException(
          String.format(
              "only apply(), query(), upgradeTo() and rebuild() may use the map \"%s\" while the"
                  + " replica runs. Elsewhere read map.in(replica.view(View.class, freshness))",
              map.name));
    }
    return map;
  }

  @SuppressWarnings("unchecked")
  <K, V> StateMap<K, V> find(StateMap<K, V> map, View view) {
    if (!(view instanceof Frozen) || ((Frozen) view).state != this) {
      throw new IllegalArgumentException("the view is of another state than the map");
    }
    return (StateMap<K, V>) ((Frozen) view).copies.get(map.name);
  }

  boolean isRebuilding() {
    return isRebuilding;
  }

  /** Whether the exception of the last apply() or upgrade() has left the state as it was. */
  boolean takeHasUndone() {
    boolean result = hasUndone;
    hasUndone = false;
    return result;
  }

  private <T> T transact(Callable<T> method) {
    hasUndone = false;
    undoLog.begin();
    try {
      return call(false, method);
    } catch (OutOfMemoryError lack) {
      throw lack; // it is no fault of the transaction
    } catch (Throwable thrown) {
      maps.values().forEach(StateMap::dropLoans);
      if (undoLog.undo()) {
        finishLoad();
        hasUndone = true;
      }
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
      maps.values().forEach(StateMap::settle);
      return result;
    } catch (Exception e) {
      throw Throwables.unchecked(e);
    } finally {
      caller = null;
      isRebuilding = false;
    }
  }

  private boolean isLostState(Field field) {
    int modifiers = field.getModifiers();
    if (Modifier.isStatic(modifiers) || Modifier.isTransient(modifiers) || field.isSynthetic()) {
      return false;
    }
    try {
      field.setAccessible(true);
      Object value = field.get(this);
      if (value instanceof StateMap) {
        return false;
      }
      return !Modifier.isFinal(modifiers)
          || !(value == null || value instanceof Codec || Immutables.include(value));
    } catch (IllegalAccessException | RuntimeException moduleIsClosed) {
      Class<?> type = field.getType();
      boolean mayBeMap = Map.class.isAssignableFrom(type) && type.isAssignableFrom(StateMap.class);
      return !mayBeMap
          && !(Modifier.isFinal(modifiers) && (type == Codec.class || Immutables.includeAll(type)));
    }
  }

  private final class Frozen implements View {
    final MapState state = MapState.this;
    final int version = version();
    final Map<String, StateMap<?, ?>> copies = new HashMap<>();

    Frozen() {
      maps.forEach((name, map) -> copies.put(name, map.freeze()));
    }

    @Override
    public Reply query(ByteBuffer question) {
      queried.set(this);
      try {
        return state.query(Bytes.of(question));
      } catch (Exception e) {
        throw Throwables.unchecked(e);
      } finally {
        queried.set(null);
      }
    }
  }
}
