// Leaves notes in a mapped page, by which the next process detects two faults of the user's
// program. First, the txid is noted for the duration of each apply(). A build that has died twice
// at one transaction does not apply it again (protocol R87). Second, the position and the checksums
// of the state are noted after each frame. A new build stops if its replay reaches that position
// with other checksums (R86). For a state without checksums the page has digests of the replies
// instead. The page also says how far this host has applied the log, and in which epoch it has led
// last. A later process skips no transaction that these two leave in doubt (R154).
//
// Owns:    one mapped page beside the images. Its layout is in docs/internals/formats.md.
// Threads: the event loop's.
// Durable: the page survives the process. It is never synced, so a power loss may leave an older
//          version.
// Errors:  if the page cannot be mapped, the replica runs without both checks.
#pragma once

#include <kj/memory.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/seams.h"
#include "library/state/program/program_state.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

inline constexpr const char* kApplyNotesName = "apply_notes";

struct ApplyNotesOptions {
  std::string path;         // empty: no notes
  std::uint64_t build = 0;  // see build_id()
  bool accepts_changed_replay = false;
  // See MemoryFacts.
  std::uint32_t memory_limit_mib = 0;
  std::uint32_t memory_kills = 0;
};

struct ApplyNotesPage {
  struct Part {
    std::uint64_t name = 0;  // the digest of the part's name
    std::uint64_t checksum = 0;
  };
  struct State {
    std::uint64_t digest = 0;  // of the fields below, up to the last part in use
    std::uint64_t build = 0;
    LogPosition position;
    std::uint64_t part_count = 0;
    std::array<Part, 246> parts;
  };

  std::array<char, 8> magic = {'V', 'A', 'R', 'V', 'E', 'A', 'P', '1'};
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  std::uint64_t build = 0;  // of the process that wrote the next three fields
  TxId applying;            // 0: the process is not in apply()
  TxId died_at;
  std::uint64_t deaths = 0;            // how often `build` has died at `died_at`
  std::uint32_t memory_limit_mib = 0;  // at the start of that process; 0: both are unknown
  std::uint32_t memory_kills = 0;
  State state;
  std::array<std::uint64_t, 2> unused{};
  Epoch led_in;  // the last term of this host
  TxId applied;  // the highest transaction that a process of this host could have answered
};
static_assert(sizeof(ApplyNotesPage) == 4096);

class ApplyNotes {
 public:
  ApplyNotes() = default;
  KJ_DISALLOW_COPY(ApplyNotes);

  // Reads what the last process has left. A second call does nothing.
  void open(Seams seams, const ApplyNotesOptions& options, Uuid namespace_id,
            std::uint64_t lineage);

  void enter(TxId txid) { page_->applying = txid; }
  void leave() {
    if (page_->applying == page_->died_at) forget_deaths();
    page_->applying = TxId{0};
  }
  // The transaction in whose apply() an earlier process died; 0: none.
  TxId died_at() const { return page_->died_at; }
  // Whether this build has died twice at `txid`. One death proves nothing, because a kill -9 may
  // hit apply() by chance.
  bool kills(TxId txid) const { return txid == page_->died_at && page_->deaths >= 2; }
  const std::string& path() const { return options_.path; }

  // Call it before anybody hears of the transaction's result.
  void note_applied(TxId txid) { page_->applied = std::max(page_->applied, txid); }
  bool has_applied(TxId txid) const { return txid <= page_->applied; }
  // Call it before the term takes a transaction.
  void note_term(Epoch epoch) { page_->led_in = epoch; }
  bool has_led_last_in(Epoch epoch) const { return epoch == page_->led_in; }

  // The log has shown that this process's state is wrong, so no later start must compare with it.
  void forget_own_state() {
    if (!awaits_noted_state_) page_->state.part_count = 0;
  }

  // Starts over with a state that was loaded from the image of `txid`, or is empty.
  void begin_at(TxId txid);
  // Starts another sum of replies at `txid`, the last applied transaction. A later process may
  // start from an image of that txid, and can then compare only the replies after it.
  void count_from(TxId txid);
  void count(TxId txid, const Reply& reply) {
    if (reply.code != 0 || !reply.data.empty()) replies_ += digest_of_reply(txid, reply);
  }

  // Called at the end of each frame, to compare and note the state. If another build has noted a
  // different state at `position`, returns the names of the differing parts, and the state must not
  // be used. `is_comparable` is false while the state may lack a transaction because of a Skip
  // record above `position`.
  std::optional<std::string> pass(const LogPosition& position, const ProgramState& program,
                                  bool is_comparable);

 private:
  // Where a sum of replies begins.
  struct Base {
    std::uint64_t name = 0;  // of its part in the page
    std::uint64_t replies = 0;
  };

  static std::uint64_t digest_of_reply(TxId txid, const Reply& reply);
  void count_death();
  void forget_deaths();
  // Names the parts whose checksums differ from the noted ones. Parts that only one of the two
  // states has do not count.
  std::string differing_parts(const ProgramState& program) const;
  bool has_other_replies() const;
  std::optional<std::uint64_t> noted(std::uint64_t name) const;
  void note(const LogPosition& position, const ProgramState& program, bool is_comparable);

  const LogSink* log_ = nullptr;
  ApplyNotesOptions options_;
  kj::Own<MappedFile> file_;
  ApplyNotesPage unmapped_;
  ApplyNotesPage* page_ = &unmapped_;
  bool awaits_noted_state_ = false;  // the page still has the last process's state
  std::vector<PartChecksum> parts_;
  std::vector<Base> bases_;    // the first base, and the newest ones
  std::uint64_t replies_ = 0;  // the sum of the digests of all replies
};

}  // namespace varve
