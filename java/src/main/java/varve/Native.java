package varve;

import java.nio.ByteBuffer;
import varve.internal.NativeLibrary;

/** The functions of java/native/jni.cc. A handle is the address of a native Session. */
final class Native {
  static final NativeLibrary LIBRARY =
      new NativeLibrary("varve-java", "java/build", "the builder's nativeDirectory()");

  /** Two results of inside(), as in java/native/java_call.h. */
  static final int INSIDE_NOTHING = 0;

  static final int INSIDE_STATE_MACHINE = 2;

  /** The feature version that brings Loop: kLoopLevel in editlog/format/log_level.h. */
  private static final int LOOP_LEVEL = 7;

  static volatile boolean isLoaded;

  private Native() {}

  /** Whether this thread runs a transaction that must keep the results of 0.9.0. */
  static boolean hasOldRules() {
    return isLoaded && featureVersion() < LOOP_LEVEL;
  }

  /** At the log's place of the transaction that this thread runs. Without one it is the newest. */
  private static native int featureVersion();

  static native long create() throws VarveException;

  static native void startReplica(
      long handle, byte[] options, Callbacks callbacks, byte[] traits, ByteBuffer exchange)
      throws VarveException;

  static native void openClient(long handle, byte[] options, Peer peer) throws VarveException;

  /** False: the queue is full. See java/native/session.h for the three numbers. */
  static native boolean submit(long handle, long epoch, long number, long heard, byte[] transaction)
      throws VarveException;

  static native void refuse(long handle, long epoch, long number, long heard) throws VarveException;

  static native void query(
      long handle,
      long operation,
      byte[] caller,
      byte[] question,
      boolean latest,
      long txid,
      long withinMs)
      throws VarveException;

  /** Precondition: this thread runs a query. */
  static native byte[] callerOfQuery() throws VarveException;

  /** These two fail unless the native library runs a transaction on this thread. */
  static native byte[] submitter() throws VarveException;

  /** In microseconds since 1970. */
  static native long transactionTime() throws VarveException;

  /** In microseconds since 1970. It fails unless this thread runs a query or a call. */
  static native long queryTime() throws VarveException;

  /** See java/native/java_timers.h. */
  static native long timers(int set, int verb, byte[] key, long number) throws VarveException;

  static native void call(long handle, long operation, byte[] caller, byte[] message)
      throws VarveException;

  static native void watch(long handle, long operation, byte[] question) throws VarveException;

  static native void unwatch(long handle, long operation) throws VarveException;

  static native void openReader(
      long handle, byte[] options, Peer peer, byte[] token, long from, boolean withExpiries)
      throws VarveException;

  static native byte[] nextEntries(long handle, long patienceMs) throws VarveException;

  /** The question is a StateQuestion, here and in the next function. */
  static native void readState(long handle, long operation, byte[] question) throws VarveException;

  static native void openChanges(long handle, byte[] options, Peer peer, byte[] question)
      throws VarveException;

  static native byte[] nextChanges(long handle, long patienceMs) throws VarveException;

  static native Object view(long handle, boolean latest, long txid, long withinMs)
      throws VarveException;

  /** After an OutOfMemoryError the events are still in the queue. */
  static native byte[] events(long handle) throws VarveException;

  static native boolean holds(long handle, long epoch) throws VarveException;

  static native void awaitHold(long handle, long epoch) throws VarveException;

  static native void lead(long handle) throws VarveException;

  static native void stepDown(long handle) throws VarveException;

  static native void resign(long handle, byte[] why) throws VarveException;

  static native void transferTo(long handle, byte[] name) throws VarveException;

  static native long checkpoint(long handle) throws VarveException;

  static native void finalizeUpgrade(long handle) throws VarveException;

  static native long outcome(long handle, byte[] ticket) throws VarveException;

  static native void reload(long handle) throws VarveException;

  static native byte[] status(long handle) throws VarveException;

  static native byte[] leader(long handle) throws VarveException;

  /** Tells whether the native library has called the code that runs on this thread. */
  static native int inside();

  static native void close(long handle) throws VarveException;

  /** Writes a last image while close() still waits. The session must never be stopped then. */
  static native void cutCloseShort(long handle) throws VarveException;

  /** Adds the event UNUSED. */
  static native void unused(long handle);

  /** Destroys the replica or client, and adds the event UNUSED behind the last answers. */
  static native void stop(long handle) throws VarveException;

  static native void free(long handle);
}
