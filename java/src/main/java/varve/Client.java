package varve;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import varve.internal.FieldReader;

/**
 * Reaches the replicas of a program from another process. It finds the leader, and after a failover
 * it sends again all that has no answer. Each transaction takes effect once, in the order of
 * submission. At most 64 are under way, and the others wait in a queue.
 */
public final class Client implements Endpoint {
  private final Session session;

  private Client(Session session) {
    this.session = session;
  }

  /** Opens a client from a profile that {@code varve cluster init} writes. */
  public static Client open(Path profile) throws VarveException {
    return builder(profile).open();
  }

  /** Begins with the journal and the certificates of a profile. */
  public static Builder builder(Path profile) {
    return new Builder(new Options(profile));
  }

  /** Begins with the address of a journal. It may be empty with {@link Builder#replicas}. */
  public static Builder builder(String journal) {
    return new Builder(new Options().text("journal", journal));
  }

  @Override
  public CompletableFuture<Answer> submit(byte[] transaction) {
    return session.submit(transaction);
  }

  @Override
  public CompletableFuture<Answer> query(byte[] question, Freshness freshness) {
    return session.query(question, freshness);
  }

  /**
   * Asks {@link MapState#onCall} of the leader, and logs nothing. It needs the permission to write.
   * A call may run twice after a failover.
   */
  public CompletableFuture<Answer> call(byte[] message) {
    return session.callAs("", message);
  }

  /**
   * Gives the listener the answer to a query, now and again whenever it changes, also across
   * failovers. A watch may skip a state, but never the newest state. The listener runs as the
   * callback of a future does, and gets an answer or an error. After {@link ErrorCode#BUSY} the
   * watch goes on. Any other error is the last call.
   */
  public QueryWatch watch(byte[] question, BiConsumer<Answer, VarveException> listener)
      throws VarveException {
    return session.watch(question, listener);
  }

  /**
   * The number of records of each map, by its name. This method and the next three read any program
   * with maps, at any replica. They are linearizable, and need the permission to read the log.
   */
  public CompletableFuture<SortedMap<String, Long>> maps() {
    return session
        .readState(StateQuestion.MAPS.encode(RecordForm.BYTES, List.of(), null, "", 1))
        .thenApply(
            answer -> {
              SortedMap<String, Long> sizes = new TreeMap<>();
              for (FieldReader in = new FieldReader(answer.reply().data()); in.hasMore(); ) {
                sizes.put(in.text(), in.number());
              }
              return sizes;
            });
  }

  /** The record of a key, such as "17" or "worker1". See {@link RecordPage.Entry}. */
  public CompletableFuture<Optional<byte[]>> get(String map, String key, RecordForm form) {
    Objects.requireNonNull(key, "key");
    return page(StateQuestion.RECORD.encode(form, List.of(map), key, "", 1))
        .thenApply(page -> page.records().stream().findFirst().map(RecordPage.Entry::record));
  }

  /**
   * A page of at most `limit` records.
   *
   * @param next of the page before; empty for the first page
   */
  public CompletableFuture<RecordPage> records(
      String map, String next, int limit, RecordForm form) {
    return page(StateQuestion.PAGE.encode(form, List.of(map), null, next, limit));
  }

  /** The same for the page that begins behind a key. */
  public CompletableFuture<RecordPage> recordsAfter(
      String map, String key, int limit, RecordForm form) {
    Objects.requireNonNull(key, "key");
    return page(StateQuestion.PAGE.encode(form, List.of(map), key, "", limit));
  }

  private CompletableFuture<RecordPage> page(byte[] question) {
    return session.readState(question).thenApply(RecordPage::of);
  }

  /** It waits up to 5 s for the answers. */
  @Override
  public void close() throws VarveException {
    session.close();
  }

  /** The options of a client. {@link #open} checks them. */
  public static final class Builder extends OptionsBuilder<Builder> {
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

    /** How long the client tries one transaction or query. The default is a minute. */
    public Builder patience(Duration time) {
      return option("patience", time);
    }

    /** Returns without waiting for a replica. */
    public Client open() throws VarveException {
      Peer peer = new Peer(nativeDirectory);
      Session session = Session.create(nativeDirectory);
      session.start(handle -> Native.openClient(handle, options.toBytes(), peer));
      return new Client(session);
    }
  }
}
