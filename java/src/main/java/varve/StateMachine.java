package varve;

import java.nio.ByteBuffer;

/**
 * The state that Varve keeps: your class. It needs four methods, and the others are optional. When
 * the state is made of maps, extend {@link MapState}, which needs only one.
 *
 * <p>Varve calls one method at a time, so the state needs no lock. Only {@link #validate} runs
 * beside the others. No method may call a {@link Replica} or a {@link Client}, or wait for one.
 *
 * <p>Each buffer wraps an array of its own. You may keep it, and you may change it.
 *
 * <p>{@link StateMachines#check} finds most mistakes in an implementation. With {@link
 * StateMachines#unchecked} a method may throw a checked exception.
 */
public interface StateMachine {
  /**
   * Applies one committed transaction. The result must depend on nothing but the state and these
   * bytes: no clock, no random number, no order of a {@code HashMap}. A slow call delays all
   * commits and the heartbeats.
   *
   * <p>When the state cannot take the transaction, say so in the reply. An exception is a bug. It
   * ends the leader's term, because Varve cannot undo the transaction. The next leader of the same
   * build loads its state anew, and skips the transaction.
   */
  Reply apply(long txid, ByteBuffer transaction);

  /**
   * Returns the state as it is now, as the records of an image. Equal states must give equal
   * records, in any order.
   *
   * <p>Commits wait for this call, and up to 250 ms for {@code iterator()}, but not for the
   * iteration. Other threads iterate later, while {@link #apply} goes on. So the result must never
   * change. A small state may return a collection. A large one uses {@link PersistentMap#records},
   * which takes constant time, and {@link StateMachines#join} for several maps.
   *
   * <p>An exception fails this checkpoint alone, and so does a slower {@code iterator()}.
   */
  Iterable<byte[]> save();

  /** Forgets everything: the state before transaction 1. Each load begins with this call. */
  void reset();

  /**
   * Takes one record of an image. The records come in the order of {@link #save}. An exception
   * fails the start, or stops the replica.
   */
  void load(ByteBuffer record);

  /** Follows the last record of an image. Build indexes here. */
  default void finishLoad() {}

  /**
   * Looks at a transaction before it is durable. Any exception refuses this transaction alone, with
   * {@link ErrorCode#REFUSED}. It runs beside {@link #apply}, so do not read the state here.
   */
  default void validate(ByteBuffer transaction) {}

  /**
   * Returns the state as it is now, for queries. The view must never change. Varve asks for one up
   * to 1,000 times a second, and commits wait for this call. {@link PersistentMap#freeze} takes
   * constant time. After an exception each query calls it again, on the query's thread.
   *
   * @return null if this program answers no queries
   */
  default View view() {
    return null;
  }

  /** The oldest version of your rules that this program can run. */
  default int oldestVersion() {
    return 1;
  }

  /**
   * The newest version of your rules. Raise it when {@link #apply} shall do something else with the
   * same transaction, and keep the old rules. A new log begins with the newest version. An old one
   * keeps its version until {@link Replica#finalizeUpgrade} or {@code varve ha finalize-upgrade}.
   */
  default int newestVersion() {
    return 1;
  }

  /**
   * Tells which version of your rules holds from now on, also in a replay and in a load. Only note
   * the number, and keep it in {@link #reset}. For {@link #validate} the field must be volatile.
   */
  default void useVersion(int version) {}

  /**
   * Changes the state for version {@code to}, once for each step, at the same place of the log on
   * every replica. It has the duties of {@link #apply}. A new log needs no step.
   */
  default void upgrade(int to) {}

  /**
   * Returns a checksum of the state. It is called after each batch of transactions, so keep it up
   * to date in {@link #apply} and {@link #load}. With it a start notices that a new build replays
   * the log in another way. An exception is logged, and leaves out that check.
   */
  default long checksum() {
    return 0;
  }
}
