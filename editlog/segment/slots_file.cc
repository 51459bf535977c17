#include "editlog/segment/slots_file.h"

#include <fmt/format.h>

#include <utility>

#include "base/bytes.h"
#include "base/drop_guard.h"
#include "base/os_error.h"
#include "base/result.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

Task<Result<DecodedSlot>> read_slot(SlotPair& slots, unsigned slot) {
  CO_ASSIGN_OR_RETURN(const std::string bytes, co_await slots.read(slot, kSlotBytes));
  co_return decode_slot(as_bytes(bytes));
}

// Decides which slot counts, and says what is wrong with the other one.
Result<SlotsFile::Found> choose(const Result<DecodedSlot>& first, const Result<DecodedSlot>& second,
                                const std::string& path) {
  // Slots of a newer Varve must neither be judged nor overwritten.
  for (const auto* slot : {&first, &second})
    if (!*slot && slot->error().code() == ErrorCode::kNewerLayout)
      return fail(slot->error().within(fmt::format("reading {}", path)));
  // On a file server an open file may vanish. That says nothing about its bytes.
  for (const auto* slot : {&first, &second})
    if (!*slot && (slot->error().code() == ErrorCode::kNotFound || is_stale_handle(slot->error())))
      return fail(slot->error());
  // A slot that cannot be read now may be readable later.
  for (const auto* slot : {&first, &second})
    if (!first && !second && slot->error().code() == ErrorCode::kIo) return fail(slot->error());
  if (!first && !second)
    return fail(ErrorCode::kDamaged,
                fmt::format("reading {}: neither copy of the superblock is valid (first: {}; "
                            "second: {}): this copy of the journal has lost its vote",
                            path, first.error().text(), second.error().text()));
  SlotsFile::Found found;
  found.better = !first || (second && second->sequence > first->sequence) ? 1 : 0;
  const DecodedSlot& better = found.better == 0 ? *first : *second;
  found.state = better.state;
  found.sequence = better.sequence;
  const Result<DecodedSlot>& other = found.better == 0 ? second : first;
  if (!other)
    found.damage = fmt::format(
        "{}: copy {} of the superblock at offset {} is not valid ({}); the other one is used", path,
        1 - found.better, (1 - found.better) * kSlotBytes, other.error().text());
  found.out_of_step = !other || encode_slot(other->state, other->sequence) !=
                                    encode_slot(better.state, better.sequence);
  return found;
}

}  // namespace

SlotsFile::SlotsFile(SlotPair slots, Found found)
    : slots_(kj::mv(slots)),
      state_(std::move(found.state)),
      sequence_(found.sequence),
      better_(found.better),
      out_of_step_(found.out_of_step),
      wrong_size_(found.wrong_size),
      damage_(std::move(found.damage)) {}

Task<Result<kj::Own<SlotsFile>>> SlotsFile::create(Directory& directory, SlotState state) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.create(std::string(kSlotsFile)));
  SlotPair slots(kj::mv(file), kSlotBytes);
  CO_TRY(co_await slots.write(encode_slot(state, 1), 0));
  Found found{.state = std::move(state), .sequence = 1};
  co_return kj::heap<SlotsFile>(kj::mv(slots), std::move(found));
}

Task<Result<kj::Own<SlotsFile>>> SlotsFile::open(Directory& directory) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file,
                      co_await directory.open(std::string(kSlotsFile), OpenMode{.write = true}));
  CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await file->size());
  SlotPair slots(kj::mv(file), kSlotBytes);
  const Result<DecodedSlot> first = co_await read_slot(slots, 0);
  const Result<DecodedSlot> second = co_await read_slot(slots, 1);
  CO_ASSIGN_OR_RETURN(Found found, choose(first, second, slots.path()));
  if (size != kSlotsFileBytes) {
    found.wrong_size = true;
    found.out_of_step = true;
    if (!found.damage)
      found.damage =
          fmt::format("{}: expected {} bytes, found {}; both copies of the superblock are good",
                      slots.path(), kSlotsFileBytes, size);
  }
  co_return kj::heap<SlotsFile>(kj::mv(slots), std::move(found));
}

Task<Result<void>> SlotsFile::write_again() {
  const Turns::Turn turn = turns_.take_now();
  DropGuard change([this] { failed_ = true; });
  // The better slot first. If its bytes are durable, writing the same ones again does not harm
  // them. If they are not, the other slot stays whole until they are.
  auto written = co_await write(state_, sequence_, better_);
  change.finish();
  co_return written;
}

Task<Result<void>> SlotsFile::store(SlotState state) {
  DropGuard change([this] { failed_ = true; });
  const Turns::Turn turn = co_await turns_.take();
  // The worse slot first: the better one stays whole until then.
  auto written = co_await write(std::move(state), sequence_ + 1, 1 - better_);
  change.finish();
  co_return written;
}

Task<Result<void>> SlotsFile::write(SlotState state, std::uint64_t sequence, unsigned first) {
  if (failed_)
    co_return fail(ErrorCode::kIo, fmt::format("storing into {}: an earlier store failed, so its "
                                               "superblock is in doubt: reopen the log",
                                               slots_.path()));
  failed_ = true;  // until both are written
  if (wrong_size_) {
    CO_TRY(co_await slots_.file().truncate(kSlotsFileBytes));
    CO_TRY(co_await slots_.file().sync());
  }
  CO_TRY(co_await slots_.write(encode_slot(state, sequence), first));
  failed_ = wrong_size_ = out_of_step_ = false;
  damage_.reset();
  state_ = std::move(state);
  sequence_ = sequence;
  co_return ok();
}

}  // namespace varve
