#include "tests/simulation/simulate/program.h"

#include <fmt/format.h>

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

Build Programs::build_of(const std::string& host) const {
  const auto found = unusual.find(host);
  return found == unusual.end() ? usual : found->second;
}

Program::Program(Stage& stage, Host& host)
    : Tally(stage.history, host.name()),
      stage_(stage),
      host_(host),
      build_(stage.programs.build_of(host.name())),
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
  if (text.starts_with("bug")) {
    meet_bug(std::stoul(text.substr(3)));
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

void Program::meet_bug(std::size_t number) {
  Bug& bug = stage_.programs.bugs.at(number);
  if (bug.is_mended || (!bug.only_at.empty() && bug.only_at != host_.name()))
    return add_bug(number);
  stage_.programs.poisoned.insert(host_.name());
  if (bug.kills == host_.name()) stage_.programs.dead.insert(std::exchange(bug.kills, ""));
  detail::MachineHooks::of(*this).has_undone = true;
  throw std::domain_error("a bug");
}

void Program::meet_poison(TxId txid, const std::string& text) {
  Programs& programs = stage_.programs;
  const auto poison = programs.poisons.find(text);
  if (poison == programs.poisons.end()) return;
  if (std::next(poison) == programs.poisons.end()) programs.poisoned_at = txid;
  programs.poisoned.insert(host_.name());
  if (poison->second) {
    host_.pages().end_process();
    programs.dead.insert(host_.name());
  }
  leave_half_done();
  throw std::domain_error(text);
}

void Program::add_checksums(std::vector<PartChecksum>& parts) const {
  parts.push_back({"tally", mark().hash + steps() + bugs()});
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
