#include "journal/shared/shared_epochs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/open_names.h"
#include "base/result.h"
#include "base/slot_pair.h"

namespace varve {

namespace {
constexpr std::size_t kNameDigits = 19;
}

std::string epoch_name(Epoch epoch) {
  return fmt::format("{:019}", epoch.value);
}

std::optional<Epoch> parse_epoch_name(std::string_view name) {
  if (name.size() != kNameDigits) return std::nullopt;
  Epoch epoch;
  for (const char c : name) {
    if (c < '0' || c > '9') return std::nullopt;
    epoch.value = epoch.value * 10 + static_cast<std::uint64_t>(c - '0');
  }
  if (epoch.value == 0) return std::nullopt;
  return epoch;
}

Task<Result<std::vector<Epoch>>> SharedEpochs::list() {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await directory_->list());
  std::vector<Epoch> epochs;
  for (const std::string& name : names)
    if (const auto epoch = parse_epoch_name(name)) epochs.push_back(*epoch);
  std::sort(epochs.begin(), epochs.end());
  co_return epochs;
}

Task<Result<void>> SharedEpochs::find(Epoch epoch) {
  auto file = co_await directory_->open(epoch_name(epoch), OpenMode{});
  if (!file) co_return fail(file.error());
  co_return ok();
}

Task<Result<std::optional<Epoch>>> SharedEpochs::newer_than(Epoch epoch) {
  // An NFS client keeps its listing while the directory's time is the same, and two creations can
  // fall into one tick of the server's clock. A question for one name reaches the server. It comes
  // first: if that name is removed already, the directory has changed again.
  const Epoch next{epoch.value + 1};
  const Result<void> next_taken = co_await find(next);
  CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await list());
  std::optional<Epoch> newer;
  if (next_taken) newer = next;
  if (!epochs.empty() && epochs.back() > epoch) newer = epochs.back();
  if (newer) co_return newer;
  if (next_taken.error().code() != ErrorCode::kNotFound) co_return fail(next_taken.error());
  if (epochs.empty() || epochs.back() != epoch)
    co_return fail(path_lost(directory_->path() + "/" + epoch_name(epoch)));
  co_return newer;
}

Task<Result<kj::Own<SharedEpochFile>>> SharedEpochs::claim(Epoch epoch) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory_->create(epoch_name(epoch)));
  CO_TRY(co_await directory_->sync());
  co_return kj::heap<SharedEpochFile>(kj::mv(file));
}

Task<Result<std::optional<SharedEpochRecord>>> SharedEpochs::read(Epoch epoch) {
  auto file = co_await directory_->open(epoch_name(epoch), OpenMode{});
  if (!file && file.error().code() == ErrorCode::kNotFound)
    co_return std::optional<SharedEpochRecord>();
  if (!file) co_return fail(file.error());
  std::optional<DecodedEpochSlot> best;
  std::optional<Error> unreadable;
  SlotPair slots(kj::mv(*file), kEpochSlotDistance);
  for (unsigned i = 0; i < 2; ++i) {
    auto bytes = co_await slots.read(i, kEpochSlotBytes);
    if (!bytes) {
      unreadable = bytes.error();
      continue;
    }
    auto slot = decode_epoch_slot(as_bytes(*bytes));
    if (!slot && slot.error().code() == ErrorCode::kNewerLayout)
      co_return fail(slot.error().within(fmt::format("reading {}", slots.path())));
    if (!slot || slot->record.epoch != epoch) continue;
    if (!best || slot->sequence > best->sequence) best = *slot;
  }
  // kNotFound: a file server has removed the file while it was open.
  if (!best && unreadable && unreadable->code() != ErrorCode::kNotFound)
    co_return fail(*unreadable);
  std::optional<SharedEpochRecord> record;
  if (best) record = best->record;
  co_return record;
}

Task<Result<std::vector<SharedEpochRecord>>> SharedEpochs::read_all() {
  CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await list());
  std::vector<SharedEpochRecord> records;
  for (const Epoch epoch : epochs) {
    CO_ASSIGN_OR_RETURN(const auto record, co_await read(epoch));
    if (record) records.push_back(*record);
  }
  co_return records;
}

Task<Result<void>> SharedEpochs::remove(Epoch epoch) {
  CO_TRY(co_await directory_->remove(epoch_name(epoch)));
  co_return co_await directory_->sync();
}

}  // namespace varve
