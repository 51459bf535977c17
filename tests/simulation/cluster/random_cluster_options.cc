#include "tests/simulation/cluster/random_cluster_options.h"

#include "journal/lease_times.h"
#include "tests/simulation/cluster/cluster_rm.h"

namespace varve {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

SimLatency random_node_latency(SimRandom& random) {
  SimLatency latency;
  latency.read = microseconds(random.below(200));
  latency.write = microseconds(random.below(200));
  latency.sync = microseconds(50 + random.below(2000));
  latency.names = microseconds(random.below(500));
  latency.jitter_percent = 100;
  latency.plain_percent = 45 * static_cast<unsigned>(random.below(3));
  return latency;
}

NodeOptions random_node_options(SimRandom& random, const QuorumOptions& quorum) {
  NodeOptions options;
  options.version = "simulated";
  // Only a file that the writer's segments fill can be used again.
  options.log.segment_bytes =
      random.percent(50) ? quorum.writer.segment_bytes : (32u << 10) << random.below(3);
  options.log.disk_reserve_bytes = random.percent(50) ? 0 : 64u << 10;
  options.log.mark_delay = milliseconds(100 + random.below(2000));
  options.log.prepared_segments = 1 + static_cast<std::uint32_t>(random.below(3));
  if (random.percent(70)) options.log.step_bytes = 8u << 10;
  options.session.pending_bytes_max = 64u << 10;
  options.session.patience = seconds(2);
  options.repair.retry = milliseconds(500);
  options.repair.patience = seconds(2);
  options.repair.scrub_interval = seconds(2 + random.below(10));
  options.images.interval = seconds(2 + random.below(20));
  options.images.retry = milliseconds(500);
  options.images.patience = seconds(2);
  options.repair.scrub_bytes_per_second = 1u << 20;
  return options;
}

QuorumOptions random_quorum_options(SimRandom& random) {
  QuorumOptions options;
  options.writer.segment_bytes = (16u << 10) << random.below(3);
  options.writer.retained_bytes = random.percent(50) ? 4u << 10 : 256u << 10;
  options.writer.replication.window_bytes = (8u << 10) << random.below(5);
  options.writer.replication.message_bytes = (4u << 10) << random.below(4);
  options.writer.replication.patience = seconds(1);
  options.writer.replication.silence_max = seconds(3);
  options.writer.commit_patience = seconds(8);
  if (random.percent(25)) options.writer.replication.sign_interval = kSignInterval;
  options.candidacy.patience = seconds(5);
  options.candidacy.node_patience = seconds(1);
  options.open_patience = seconds(3);
  options.read_patience = seconds(2);
  options.members_directory = ClusterRm::kDirectory;
  return options;
}

}  // namespace varve
