package varve;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;

/** Knows the values that nobody can change. The maps need not watch them. */
final class Immutables {
  private static final int DEPTH_MAX = 4;
  private static final ClassValue<Boolean> KNOWN =
      new ClassValue<Boolean>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          try {
            return isImmutable(type, 0);
          } catch (LinkageError | SecurityException e) {
            return false; // a field may have the type of an optional library that is absent
          }
        }
      };

  private Immutables() {}

  /** False also when its class does not tell. */
  static boolean include(Object value) {
    return value instanceof String || KNOWN.get(value.getClass());
  }

  /** For each value that a field of this type can have. */
  static boolean includeAll(Class<?> type) {
    return isImmutable(type, 1);
  }

  private static boolean isImmutable(Class<?> type, int depth) {
    if (type.isPrimitive() || type == String.class || Enum.class.isAssignableFrom(type)) {
      return true;
    }
    // A field of another type may hold an object of a subclass.
    boolean isExact = depth == 0 || Modifier.isFinal(type.getModifiers());
    if (type.isArray() || !isExact || depth == DEPTH_MAX) {
      return false;
    }
    for (Class<?> part = type; part != null; part = part.getSuperclass()) {
      for (Field field : part.getDeclaredFields()) {
        int modifiers = field.getModifiers();
        if (!Modifier.isStatic(modifiers)
            && !(Modifier.isFinal(modifiers) && isImmutable(field.getType(), depth + 1))) {
          return false;
        }
      }
    }
    return true;
  }
}
