// A seed that begins as a cluster would be after many years: its counters are about to pass 2^31
// or 2^32. So a counter that some code keeps in 32 bits overflows within the seed.
#include <chrono>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "base/result.h"
#include "fsimage/image_directory.h"
#include "journal/stored/stored_opening.h"
#include "library/state/submit/client_table.h"
#include "tests/simulation/simulate/tool.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

// A record of the section "varve_answers"; see docs/internals/formats.md.
struct OldAnswer {
  Uuid client;
  std::uint64_t number = 0;
  std::uint64_t txid = 0;
  std::uint64_t code = 0;
  std::uint64_t no_data_and_flags = 0;
};

// The caller's last transactions are the last ones of the log.
void add_old_answers(ImageSink& sink, const SubmissionId& last, TxId end) {
  std::vector<RecordProducer> parts;
  parts.emplace_back([last, end, left = kAnswersOfAClientMax](RecordBuffer& out) mutable {
    if (left == 0) return false;
    --left;
    const OldAnswer answer{last.client.id, last.number - left, end.value - left};
    std::memcpy(out.add(sizeof(answer)).data(), &answer, sizeof(answer));
    return true;
  });
  sink.add_section({.id = 65'535, .name = "varve_answers"}, std::move(parts));
}

Task<Result<void>> save_old_state(Stage& stage, std::string folder, LogPosition end,
                                  SubmissionId caller) {
  const Seams seams = stage.workstation().machine().seams();
  Program empty(stage, stage.host(0));
  const StoredVersion journal = new_stored_version(stage.random());
  ImagePoint point{journal.namespace_id, 0, end, journal.start.configuration, empty.schema()};
  std::function<void(ImageSink&)> fill = [&](ImageSink& sink) {
    empty.save(empty.freeze_for_image(), sink);
    add_old_answers(sink, caller, end.txid);
  };
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await seams.disk.open_directory(folder));
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> images,
                      co_await ImageDirectory::open(seams, kj::mv(directory), Uuid()));
  SaveOptions options;
  CO_TRY(co_await images->save(std::move(point), std::move(fill), std::move(options)));
  co_return ok();
}

}  // namespace

void age_clock(Stage& stage, SimMachineClock& clock) {
  const auto bound = static_cast<std::int64_t>(stage.age);
  clock.jump(std::chrono::milliseconds(bound) - clock.now() - stage.up_to(30s));
  clock.jump_wall(std::chrono::seconds(bound) - 10s -
                  std::chrono::microseconds(SimClock::kWallStartUs));
}

// A backup may be an image without a log, and its restore keeps the counters.
void begin_with_an_old_journal(Stage& stage) {
  const auto just_below = [&stage](std::uint64_t most) {
    return stage.age - 1 - stage.random().below(most);
  };
  // An election on nodes skips some hundred epochs.
  const Epoch epoch{just_below(stage.plan.journal().nodes > 0 ? 2000 : 4)};
  const LogPosition end{TxId{just_below(400)}, epoch, {stage.random().next(), 1}};
  const SubmissionId caller{{stage.random().uuid(), TxId()}, just_below(10)};
  const std::string backup = "/op/" + stage.new_name("old");
  stage.workstation().disk().add_directory(backup + "/journal");
  stage.workstation().disk().add_directory(backup + "/images");
  const Result<void> saved =
      stage.world.wait(save_old_state(stage, backup + "/images", end, caller));
  if (!saved) throw Violation{saved.error().text()};
  restore_backup(stage, {backup, TxId(), end.txid, epoch}, stage.plan.journal(), false);
  demand(stage.history.last_txid() > end.txid, "the restore has not kept the txid");
  stage.await("nobody leads", [&stage] { return stage.leader() != nullptr; });
  demand(stage.leader()->reign() > epoch, "the restore has not kept the epoch");
  stage.memory["old caller"] = std::make_shared<SubmissionId>(caller);
}

}  // namespace varve::sim
