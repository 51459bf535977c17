package varve.hadoop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ReservationId;
import org.apache.hadoop.yarn.api.records.impl.pb.ReservationIdPBImpl;
import org.apache.hadoop.yarn.proto.YarnProtos.ApplicationSubmissionContextProto;
import org.apache.hadoop.yarn.proto.YarnProtos.ContainerProto;
import org.apache.hadoop.yarn.proto.YarnProtos.ResourceInformationProto;
import org.apache.hadoop.yarn.proto.YarnProtos.ResourceProto;
import org.apache.hadoop.yarn.proto.YarnProtos.StringLongMapProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.AMRMTokenSecretManagerStateProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationAttemptStateDataProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationStateDataProto;
import org.apache.hadoop.yarn.security.client.RMDelegationTokenIdentifier;
import org.apache.hadoop.yarn.server.records.Version;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.RMDelegationTokenIdentifierData;
import varve.internal.FieldWriter;

/**
 * One change of the state, as hadoop/native/operation_reader.cc reads it. A record has typed fields
 * for Varve's tools, and YARN's own bytes. Only those bytes come back to YARN.
 */
final class Operation {
  /** In the order of the operations in library/rm/rm.capnp. */
  enum Kind {
    STORE_APPLICATION,
    UPDATE_APPLICATION,
    REMOVE_APPLICATION,
    STORE_ATTEMPT,
    UPDATE_ATTEMPT,
    REMOVE_ATTEMPT,
    STORE_TOKEN,
    UPDATE_TOKEN,
    REMOVE_TOKEN,
    STORE_MASTER_KEY,
    REMOVE_MASTER_KEY,
    STORE_AMRM_TOKENS,
    STORE_RESERVATION,
    REMOVE_RESERVATION,
    STORE_PROXY_CA,
    INCREMENT_EPOCH,
    STORE_VERSION,
    DELETE_STORE,
    STORE_DOCUMENT
  }

  // In the order of the enums in rm.capnp. A state that is not listed is shown as "none".
  private static final List<String> APPLICATION_STATES =
      Arrays.asList(
          "NEW",
          "NEW_SAVING",
          "SUBMITTED",
          "ACCEPTED",
          "RUNNING",
          "FINAL_SAVING",
          "FINISHING",
          "FINISHED",
          "FAILED",
          "KILLING",
          "KILLED");
  private static final List<String> ATTEMPT_STATES =
      Arrays.asList(
          "NEW",
          "SUBMITTED",
          "SCHEDULED",
          "ALLOCATED",
          "LAUNCHED",
          "FAILED",
          "RUNNING",
          "FINISHING",
          "FINISHED",
          "KILLED",
          "ALLOCATED_SAVING",
          "LAUNCHED_UNMANAGED_SAVING",
          "RECOVERED",
          "FINAL_SAVING");
  private static final List<String> FINAL_STATUSES =
      Arrays.asList("SUCCEEDED", "FAILED", "KILLED", "ENDED");
  private static final int TEXT_CHARS_MAX = 4096;

  private final FieldWriter out = new FieldWriter();

  Operation(Kind kind) {
    out.number(kind.ordinal());
  }

  /** A part of the state that is always stored whole. `original` is not empty. */
  static Operation document(String name, String summary, byte[] original) {
    return new Operation(Kind.STORE_DOCUMENT).text(name).text(summary).bytes(original);
  }

  /** Begins another operation, which takes effect together with this one or not at all. */
  Operation and(Kind kind) {
    return number(kind.ordinal());
  }

  byte[] toBytes() {
    return out.toBytes();
  }

  Operation number(long value) {
    out.number(value);
    return this;
  }

  Operation bytes(byte[] value) {
    out.bytes(value);
    return this;
  }

  Operation version(Version version) {
    return number(version.getMajorVersion()).number(version.getMinorVersion());
  }

  Operation id(ApplicationId id) {
    return number(id.getClusterTimestamp()).number(id.getId());
  }

  Operation id(ApplicationAttemptId id) {
    return id(id.getApplicationId()).number(id.getAttemptId());
  }

  Operation id(String plan, ReservationId id) {
    out.text(plan);
    return number(id.getClusterTimestamp()).number(id.getId());
  }

  Operation application(ApplicationStateDataProto application) {
    state(application.hasApplicationState(), application.getApplicationState(), APPLICATION_STATES);
    number(application.getSubmitTime()).number(application.getStartTime());
    number(application.getLaunchTime()).number(application.getFinishTime());
    text(application.getUser()).text(application.getDiagnostics());
    context(application.getApplicationSubmissionContext());
    if (present(application.hasCallerContext())) {
      text(application.getCallerContext().getContext());
    }
    out.list(application.getApplicationTimeoutsList(), timeout -> number(timeout.getTimeout()));
    return bytes(application.toByteArray());
  }

  Operation attempt(ApplicationAttemptStateDataProto attempt) {
    state(attempt.hasAppAttemptState(), attempt.getAppAttemptState(), ATTEMPT_STATES);
    state(attempt.hasFinalApplicationStatus(), attempt.getFinalApplicationStatus(), FINAL_STATUSES);
    number(attempt.getAmContainerExitStatus());
    number(attempt.getStartTime()).number(attempt.getFinishTime());
    if (present(attempt.hasMasterContainer())) {
      container(attempt.getMasterContainer());
    }
    text(attempt.getFinalTrackingUrl()).text(attempt.getDiagnostics());
    number(attempt.getMemorySeconds()).number(attempt.getVcoreSeconds());
    number(attempt.getPreemptedMemorySeconds()).number(attempt.getPreemptedVcoreSeconds());
    out.list(attempt.getApplicationResourceUsageMapList(), this::amount);
    out.list(attempt.getPreemptedResourceUsageMapList(), this::amount);
    return number(attempt.getTotalAllocatedContainers()).bytes(attempt.toByteArray());
  }

  Operation token(RMDelegationTokenIdentifier token, long renewDate) throws IOException {
    number(token.getSequenceNumber()).number(token.getMasterKeyId());
    text(token.getOwner()).text(token.getRenewer()).text(token.getRealUser());
    number(token.getIssueDate()).number(token.getMaxDate()).number(renewDate);
    return bytes(new RMDelegationTokenIdentifierData(token, renewDate).toByteArray());
  }

  Operation key(int id, long expiryDate, byte[] secret) {
    return number(id).number(expiryDate).bytes(secret == null ? new byte[0] : secret);
  }

  Operation amrmTokens(AMRMTokenSecretManagerStateProto tokens) {
    key(tokens.getCurrentMasterKey().getKeyId(), 0, null);
    if (present(tokens.hasNextMasterKey())) {
      key(tokens.getNextMasterKey().getKeyId(), 0, null);
    }
    return bytes(tokens.toByteArray());
  }

  /** The launch context gets no typed copy: commands and environments often contain passwords. */
  private void context(ApplicationSubmissionContextProto context) {
    text(context.getApplicationName()).text(context.getQueue()).text(context.getApplicationType());
    number(context.getPriority().getPriority()).number(context.getMaxAppAttempts());
    resource(
        context.getAmContainerResourceRequestCount() > 0
            ? context.getAmContainerResourceRequest(0).getCapability()
            : context.getResource());
    text(context.getNodeLabelExpression());
    number(context.getApplicationTagsCount());
    for (int i = 0; i < context.getApplicationTagsCount(); i++) {
      text(context.getApplicationTags(i));
    }
    out.flag(context.getUnmanagedAm()).flag(context.getKeepContainersAcrossApplicationAttempts());
    out.flag(context.getCancelTokensWhenComplete());
    number(Math.max(0, context.getAttemptFailuresValidityInterval()));
    if (present(context.hasReservationId())) {
      id(context.getQueue(), new ReservationIdPBImpl(context.getReservationId()));
    }
  }

  private void container(ContainerProto container) {
    number(container.getId().getId());
    text(container.getNodeId().getHost()).number(container.getNodeId().getPort());
    text(container.getNodeHttpAddress()).resource(container.getResource());
    number(container.getPriority().getPriority());
  }

  private void resource(ResourceProto resource) {
    number(resource.getMemory()).number(resource.getVirtualCores() * 1000L);
    List<ResourceInformationProto> others = new ArrayList<>(resource.getResourceValueMapList());
    others.removeIf(other -> other.getKey().equals("memory-mb") || other.getKey().equals("vcores"));
    out.list(others, other -> text(other.getKey()).number(other.getValue()));
  }

  private void amount(StringLongMapProto amount) {
    text(amount.getKey()).number(amount.getValue());
  }

  private void state(boolean isSet, Enum<?> state, List<String> names) {
    String withoutPrefix = state.name().substring(state.name().indexOf('_') + 1);
    number(isSet ? names.indexOf(withoutPrefix) + 1 : 0);
  }

  private boolean present(boolean isSet) {
    out.flag(isSet);
    return isSet;
  }

  private Operation text(Object value) {
    String text = Objects.toString(value, "");
    out.text(text.length() > TEXT_CHARS_MAX ? text.substring(0, TEXT_CHARS_MAX) + "..." : text);
    return this;
  }
}
