#include "library/state/program/apply_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <span>

#include "base/bytes.h"
#include "base/digest.h"

namespace varve {
namespace {

constexpr std::size_t kReplyBasesMax = 8;

std::uint64_t digest_of_name(std::string_view name, const ProgramState& program) {
  return keyed_digest_of(as_bytes(name), program.form_of_checksum(name));
}

// Precondition: `part_count` is within the array.
std::uint64_t digest_of_noted(const ApplyNotesPage::State& state) {
  const std::size_t end =
      offsetof(ApplyNotesPage::State, parts) + state.part_count * sizeof(ApplyNotesPage::Part);
  return keyed_digest_of(bytes_of(state).first(end).subspan(sizeof(state.digest)), 0);
}

}  // namespace

void ApplyNotes::open(Seams seams, const ApplyNotesOptions& options, Uuid namespace_id,
                      std::uint64_t lineage) {
  if (log_ != nullptr || options.path.empty()) return;
  log_ = &seams.log;
  options_ = options;
  Result<kj::Own<MappedFile>> file = seams.disk.map(options.path, sizeof(ApplyNotesPage));
  if (!file)
    seams.log(LogLevel::kInfo,
              file.error().within("a crash in apply() or a changed rule will not be found").text());
  if (!file || file->get() == nullptr) return;
  file_ = kj::mv(*file);
  page_ = reinterpret_cast<ApplyNotesPage*>(file_->bytes().data());
  if (page_->magic != unmapped_.magic || page_->namespace_id != namespace_id ||
      page_->lineage != lineage)
    *page_ = {.namespace_id = namespace_id, .lineage = lineage};
  count_death();
  const ApplyNotesPage::State& state = page_->state;
  awaits_noted_state_ = state.part_count > 0 && state.part_count <= state.parts.size() &&
                        state.digest == digest_of_noted(state);
  if (!awaits_noted_state_) page_->state.part_count = 0;
}

void ApplyNotes::count_death() {
  const std::uint32_t limit = std::exchange(page_->memory_limit_mib, options_.memory_limit_mib);
  const std::uint32_t kills = std::exchange(page_->memory_kills, options_.memory_kills);
  if (limit != 0 && kills < options_.memory_kills && page_->applying.value != 0) {
    (*log_)(LogLevel::kWarning,
            fmt::format("the last process was probably out of memory: it had {} MiB, and the "
                        "kernel has killed a process for that reason; nothing is lost",
                        limit));
    page_->applying = TxId{0};
  }
  if (const TxId txid = page_->applying; txid.value != 0) {
    page_->deaths = txid == page_->died_at ? page_->deaths + 1 : 1;
    page_->died_at = txid;
    page_->applying = TxId{0};
    (*log_)(LogLevel::kWarning,
            fmt::format("the last process ended while it applied transaction {}", txid.value));
  }
  // A new build or more memory may cure the crash, so the transaction is tried again.
  if (page_->build != options_.build || (limit != 0 && limit < options_.memory_limit_mib))
    page_->deaths = 0;
  page_->build = options_.build;
}

void ApplyNotes::forget_deaths() {
  page_->died_at = TxId{0};
  page_->deaths = 0;
}

void ApplyNotes::begin_at(TxId txid) {
  bases_.clear();
  count_from(txid);
}

void ApplyNotes::count_from(TxId txid) {
  const std::uint64_t name = keyed_digest_of(as_bytes(std::string_view("replies")), txid.value);
  if (!bases_.empty() && bases_.back().name == name) return;
  if (bases_.size() == kReplyBasesMax) bases_.erase(bases_.begin() + 1);
  bases_.push_back({name, replies_});
}

std::uint64_t ApplyNotes::digest_of_reply(TxId txid, const Reply& reply) {
  const std::array<std::uint64_t, 2> head{txid.value, reply.code};
  const std::uint64_t digest = keyed_digest_of(bytes_of(head), 0);
  return reply.data.empty() ? digest : keyed_digest_of(as_bytes(reply.data), digest);
}

std::optional<std::string> ApplyNotes::pass(const LogPosition& position,
                                            const ProgramState& program, bool is_comparable) {
  if (file_.get() == nullptr) return std::nullopt;
  const LogPosition last = page_->state.position;
  if (awaits_noted_state_ && position.txid < last.txid && position.epoch <= last.epoch)
    return std::nullopt;
  parts_.clear();
  if (is_comparable) program.add_checksums(parts_);
  const bool is_there = awaits_noted_state_ && position == last && is_comparable;
  std::string differing = is_there ? differing_parts(program) : "";
  if (is_there && differing.empty() && has_other_replies()) differing = "its replies";
  if (!differing.empty()) {
    const bool is_same_build = page_->state.build == options_.build;
    if (!is_same_build && !options_.accepts_changed_replay) return differing;
    // The last process may be the one that had a corrupt memory. The log's checksums decide.
    (*log_)(is_same_build ? LogLevel::kError : LogLevel::kWarning,
            fmt::format("the replay up to transaction {} differs from what the last process had, "
                        "in {}: {}",
                        position.txid.value, differing,
                        is_same_build ? "apply() depends on more than the transactions"
                                      : "accept_changed_replay lets it pass; remove that option"));
  }
  awaits_noted_state_ = false;
  note(position, program, is_comparable);
  return std::nullopt;
}

std::string ApplyNotes::differing_parts(const ProgramState& program) const {
  std::string names;
  for (const PartChecksum& part : parts_)
    if (noted(digest_of_name(part.name, program)).value_or(part.value) != part.value)
      names += fmt::format("{}\"{}\"", names.empty() ? "" : ", ", part.name);
  return names;
}

bool ApplyNotes::has_other_replies() const {
  return std::ranges::any_of(bases_, [this](const Base& base) {
    const std::optional<std::uint64_t> replies = noted(base.name);
    return replies && *replies != replies_ - base.replies;
  });
}

std::optional<std::uint64_t> ApplyNotes::noted(std::uint64_t name) const {
  const auto parts = std::span(page_->state.parts).first(page_->state.part_count);
  const auto part = std::ranges::find(parts, name, &ApplyNotesPage::Part::name);
  return part == parts.end() ? std::nullopt : std::optional(part->checksum);
}

// The digest is written last, so the next process can detect a crash in the middle of this update.
void ApplyNotes::note(const LogPosition& position, const ProgramState& program,
                      bool is_comparable) {
  ApplyNotesPage::State& state = page_->state;
  state.build = options_.build;
  state.position = position;
  state.part_count = std::min(parts_.size(), state.parts.size());
  for (std::size_t i = 0; i < state.part_count; ++i)
    state.parts[i] = {digest_of_name(parts_[i].name, program), parts_[i].value};
  if (parts_.empty() && is_comparable)
    for (const Base& base : bases_)
      state.parts[state.part_count++] = {base.name, replies_ - base.replies};
  state.digest = digest_of_noted(state);
}

}  // namespace varve
