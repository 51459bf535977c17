package varve;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import varve.internal.FieldReader;

/**
 * Change data capture: a copy of the maps of a running program, and then each committed change of
 * those maps. The reader uses any replica. When no replica can continue its cursor, it starts over.
 * Its certificate needs the permission to read the log.
 */
public final class ChangeReader implements AutoCloseable {
  private static final long STEP_MS = 200; // a close or an interrupt waits this long

  private final Session session;
  private String cursor;

  private ChangeReader(Session session, String cursor) {
    this.session = session;
    this.cursor = cursor;
  }

  /** Begins with the journal and the certificates of a profile. */
  public static Builder builder(Path profile) {
    return new Builder(new Options(profile));
  }

  /** Begins with the address of a journal. It may be empty with {@link Builder#replicas}. */
  public static Builder builder(String journal) {
    return new Builder(new Options().text("journal", journal));
  }

  /**
   * Waits for the next batch. When none comes in time, the batch has no transactions. After {@link
   * ErrorCode#BUSY} call again.
   */
  public synchronized ChangeBatch next(Duration within)
      throws VarveException, InterruptedException {
    long began = System.nanoTime();
    long withinMs = Options.millisOf(within);
    long stepMs = Math.clamp(withinMs, 0, STEP_MS);
    ChangeBatch batch;
    do {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      batch = ChangeBatch.of(new FieldReader(session.ask(at -> Native.nextChanges(at, stepMs))));
    } while (batch.cursor().equals(cursor)
        && !batch.startsOver()
        && System.nanoTime() - began < MILLISECONDS.toNanos(withinMs));
    cursor = batch.cursor();
    return batch;
  }

  /** Any thread may call it. A {@link #next} under way then fails with {@code CLOSED}. */
  @Override
  public void close() throws VarveException {
    session.close();
  }

  /** The options of a reader. By default it copies all maps first. */
  public static final class Builder extends OptionsBuilder<Builder> {
    private List<String> maps = List.of();
    private String cursor = "";
    private RecordForm form = RecordForm.BYTES;

    private Builder(Options options) {
      super(options);
    }

    @Override
    Builder self() {
      return this;
    }

    /** The host:port of replicas, for a journal that does not know them. */
    public Builder replicas(String... addresses) {
      return option("replicas", Arrays.asList(addresses));
    }

    /** Follows only these maps. */
    public Builder maps(String... names) {
      maps = List.of(names);
      return this;
    }

    /** Continues behind the batch that has given this cursor. */
    public Builder cursor(String cursor) {
      this.cursor = Objects.requireNonNull(cursor, "cursor");
      return this;
    }

    /** The default is {@link RecordForm#BYTES}. */
    public Builder form(RecordForm form) {
      this.form = Objects.requireNonNull(form, "form");
      return this;
    }

    /** Returns without waiting for a replica. */
    public ChangeReader open() throws VarveException {
      Peer peer = new Peer(nativeDirectory);
      Session session = Session.create(nativeDirectory);
      byte[] question = StateQuestion.CHANGES.encode(form, maps, null, cursor, 1);
      session.start(handle -> Native.openChanges(handle, options.toBytes(), peer, question));
      return new ChangeReader(session, cursor);
    }
  }
}
