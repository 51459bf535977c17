#include "base/slot_pair.h"

#include <cstring>
#include <utility>
#include <vector>

#include "base/result.h"

namespace varve {

Task<Result<void>> SlotPair::write(std::string record, unsigned first) {
  CO_TRY(co_await write_slot(first, record));
  CO_TRY(co_await write_slot(1 - first, record));
  co_return ok();
}

// Aligned memory, for direct I/O.
Task<Result<void>> SlotPair::write_slot(unsigned slot, std::string record) {
  AlignedBuffer buffer(record.size());
  std::memcpy(buffer.data(), record.data(), record.size());
  std::vector<Bytes> pieces{std::as_const(buffer).span(0, record.size())};
  co_return co_await file_->write_durably(slot * distance_, std::move(pieces));
}

Task<Result<std::string>> SlotPair::read(unsigned slot, std::size_t bytes) {
  AlignedBuffer buffer(bytes);
  CO_ASSIGN_OR_RETURN(const std::size_t got,
                      co_await file_->read(slot * distance_, buffer.span(0, bytes)));
  co_return std::string(as_text(std::as_const(buffer).span(0, got)));
}

}  // namespace varve
