#include "tools/image/section_pairing.h"

#include <unordered_map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "tools/image/key_table.h"
#include "tools/image/section_cursor.h"

namespace varve {
namespace {

struct HashOfDigest {
  std::size_t operator()(Digest digest) const { return digest.low; }
};

struct PairingSide {
  SectionCursor cursor;
  const KeyFields* key;
  RecordSet left{};
  // The records that were read since the sides have parted, and the index of each key among them.
  std::vector<RecordPlace> ahead{};
  std::unordered_map<Digest, std::size_t, HashOfDigest> keys{};

  Digest present_key() const { return KeyTable::digest_of_key(key, cursor.record()); }
  // The first `count` records that were read ahead have no partner. The walk goes on behind them.
  void leave(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) left.add(ahead[i]);
    if (count < ahead.size()) cursor.go_to(ahead[count]);
    ahead.clear();
    keys = decltype(keys)();  // clear() would take the time of the largest size each time
  }
};

class Pairing {
 public:
  Pairing(ImageSection& a, ImageSection& b, PairingOptions options)
      : options_(std::move(options)),
        a_{SectionCursor(a), options_.key_of_a},
        b_{SectionCursor(b), options_.key_of_b} {}

  Task<Result<UnpairedRecords>> run() {
    while (goes_on_ && !(a_.cursor.at_end() && b_.cursor.at_end())) {
      CO_TRY(co_await a_.cursor.load());
      CO_TRY(co_await b_.cursor.load());
      while (goes_on_ && can_step()) step();
    }
    a_.leave(a_.ahead.size());
    b_.leave(b_.ahead.size());
    co_return UnpairedRecords{std::move(a_.left), std::move(b_.left)};
  }

 private:
  bool can_step() const {
    return (a_.cursor.is_loaded() || a_.cursor.at_end()) &&
           (b_.cursor.is_loaded() || b_.cursor.at_end()) &&
           !(a_.cursor.at_end() && b_.cursor.at_end());
  }

  void step() {
    const bool is_in_step = a_.ahead.empty() && b_.ahead.empty();
    if (is_in_step && !a_.cursor.at_end() && !b_.cursor.at_end() && take_pair()) return;
    if (read_ahead(a_, b_) || read_ahead(b_, a_)) return;
    constexpr std::uint64_t kBytesOfKey = 80;
    if ((a_.ahead.size() + b_.ahead.size()) * kBytesOfKey <= options_.key_bytes_max) return;
    a_.leave(a_.ahead.size());
    b_.leave(b_.ahead.size());
  }

  bool take_pair() {
    const Bytes in_a = a_.cursor.record();
    const Bytes in_b = b_.cursor.record();
    if (as_text(in_a) != as_text(in_b)) {
      if (a_.present_key() != b_.present_key()) return false;
      goes_on_ = options_.on_change(in_a, in_b);
    }
    a_.cursor.step();
    b_.cursor.step();
    return true;
  }

  // True: the other side has had this key, and both cursors stand at that key now.
  static bool read_ahead(PairingSide& side, PairingSide& other) {
    if (side.cursor.at_end()) return false;
    if (other.cursor.at_end() && other.ahead.empty()) {  // no partner can come
      side.leave(side.ahead.size());
      side.left.add(side.cursor.place());
    } else if (const Digest key = side.present_key(); other.keys.contains(key)) {
      other.leave(other.keys.at(key));
      side.leave(side.ahead.size());
      return true;
    } else {
      side.keys.try_emplace(key, side.ahead.size());
      side.ahead.push_back(side.cursor.place());
    }
    side.cursor.step();
    return false;
  }

  const PairingOptions options_;
  PairingSide a_;
  PairingSide b_;
  bool goes_on_ = true;
};

}  // namespace

Task<Result<UnpairedRecords>> pair_records(ImageSection& a, ImageSection& b,
                                           PairingOptions options) {
  Pairing pairing(a, b, std::move(options));
  co_return co_await pairing.run();
}

}  // namespace varve
