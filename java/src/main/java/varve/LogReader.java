package varve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import varve.internal.FieldReader;

/**
 * Reads the committed transactions of a journal, for an audit or a feed of changes. It follows the
 * journal through failovers, and gives each transaction once. Its certificate needs the permission
 * to read the log.
 */
public final class LogReader implements AutoCloseable {
  private static final long STEP_MS = 200; // a close or an interrupt waits this long

  private final Session session;
  private volatile String token;
  private volatile List<Long> skipped = new ArrayList<>();

  private LogReader(Session session, String token) {
    this.session = session;
    this.token = token;
  }

  /** Begins with the journal and the certificates of a profile. */
  public static Builder builder(Path profile) {
    return new Builder(new Options(profile));
  }

  /** Begins with the address of a journal, or of a copy of one. */
  public static Builder builder(String journal) {
    return new Builder(new Options().text("journal", journal));
  }

  /**
   * Waits for the next transactions. The list is empty after that time, and when only {@link
   * #skipped} has news. After {@link ErrorCode#IO} call again. {@link ErrorCode#NOT_FOUND}: the
   * next transactions were purged.
   */
  public synchronized List<LogEntry> next(Duration patience)
      throws VarveException, InterruptedException {
    long began = System.nanoTime();
    long patienceNs = MILLISECONDS.toNanos(Options.millisOf(patience));
    List<LogEntry> entries = new ArrayList<>();
    do {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      long stepMs = Math.max(0, Math.min(STEP_MS, Options.millisOf(patience)));
      FieldReader in = new FieldReader(session.ask(handle -> Native.nextEntries(handle, stepMs)));
      String behind = in.text();
      List<Long> news = new ArrayList<>();
      for (long count = in.number(); count > 0; count--) {
        news.add(in.number());
      }
      while (in.hasMore()) {
        entries.add(new LogEntry(in));
      }
      token = behind;
      skipped = news;
    } while (entries.isEmpty() && skipped.isEmpty() && System.nanoTime() - began < patienceNs);
    return entries;
  }

  /** The place behind all that {@link #next} has given, for {@link Builder#token}. */
  public String token() {
    return token;
  }

  /** Earlier transactions that the last {@link #next} has found skipped. They have no effect. */
  public List<Long> skipped() {
    return skipped;
  }

  /** Any thread may call it. A {@link #next} under way then fails with {@code CLOSED}. */
  @Override
  public void close() throws VarveException {
    session.close();
  }

  /** The options of a reader. By default it begins with the oldest transaction. */
  public static final class Builder extends OptionsBuilder<Builder> {
    private String token = "";
    private long from;
    private boolean withExpiries;

    private Builder(Options options) {
      super(options);
    }

    @Override
    Builder self() {
      return this;
    }

    /** Continues behind this place. */
    public Builder token(String token) {
      this.token = Objects.requireNonNull(token, "token");
      return this;
    }

    /** Leaves out the transactions before this one. */
    public Builder from(long txid) {
      if (txid < 0) {
        throw new IllegalArgumentException("the txid " + txid + " is negative");
      }
      from = txid;
      return this;
    }

    /** Also gives an entry for each expiry of timers. */
    public Builder withExpiries() {
      withExpiries = true;
      return this;
    }

    /** Fails when the journal does not answer. */
    public LogReader open() throws VarveException {
      Peer peer = new Peer(nativeDirectory);
      Session session = Session.create(nativeDirectory);
      byte[] place = token.getBytes(UTF_8);
      session.start(
          handle -> Native.openReader(handle, options.toBytes(), peer, place, from, withExpiries));
      return new LogReader(session, token);
    }
  }
}
