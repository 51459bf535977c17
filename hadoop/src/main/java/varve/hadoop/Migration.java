package varve.hadoop;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.security.client.RMDelegationTokenIdentifier;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.ProxyCAState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMDTSecretManagerState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.ZKRMStateStore;

/** Copies the state from one store to another, and reads it back. Hadoop's classes do its side. */
final class Migration {
  /** Keeps every ResourceManager away from an import that was interrupted. */
  private static final Version UNFINISHED = Version.newInstance(0, 0);

  private Migration() {}

  /** Returns a summary. In the source only the epoch changes, as at a ResourceManager's start. */
  static String copy(Configuration from, Configuration to, boolean replace) throws Exception {
    RMState state;
    long epoch;
    Map<NodeDocument<?>, byte[]> documents;
    try (OpenStore source = new OpenStore(from)) {
      checkVersion(source.store);
      state = source.store.loadState();
      if (records(state).isEmpty()) {
        throw new IOException("the source has no state of a ResourceManager: check its address");
      }
      checkSizes(state, to);
      documents = documentsOf(source.store, from, to, replace);
      epoch = source.store.getAndIncrementEpoch();
    }
    // No store has a method that sets the epoch. In a range of one, an increment stores the base.
    Configuration pinned = new Configuration(to);
    pinned.setLong(YarnConfiguration.RM_EPOCH, epoch);
    pinned.setLong(YarnConfiguration.RM_EPOCH_RANGE, 1);
    clear(pinned, replace);
    try (OpenStore target = new OpenStore(pinned)) {
      target.store.getAndIncrementEpoch();
      VarveStateAccess.write(state, target.store);
      write(documents, target.store, to);
    }
    Map<String, Object> records = records(state);
    try (OpenStore target = new OpenStore(pinned)) {
      compare(records, records(target.store.loadState()));
      checkDocuments(documents, target.store);
      VarveStateAccess.storeVersion(target.store);
    }
    return String.format(
        "copied %d applications and %d delegation tokens at epoch %d; all %d records were read"
            + " back%s",
        state.getApplicationState().size(),
        state.getRMDTSecretManagerState().getTokenState().size(),
        epoch,
        records.size(),
        documents.keySet().stream().map(each -> ", and the " + each.name).collect(joining()));
  }

  /** ZooKeeper would refuse a larger application in the middle of the export. */
  private static void checkSizes(RMState state, Configuration to) throws IOException {
    if (!ZKRMStateStore.class.getName().equals(to.get(YarnConfiguration.RM_STORE))) {
      return;
    }
    String key = YarnConfiguration.RM_ZK_ZNODE_SIZE_LIMIT_BYTES;
    int limit = to.getInt(key, YarnConfiguration.DEFAULT_RM_ZK_ZNODE_SIZE_LIMIT_BYTES);
    for (ApplicationId id : state.getApplicationState().keySet()) {
      int bytes = state.getApplicationState().get(id).getProto().getSerializedSize();
      if (bytes > limit) {
        throw new IOException(
            String.format(
                "%s has %d bytes, and %s allows %d: remove it with `yarn resourcemanager"
                    + " -remove-application-from-state-store`. Nothing was copied",
                id, bytes, key, limit));
      }
    }
  }

  /** The labels and attributes that the keys put into the journal. Hadoop has them in files. */
  private static Map<NodeDocument<?>, byte[]> documentsOf(
      RMStateStore source, Configuration from, Configuration to, boolean replace)
      throws IOException {
    Map<NodeDocument<?>, byte[]> documents = new LinkedHashMap<>();
    for (NodeDocument<?> document : NodeDocument.ALL) {
      if (source instanceof VarveRMStateStore) {
        byte[] bytes = ((VarveRMStateStore) source).journal().document(document.name);
        if (bytes == null || !document.isInUse(to)) {
          continue;
        }
        if (!replace && document.readDirectory(to) != null) {
          throw new IOException(
              document.directory.path(to) + " has " + document.name + ": --replace deletes them");
        }
        documents.put(document, bytes);
      } else if (document.isInJournal(to)) {
        NodeDocument.Content content = document.readDirectory(from);
        if (content != null) {
          documents.put(document, content.bytes);
        }
      }
    }
    return documents;
  }

  private static void write(
      Map<NodeDocument<?>, byte[]> documents, RMStateStore target, Configuration conf)
      throws IOException {
    for (NodeDocument<?> document : documents.keySet()) {
      byte[] bytes = documents.get(document);
      if (target instanceof VarveRMStateStore) {
        Operation store = Operation.document(document.name, document.describe(conf, bytes), bytes);
        ((VarveRMStateStore) target).reign().save(store.toBytes());
      } else {
        document.writeDirectory(conf, bytes);
      }
    }
  }

  /** A directory was read back when it was written. */
  private static void checkDocuments(Map<NodeDocument<?>, byte[]> documents, RMStateStore target)
      throws IOException {
    if (!(target instanceof VarveRMStateStore)) {
      return;
    }
    for (NodeDocument<?> document : documents.keySet()) {
      byte[] read = ((VarveRMStateStore) target).journal().document(document.name);
      if (!Arrays.equals(read, documents.get(document))) {
        throw new IOException("reading the copy back: the " + document.name + " differ");
      }
    }
  }

  /** All records of a state by name, as values that can be compared. */
  static Map<String, Object> records(RMState state) {
    Map<String, Object> all = new TreeMap<>();
    state
        .getApplicationState()
        .forEach(
            (id, application) -> {
              all.put(id.toString(), application.getProto());
              application.attempts.forEach(
                  (key, attempt) -> all.put(key.toString(), attempt.getProto()));
            });
    RMDTSecretManagerState secrets = state.getRMDTSecretManagerState();
    secrets
        .getTokenState()
        .forEach(
            (token, renewDate) ->
                all.put(
                    "token " + token.getSequenceNumber(),
                    Arrays.asList(token.getProto(), renewDate)));
    secrets.getMasterKeyState().forEach(key -> all.put("master key " + key.getKeyId(), key));
    int sequenceNumber =
        secrets.getTokenState().keySet().stream()
            .mapToInt(RMDelegationTokenIdentifier::getSequenceNumber)
            .reduce(secrets.getDTSequenceNumber(), Math::max);
    if (sequenceNumber != 0) {
      all.put("the tokens' sequence number", sequenceNumber);
    }
    if (state.getAMRMTokenSecretManagerState() != null) {
      all.put("the AM-RM keys", state.getAMRMTokenSecretManagerState().getProto());
    }
    state
        .getReservationState()
        .forEach(
            (plan, ofPlan) -> ofPlan.forEach((id, value) -> all.put(id + " of " + plan, value)));
    ProxyCAState ca = state.getProxyCAState();
    if (ca.getCaCert() != null) {
      all.put("the proxy's CA", Arrays.asList(ca.getCaCert(), ca.getCaPrivateKey()));
    }
    return all;
  }

  private static void checkVersion(RMStateStore source) throws Exception {
    Version stored = VarveStateAccess.storedVersion(source);
    Version current = VarveStateAccess.currentVersion(source);
    if (stored != null && !stored.isCompatibleTo(current)) {
      throw new IOException(
          "the source has version " + stored + ", and this program reads " + current);
    }
  }

  static void clear(Configuration conf, boolean replace) throws Exception {
    try (OpenStore target = new OpenStore(conf)) {
      if (!replace && !records(target.store.loadState()).isEmpty()) {
        throw new IOException("the target has a state already: --replace deletes that one");
      }
      if (target.store instanceof VarveRMStateStore) {
        ((VarveRMStateStore) target.store).deleteAllBut(UNFINISHED);
      } else {
        target.store.deleteStore();
      }
    }
  }

  private static void compare(Map<String, Object> written, Map<String, Object> read)
      throws IOException {
    Set<String> names = new TreeSet<>(written.keySet());
    names.addAll(read.keySet());
    for (String name : names) {
      if (!Objects.equals(written.get(name), read.get(name))) {
        throw new IOException("reading the copy back: " + name + " differs; go on with the source");
      }
    }
  }
}
