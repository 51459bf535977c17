#include "ha/state/apply_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <span>

#include "base/bytes.h"
#include "base/digest.h"

namespace varve {
namespace {

std::uint64_t digest_of_name(std::string_view name) {
  return keyed_digest_of(as_bytes(name), 0);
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
}

void ApplyNotes::count_death() {
  if (const TxId txid = page_->applying; txid.value != 0) {
    page_->deaths = txid == page_->died_at ? page_->deaths + 1 : 1;
    page_->died_at = txid;
    page_->applying = TxId{0};
    (*log_)(LogLevel::kWarning,
            fmt::format("the last process ended while it applied transaction {}", txid.value));
  }
  // Another build may be mended.
  if (page_->build != options_.build) page_->deaths = 0;
  page_->build = options_.build;
}

void ApplyNotes::forget_deaths() {
  page_->died_at = TxId{0};
  page_->deaths = 0;
}

std::optional<std::string> ApplyNotes::pass(const LogPosition& position,
                                            const StateMachine& machine, bool is_comparable) {
  if (file_.get() == nullptr) return std::nullopt;
  const LogPosition noted = page_->state.position;
  if (awaits_noted_state_ && position.txid < noted.txid && position.epoch <= noted.epoch)
    return std::nullopt;
  parts_.clear();
  if (is_comparable) machine.add_checksums(parts_);
  std::string differing = awaits_noted_state_ && position == noted ? differing_parts() : "";
  if (!differing.empty()) {
    const bool is_same_build = page_->state.build == options_.build;
    if (!is_same_build && !options_.accepts_changed_replay) return differing;
    (*log_)(LogLevel::kError,
            fmt::format("the replay up to transaction {} gives another state than the last process "
                        "had, in {}: {}",
                        position.txid.value, differing,
                        is_same_build ? "apply() depends on more than the transactions"
                                      : "accept_changed_replay lets it pass; remove that option"));
  }
  awaits_noted_state_ = false;
  note(position);
  return std::nullopt;
}

std::string ApplyNotes::differing_parts() const {
  const auto noted = std::span(page_->state.parts).first(page_->state.part_count);
  std::string names;
  for (const PartChecksum& part : parts_) {
    const auto same =
        std::ranges::find(noted, digest_of_name(part.name), &ApplyNotesPage::Part::name);
    if (same != noted.end() && same->checksum != part.value)
      names += fmt::format("{}\"{}\"", names.empty() ? "" : ", ", part.name);
  }
  return names;
}

// The digest tells the next process when this one has ended in the middle.
void ApplyNotes::note(const LogPosition& position) {
  ApplyNotesPage::State& state = page_->state;
  if (parts_.empty() && state.part_count == 0) return;
  state.build = options_.build;
  state.position = position;
  state.part_count = std::min(parts_.size(), state.parts.size());
  for (std::size_t i = 0; i < state.part_count; ++i)
    state.parts[i] = {digest_of_name(parts_[i].name), parts_[i].value};
  state.digest = digest_of_noted(state);
}

}  // namespace varve
