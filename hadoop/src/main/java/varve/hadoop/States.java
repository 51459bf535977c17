package varve.hadoop;

import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.ApplicationStateDataPBImpl;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppState;

/** Tells from two states whether they are of one cluster, and what one has done after the other. */
final class States {
  private static final int NAMES_MAX = 5;

  private States() {}

  /** A cluster makes the proxy's CA once, and a move takes it along. */
  static boolean areOfOneCluster(RMState one, RMState other) {
    X509Certificate authority = one.getProxyCAState().getCaCert();
    return authority != null && authority.equals(other.getProxyCAState().getCaCert());
  }

  static boolean areOfTwoClusters(RMState one, RMState other) {
    return one.getProxyCAState().getCaCert() != null
        && other.getProxyCAState().getCaCert() != null
        && !areOfOneCluster(one, other);
  }

  /** A ResourceManager makes a master key whenever it becomes active, and each day. */
  static boolean wasActiveLater(RMState state, RMState other) {
    return expiries(state).max().orElse(0) > expiries(other).max().orElse(0);
  }

  /**
   * The applications that `state` has accepted or ended without `other`. YARN removes completed
   * ones. So an application that `other` lacks is no proof: it must be a later one.
   */
  static List<ApplicationId> newsOf(RMState state, RMState other) {
    Set<ApplicationId> known = new HashSet<>(other.getApplicationState().keySet());
    boolean hasGoneOn = hasGoneOnWithout(state, other);
    if (hasGoneOn && areOfOneCluster(state, other)) {
      known.retainAll(state.getApplicationState().keySet()); // Both may have gone on.
    }
    boolean isAncestor = !hasGoneOn && hasGoneOnWithout(other, state);
    ApplicationId last = known.stream().max(Comparator.naturalOrder()).orElse(null);
    List<ApplicationId> news = new ArrayList<>();
    state
        .getApplicationState()
        .forEach(
            (id, application) -> {
              ApplicationStateData there = other.getApplicationState().get(id);
              boolean isLater = !isAncestor && (last == null || id.compareTo(last) > 0);
              if (there == null ? isLater : isLive(there) && !isLive(application)) {
                news.add(id);
              }
            });
    return news;
  }

  /** Drops most of what the comparisons above do not need. */
  static RMState outline(RMState state) {
    state.getRMDTSecretManagerState().getTokenState().clear();
    state
        .getApplicationState()
        .replaceAll(
            (id, application) -> {
              ApplicationStateData small = new ApplicationStateDataPBImpl();
              small.setState(application.getState());
              return small;
            });
    return state;
  }

  static List<ApplicationSubmissionContext> live(RMState state) {
    return state.getApplicationState().values().stream()
        .filter(States::isLive)
        .map(ApplicationStateData::getApplicationSubmissionContext)
        .collect(Collectors.toList());
  }

  /** The first few, for a message. */
  static String some(Collection<?> all) {
    String names =
        all.stream().limit(NAMES_MAX).map(Object::toString).collect(Collectors.joining(", "));
    return all.size() > NAMES_MAX ? names + " and " + (all.size() - NAMES_MAX) + " more" : names;
  }

  /** `other` lacks the newest master key of `state`, and not because that one has expired. */
  private static boolean hasGoneOnWithout(RMState state, RMState other) {
    OptionalLong newest = expiries(state).max();
    return newest.isPresent()
        && expiries(other).noneMatch(expiry -> expiry == newest.getAsLong())
        && newest.getAsLong() > expiries(other).min().orElse(Long.MIN_VALUE);
  }

  private static LongStream expiries(RMState state) {
    return state.getRMDTSecretManagerState().getMasterKeyState().stream()
        .mapToLong(DelegationKey::getExpiryDate);
  }

  private static boolean isLive(ApplicationStateData application) {
    return !Arrays.asList(RMAppState.FINISHED, RMAppState.FAILED, RMAppState.KILLED)
        .contains(application.getState());
  }
}
