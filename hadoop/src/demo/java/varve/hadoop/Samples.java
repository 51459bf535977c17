package varve.hadoop;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Random;
import org.apache.hadoop.yarn.api.records.ApplicationAccessType;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.api.records.Container;
import org.apache.hadoop.yarn.api.records.ContainerId;
import org.apache.hadoop.yarn.api.records.ContainerLaunchContext;
import org.apache.hadoop.yarn.api.records.ExecutionTypeRequest;
import org.apache.hadoop.yarn.api.records.FinalApplicationStatus;
import org.apache.hadoop.yarn.api.records.LogAggregationContext;
import org.apache.hadoop.yarn.api.records.NodeId;
import org.apache.hadoop.yarn.api.records.Priority;
import org.apache.hadoop.yarn.api.records.Resource;
import org.apache.hadoop.yarn.api.records.ResourceRequest;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationAttemptStateData;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.ApplicationStateData;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppState;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.attempt.RMAppAttemptState;

/** Applications whose fields follow from their id. */
final class Samples {
  private Samples() {}

  static ApplicationId id(int number) {
    return ApplicationId.newInstance(1_700_000_000_000L, number);
  }

  static ApplicationSubmissionContext context(ApplicationId id) {
    byte[] noise = new byte[256];
    new Random(id.hashCode()).nextBytes(noise);
    ContainerLaunchContext launch =
        ContainerLaunchContext.newInstance(
            null,
            Collections.singletonMap("PASSWORD", "secret of " + id),
            Arrays.asList("run", id.toString()),
            Collections.singletonMap("shuffle", ByteBuffer.wrap(noise)),
            null,
            Collections.singletonMap(ApplicationAccessType.VIEW_APP, "*"));
    ApplicationSubmissionContext context =
        ApplicationSubmissionContext.newInstance(
            id,
            "job " + id.getId(),
            "root.default",
            Priority.newInstance(0),
            launch,
            false,
            true,
            2,
            Resource.newInstance(1024, 1),
            "DEMO");
    context.setApplicationTags(Collections.singleton("tag" + id.getId()));
    context.setLogAggregationContext(LogAggregationContext.newInstance("*.log", "*." + id.getId()));
    context.setApplicationSchedulingPropertiesMap(Collections.singletonMap("of", id.toString()));
    // The ResourceManager would add these fields before it stores the application.
    ResourceRequest master = context.getAMContainerResourceRequests().get(0);
    master.setPriority(Priority.newInstance(0));
    master.setNodeLabelExpression("");
    master.setExecutionTypeRequest(ExecutionTypeRequest.newInstance());
    return context;
  }

  static ApplicationStateData application(ApplicationId id) {
    return ApplicationStateData.newInstance(1000, 2000, context(id), "alice");
  }

  /** A finished application with one attempt. */
  static ApplicationStateData completed(ApplicationId id) {
    ApplicationStateData application = application(id);
    application.setState(RMAppState.FINISHED);
    application.setFinishTime(3000);
    ApplicationAttemptId attempt = ApplicationAttemptId.newInstance(id, 1);
    Container master =
        Container.newInstance(
            ContainerId.newContainerId(attempt, 1),
            NodeId.newInstance("127.0.0.1", 8041),
            "127.0.0.1:8042",
            Resource.newInstance(1024, 1),
            Priority.newInstance(0),
            null);
    Map<String, Long> seconds = Collections.singletonMap("memory-mb", 1024L);
    application.attempts.put(
        attempt,
        ApplicationAttemptStateData.newInstance(
            attempt,
            master,
            null,
            2100,
            RMAppAttemptState.FINISHED,
            "N/A",
            "done",
            FinalApplicationStatus.SUCCEEDED,
            0,
            2900,
            seconds,
            seconds,
            7));
    return application;
  }

  static RMState completed(int count) {
    RMState state = new RMState();
    for (int i = 1; i <= count; i++) {
      state.getApplicationState().put(id(i), completed(id(i)));
    }
    return state;
  }
}
