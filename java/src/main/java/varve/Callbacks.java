package varve;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Objects;
import varve.internal.FieldReader;
import varve.internal.FieldWriter;

/**
 * What java/native/java_machine.cc and session.cc call. Bytes have the encoding of FieldWriter. The
 * native caller takes each exception, and gives it the effect that StateMachine describes.
 */
final class Callbacks extends Peer {
  private static final int EXCHANGE_BYTES = 64 << 10;
  private static final int REPLY_HEAD_BYTES = 2 * Long.BYTES;
  private static final int RECORD_BATCH_BYTES = 64 << 10;

  /** Small transactions and replies cross here. The program never sees it. */
  final ByteBuffer exchange = ByteBuffer.allocateDirect(EXCHANGE_BYTES).order(LITTLE_ENDIAN);

  private final StateMachine machine;
  private final RoleListener listener;
  private final Replica replica;
  private final Session session;
  private final int oldest;
  private final int newest;
  private int version; // that the machine knows of
  private volatile Throwable failedReset;
  private Class<?> lastLogged;

  Callbacks(
      StateMachine machine,
      RoleListener listener,
      Replica replica,
      Session session,
      Path nativeDirectory) {
    super(nativeDirectory);
    this.machine = machine;
    this.listener = listener;
    this.replica = replica;
    this.session = session;
    oldest = machine.oldestVersion();
    newest = machine.newestVersion();
  }

  byte[] traits() {
    return new FieldWriter()
        .text(machine.getClass().getName().replaceFirst(".*\\.", ""))
        .number(Math.max(oldest, 0))
        .number(Math.max(newest, 0))
        .flag(overrides("validate", ByteBuffer.class))
        .flag(overrides("view"))
        .flag(overrides("checksum"))
        .toBytes();
  }

  /** The library cannot know that reset() has failed, so the start asks. */
  void checkReset() throws VarveException {
    if (failedReset != null) {
      throw new VarveException(ErrorCode.REFUSED, "reset() has thrown " + failedReset, failedReset);
    }
  }

  void validate(byte[] transaction) {
    machine.validate(ByteBuffer.wrap(transaction));
  }

  byte[] apply(int inForce, long txid, int size) {
    byte[] transaction = new byte[size];
    exchange.clear();
    exchange.get(transaction);
    return applyLarge(inForce, txid, transaction);
  }

  /** Returns null when the reply is in the exchange. */
  byte[] applyLarge(int inForce, long txid, byte[] transaction) {
    try {
      enter(inForce);
      Reply reply = machine.apply(txid, ByteBuffer.wrap(transaction));
      byte[] data = Objects.requireNonNull(reply, "apply() has returned null").data();
      if (data.length > EXCHANGE_BYTES - REPLY_HEAD_BYTES) {
        return fieldsOf(reply);
      }
      exchange.clear();
      exchange.putLong(reply.code()).putLong(data.length).put(data);
      return null;
    } catch (Throwable thrown) {
      stopped("apply() at txid " + txid, thrown);
      throw thrown;
    }
  }

  void upgrade(int to) {
    try {
      enter(to);
      machine.upgrade(to);
    } catch (Throwable thrown) {
      stopped("upgrade()", thrown);
      throw thrown;
    }
  }

  void checksum(int inForce) {
    try {
      enter(inForce);
      exchange.putLong(0, machine.checksum());
    } catch (Throwable thrown) {
      logUnlessRepeated("checksum()", thrown);
      throw thrown;
    }
  }

  Object view(int inForce) {
    try {
      enter(inForce);
      return machine.view();
    } catch (Throwable thrown) {
      logUnlessRepeated("view()", thrown);
      throw thrown;
    }
  }

  byte[] query(Object view, byte[] question) {
    Reply reply = ((View) view).query(ByteBuffer.wrap(question));
    return fieldsOf(Objects.requireNonNull(reply, "query() has returned null"));
  }

  Object save(int inForce) {
    try {
      enter(inForce);
      return machine.save();
    } catch (Throwable thrown) {
      Session.LOG.error("save() has thrown", thrown);
      throw thrown;
    }
  }

  Object iterate(Object records) {
    return new RecordBatches(((Iterable<?>) records).iterator());
  }

  byte[] nextRecords(Object batches) {
    try {
      return ((RecordBatches) batches).next();
    } catch (Throwable thrown) {
      Session.LOG.error("The records of save() have thrown", thrown);
      throw thrown;
    }
  }

  void reset(int inForce) {
    failedReset = null;
    session.thrown = null;
    try {
      enter(inForce);
      machine.reset();
    } catch (Throwable thrown) {
      failedReset = thrown;
      stopped("reset()", thrown);
      throw thrown;
    }
  }

  void load(byte[] records) {
    try {
      for (FieldReader in = new FieldReader(records); in.hasMore(); ) {
        machine.load(ByteBuffer.wrap(in.bytes()));
      }
    } catch (Throwable thrown) {
      stopped("load()", thrown);
      throw thrown;
    }
  }

  void finishLoad() {
    try {
      machine.finishLoad();
    } catch (Throwable thrown) {
      stopped("finishLoad()", thrown);
      throw thrown;
    }
  }

  void active(long epoch) throws VarveException {
    try {
      if (listener != null) {
        listener.onActive(replica, new Leadership(session, epoch));
      }
    } catch (Throwable thrown) {
      if (!session.isClosing()) {
        Session.LOG.error("onActive() has thrown, so this replica resigns", thrown);
        replica.resign("onActive() has thrown " + thrown);
      }
    } finally {
      Thread.interrupted();
    }
  }

  void standby(byte[] why) {
    try {
      if (listener != null) {
        listener.onStandby(session.withCause(new VarveException(why)));
      }
    } catch (Throwable thrown) {
      Session.LOG.error("onStandby() has thrown", thrown);
    } finally {
      Thread.interrupted();
    }
  }

  /** Before each call that reads or changes the state. */
  private void enter(int inForce) {
    if (failedReset != null) {
      throw new IllegalStateException(
          "reset() has failed, so restart the replica and skip nothing", failedReset);
    }
    if (inForce != version && oldest <= inForce && inForce <= newest) {
      machine.useVersion(inForce);
      version = inForce;
    }
  }

  private void stopped(String method, Throwable thrown) {
    session.thrown = thrown;
    Session.LOG.error("{} has thrown", method, thrown);
  }

  /** These methods are called up to 1,000 times a second. */
  private void logUnlessRepeated(String method, Throwable thrown) {
    if (lastLogged != thrown.getClass()) {
      lastLogged = thrown.getClass();
      Session.LOG.error("{} has thrown", method, thrown);
    }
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

  private static final class RecordBatches {
    private final Iterator<?> records;
    private final FieldWriter batch = new FieldWriter();

    RecordBatches(Iterator<?> records) {
      this.records = records;
    }

    /** Returns no bytes at the end. */
    byte[] next() {
      batch.clear();
      while (batch.size() < RECORD_BATCH_BYTES && records.hasNext()) {
        batch.bytes((byte[]) records.next());
      }
      return batch.toBytes();
    }
  }
}
