// Passes each record that a producer adds to a callback, with or without writing it to an image.
//
// Threads: the caller's.
// Errors:  an exception from the producer propagates to the caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "varve/image.h"

namespace varve {

class RecordTap final : public RecordBuffer {
 public:
  // Called with each record after the producer has filled it. The bytes are 8-byte aligned.
  using Use = std::function<void(Bytes)>;

  // Calls the producer once, and lets its records go into `chunk`. Returns the producer's result.
  static bool pass(const RecordProducer& produce, RecordBuffer& chunk, const Use& use) {
    return RecordTap(use, &chunk, 0).call(produce);
  }
  // Calls the producer until it has added `bytes_max` bytes, and keeps no record. Returns false if
  // the producer has no more records.
  static bool read(const RecordProducer& produce, std::size_t bytes_max, const Use& use) {
    RecordTap tap(use, nullptr, bytes_max);
    do {
      const std::size_t before = tap.bytes_;
      if (!tap.call(produce) || tap.bytes_ == before) return false;
    } while (!tap.full());
    return true;
  }

  std::span<std::byte> add(std::size_t bytes) override {
    show();
    bytes_ += bytes + 8;
    if (chunk_ == nullptr) own_.assign(bytes, std::byte{0});
    return record_.emplace(chunk_ == nullptr ? std::span(own_) : chunk_->add(bytes));
  }
  bool full() const override { return chunk_ == nullptr ? bytes_ >= bytes_max_ : chunk_->full(); }

 private:
  RecordTap(const Use& use, RecordBuffer* chunk, std::size_t bytes_max)
      : use_(use), chunk_(chunk), bytes_max_(bytes_max) {}

  bool call(const RecordProducer& produce) {
    const bool has_more = produce(*this);
    show();
    return has_more;
  }
  void show() {
    if (const auto record = std::exchange(record_, std::nullopt)) use_(*record);
  }

  const Use& use_;
  RecordBuffer* const chunk_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::vector<std::byte> own_;
  std::optional<std::span<std::byte>> record_;  // the record that the producer is filling
};

}  // namespace varve
