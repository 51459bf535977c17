package varve.hadoop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.yarn.api.ApplicationClientProtocol;
import org.apache.hadoop.yarn.api.protocolrecords.GetApplicationReportRequest;
import org.apache.hadoop.yarn.api.protocolrecords.GetApplicationsRequest;
import org.apache.hadoop.yarn.api.protocolrecords.GetNewApplicationRequest;
import org.apache.hadoop.yarn.api.protocolrecords.KillApplicationRequest;
import org.apache.hadoop.yarn.api.protocolrecords.SubmitApplicationRequest;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ApplicationReport;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.api.records.YarnApplicationState;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.exceptions.YarnException;
import org.apache.hadoop.yarn.ipc.YarnRPC;

/** A client of YARN that looks for the active ResourceManager itself. Any thread may use it. */
final class Submitter {
  interface Call<T> {
    T at(ApplicationClientProtocol rm) throws Exception;
  }

  private final Cluster cluster;
  private final int pauseMs;
  private final Map<String, ApplicationClientProtocol> proxies = new HashMap<>();
  private volatile String active = "rm1";

  /** No NodeManager starts an unmanaged application, so it stays ACCEPTED. */
  boolean unmanaged;

  Submitter(Cluster cluster, int pauseMs, int patienceMs) {
    this.pauseMs = pauseMs;
    this.cluster = cluster;
    Configuration conf = Site.of(cluster.site, "rm1");
    conf.setInt("ipc.client.connect.max.retries", 0);
    conf.setInt("ipc.client.rpc-timeout.ms", patienceMs);
    for (String id : cluster.ids) {
      Object proxy =
          YarnRPC.create(conf)
              .getProxy(ApplicationClientProtocol.class, cluster.address(keyOf(id)), conf);
      proxies.put(id, (ApplicationClientProtocol) proxy);
    }
  }

  /** The ResourceManager that answered last. */
  String active() {
    return active;
  }

  /** Returns a new application that a ResourceManager has reported as ACCEPTED. */
  ApplicationId submit() throws Exception {
    return call(this::submitAt);
  }

  void kill(ApplicationId id) throws Exception {
    call(rm -> rm.forceKillApplication(KillApplicationRequest.newInstance(id)));
  }

  Set<ApplicationId> applications(YarnApplicationState state) throws Exception {
    return call(rm -> rm.getApplications(GetApplicationsRequest.newInstance(EnumSet.of(state))))
        .getApplicationList()
        .stream()
        .map(ApplicationReport::getApplicationId)
        .collect(Collectors.toSet());
  }

  private ApplicationId submitAt(ApplicationClientProtocol rm) throws Exception {
    ApplicationId id =
        rm.getNewApplication(GetNewApplicationRequest.newInstance()).getApplicationId();
    ApplicationSubmissionContext context = Samples.context(id);
    context.setUnmanagedAM(unmanaged);
    rm.submitApplication(SubmitApplicationRequest.newInstance(context));
    GetApplicationReportRequest request = GetApplicationReportRequest.newInstance(id);
    Wait.until(
        id + " is accepted",
        () ->
            rm.getApplicationReport(request).getApplicationReport().getYarnApplicationState()
                == YarnApplicationState.ACCEPTED);
    return id;
  }

  private <T> T call(Call<T> call) throws Exception {
    List<T> answer = new ArrayList<>();
    if (!tryAt(active, call, answer)) {
      Wait.until(
          "a ResourceManager answers",
          pauseMs,
          () -> {
            for (String id : cluster.ids) {
              if (cluster.listens(keyOf(id)) && tryAt(id, call, answer)) {
                return true;
              }
            }
            return false;
          });
    }
    return answer.get(0);
  }

  private <T> boolean tryAt(String id, Call<T> call, List<T> answer) throws Exception {
    try {
      answer.add(call.at(proxies.get(id)));
      active = id;
      return true;
    } catch (IOException | YarnException | RuntimeException stopsOrIsDead) {
      return false;
    }
  }

  private static String keyOf(String id) {
    return YarnConfiguration.RM_ADDRESS + "." + id;
  }
}
