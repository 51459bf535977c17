package varve.hadoop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.util.ExitUtil;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ReservationId;
import org.apache.hadoop.yarn.conf.HAUtil;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.proto.YarnProtos.ReservationAllocationStateProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationStateDataProto;
import org.apache.hadoop.yarn.security.client.RMDelegationTokenIdentifier;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateVersionIncompatibleException;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.StoreLimitException;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.AMRMTokenSecretManagerState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationAttemptStateData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import varve.hadoop.Operation.Kind;

/**
 * Keeps the state of YARN's ResourceManager in a Varve journal; see docs/operating/hadoop.md.
 *
 * <p>A store follows the journal after init(), and writes after start(). It writes in one reign
 * only. When that reign ends, the store is fenced and the ResourceManager steps down. A single
 * ResourceManager ends.
 */
public class VarveRMStateStore extends PipelinedStore {
  private static final Version VERSION = Version.newInstance(1, 0);
  private static final String REFUSED = "the state is refused";

  private final BiFunction<Configuration, Path, Settings> ofCommand;
  private final AtomicBoolean watchesNodes = new AtomicBoolean();

  // A store has a host, or it belongs to a command such as -format-state-store.
  private Host host;
  private CommandJournal command;
  private Journal journal;
  private long applicationBytesMax;
  private long startedNanos;
  private volatile Reign reign;

  public VarveRMStateStore() {
    this(Settings::ofCommand);
  }

  VarveRMStateStore(BiFunction<Configuration, Path, Settings> ofCommand) {
    this.ofCommand = ofCommand;
  }

  @Override
  protected void initInternal(Configuration conf) throws IOException {
    if (resourceManager != null && resourceManager.getRMContext() != null) {
      host = Host.of(resourceManager, conf);
      journal = host.journal;
      journal.metrics.register();
    } else {
      command = new CommandJournal(scratch -> ofCommand.apply(conf, scratch));
      journal = command.journal;
    }
    applicationBytesMax = journal.settings.applicationBytesMax();
  }

  @Override
  protected void startInternal() throws IOException {
    startedNanos = System.nanoTime();
    reign = journal.settings.electsByLease() ? host.electedReign() : journal.lead();
    if (reign == null || reign.isOver()) {
      throw new VarveException(
          "not_active", "this ResourceManager is not elected: `varve ha transfer` lets it lead");
    }
    reign.whenOver(this::fail);
  }

  @Override
  protected void closeInternal() throws IOException {
    if (reign != null) {
      reign.awaitAnswers();
      journal.stepDown(reign, "the store is closed");
    }
    if (command != null) {
      command.close();
    }
  }

  @Override
  Reign reign() {
    return Objects.requireNonNull(reign, "the store is not started");
  }

  @Override
  VarveMetrics metrics() {
    return journal.metrics;
  }

  @Override
  void onFailure(String why, Runnable tellYarn) {
    if (isOfSingleManager()) {
      // YARN would ignore the failure unless fail-fast is set. The hooks of the exit wait for the
      // answers of the journal, which this thread may be delivering.
      String text = "The state store has failed, so this ResourceManager ends: " + why;
      Journal.daemons("varve-exit").newThread(() -> ExitUtil.terminate(1, text)).start();
    } else if (host != null) {
      host.deactivate(this, tellYarn);
    } else {
      tellYarn.run();
    }
  }

  @Override
  boolean isOfSingleManager() {
    return host != null && !HAUtil.isHAEnabled(getConfig());
  }

  Journal journal() {
    return journal;
  }

  boolean writes() {
    return reign != null && !reign.isOver();
  }

  /** YARN calls this before it changes or loads anything. */
  @Override
  public void checkVersion() throws Exception {
    try {
      checkNoMoveHasClosedIt();
      if (host != null) {
        host.otherStores.check(journal);
      }
    } catch (IOException | RMStateVersionIncompatibleException e) {
      Journal.LOG.error("This ResourceManager does not become active: {}", e.getMessage());
      metrics().faults.add(REFUSED);
      throw e;
    }
    metrics().faults.remove(REFUSED);
    super.checkVersion();
  }

  private void checkNoMoveHasClosedIt() throws IOException, RMStateVersionIncompatibleException {
    Mark mark = Mark.of(loadVersion());
    String problem;
    if (mark == Mark.CLOSED) {
      problem =
          "is closed: its state has moved to a store of Hadoop. Use that store. Or stop all"
              + " ResourceManagers, and run `yarn varve.hadoop.Tool import`; the export's command"
              + " with --undo goes back to the state of before the export";
    } else if (mark == Mark.UNFINISHED) {
      problem =
          "has only a part of a state. Stop all ResourceManagers, and repeat `yarn"
              + " varve.hadoop.Tool import`";
    } else {
      return;
    }
    throw new RMStateVersionIncompatibleException(
        "the journal " + journal.settings.journal() + " " + problem);
  }

  @Override
  public RMState loadState() throws IOException {
    RMState state = journal.takeState();
    if (host != null && reign != null) {
      long millis = NANOSECONDS.toMillis(System.nanoTime() - startedNanos);
      metrics().loadMillis.set(millis);
      Journal.LOG.info(
          "Elected at {} for epoch {}; loaded {} applications in {} ms",
          reign.beganAt,
          reign.epoch,
          state.getApplicationState().size(),
          millis);
      if (!watchesNodes.getAndSet(true)) {
        NodeWatch.start(journal, reign, resourceManager.getRMContext(), state);
      }
    }
    return state;
  }

  @Override
  protected Version getCurrentVersion() {
    return VERSION;
  }

  @Override
  protected Version loadVersion() throws IOException {
    return journal.version();
  }

  @Override
  protected void storeVersion() throws IOException {
    storeVersion(VERSION);
  }

  /** No ResourceManager starts on a state with another major version than its own. */
  public void storeVersion(Version version) throws IOException {
    save(new Operation(Kind.STORE_VERSION).version(version));
  }

  /** Deletes everything, and stores the version in the same transaction. */
  void deleteAllBut(Version version) throws IOException {
    save(new Operation(Kind.DELETE_STORE).and(Kind.STORE_VERSION).version(version));
  }

  @Override
  public long getAndIncrementEpoch() throws IOException {
    long range = getConfig().getLong(YarnConfiguration.RM_EPOCH_RANGE, 0);
    return reign()
        .save(new Operation(Kind.INCREMENT_EPOCH).number(baseEpoch).number(range).toBytes());
  }

  @Override
  protected void storeApplicationStateInternal(ApplicationId id, ApplicationStateData data)
      throws IOException, StoreLimitException {
    ApplicationStateDataProto proto = data.getProto();
    if (proto.getSerializedSize() > applicationBytesMax) {
      metrics().refused.incr();
      throw new StoreLimitException(
          String.format(
              "%s has %d bytes, and %sapplication-bytes-max allows %d",
              id, proto.getSerializedSize(), Settings.PREFIX, applicationBytesMax));
    }
    save(new Operation(Kind.STORE_APPLICATION).id(id).application(proto));
  }

  @Override
  protected void updateApplicationStateInternal(ApplicationId id, ApplicationStateData data)
      throws IOException {
    save(new Operation(Kind.UPDATE_APPLICATION).id(id).application(data.getProto()));
  }

  @Override
  protected void removeApplicationStateInternal(ApplicationStateData data) throws IOException {
    removeApplication(data.getApplicationSubmissionContext().getApplicationId());
  }

  @Override
  public void removeApplication(ApplicationId id) throws IOException {
    save(new Operation(Kind.REMOVE_APPLICATION).id(id));
  }

  @Override
  protected void storeApplicationAttemptStateInternal(
      ApplicationAttemptId id, ApplicationAttemptStateData data) throws IOException {
    save(new Operation(Kind.STORE_ATTEMPT).id(id).attempt(data.getProto()));
  }

  @Override
  protected void updateApplicationAttemptStateInternal(
      ApplicationAttemptId id, ApplicationAttemptStateData data) throws IOException {
    save(new Operation(Kind.UPDATE_ATTEMPT).id(id).attempt(data.getProto()));
  }

  @Override
  protected void removeApplicationAttemptInternal(ApplicationAttemptId id) throws IOException {
    save(new Operation(Kind.REMOVE_ATTEMPT).id(id));
  }

  @Override
  protected void storeRMDelegationTokenState(RMDelegationTokenIdentifier token, Long renewDate)
      throws IOException {
    save(new Operation(Kind.STORE_TOKEN).token(token, renewDate));
  }

  @Override
  protected void updateRMDelegationTokenState(RMDelegationTokenIdentifier token, Long renewDate)
      throws IOException {
    save(new Operation(Kind.UPDATE_TOKEN).token(token, renewDate));
  }

  @Override
  protected void removeRMDelegationTokenState(RMDelegationTokenIdentifier token)
      throws IOException {
    save(new Operation(Kind.REMOVE_TOKEN).number(token.getSequenceNumber()));
  }

  @Override
  protected void storeRMDTMasterKeyState(DelegationKey key) throws IOException {
    save(
        new Operation(Kind.STORE_MASTER_KEY)
            .key(key.getKeyId(), key.getExpiryDate(), key.getEncodedKey()));
  }

  @Override
  protected void removeRMDTMasterKeyState(DelegationKey key) throws IOException {
    save(new Operation(Kind.REMOVE_MASTER_KEY).number(key.getKeyId()));
  }

  @Override
  protected void storeOrUpdateAMRMTokenSecretManagerState(
      AMRMTokenSecretManagerState tokens, boolean isUpdate) throws IOException {
    save(new Operation(Kind.STORE_AMRM_TOKENS).amrmTokens(tokens.getProto()));
  }

  @Override
  protected void storeReservationState(
      ReservationAllocationStateProto allocation, String plan, String id) throws IOException {
    save(
        new Operation(Kind.STORE_RESERVATION)
            .id(plan, ReservationId.parseReservationId(id))
            .bytes(allocation.toByteArray()));
  }

  @Override
  protected void removeReservationState(String plan, String id) throws IOException {
    save(new Operation(Kind.REMOVE_RESERVATION).id(plan, ReservationId.parseReservationId(id)));
  }

  @Override
  protected void storeProxyCACertState(X509Certificate certificate, PrivateKey key)
      throws IOException, GeneralSecurityException {
    save(
        new Operation(Kind.STORE_PROXY_CA).bytes(certificate.getEncoded()).bytes(key.getEncoded()));
  }

  /** The version says that the journal is empty on purpose: see OtherStores. */
  @Override
  public void deleteStore() throws IOException {
    deleteAllBut(VERSION);
  }
}
