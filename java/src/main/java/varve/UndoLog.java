package varve;

import java.util.ArrayList;
import java.util.List;

/** The steps that lead the maps of a MapState back to the beginning of the transaction. */
final class UndoLog {
  private List<Runnable> steps; // null: no transaction runs
  private boolean isTorn; // a StackOverflowError can interrupt the change of a tree

  void begin() {
    steps = new ArrayList<>();
    isTorn = false;
  }

  void beginChange() {
    if (steps != null && isTorn) {
      throw new IllegalStateException("an error has interrupted the last change of a map");
    }
    isTorn = true;
  }

  void endChange(Runnable step) {
    if (steps != null) {
      steps.add(step);
    }
    isTorn = false;
  }

  /** False: a tree is half changed, and only a load mends that. */
  boolean undo() {
    for (int i = steps.size() - 1; i >= 0 && !isTorn; i--) {
      steps.get(i).run();
    }
    return !isTorn;
  }

  void end() {
    steps = null;
  }
}
