#include "varve/state_check.h"

#include <fmt/format.h>
#include <kj/common.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "fsimage/section_plan.h"
#include "library/records/map_set.h"
#include "library/records/query_scope.h"
#include "library/records/residue_scope.h"
#include "library/state/apply/apply_failure.h"
#include "library/state/apply/apply_scope.h"
#include "library/state/apply/timer_set.h"
#include "library/state/apply/validation.h"
#include "library/state/image/record_tap.h"
#include "library/state/program/member_check.h"
#include "library/state/program/program_state.h"
#include "varve/detail/call_hooks.h"

namespace varve {
namespace {

// Small, so that a test's state has several chunks.
constexpr std::size_t kCheckedChunkBytes = 256;
constexpr std::size_t kShownBytesMax = 100;
// Also the time of each query, because the answers of a view are compared later.
constexpr std::uint64_t kCheckBeginsAtUs = 1'700'000'000'000'000;

// A copy on the heap has the alignment that Varve guarantees for transactions and records.
using AlignedCopy = std::vector<std::byte>;

AlignedCopy aligned_copy(Bytes bytes) {
  return {bytes.begin(), bytes.end()};
}

// An image in memory.
class SavedState final : public ImageSource {
 public:
  static Result<SavedState> of(const StateMachine& machine,
                               const std::shared_ptr<const StateView>& view, TxId txid) {
    SectionPlan plan;
    machine.save(view, plan);
    TRY(plan.check());
    SavedState saved;
    saved.txid_ = txid;
    for (const SectionInfo& info : plan.sections()) saved.sections_.push_back({.info = info});
    for (const SectionPlan::Part& part : plan.parts())
      for (bool has_more = true; has_more;) has_more = saved.add_chunk(part);
    return saved;
  }

  TxId txid() const override { return txid_; }
  const std::vector<Section>& sections() const override { return sections_; }
  void consume(std::uint32_t section_id, ChunkConsumer consumer) override {
    consumers_[section_id] = std::move(consumer);
  }

  // A real load delivers the chunks in any order. This one delivers them in reverse, to expose a
  // machine that depends on their order.
  Result<void> load_into(StateMachine& machine) {
    consumers_.clear();
    TRY(machine.load(*this));
    for (auto chunk = chunks_.rbegin(); chunk != chunks_.rend(); ++chunk) {
      const SectionInfo& info = sections_[chunk->section].info;
      if (consumers_.contains(info.id))
        TRY(consumers_.at(info.id)(chunk->number, *chunk));
      else if (info.required)
        return fail(ErrorCode::kRefused, fmt::format("load() leaves out section {}", info.name));
    }
    return finish_load_of(machine);
  }

  // The records are sorted because their order does not count when replicas compare states, either.
  std::vector<std::string> sorted_records() const {
    std::vector<std::string> all;
    for (const Chunk& chunk : chunks_)
      for (const AlignedCopy& record : chunk.records)
        all.push_back(fmt::format("{}: {}", sections_[chunk.section].info.name, as_text(record)));
    std::ranges::sort(all);
    return all;
  }

 private:
  struct Chunk final : RecordView {
    std::size_t count() const override { return records.size(); }
    Bytes record(std::size_t index) const override { return records.at(index); }

    std::size_t section = 0;
    std::uint32_t number = 0;
    std::vector<AlignedCopy> records;
  };

  bool add_chunk(const SectionPlan::Part& part) {
    Chunk chunk;
    const bool has_more = RecordTap::read(part.produce, kCheckedChunkBytes, [&](Bytes record) {
      chunk.records.push_back(aligned_copy(record));
    });
    if (chunk.records.empty()) return has_more;
    chunk.section = part.section;
    chunk.number = sections_[part.section].chunks++;
    sections_[part.section].records += chunk.records.size();
    chunks_.push_back(std::move(chunk));
    return has_more;
  }

  TxId txid_;
  std::vector<Section> sections_;
  std::vector<Chunk> chunks_;
  std::map<std::uint32_t, ChunkConsumer> consumers_;
};

Result<void> expect_same(const std::vector<std::string>& expected,
                         const std::vector<std::string>& found, const std::string& problem) {
  const auto [one, other] = std::ranges::mismatch(expected, found);
  if (one == expected.end() && other == found.end()) return ok();
  const auto shown = [](auto at, auto end) {
    return at == end ? "no more" : fmt::format("{:?}", at->substr(0, kShownBytesMax));
  };
  return fail(ErrorCode::kRefused,
              fmt::format("{}: expected {}, found {}", problem, shown(one, expected.end()),
                          shown(other, found.end())));
}

std::string reply_line(const Reply& reply) {
  return fmt::format("code {} {}", reply.code, reply.data);
}

// Applies each transaction to four machines, and compares their replies and states: the reference
// (first_), a second one with the same history (replaying_), a new one that has loaded the
// reference's image, and one that has loaded that image after a reset (reused_).
class MachineCheck {
 public:
  MachineCheck(const MachineMaker& make, const std::vector<std::string>& questions)
      : make_(make), questions_(questions) {}

  TxId txid() const { return txid_; }

  Result<void> run(const std::vector<CheckedTransaction>& transactions) {
    first_ = started();
    if (auto* const maps = dynamic_cast<RecordMaps*>(first_.get()))
      TRY(detail::MapSet::of(*maps).check_constructor());
    replaying_ = started();
    reused_ = started();
    TRY(check_program(*first_));
    TRY(check_members(*first_));
    ASSIGN_OR_RETURN(empty_, facts_of(*first_));
    const auto gatekeeper = started();
    ProgramState program(*gatekeeper);
    program.reset();
    const ResidueScope residue(first_->keeps_unknown_fields() ? Residue::kKept : Residue::kCleared);
    for (const CheckedTransaction& transaction : transactions) {
      const AlignedCopy bytes = aligned_copy(as_bytes(transaction.bytes));
      if (why_invalid(*first_, bytes) || (program.gate() && program.gate()->refusal_of(bytes)) ||
          !may_submit(transaction.submitter, bytes))
        continue;
      TRY(step([&](StateMachine& machine) {
        const ApplyScope applying(machine, txid_);
        detail::MachineHooks::of(machine).submitter = transaction.submitter;
        KJ_DEFER(detail::MachineHooks::of(machine).submitter = {});
        return machine.apply(txid_, bytes);
      }));
    }
    if (txid_.value == 0)
      return fail(ErrorCode::kRefused,
                  "no transaction has passed validate() and the SubmitterRule");
    if (!has_changed_)
      return fail(ErrorCode::kRefused,
                  "no transaction has changed the state, so the check has tested nothing; if "
                  "apply() asks for submitter_of(), give a name: {\"ann\", transaction}");
    TRY(expire_all());
    const auto loaded = started();
    return load_first_into(*loaded, "load() does not restore what save() gave");
  }

 private:
  using Facts = std::vector<std::string>;
  using Change = std::function<Reply(StateMachine&)>;

  std::unique_ptr<StateMachine> started() const {
    std::unique_ptr<StateMachine> machine = make_();
    ProgramState program(*machine);
    program.reset();
    program.facts().raise_level(newest_level());
    program.take(ProgramVersion{program.versions().newest, 0});
    reset_state_of(*machine);
    return machine;
  }

  bool may_submit(const std::string& submitter, Bytes transaction) const {
    const detail::SubmitterHook* const rule = detail::MachineHooks::of(*first_).submitters;
    if (rule == nullptr || submitter.empty()) return true;
    const QueryScope scope(*first_);
    return rule->check(submitter, transaction).has_value();
  }

  // The second round takes the timers that expiries have set. A periodic one would never end.
  Result<void> expire_all() {
    for (int round = 0; round < 2; ++round) {
      std::vector<Expiry> expiries;
      for (const detail::TimerSet* set : detail::TimerSet::all_of(*first_))
        for (const schema::Timer::Reader timer : set->records())
          expiries.push_back(
              {set->name(), {{detail::whole_text(timer.getKey()), TxId{timer.getSetBy()}}}});
      for (const Expiry& expiry : expiries) {
        const Result<void> done = step([&](StateMachine& machine) {
          const ApplyScope applying(machine, txid_);
          detail::TimerSet::find(machine, expiry.set)->expire(expiry.timers.front(), false);
          return Reply();
        });
        if (!done)
          return fail(done.error().within(
              fmt::format("the expiry of {} {:?}", expiry.set, expiry.timers[0].key)));
      }
    }
    return ok();
  }

  // Transactions are a second apart.
  Reply apply_to(StateMachine& machine, const Change& change) const {
    detail::MachineHooks& hooks = detail::MachineHooks::of(machine);
    hooks.txid = txid_;
    hooks.wall_us = kCheckBeginsAtUs + (txid_.value * 1'000'000);
    return change(machine);
  }

  Result<void> step(const Change& transaction) {
    const auto loaded = started();
    TRY(load_first_into(*loaded, "load() does not restore what save() gave"));
    reset_state_of(*reused_);
    ASSIGN_OR_RETURN(const Facts left, facts_of(*reused_));
    TRY(expect_same(empty_, left, "reset() leaves something behind"));
    TRY(load_first_into(*reused_, "load() does not restore what save() gave, after a reset()"));

    const auto image_view = first_->freeze_for_image();
    const auto view = first_->freeze();
    ASSIGN_OR_RETURN(const Facts frozen, facts_of(*first_, image_view, *view));
    txid_ = txid_.next();
    const Reply reply = apply_to(*first_, transaction);
    ASSIGN_OR_RETURN(const Facts later, facts_of(*first_, image_view, *view));
    TRY(expect_same(frozen, later, "a frozen view changes with the state"));
    if (!has_changed_) {
      ASSIGN_OR_RETURN(const Facts now,
                       facts_of(*first_, first_->freeze_for_image(), *first_->freeze()));
      has_changed_ = now != frozen;
    }

    TRY(follow(*replaying_, transaction, reply, "apply() is not deterministic"));
    TRY(follow(*loaded, transaction, reply,
               "apply() depends on something that save() and load() do not keep"));
    return follow(*reused_, transaction, reply,
                  "apply() depends on something that reset() leaves behind");
  }

  Result<void> load_first_into(StateMachine& machine, const std::string& problem) {
    ASSIGN_OR_RETURN(SavedState saved, SavedState::of(*first_, first_->freeze_for_image(), txid_));
    const Result<void> loaded = saved.load_into(machine);
    if (!loaded) return fail(ErrorCode::kRefused, loaded.error().within(problem).text());
    return compare(machine, problem);
  }

  Result<void> follow(StateMachine& machine, const Change& transaction, const Reply& reply,
                      const std::string& problem) {
    TRY(expect_same({reply_line(reply)}, {reply_line(apply_to(machine, transaction))}, problem));
    return compare(machine, problem);
  }

  Result<void> compare(StateMachine& machine, const std::string& problem) {
    ASSIGN_OR_RETURN(const Facts expected, facts_of(*first_));
    ASSIGN_OR_RETURN(const Facts found, facts_of(machine));
    return expect_same(expected, found, problem);
  }

  // Returns all that can be observed of the state: records, answers to the questions, and
  // checksums.
  Result<Facts> facts_of(StateMachine& machine) const {
    ASSIGN_OR_RETURN(Facts facts, facts_of(machine, machine.freeze_for_image(), *machine.freeze()));
    std::vector<PartChecksum> parts;
    machine.add_checksums(parts);
    for (const PartChecksum& part : parts)
      facts.push_back(fmt::format("the checksum of {}: {}", part.name, part.value));
    return facts;
  }
  Result<Facts> facts_of(const StateMachine& machine,
                         const std::shared_ptr<const StateView>& image_view,
                         const StateView& view) const {
    ASSIGN_OR_RETURN(const SavedState saved, SavedState::of(machine, image_view, txid_));
    Facts facts = saved.sorted_records();
    const std::string nobody;
    QueryScope scope(machine, view, {machine.version()}, nobody, kCheckBeginsAtUs);
    for (std::size_t i = 0; i < questions_.size(); ++i)
      facts.push_back(fmt::format("answer {}: {}", i + 1, answer_of(machine, view, questions_[i])));
    if (scope.mistake()) return fail(ErrorCode::kRefused, "a query is wrong: " + *scope.mistake());
    return facts;
  }
  static std::string answer_of(const StateMachine& machine, const StateView& view,
                               const std::string& question) {
    try {
      const Result<Reply> reply = machine.query(view, aligned_copy(as_bytes(question)));
      return reply ? reply_line(*reply) : "refused";
    } catch (const std::exception&) {
      return "refused";
    }
  }

  const MachineMaker& make_;
  const std::vector<std::string>& questions_;
  std::unique_ptr<StateMachine> first_;
  std::unique_ptr<StateMachine> replaying_;
  std::unique_ptr<StateMachine> reused_;
  Facts empty_;
  bool has_changed_ = false;  // by some transaction so far
  TxId txid_;
};

}  // namespace

Result<void> detail::check_machine(const MachineMaker& make,
                                   const std::vector<CheckedTransaction>& transactions,
                                   const std::vector<std::string>& questions) {
  MachineCheck check(make, questions);
  Result<void> checked;
  try {
    checked = check.run(transactions);
  } catch (...) {
    checked = fail(ErrorCode::kRefused, "it throws: " + failure_of_apply(check.txid()).thrown);
  }
  if (checked) return ok();
  return fail(checked.error().within(fmt::format("at transaction {}", check.txid().value)));
}

}  // namespace varve
