package varve;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds a field of a MapState that can hold state. No image would have that state.
 *
 * <p>Programs keep their constants and tools in static fields, and a class does not tell those from
 * state. So a static field has two more ways to pass. A library's object passes unless it is a
 * container. An array or a filled collection passes as a table of constants, and each image checks
 * that the table has not changed.
 */
final class LostState {
  private static final String ADVICE =
      "Keep it in a map(). Declare it transient if it is a setting, or if rebuild() makes it";

  /** A field of such a type holds no state, even if it is not final. */
  private static final List<Class<?>> TOOLS =
      List.of(Codec.class, Endpoint.class, Leadership.class);

  private static final List<Class<?>> PARTS =
      List.of(StateMap.class, StateRange.class, Timers.class);

  /** These never change, although Immutables cannot tell so from their fields. */
  private static final List<Class<?>> VALUES =
      List.of(
          Reply.class, Class.class, Pattern.class, Charset.class, Locale.class, Path.class,
          URI.class, UUID.class);

  /** Each other container has a method clear(), or is atomic. */
  private static final List<Class<?>> CONTAINERS =
      List.of(
          StateMachine.class, StringBuilder.class, StringBuffer.class, Iterator.class, Date.class,
          RandomGenerator.class);

  private static final String UNMODIFIABLE =
      "java\\.util\\.(ImmutableCollections|Collections\\$(Empty|Singleton|Unmodifiable|Copies)).*"
          + "|.*\\.common\\.collect\\.\\w*Immutable.*";

  private record Table(Field field, Object content, int hash) {}

  private final MapState state;
  private final List<Table> tables = new ArrayList<>();
  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
  private Field examined; // of the state's class

  /** Names the first field that can hold state. Null: there is none. */
  final String mistake;

  LostState(MapState state) {
    this.state = state;
    mistake = findMistake();
  }

  /** Fails an image that would lack the changes of a static table. */
  void checkTables() {
    for (Table table : tables) {
      if (hashOf(table.content) != table.hash) {
        throw new IllegalStateException(
            nameOf(table.field) + " has changed, and an image would lose that change. " + ADVICE);
      }
    }
  }

  private String findMistake() {
    for (Field field : state.fields()) {
      examined = field;
      seen.clear();
      if (!field.isSynthetic() && holdsState(field, state)) {
        return nameOf(field) + " is in no image, so a restart would lose its changes. " + ADVICE;
      }
    }
    return null;
  }

  private boolean holdsState(Field field, Object owner) {
    Class<?> type = field.getType();
    boolean isFinal = Modifier.isFinal(field.getModifiers());
    // A library's container has transient fields for another reason: it serializes them itself.
    boolean isDeclared =
        Modifier.isTransient(field.getModifiers())
            && (owner == state || isOfProgram(field.getDeclaringClass()));
    if (isDeclared || isOneOf(TOOLS, type) || isLogger(type)) {
      return false;
    }
    try {
      field.setAccessible(true);
      Object value = field.get(owner);
      // A field for a map need not be final, because no map can be declared after the start.
      boolean isPart = PARTS.contains(value == null ? type : value.getClass());
      return !isFinal && !isPart || holdsState(value);
    } catch (IllegalAccessException | RuntimeException | LinkageError e) {
      // A module is closed, or a class is absent. So only the field's type is known.
      if (PARTS.contains(type) || mayBeMap(type)) {
        return false;
      }
      return !isFinal || (isStatic() ? !type.isInterface() && isContainer(type) : !isValue(type));
    }
  }

  private boolean holdsState(Object value) {
    if (value == null || value == state || !seen.add(value)) {
      return false;
    }
    Class<?> type = value.getClass();
    if (Immutables.include(value) || isValue(type) || isOneOf(TOOLS, type) || isLogger(type)) {
      return false;
    }
    return switch (value) {
      case StateMap<?, ?> map -> holdsState(map.sorted());
      case StateRange<?, ?> range -> range.stored.state != state;
      case Timers timers -> !state.timerSets.contains(timers);
      case Optional<?> optional -> holdsState(optional.orElse(null));
      case Object _ when type.isArray() -> arrayHoldsState(value);
      // A static field may have the only instance of the program, which another check covers.
      case MapState _ -> type != state.getClass() || !isStatic();
      case Object _ when isOfProgram(type) -> fieldsHoldState(value);
      case Map<?, ?> map -> collectionHoldsState(map, map.entrySet());
      case Collection<?> collection -> collectionHoldsState(collection, collection);
      default -> otherHoldsState(value);
    };
  }

  private boolean otherHoldsState(Object value) {
    Class<?> type = value.getClass();
    if (isStatic()) {
      return isContainer(type);
    }
    // The comparators of the JDK are closed to reflection.
    return isOfJdk(type) ? !(value instanceof Comparator) : fieldsHoldState(value);
  }

  private boolean fieldsHoldState(Object value) {
    Class<?> type = value.getClass();
    for (; !isOfJdk(type); type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && holdsState(field, value)) {
          return true;
        }
      }
    }
    if (isAbstract(type)) {
      return false;
    }
    // The program's class may extend a container of the JDK, as `new HashMap<>() {{ }}` does.
    return switch (value) {
      case Map<?, ?> map -> collectionHoldsState(map, map.entrySet());
      case Collection<?> collection -> collectionHoldsState(collection, collection);
      default -> isContainer(type);
    };
  }

  private boolean arrayHoldsState(Object array) {
    if (Array.getLength(array) == 0) {
      return false;
    }
    return !takeAsTable(array)
        || array instanceof Object[] items && Arrays.stream(items).anyMatch(this::holdsState);
  }

  private boolean collectionHoldsState(Object collection, Collection<?> items) {
    // The JDK's wrappers, such as newSetFromMap(), are closed to reflection.
    if (state.readsAMap(items::isEmpty)) {
      return false;
    }
    Class<?> type = collection.getClass();
    boolean mayBeTable =
        !items.isEmpty()
            && !type.getPackageName().equals("java.util.concurrent")
            && (items instanceof List || items instanceof Set);
    if (!type.getName().matches(UNMODIFIABLE) && !(mayBeTable && takeAsTable(collection))) {
      return true;
    }
    return collection instanceof Map<?, ?> map
        ? Stream.concat(map.keySet().stream(), map.values().stream()).anyMatch(this::holdsState)
        : items.stream().anyMatch(this::holdsState);
  }

  private boolean takeAsTable(Object content) {
    return isStatic() && tables.add(new Table(examined, content, hashOf(content)));
  }

  private boolean isStatic() {
    return Modifier.isStatic(examined.getModifiers());
  }

  /** Whether the package begins as that of the state does, as in com.example. */
  private boolean isOfProgram(Class<?> type) {
    return rootOf(type).equals(rootOf(state.getClass()));
  }

  private boolean isLogger(Class<?> type) {
    return type != null
        && (type.getName().matches(".*(Logger|\\.logging\\.Log)") && !isOfProgram(type)
            || isLogger(type.getSuperclass())
            || Arrays.stream(type.getInterfaces()).anyMatch(this::isLogger));
  }

  private static boolean isContainer(Class<?> type) {
    return isOneOf(CONTAINERS, type) && !SecureRandom.class.isAssignableFrom(type)
        || type.getPackageName().equals("java.util.concurrent.atomic")
        || hasClear(type);
  }

  private static boolean hasClear(Class<?> type) {
    try {
      return type.getMethod("clear") != null;
    } catch (NoSuchMethodException | LinkageError e) {
      return false; // a method may have the type of an optional library that is absent
    }
  }

  private static boolean isValue(Class<?> type) {
    return Immutables.includeAll(type)
        || isOneOf(VALUES, type)
        || type.getPackageName().matches("java\\.(time.*|math)");
  }

  private static boolean mayBeMap(Class<?> type) {
    return Map.class.isAssignableFrom(type) && type.isAssignableFrom(StateRange.class);
  }

  private static boolean isOneOf(List<Class<?>> kinds, Class<?> type) {
    return kinds.stream().anyMatch(kind -> kind.isAssignableFrom(type));
  }

  private static boolean isAbstract(Class<?> type) {
    return Modifier.isAbstract(type.getModifiers());
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getName().startsWith("java.");
  }

  private static String rootOf(Class<?> type) {
    return type.getPackageName().replaceFirst("^([^.]*\\.[^.]*).*", "$1");
  }

  private static int hashOf(Object table) {
    return Arrays.deepHashCode(new Object[] {table});
  }

  private static String nameOf(Field field) {
    return String.format(
        "the %sfield %s of %s",
        Modifier.isStatic(field.getModifiers()) ? "static " : "",
        field.getName(),
        field.getDeclaringClass().getName());
  }
}
