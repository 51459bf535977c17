// The numbers of the messages to one member, and the appends that it has not answered yet.
//
// Invariant: appends are answered in the order of sending; answers to what was sent before the
//            newest restart() have no meaning.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "varve/types.h"

namespace varve {

class SendWindow {
 public:
  // Of a message that is no append.
  std::uint64_t next_number() { return ++number_; }
  // Sends an append: its number. When it is answered the member holds `end`.
  std::uint64_t add(const LogPosition& end, std::uint64_t bytes);
  // What was sent before is forgotten: the member says anew where it stands, or gets an order.
  void restart();

  // False: an answer to `number` belongs to something that was sent before the newest restart().
  bool is_valid(std::uint64_t number) const { return number >= first_valid_; }
  // Takes the oldest append out, and gives the position that its answer must prove; nullopt when
  // `number` is not that append's.
  std::optional<LogPosition> take(std::uint64_t number);

  bool empty() const { return in_flight_.empty(); }
  // Of all appends that are not answered.
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Append {
    std::uint64_t number;
    LogPosition end;
    std::uint64_t bytes;
  };

  std::uint64_t number_ = 0;  // of the newest message
  std::uint64_t first_valid_ = 1;
  std::deque<Append> in_flight_;
  std::uint64_t bytes_ = 0;
};

}  // namespace varve
