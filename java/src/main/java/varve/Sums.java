package varve;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps a rebuild() that only adds to a transient number from counting twice.
 *
 * <p>A transient field may also be a setting or a statistic, which must keep its value. So this
 * class watches each number until a rebuild() first changes it, and then repeats that rebuild(). A
 * number that grows by the same amount again is a sum. Each sum gets its first value back before
 * each rebuild().
 *
 * <p>It allocates nothing after its construction, because an undo may meet a full heap.
 */
final class Sums {
  private static final List<Class<?>> TYPES =
      List.of(short.class, int.class, long.class, float.class, double.class);

  private final class Candidate {
    final Field field;
    final Object first;
    boolean isWatched = true;
    boolean isSum;
    double seen;
    double growth; // by the last rebuild()

    Candidate(Field field) throws IllegalAccessException {
      this.field = field;
      first = field.get(state);
    }

    void look() throws IllegalAccessException {
      double now = field.getDouble(state);
      growth = now - seen;
      seen = now;
    }
  }

  private final MapState state;
  private final Candidate[] candidates;
  private final double[] firstGrowths;

  Sums(MapState state) throws IllegalAccessException {
    this.state = state;
    List<Candidate> found = new ArrayList<>();
    for (Field field : state.fields()) {
      int modifiers = field.getModifiers();
      if (Modifier.isTransient(modifiers)
          && !Modifier.isFinal(modifiers)
          && TYPES.contains(field.getType())
          && field.trySetAccessible()) {
        found.add(new Candidate(field));
      }
    }
    candidates = found.toArray(new Candidate[0]);
    firstGrowths = new double[candidates.length];
  }

  /** Empty maps add nothing to a sum. So a number that changes then is none. */
  void rebuild(boolean mapsAreEmpty) throws Exception {
    rebuildOnce();
    boolean hasNews = false;
    for (int i = 0; i < candidates.length; i++) {
      firstGrowths[i] = candidates[i].isWatched ? candidates[i].growth : 0;
      candidates[i].isWatched &= firstGrowths[i] == 0;
      hasNews |= firstGrowths[i] != 0;
    }
    if (hasNews && !mapsAreEmpty) {
      rebuildOnce();
      if (findSums()) {
        rebuildOnce();
      }
    }
  }

  private boolean findSums() {
    boolean hasFound = false;
    for (int i = 0; i < candidates.length; i++) {
      // The tolerance is for the rounding of a float.
      if (Math.abs(candidates[i].growth - firstGrowths[i]) < Math.abs(firstGrowths[i]) / 1000) {
        hasFound = candidates[i].isSum = true;
      }
    }
    return hasFound;
  }

  private void rebuildOnce() throws Exception {
    for (Candidate one : candidates) {
      if (one.isSum) {
        one.field.set(state, one.first);
      }
      one.look();
    }
    state.rebuild();
    for (Candidate one : candidates) {
      one.look();
    }
  }
}
