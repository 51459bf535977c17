#include "tests/simulation/simulate/program.h"

#include <fmt/format.h>

#include <new>
#include <stdexcept>

#include "base/bytes.h"
#include "tests/library/books.h"
#include "tests/simulation/simulate/stage.h"
#include "tests/simulation/simulate/workers.h"

namespace varve::sim {

std::string bytes_in_log(const std::string& text) {
  if (static_cast<Fitness>(text.front()) != Fitness::kNew) return text;
  return books::bonus(std::stoll(text.substr(1)));
}

std::string text_in_history(Bytes transaction) {
  if (transaction.empty() || transaction.front() != std::byte{0})
    return std::string(as_text(transaction));
  MessageView message(transaction);
  return fmt::format("{}{}#", static_cast<char>(Fitness::kNew),
                     message.root<books2::Operation>().getBonus().getAmount());
}

std::string risky_text(Verdicts::Id id) {
  return fmt::format("risk{}", id);
}

std::optional<Verdicts::Id> risky_id_in(std::string_view text) {
  if (!text.starts_with("risk")) return std::nullopt;
  return std::stoul(std::string(text.substr(4)));
}

std::string build_name(Build build, unsigned revision) {
  return fmt::format("{}.{}", std::to_underlying(build), revision);
}

Build Programs::build_of(const std::string& host) const {
  const auto found = unusual.find(host);
  return found == unusual.end() ? usual : found->second;
}

unsigned Programs::revision_of(const std::string& host) const {
  const auto found = other_revisions.find(host);
  return found == other_revisions.end() ? revision : found->second;
}

std::string Programs::build_name_of(const std::string& host) const {
  return build_name(build_of(host), revision_of(host));
}

Program::Program(Stage& stage, Host& host)
    : Tally(stage.history, host.name()),
      stage_(stage),
      host_(host),
      build_(stage.programs.build_of(host.name())),
      build_name_(stage.programs.build_name_of(host.name())),
      roster_(stage.plan.is_on("workers") ? std::make_unique<Roster>(stage, *this) : nullptr) {}

Program::~Program() = default;

SchemaInfo Program::schema() const {
  static const SchemaInfo first = schema_of<books1::Operation>();
  static const SchemaInfo second = schema_of<books2::Operation>();
  return build_ == Build::kFirst ? first : second;
}

Reply Program::apply(TxId txid, Bytes transaction) {
  const std::string text = text_in_history(transaction);
  if (txid <= stage_.site->brought_image && stage_.is_calm_since(host_.started_at()))
    stage_.judge.broken(
        fmt::format("{} replays txid {} after a restore or a move that had the image of txid {}",
                    host_.name(), txid.value, stage_.site->brought_image.value));
  if (text.starts_with("poison")) {
    meet_poison(txid, text);
    return {};
  }
  if (const std::optional<Verdicts::Id> id = risky_id_in(text)) {
    meet_risk(txid, *id);
    return {};
  }
  if (build_ == Build::kFirst && static_cast<Fitness>(text.front()) == Fitness::kNew)
    stage_.judge.broken(
        fmt::format("{} applies txid {}, whose operation it lacks", host_.name(), txid.value));
  if (stage_.programs.apply_time.count() > 0)
    host_.machine().compute_for(stage_.programs.apply_time);
  Reply reply = Tally::apply(txid, as_bytes(text));
  if (roster_) roster_->after_transaction(mark());
  const std::pair rules(version(), steps());
  if (version() > versions().newest ||
      stage_.programs.rules.emplace(mark().hash, rules).first->second != rules)
    stage_.judge.broken(fmt::format("{} applies txid {} by other rules: version {} after {} steps",
                                    host_.name(), txid.value, version(), steps()));
  if (static_cast<Fitness>(text.front()) == Fitness::kNew) stage_.count("new operations applied");
  if (version() > 1) stage_.count("applied by version 2");
  return reply;
}

void Program::meet_risk(TxId txid, Verdicts::Id id) {
  const Programs& programs = stage_.programs;
  stage_.history.verdicts.met(id, txid);
  const auto say = [&](std::string_view what) {
    if (stage_.traces())
      stage_.say(
          fmt::format("{} {} risky transaction {}, txid {}", host_.name(), what, id, txid.value));
  };
  if (const auto lack = programs.short_of_memory.find(host_.name());
      lack != programs.short_of_memory.end()) {
    say("lacks the memory for");
    prepare_to_throw(lack->second);
    throw std::bad_alloc();
  }
  for (const Bug& bug : programs.bugs) {
    if (bug.build != build_name_ || !bug.transactions.contains(id)) continue;
    if (!bug.only_at.empty() && bug.only_at != host_.name()) continue;
    say("throws at");
    prepare_to_throw(bug.is_undone);
    // Varve must judge an exception by its type, and not by these words.
    throw std::domain_error("fork: Cannot allocate memory");
  }
  say("applies");
  add_effect(id);
}

void Program::prepare_to_throw(bool undoes) {
  detail::MachineHooks::of(*this).has_undone = undoes;
  if (!undoes) leave_half_done();
  if (stage_.programs.doomed_leaders == 0 || !host_.is_awake() || !host_.leads()) return;
  --stage_.programs.doomed_leaders;
  stage_.count("leaders that died before a skip");
  stage_.keep_down(host_);
  if (stage_.random().percent(50)) return die();
  stage_.say(host_.name() + " loses its power in apply()");
  stage_.keep_down(host_.disk_owner());
  host_.machine().power_off();
  host_.disk_owner().machine().power_off();
}

// No callback may destroy its own process. So the process stands still until the next tick.
void Program::die() {
  stage_.say(host_.name() + " dies in apply()");
  host_.machine().suspend();
  stage_.programs.dead.insert(host_.name());
}

void Program::meet_poison(TxId txid, const std::string& text) {
  Programs& programs = stage_.programs;
  if (!programs.poisons.contains(text)) return;
  if (text == *programs.poisons.rbegin()) programs.poisoned_at = txid;
  host_.pages().end_process();
  die();
  leave_half_done();
  throw std::domain_error(text);
}

void Program::add_checksums(std::vector<PartChecksum>& parts) const {
  parts.push_back({"tally", mark().hash + steps() + effects()});
}

namespace {

struct TallyAndTimers final : StateView {
  std::shared_ptr<const StateView> tally;
  std::shared_ptr<const StateView> timers;
};

struct AfterTheTally final : ImageSink {
  explicit AfterTheTally(ImageSink& its_image) : image(its_image) {}
  void add_section(SectionInfo info, std::vector<RecordProducer> parts) override {
    ++info.id;
    info.record_type = 0;  // the program's schema lacks it
    image.add_section(std::move(info), std::move(parts));
  }
  ImageSink& image;
};

}  // namespace

std::shared_ptr<const StateView> Program::freeze_for_image() {
  auto both = std::make_shared<TallyAndTimers>();
  both->tally = freeze();
  if (roster_) both->timers = roster_->freeze();
  return both;
}

void Program::save(std::shared_ptr<const StateView> view, ImageSink& sink) const {
  const auto& both = dynamic_cast<const TallyAndTimers&>(*view);
  Tally::save(both.tally, sink);
  if (AfterTheTally rest(sink); roster_) roster_->save(both.timers, rest);
}

Result<void> Program::load(ImageSource& source) {
  TRY(Tally::load(source));
  return roster_ ? roster_->load(source) : ok();
}

Result<void> Program::finish_load() {
  if (roster_) TRY(roster_->finish_load());
  return Tally::finish_load();
}

void Program::reset() {
  Tally::reset();
  if (roster_) roster_->reset();
}

}  // namespace varve::sim
