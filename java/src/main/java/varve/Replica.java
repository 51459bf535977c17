package varve;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import varve.internal.FieldReader;

/**
 * One copy of a state. One replica leads, and the others follow the log and take over.
 *
 * <pre>{@code
 * try (Replica replica = Replica.start(Paths.get("/etc/jobs/varve.toml"), new Jobs())) {
 *   Answer done = replica.submit(bytes).get();
 * }
 * }</pre>
 *
 * <p>Any thread may call it. Its threads are daemons. A JVM that ends without {@link #close} loses
 * nothing that was acknowledged. Only {@link #submit}, {@link #await} and the futures react to an
 * interrupt.
 */
public final class Replica implements Endpoint {
  private final Session session;

  private Replica(Session session) {
    this.session = session;
  }

  /** Starts node, replica, TLS and metrics from a file that {@code varve cluster init} writes. */
  public static Replica start(Path file, StateMachine machine) throws VarveException {
    return builder(file).start(machine);
  }

  /** Begins with the options of such a file. The builder's methods override them. */
  public static Builder builder(Path file) {
    return new Builder(new Options(file));
  }

  /**
   * Begins with the default options.
   *
   * @param journal such as {@code file:///var/lib/jobs/journal}, {@code
   *     quorum://a:8485,b:8485,c:8485/jobs} or {@code zk://a:2181,b:2181,c:2181/varve/jobs}
   */
  public static Builder builder(String journal) {
    return new Builder(new Options().text("journal", journal));
  }

  /** At a standby it needs {@link Builder#forward}, or fails with {@link ErrorCode#NOT_ACTIVE}. */
  @Override
  public CompletableFuture<Answer> submit(byte[] transaction) {
    return session.submit(transaction);
  }

  @Override
  public CompletableFuture<Answer> query(byte[] question, Freshness freshness) {
    return session.query(question, freshness);
  }

  /** For tests of your permissions: a query for which {@link View#caller} gives this name. */
  public CompletableFuture<Answer> queryAs(String caller, byte[] question) {
    return session.queryAs(caller, question, Freshness.LATEST);
  }

  /** For tests: as {@link Client#call}, with this name in {@link Call#caller}. */
  public CompletableFuture<Answer> callAs(String caller, byte[] message) {
    return session.callAs(caller, message);
  }

  /** As {@link Client#watch}. */
  public QueryWatch watch(byte[] question, BiConsumer<Answer, VarveException> listener)
      throws VarveException {
    return session.watch(question, listener);
  }

  /**
   * Waits for a view, and returns the object that {@link StateMachine#view} has made. So code in
   * this process reads the state without bytes.
   */
  public <V extends View> V view(Class<V> type, Freshness freshness) throws VarveException {
    Object view =
        session.ask(
            handle -> Native.view(handle, freshness.latest, freshness.txid, freshness.withinMs));
    return type.cast(
        view instanceof Callbacks.FailedView ? ((Callbacks.FailedView) view).retryHere() : view);
  }

  /**
   * The {@linkplain Builder#name name} of the replica that leads, as far as this one has heard.
   * Empty: none does. On a journal without elections only the leader itself knows.
   */
  public Optional<String> leader() throws VarveException {
    try {
      return Optional.of(new String(session.ask(Native::leader), UTF_8));
    } catch (VarveException e) {
      if (e.errorCode() != ErrorCode.NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Takes over now, and fences the leader before. Most journals elect without this call. */
  public void lead() throws VarveException {
    session.run(Native::lead);
  }

  /** Commits what was submitted, and follows. At a standby it does nothing. */
  public void stepDown() throws VarveException {
    session.run(Native::stepDown);
  }

  /** Steps down, and stands for election only when no other replica can. */
  public void resign(String why) throws VarveException {
    session.run(handle -> Native.resign(handle, why.getBytes(UTF_8)));
  }

  /** Lets the replica of that name lead instead of this one, and returns when it does. */
  public void transferTo(String name) throws VarveException {
    session.run(handle -> Native.transferTo(handle, name.getBytes(UTF_8)));
  }

  /** Writes an image at the leader, and returns its txid. Varve also does so by itself. */
  public long checkpoint() throws VarveException {
    return session.ask(Native::checkpoint);
  }

  /** Raises the log to {@link StateMachine#newestVersion}. Only a restore leads back. */
  public void finalizeUpgrade() throws VarveException {
    session.run(Native::finalizeUpgrade);
  }

  /** Tells what became of a transaction that failed with {@link ErrorCode#OUTCOME_UNKNOWN}. */
  public Ticket.Outcome outcome(Ticket ticket) throws VarveException {
    long outcome = session.ask(handle -> Native.outcome(handle, ticket.toBytes()));
    return Ticket.Outcome.values()[(int) outcome];
  }

  /** Reads the certificates and the file's lists of names again. */
  public void reload() throws VarveException {
    session.run(Native::reload);
  }

  /** The role and the progress of this replica. */
  public Status status() throws VarveException {
    return new Status(new FieldReader(session.ask(Native::status)), session.causeOfStop());
  }

  /**
   * Waits until another thread has closed this replica. A failure does not end the wait: the
   * journal node still serves, so that {@code varve ha skip} can let the replica resume.
   *
   * @throws java.io.UncheckedIOException with a {@link VarveException}: the replica has closed by
   *     itself, or the close has failed
   */
  public void await() throws InterruptedException {
    session.await(false);
  }

  /**
   * As {@link #await}, but it also throws when the replica fails, once for each failure. The
   * replica is then still open. Keep it open if {@code varve ha skip} needs its journal node. A
   * failure that heals at once may pass without an exception.
   */
  public void awaitCloseOrFailure() throws InterruptedException {
    session.await(true);
  }

  @Override
  public void close() throws VarveException {
    session.close();
  }

  /**
   * The options of a replica: docs/reference/api.md has their defaults and bounds. {@link
   * #start} checks them.
   */
  public static final class Builder extends OptionsBuilder<Builder> {
    private RoleListener listener;

    private Builder(Options options) {
      super(options);
    }

    @Override
    Builder self() {
      return this;
    }

    /** The name by which the others know this replica. The default is the host's name. */
    public Builder name(String name) {
      return option("replica.name", name);
    }

    /** Where this replica keeps its images. */
    public Builder imageDirectory(Path directory) {
      return option("image_directory", directory.toAbsolutePath().toString());
    }

    /** Runs a journal node in this process, at host:port. It never waits for the JVM. */
    public Builder node(String listen, Path directory) {
      return option("node.listen", listen)
          .option("node.directory", directory.toAbsolutePath().toString());
    }

    /** Takes transactions and queries from clients and other replicas, at host:port. */
    public Builder listen(String address) {
      return option("replica.listen", address);
    }

    /**
     * Lets {@link Replica#submit} work in every role and across failovers. It needs listen. A
     * leader's own work then needs {@link Leadership#submit}, which ends with its term.
     */
    public Builder forward(boolean forward) {
      return option("replica.forward", forward);
    }

    /** Formats a quorum whose nodes are all empty. */
    public Builder formatIfEmpty(boolean format) {
      return option("replica.format_if_empty", format);
    }

    /** How long the start waits for a majority of the nodes, or for the store. */
    public Builder startPatience(Duration time) {
      return option("replica.start_patience", time);
    }

    /** The store that decides which of two nodes goes on alone. */
    public Builder arbiter(String address) {
      return option("arbiter", address);
    }

    /** A directory or a store that gets a copy of the log and the images. */
    public Builder backup(String place) {
      return option("backup", place);
    }

    /** Hears of the changes of role. */
    public Builder listener(RoleListener listener) {
      this.listener = listener;
      return this;
    }

    /**
     * Loads the newest image, applies the log behind it, and returns. On a {@code file:} journal
     * the replica then leads. The machine belongs to the replica until it is closed.
     */
    public Replica start(StateMachine machine) throws VarveException {
      Objects.requireNonNull(machine, "machine");
      Session session = Session.create(nativeDirectory);
      Replica replica = new Replica(session);
      session.start(
          handle -> {
            Callbacks calls = new Callbacks(machine, listener, replica, session, nativeDirectory);
            if (machine instanceof MapState) {
              ((MapState) machine).belongTo(session.watch::isOpen, calls);
            }
            byte[] all = options.withDefault("build", Build.of(machine)).toBytes();
            Native.startReplica(handle, all, calls, calls.traits(), calls.exchange);
            calls.checkReset();
            session.isReplica = true;
          });
      return replica;
    }
  }
}
