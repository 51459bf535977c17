#include "tests/simulation/simulate/node_trials.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/node/node_options.h"
#include "journal/wire/frame_stream.h"
#include "tests/simulation/rotten_sector.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

Task<void> hold_a_connection(Network& network, std::string address) {
  try {
    const kj::Own<kj::AsyncIoStream> stream = co_await network.connect(std::move(address));
    co_await kj::Promise<void>(kj::NEVER_DONE);
  } catch (const kj::Exception&) {  // NOLINT(bugprone-empty-catch): the node may refuse it
  }
}

// A node learns of corruption in an old segment when somebody reads it.
Task<Result<void>> read_from(Seams seams, std::string node, JournalIdentity journal, TxId before) {
  const std::vector<LogPosition> after(1, any_frame_at(before));
  const LogPosition only_committed;
  CO_ASSIGN_OR_RETURN(auto stream,
                      co_await FrameStream::open(seams, node, journal, after, only_committed, 5s));
  while (true) CO_TRY(co_await stream->next());
}

}  // namespace

bool flood_the_nodes(Stage& stage) {
  Host* old = stage.leader();
  if (old == nullptr) return false;
  Server& flooder = stage.workstation();
  flooder.start();
  for (const Node* node : stage.site->members)
    for (unsigned i = 0; i < NodeOptions().connections_max + 10; ++i)
      flooder.call(hold_a_connection(flooder.seams().network, node->address()));
  stage.pass(stage.up_to(3s));
  old->kill();
  stage.await_write("while one machine floods the nodes");
  flooder.kill();
  return true;
}

bool rot_a_finished_segment(Stage& stage) {
  Node& node = *stage.one_of(stage.site->members);
  stage.padding = 5000;
  for (std::uint64_t bytes = 0; bytes < 2 * stage.segment_bytes(); bytes += stage.padding)
    stage.await_write("while segments fill up");
  stage.padding = 0;
  stage.settle();
  const LocalLog& log = *node.copy()->log();
  std::vector<SegmentInfo> finished = log.segments();
  std::erase_if(finished, [&log](const SegmentInfo& segment) {
    return !segment.name.last || segment.name.first.previous() <= log.start().position.txid ||
           segment.last >= log.committed().txid;
  });
  if (finished.empty()) return false;
  const SegmentName name = stage.one_of(finished).name;
  const JournalIdentity journal{Node::kJournal, log.namespace_id(), log.lineage()};
  const std::string path = fmt::format("{}/{}", Node::kCopy, file_name(name));
  node.kill();
  node.disk().settle();
  if (!node.disk().exists(path)) return false;
  // The first frame follows the header and the preallocation record.
  const RottenSector rotten(node.disk(), path, 1024 + stage.random().below(512));
  stage.say(
      fmt::format("a bit flips at offset {} of {} of {}", rotten.offset(), path, node.name()));
  stage.judge.excuse(Rule::kNoFalseAlarm);
  Server& reader = stage.workstation();
  reader.start();
  stage.await(
      "a node does not mend its segment", [&] { return !rotten.still_there(Node::kCopy); },
      [&] {
        reader.call(read_from(reader.seams(), node.address(), journal, name.first.previous()));
      });
  reader.kill();
  stage.come_to_rest();
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
  return true;
}

}  // namespace varve::sim
