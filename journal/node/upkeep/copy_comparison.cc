#include "journal/node/upkeep/copy_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/start_question.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kComparisonPause{200};

class CopyComparison {
 public:
  CopyComparison(Seams seams, JournalCopy& copy, std::chrono::nanoseconds patience)
      : seams_(seams), copy_(copy), patience_(patience) {
    note(copy.state(), true);
  }

  Task<void> run() {
    co_await hear_all();
    while (true) {
      const Result<void> ended = co_await copy_.end_comparison(best_end_, promised_, promised_to_);
      if (ended) break;
      co_await seams_.clock.after(kComparisonPause);
    }
    seams_.log(LogLevel::kInfo,
               fmt::format("journal {}: the restored files are compared with all members: they end "
                           "at txid {}, and the best log at txid {}",
                           copy_.name(), copy_.log()->end().txid.value, best_end_.txid.value));
    // A writer brings the missing frames, as for any member that is behind.
    while (copy_.restored().end_to_reach(copy_.log()->end()) || !copy_.log()->tail_certain())
      co_await seams_.clock.after(kComparisonPause);
    co_await copy_.restored().finish();
  }

 private:
  Task<void> hear_all() {
    for (auto missing = unheard(); !missing.empty();) {
      std::vector<std::string> addresses;
      std::vector<Task<void>> questions;
      for (const auto& [address, disk] : missing) {
        addresses.push_back(address);
        questions.push_back(ask(address, disk));
      }
      copy_.restored().wait_for(addresses);
      for (Task<void>& question : questions) co_await std::move(question);
      missing = unheard();
      if (!missing.empty()) co_await seams_.clock.after(kComparisonPause);
    }
  }

  // The members may have changed since the copy was taken. The newest committed configuration
  // counts, and so does each later one, because any of those may still be committed.
  std::multimap<std::string, Uuid> unheard() const {
    TxId committed;
    for (const wire::CopyState& state : heard_)
      if (state.configuration.txid <= state.committed.txid)
        committed = std::max(committed, state.configuration.txid);
    std::multimap<std::string, Uuid> missing;
    std::vector<Uuid> known;
    for (const wire::CopyState& state : heard_) known.push_back(state.disk);
    for (const wire::CopyState& state : heard_) {
      if (state.configuration.txid < committed) continue;
      const Configuration configuration =
          decode_configuration(as_bytes(state.configuration.bytes)).value_or(Configuration());
      for (const Member& member : configuration.members) {
        if (is_directory(member) || std::ranges::count(known, member.disk) > 0) continue;
        known.push_back(member.disk);
        missing.emplace(member.address, member.disk);
      }
    }
    return missing;
  }

  Task<void> ask(std::string address, Uuid disk) {
    kj::Own<NodeConnection> connection;
    const Result<wire::CopyState> state =
        co_await ask_for_state(seams_, address, copy_.identity(), connection, patience_);
    // A new disk at that address knows nothing of what the old disk has acknowledged.
    if (!state || state->disk != disk) co_return;
    Result<void> certain = ok();
    if (!state->tail_certain)
      certain = co_await ask_about_start(seams_, address, copy_.identity(), patience_);
    // An unknown tail may hide the frames that this node has lost. Restored files (kBusy) count all
    // the same, or a cluster that consists of copies would wait for ever.
    if (certain || certain.error().code() == ErrorCode::kBusy) note(*state, certain.has_value());
  }

  void note(const wire::CopyState& state, bool is_certain) {
    heard_.push_back(state);
    const LogPosition end = state.end();
    if (is_certain && std::pair(end.epoch, end.txid) > std::pair(best_end_.epoch, best_end_.txid))
      best_end_ = end;
    if (state.promised <= promised_) return;
    promised_ = state.promised;
    promised_to_ = state.promised_to;
  }

  Seams seams_;
  JournalCopy& copy_;
  const std::chrono::nanoseconds patience_;
  std::vector<wire::CopyState> heard_;  // the own state too
  LogPosition best_end_;
  Epoch promised_;
  Uuid promised_to_;
};

}  // namespace

Task<void> compare_with_members(Seams seams, JournalCopy& copy, std::chrono::nanoseconds patience) {
  CopyComparison comparison(seams, copy, patience);
  co_await comparison.run();
}

}  // namespace varve
