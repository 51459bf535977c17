// Processes that follow a log in a store, and take it over by force at any moment.
#include <list>

#include "journal/stored/stored_journal.h"
#include "journal/stored/stored_reader.h"
#include "tests/simulation/store/store_stage.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

// The one history that all writers and readers must agree on.
class StoredHistory {
 public:
  explicit StoredHistory(StoreStage& stage) : stage_(stage) {}

  TxId end() const { return frames_.empty() ? TxId{0} : frames_.rbegin()->first; }

  // A writer has acknowledged it, or a reader has got it.
  void add(const FrameHeader& frame, TransactionCursor transactions) {
    agree(frame.first().previous(), frame.previous);
    while (transactions.next()) {
      agree(transactions.txid(), frame.self);
      if (frame.frame_kind() == FrameKind::kData)
        place(as_text(transactions.bytes()), transactions.txid());
    }
  }
  void agree(TxId txid, Digest frame) {
    if (frames_.emplace(txid, frame).first->second != frame)
      stage_.require(false, fmt::format("two histories at txid {}", txid.value));
  }
  // Txid 0: it was refused.
  void place(std::string_view transaction, TxId txid) {
    stage_.require(places_.emplace(transaction, txid).first->second == txid,
                   "a transaction is in the log twice, or though it was refused");
  }

 private:
  StoreStage& stage_;
  std::map<TxId, Digest> frames_;
  std::map<std::string, TxId> places_;
};

StoredPlace place_on(const StoreStage& stage) {
  return {stage.url().store, stage.url().archive, 5s};
}

// Its state is its position in the log.
class LogProcess {
 public:
  LogProcess(StoreStage& stage, StoredHistory& history, SimMachine& machine)
      : stage_(stage), history_(history), machine_(machine), clock_(machine.clock()) {
    restart();
  }

  void restart() {
    tasks_.clear();
    at_.reset();
    tasks_.add(live());
  }
  void stand() { told_to_stand_.raise(); }
  TxId at() const { return at_ ? at_->txid : TxId{0}; }

 private:
  using Step = kj::Promise<Result<void>>;

  Task<void> live() {
    while (true) {
      const Result<void> ended = co_await follow_and_lead();
      const Error& why = ended.error();
      stage_.note("roles that ended", machine_.name() + ": " + why.text());
      stage_.require(why.code() != ErrorCode::kDamaged && why.code() != ErrorCode::kForeign &&
                         why.code() != ErrorCode::kRefused,
                     "false alarm: " + why.text());
      co_await clock_.after(200ms);
    }
  }

  // Always ends with an error.
  Task<Result<void>> follow_and_lead() {
    const StoredPlace place = place_on(stage_);
    const StoredVersion fresh = new_stored_version(stage_.random());
    CO_ASSIGN_OR_RETURN(auto log,
                        co_await StoredLog::open_to_write(machine_.seams(), place, fresh));
    const StoredWriterOptions options{.segment_objects = 3 + stage_.random().below(4)};
    CO_ASSIGN_OR_RETURN(auto journal, co_await StoredJournal::open(kj::mv(log), options));
    CO_ASSIGN_OR_RETURN(const LogPosition from, co_await load(journal->log()));
    at_ = from;
    CO_ASSIGN_OR_RETURN(auto reader,
                        co_await read_stored_after(journal->log(), from, std::nullopt));
    Step told = told_to_stand_.wait().then([] { return ok(); });
    CO_TRY(co_await told.exclusiveJoin(read(*reader)).exclusiveJoin(ask_for_ends(*journal)));

    const WriterClaim claim{machine_.name(), "host", {}};
    const TxId known = history_.end();
    CO_ASSIGN_OR_RETURN(auto writer, co_await journal->become_writer(claim));
    stage_.note("reigns", fmt::format("{} in epoch {}", machine_.name(), writer->epoch().value));
    stage_.holds().add(machine_.name(), writer->hold(), clock_);
    stage_.require(journal->writer()->inherited().txid >= known, "a reign begins inside the log");
    history_.agree(writer->committed().txid, writer->committed().digest);
    CO_ASSIGN_OR_RETURN(reader, co_await journal->read_after(at_.value_or(from)));
    CO_TRY(co_await read(*reader));
    co_return co_await Step(write(*writer))
        .exclusiveJoin(make_images(*journal, *writer))
        .exclusiveJoin(ask_for_ends(*journal));
  }

  Task<Result<LogPosition>> load(StoredLog& log) {
    const LogPosition start = log.start().position;
    if (at_ && at_->txid >= start.txid) co_return *at_;
    if (start.txid.value == 0) co_return start;
    CO_ASSIGN_OR_RETURN(const std::vector<TxId> images, co_await log.images().counted(1));
    if (images.empty()) co_return fail(ErrorCode::kNotFound, "the listing has missed all images");
    CO_ASSIGN_OR_RETURN(const ObjectHead head,
                        co_await log.objects().get_head(image_object(images.front())));
    stage_.note("starts from an image");
    co_return head.last.position;
  }

  Task<Result<void>> read(FrameReader& reader) {
    while (true) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader.next());
      if (frames.empty()) co_return ok();
      for (const FrameView& frame : frames) {
        stage_.require(frame.header->first() == at().next(), "a reader has left out frames");
        history_.add(*frame.header, frame.transactions());
        at_ = frame.header->position();
      }
    }
  }

  Task<Result<void>> ask_for_ends(Journal& journal) {
    const std::chrono::nanoseconds pause = stage_.random().percent(50) ? 1s : 20s;
    while (true) {
      co_await clock_.after(stage_.up_to(pause));
      const TxId known = history_.end();
      const Result<LogPosition> end = co_await journal.newest_end();
      if (!end && end.error().code() == ErrorCode::kBusy) continue;
      CO_TRY(end);
      stage_.note("newest ends");
      stage_.require(end->txid >= known,
                     fmt::format("{} takes txid {} for the newest end, behind {}", machine_.name(),
                                 end->txid.value, known.value));
      history_.agree(end->txid, end->digest);
    }
  }

  Task<Result<void>> write(JournalWriter& writer) {
    while (true) {
      co_await clock_.after(stage_.up_to(stage_.random().percent(30) ? 5ms : 600ms));
      std::list<Task<Result<void>>> appends;
      for (auto count = 1 + stage_.random().below(3); count > 0; --count)
        appends.push_back(append(writer));
      for (Task<Result<void>>& appended : appends) CO_TRY(co_await std::move(appended));
    }
  }

  Task<Result<void>> append(JournalWriter& writer) {
    const std::string text = stage_.new_transaction();
    FrameBuilder builder(transaction_space(text.size()));
    builder.add(as_bytes(text));
    const Result<FramePtr> frame = co_await writer.append(kj::mv(builder), RunOn::kInline);
    if (frame) {
      stage_.note("acknowledged", std::to_string((*frame)->header().first_txid));
      history_.add((*frame)->header(), (*frame)->transactions());
      at_ = writer.committed();
      co_return ok();
    }
    const ErrorCode code = frame.error().code();
    stage_.note(code == ErrorCode::kOutcomeUnknown ? "unknown outcomes" : "refused");
    if (code != ErrorCode::kOutcomeUnknown) history_.place(text, TxId{0});
    co_return code == ErrorCode::kNoSpace ? ok() : fail(frame.error());
  }

  // It goes on after errors, and asks for a purge also without an image.
  Task<Result<void>> make_images(StoredJournal& journal, const JournalWriter& writer) {
    const std::string bytes(2048, 'i');
    StoredImages& images = journal.log().images();
    while (true) {
      co_await clock_.after(stage_.up_to(3s));
      const StoredImage image{writer.committed(), bytes.size()};
      const ImagePieces pieces = [rest = as_bytes(bytes)]() mutable -> Result<ImagePiece> {
        return ImagePiece{std::exchange(rest, {}), nullptr};
      };
      Result<void> done = ok();
      if (stage_.random().percent(70)) done = co_await images.put(image, Digest(), pieces);
      if (done) done = co_await images.retain(1 + stage_.random().below(2));
      if (done) done = co_await journal.purge(image.position.txid);
      if (done) stage_.note("purges");
    }
  }

  StoreStage& stage_;
  StoredHistory& history_;
  SimMachine& machine_;
  Clock& clock_;
  std::optional<LogPosition> at_;
  Signal told_to_stand_;
  Tasks tasks_;
};

// Reads the whole log as a new process. Returns false when no image leads into it.
Task<Result<bool>> audit_stored_log(StoreStage& stage, StoredHistory& history) {
  const StoredPlace place = place_on(stage);
  CO_ASSIGN_OR_RETURN(auto log, co_await StoredLog::open(stage.world().seams(), place));
  const LogPosition start = log->start().position;
  stage.require(log->end().txid >= history.end(), "the end of the log is lost");
  CO_ASSIGN_OR_RETURN(auto reader, co_await read_stored_after(*log, start, log->end().txid));
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
    if (frames.empty()) break;
    for (const FrameView& frame : frames) history.add(*frame.header, frame.transactions());
  }
  CO_ASSIGN_OR_RETURN(const std::vector<TxId> images, co_await log->images().counted(1));
  co_return start.txid <= (images.empty() ? TxId{0} : images.front());
}

void require_refusal_of_a_careless_store(StoreStage& stage) {
  stage.note("stores that ignore the condition");
  stage.store().faults.ignores_condition = true;
  const auto log = stage.world().wait(StoredLog::open_to_write(
      stage.world().seams(), place_on(stage), new_stored_version(stage.random())));
  stage.require(!log, "a store that ignores the condition is accepted");
  stage.store().faults = {};
}

// A reader gives an error or the true log. Only the loss of the very last object leaves no trace.
void require_that_damage_misleads_nobody(StoreStage& stage, StoredHistory& history) {
  const StoreNames names = stage.store().names("");
  const std::string& name = names.at(stage.random().below(names.size()));
  StoreBytes& bytes = stage.store().objects.at(name);
  if (name == names.back() || stage.random().percent(50))
    bytes.at(stage.random().below(bytes.size())) ^= std::byte{4};
  else
    stage.store().objects.erase(name);
  const bool was_read = stage.world().wait(audit_stored_log(stage, history)).has_value();
  stage.note(was_read ? "damage beside the log" : "damage reported", name);
}

}  // namespace

void simulate_stored_log(StoreStage& stage) {
  if (stage.random().percent(10)) require_refusal_of_a_careless_store(stage);
  StoredHistory history(stage);
  std::list<LogProcess> processes;
  for (std::size_t i = 0; i < StoreStage::kMachines; ++i)
    processes.emplace_back(stage, history, stage.machine(i));
  const unsigned eagerness = stage.random().percent(50) ? 6 : 20;
  stage.run_with_faults([&] {
    for (LogProcess& process : processes) {
      if (stage.random().percent(eagerness)) process.stand();
      if (stage.random().percent(1)) process.restart();
    }
  });
  const TxId goal{history.end().value + 15};
  stage.run_until(
      [&] {
        processes.front().stand();
        return std::ranges::all_of(processes, [&](const LogProcess& p) { return p.at() >= goal; });
      },
      "the log makes no progress without faults");
  processes.clear();
  stage.run_for(3 * SimStoreFaults().delay_max);  // all late requests arrive
  const Result<bool> whole = stage.world().wait(audit_stored_log(stage, history));
  stage.require(whole.value_or(false),
                whole ? "the log is purged above all images" : whole.error().text());
  require_that_damage_misleads_nobody(stage, history);
  stage.run_for(0s);
}

}  // namespace varve
