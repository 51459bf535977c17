package varve.hadoop;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ReservationId;
import org.apache.hadoop.yarn.api.records.impl.pb.ApplicationAttemptIdPBImpl;
import org.apache.hadoop.yarn.api.records.impl.pb.ApplicationIdPBImpl;
import org.apache.hadoop.yarn.proto.YarnProtos.ReservationAllocationStateProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.AMRMTokenSecretManagerStateProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationAttemptStateDataProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationStateDataProto;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.ProxyCAState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationAttemptStateData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.RMDelegationTokenIdentifierData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.AMRMTokenSecretManagerStatePBImpl;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.ApplicationAttemptStateDataPBImpl;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.ApplicationStateDataPBImpl;

/**
 * The replica's state as YARN's objects. A standby keeps it up to date, so a take-over parses only
 * the newest records. One thread at a time may use it.
 */
final class StateMirror {
  /** As in hadoop/native/state_changes.cc. */
  private enum Kind {
    APPLICATION,
    ATTEMPT,
    TOKEN,
    MASTER_KEY,
    RESERVATION,
    AMRM_TOKENS,
    PROXY_CA,
    NUMBERS
  }

  private final RMState state = new RMState();

  /** Also those whose application is not stored. */
  private final NavigableMap<ApplicationAttemptId, ApplicationAttemptStateData> attempts =
      new TreeMap<>();

  private Version version;

  RMState state() {
    return state;
  }

  Version version() {
    return version;
  }

  void apply(byte[] changes) throws IOException, GeneralSecurityException {
    for (FieldReader in = new FieldReader(changes); in.hasMore(); ) {
      apply(Kind.values()[in.integer()], in.flag(), in);
    }
  }

  private void apply(Kind kind, boolean isNew, FieldReader in)
      throws IOException, GeneralSecurityException {
    switch (kind) {
      case APPLICATION:
        application(isNew, ApplicationStateDataProto.parseFrom(original(in)));
        break;
      case ATTEMPT:
        attempt(isNew, ApplicationAttemptStateDataProto.parseFrom(original(in)));
        break;
      case TOKEN:
        token(isNew, original(in));
        break;
      case MASTER_KEY:
        masterKey(isNew, in.integer(), in.number(), in.bytes());
        break;
      case RESERVATION:
        reservation(
            isNew, in.text(), ReservationId.newInstance(in.number(), in.number()), in.bytes());
        break;
      case AMRM_TOKENS:
        amrmTokens(isNew, AMRMTokenSecretManagerStateProto.parseFrom(in.bytes()));
        break;
      case PROXY_CA:
        proxyCa(isNew, in.bytes(), in.bytes());
        break;
      case NUMBERS:
        VarveStateAccess.setSequenceNumber(state, in.integer());
        version = in.flag() ? Version.newInstance(in.integer(), in.integer()) : null;
        break;
    }
  }

  private void application(boolean isNew, ApplicationStateDataProto proto) {
    ApplicationId id =
        new ApplicationIdPBImpl(proto.getApplicationSubmissionContext().getApplicationId());
    ApplicationStateData application = new ApplicationStateDataPBImpl(proto);
    application.attempts.putAll(
        attempts.subMap(
            ApplicationAttemptId.newInstance(id, 0),
            ApplicationAttemptId.newInstance(id, Integer.MAX_VALUE)));
    change(state.getApplicationState(), isNew, id, application);
  }

  private void attempt(boolean isNew, ApplicationAttemptStateDataProto proto) {
    ApplicationAttemptId id = new ApplicationAttemptIdPBImpl(proto.getAttemptId());
    ApplicationAttemptStateData attempt = new ApplicationAttemptStateDataPBImpl(proto);
    change(attempts, isNew, id, attempt);
    ApplicationStateData application = state.getApplicationState().get(id.getApplicationId());
    if (application != null) {
      change(application.attempts, isNew, id, attempt);
    }
  }

  private void token(boolean isNew, byte[] bytes) throws IOException {
    RMDelegationTokenIdentifierData token = new RMDelegationTokenIdentifierData();
    token.readFields(new DataInputStream(new ByteArrayInputStream(bytes)));
    change(
        state.getRMDTSecretManagerState().getTokenState(),
        isNew,
        token.getTokenIdentifier(),
        token.getRenewDate());
  }

  private void masterKey(boolean isNew, int id, long expiryDate, byte[] secret) {
    DelegationKey key = new DelegationKey(id, expiryDate, secret.length == 0 ? null : secret);
    Set<DelegationKey> keys = state.getRMDTSecretManagerState().getMasterKeyState();
    if (isNew) {
      keys.add(key);
    } else {
      keys.remove(key);
    }
  }

  private void reservation(boolean isNew, String plan, ReservationId id, byte[] allocation)
      throws IOException {
    Map<ReservationId, ReservationAllocationStateProto> ofPlan =
        state.getReservationState().getOrDefault(plan, new HashMap<>());
    change(ofPlan, isNew, id, ReservationAllocationStateProto.parseFrom(allocation));
    change(state.getReservationState(), !ofPlan.isEmpty(), plan, ofPlan);
  }

  private void amrmTokens(boolean isNew, AMRMTokenSecretManagerStateProto proto) {
    VarveStateAccess.setAmrmTokens(
        state, isNew ? new AMRMTokenSecretManagerStatePBImpl(proto) : null);
  }

  private void proxyCa(boolean isNew, byte[] certificate, byte[] key)
      throws GeneralSecurityException {
    ProxyCAState ca = new ProxyCAState();
    if (isNew) {
      ca.setCaCert(certificate);
      ca.setCaPrivateKey(key);
    }
    VarveStateAccess.setProxyCa(state, ca);
  }

  private static byte[] original(FieldReader in) throws VarveException {
    byte[] bytes = in.bytes();
    if (bytes.length == 0) {
      throw new VarveException(
          "foreign", "the journal has records that YARN did not write: check its address");
    }
    return bytes;
  }

  private static <K, V> void change(Map<K, V> map, boolean isThere, K key, V value) {
    if (isThere) {
      map.put(key, value);
    } else {
      map.remove(key);
    }
  }
}
