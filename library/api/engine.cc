// The public library's Engine: it leads for as long as it is open.
#include "varve/engine.h"

#include <utility>

#include "base/result.h"
#include "journal/kinds/journal_kind.h"
#include "library/api/engine_note.h"
#include "library/api/loop_engine.h"
#include "library/api/memory_journal.h"
#include "library/api/options.h"
#include "library/api/validation.h"
#include "library/leader.h"
#include "library/state/live_state.h"

namespace varve {
namespace {

class LeadingEngine final : public LoopEngine<Engine> {
 public:
  using LoopEngine::LoopEngine;
  ~LeadingEngine() noexcept override { end(); }

  Result<void> open(std::string image_path, JournalUrl url) {
    const bool far_away = kind_of(url).traits().far_away;
    return start(far_away, [this, image_path = std::move(image_path), url = std::move(url)](
                               Seams seams) { return open_leader(seams, image_path, url); });
  }

 private:
  Task<Result<kj::Own<EngineCore>>> open_leader(Seams seams, std::string image_path,
                                                JournalUrl url) {
    CO_TRY(check_program(machine()));
    CO_ASSIGN_OR_RETURN(OpenedJournal opened,
                        co_await kind_of(url).open(seams, url, options(), image_path));
    LeaderConfig config = leader_config(options(), url, [this] { return backup_status(); });
    auto state = kj::heap<LiveState>(machine());
    TermStart start;
    start.until_lost = opened.until_lost;
    start.rescue = std::make_shared<StateRescue>(seams, *state, config.unlogged_directory);
    start.rescue->use_audits_of(opened);
    kj::Own<EngineNote> note;  // journal nodes hear the writer by themselves
    if (opened.meet && !kind_of(url).traits().has_nodes) {
      note = kj::heap<EngineNote>(seams, opened);
      start.owner = note.get();
    }
    CO_ASSIGN_OR_RETURN(kj::Own<Leader> leader,
                        co_await Leader::open(seams, kj::mv(opened.journal), kj::mv(opened.images),
                                              std::move(config), *state, queue(), start));
    if (note.get() != nullptr) note->speak_for(*leader);
    co_return kj::Own<EngineCore>(leader.attach(kj::mv(note), kj::mv(state)));
  }
};

}  // namespace

Result<std::unique_ptr<Engine>> Engine::open(Options options, StateMachine& machine) {
  TRY(check_options(options));
  TRY(place_in_memory(options));
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(options.journal));
  ASSIGN_OR_RETURN(std::string images, image_path(options));
  auto engine = std::make_unique<LeadingEngine>(std::move(options), machine);
  TRY(engine->open(std::move(images), std::move(url)));
  return engine;
}

}  // namespace varve
