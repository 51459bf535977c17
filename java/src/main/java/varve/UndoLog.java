package varve;

import java.util.ArrayList;
import java.util.List;

/**
 * The steps that lead the maps of a MapState back to the beginning of the transaction. A full heap
 * or a full stack can interrupt a change anywhere. So each step is noted before its change, and
 * undoes any part of that change.
 */
final class UndoLog {
  /** Undoes one change. */
  interface Step extends Runnable {
    /** Adds what the change has replaced. False: the keys have no room. */
    boolean addTo(ChangedKeys keys);
  }

  private List<Step> committed; // of the last transaction, until takeCommitted() or the next one
  private List<Step> steps; // null: no transaction runs

  /** What has left a change half done. It has no setter, because the stack may be full. */
  Error interruption;

  void begin() {
    committed = null;
    steps = new ArrayList<>();
    interruption = null;
  }

  void beforeChange(Step step) {
    if (steps != null) {
      checkIsWhole();
      steps.add(step);
    }
  }

  /** The transaction fails after an interruption, even if the program has caught that error. */
  void checkIsWhole() {
    if (interruption != null) {
      throw interruption;
    }
  }

  /** Each step is dropped at once, so that the next one finds room in a full heap. */
  void undo() {
    while (!steps.isEmpty()) {
      steps.removeLast().run();
    }
  }

  /** The steps of the last transaction. An undone transaction has none. */
  List<Step> takeCommitted() {
    List<Step> taken = committed;
    committed = null;
    return taken == null ? List.of() : taken;
  }

  void end() {
    committed = steps;
    steps = null;
  }
}
