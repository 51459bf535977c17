package org.apache.hadoop.yarn.server.resourcemanager.recovery;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ReservationId;
import org.apache.hadoop.yarn.proto.YarnProtos.ReservationAllocationStateProto;
import org.apache.hadoop.yarn.security.client.RMDelegationTokenIdentifier;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.ProxyCAState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMDTSecretManagerState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.AMRMTokenSecretManagerState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.iq80.leveldb.DB;

/** Reaches the fields and methods that Hadoop shows only to its own package. */
public final class VarveStateAccess {
  private VarveStateAccess() {}

  public static void setSequenceNumber(RMState state, int number) {
    state.rmSecretManagerState.dtSequenceNumber = number;
  }

  public static void setAmrmTokens(RMState state, AMRMTokenSecretManagerState tokens) {
    state.amrmTokenSecretManagerState = tokens;
  }

  public static void setProxyCa(RMState state, ProxyCAState ca) {
    state.proxyCAState = ca;
  }

  /** Returns null when the store has no version. */
  public static Version storedVersion(RMStateStore store) throws Exception {
    return store.loadVersion();
  }

  public static Version currentVersion(RMStateStore store) {
    return store.getCurrentVersion();
  }

  public static void setFileSystem(FileSystemRMStateStore store, FileSystem files) {
    store.fs = files;
  }

  public static DB database(LeveldbRMStateStore store) {
    return store.getDatabase();
  }

  /** Writes all records into an empty store of any kind. */
  public static void write(RMState state, RMStateStore store) throws Exception {
    for (ApplicationId id : state.appState.keySet()) {
      ApplicationStateData application = state.appState.get(id);
      store.storeApplicationStateInternal(id, application);
      for (ApplicationAttemptId attempt : application.attempts.keySet()) {
        store.storeApplicationAttemptStateInternal(attempt, application.getAttempt(attempt));
      }
    }
    writeTokens(state.rmSecretManagerState, store);
    if (state.amrmTokenSecretManagerState != null) {
      store.storeOrUpdateAMRMTokenSecretManagerState(state.amrmTokenSecretManagerState, false);
    }
    for (String plan : state.getReservationState().keySet()) {
      Map<ReservationId, ReservationAllocationStateProto> all =
          state.getReservationState().get(plan);
      for (ReservationId id : all.keySet()) {
        store.storeReservationState(all.get(id), plan, id.toString());
      }
    }
    ProxyCAState ca = state.proxyCAState;
    if (ca.getCaCert() != null) {
      store.storeProxyCACertState(ca.getCaCert(), ca.getCaPrivateKey());
    }
  }

  /** A store takes its sequence number from the token that it stored last. */
  private static void writeTokens(RMDTSecretManagerState state, RMStateStore store)
      throws Exception {
    for (DelegationKey key : state.masterKeyState) {
      store.storeRMDTMasterKeyState(key);
    }
    List<RMDelegationTokenIdentifier> tokens = new ArrayList<>(state.getTokenState().keySet());
    tokens.sort(Comparator.comparingInt(RMDelegationTokenIdentifier::getSequenceNumber));
    int last = 0;
    for (RMDelegationTokenIdentifier token : tokens) {
      store.storeRMDelegationTokenState(token, state.getTokenState().get(token));
      last = token.getSequenceNumber();
    }
    if (last < state.dtSequenceNumber) {
      RMDelegationTokenIdentifier removed = new RMDelegationTokenIdentifier();
      removed.setSequenceNumber(state.dtSequenceNumber);
      store.storeRMDelegationTokenState(removed, 0L);
      store.removeRMDelegationTokenState(removed);
    }
  }
}
