#include "journal/heartbeats/heartbeat_links.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "journal/journal.h"
#include "journal/lease_times.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

// A process ignores a OperatorRequest once it has written more than this many notes after the one
// that the operator read. By then the operator has given up waiting.
constexpr std::uint64_t kRequestAgeHeartbeatsMax = 16;
constexpr nanoseconds kNoteKept = std::chrono::hours(24);
// A failover in a store makes about this many sequential requests.
constexpr int kRequestsOfClaim = 16;
constexpr int kClaimDoublingsMax = 6;

// The other replicas wait for changes of these fields, so such a change is written at once.
auto urgent_part(const HeartbeatObject& note) {
  const wire::ReplicaInfo& replica = note.replica;
  return std::tuple(replica.role, replica.epoch, replica.successor, replica.checked, note.claims,
                    note.released, note.wish);
}

class HeartbeatLinks final : public ReplicaLinks {
 public:
  HeartbeatLinks(Seams seams, NotePlace place, ElectionCallbacks& callbacks)
      : seams_(seams),
        board_(seams, std::move(place)),
        callbacks_(callbacks),
        heartbeat_at_(now()) {
    own_.namespace_id = board_.place().namespace_id;
    own_.lineage = board_.place().lineage;
    own_.lease = board_.place().lease;
    // Start later, because callbacks_.self() may call these links, which are still being
    // constructed.
    tasks_.add(kj::evalLater([this] {
      tasks_.add(write_on());
      tasks_.add(read_on());
    }));
  }

  void tell() override { told_.raise(); }
  kj::Promise<void> when_changed() override { return changed_.wait(); }
  kj::Promise<void> refresh() override {
    if (nobody_writes()) return kj::READY_NOW;
    return seams_.clock.after(round_trip()).exclusiveJoin(until_read_since(now()));
  }
  kj::Promise<void> leave() override { return write_last_note(); }

  bool nobody_writes() const override {
    if (!reaches_the_store()) return false;
    if (board_.claimed() <= board_.place().unused) return true;
    const SeenHeartbeat* writer = board_.writer();
    if (writer != nullptr && !writer->note.is_active()) return true;
    return read_at_ && *read_at_ - heartbeat_at_ >= silence_needed();
  }

  std::vector<wire::ReplicaInfo> replicas() const override {
    std::vector<wire::ReplicaInfo> all(1, callbacks_.self());
    for (const SeenHeartbeat* heard : board_.replicas())
      if (heard->note.replica.id != all.front().id) all.push_back(heard->note.replica);
    return all;
  }
  std::optional<std::vector<wire::ReplicaInfo>> away() const override {
    if (!read_at_) return std::nullopt;
    std::vector<wire::ReplicaInfo> away = board_.away();
    for (const wire::ReplicaInfo& there : replicas())
      std::erase_if(away, [&](const wire::ReplicaInfo& one) { return one.name == there.name; });
    return away;
  }
  ElectionPause pause() const override { return board_.pause(); }

  // The note itself tests the right to write: a reader of the note knows that this replica could
  // write it (R92).
  void describe(wire::ReplicaInfo& self) const override {
    using AsWriter = wire::Readiness::AsWriter;
    self.readiness.as_writer = refusal() ? AsWriter::kRefused : AsWriter::kTaken;
  }
  // Reports a refusal only if reads work and writes fail, or the reverse. If both fail, the store
  // may be down for all replicas.
  std::optional<Error> refusal() const override {
    const bool reads = !read_fails_ || is_recent(read_at_);
    const bool writes = !write_fails_ || is_recent(written_at_);
    if (!writes && !read_fails_ && is_recent(read_at_))
      return write_fails_->within("it cannot write to the journal");
    if (!reads && !write_fails_ && is_recent(written_at_))
      return read_fails_->within("it cannot read the heartbeat objects of the other replicas");
    return std::nullopt;
  }
  std::optional<Error> outage() const override {
    if (!read_fails_ || !write_fails_ || is_recent(read_at_) || is_recent(written_at_))
      return std::nullopt;
    return write_fails_->within("it does not reach the journal");
  }

  std::shared_ptr<const void> stand(WriterClaim& claim) override {
    claim.silent = nobody_writes() ? board_.claimed() : Epoch();
    for (const auto& [process, heard] : board_.notes())
      claim.released = std::max(claim.released, heard.note.released);
    last_claim_ = Epoch{board_.claimed().value + 1};
    auto candidacy = std::make_shared<Epoch>(last_claim_);
    candidacy_ = candidacy;
    progress_at_ = now();
    tell();
    return candidacy;
  }

  nanoseconds round_trip() const override {
    return 2 * (board_.poll_interval() + std::min(write_time_ + read_time_, lease() / 4));
  }
  nanoseconds lease() const override { return board_.place().lease; }
  std::string_view meeting_place() const override { return "the journal"; }
  using ReplicaLinks::report;

 private:
  nanoseconds now() const { return seams_.clock.now(); }
  // For a call that is repeated four times per election timeout: true if its last success is fresh.
  bool is_recent(std::optional<nanoseconds> sent_at) const {
    return sent_at && now() - *sent_at <= lease() * 3 / 4;
  }
  bool reaches_the_store() const { return is_recent(read_at_) && is_recent(written_at_); }

  // --- This process's note ---

  Task<void> write_on() {
    // Without elections nobody needs the note of a candidate. So an Engine whose open fails has
    // written nothing.
    while (!board_.place().elects && !callbacks_.self().is_listed()) co_await told_.wait();
    auto written = urgent_part(own_);
    std::optional<nanoseconds> shown_at;
    while (true) {
      compose();
      const nanoseconds began = now();
      const nanoseconds due_in = shown_at ? *shown_at + lease() / 4 - began : nanoseconds(0);
      const auto urgent = urgent_part(own_);
      if (urgent == written && due_in.count() > 0) {
        const nanoseconds rest = std::min(due_in, board_.poll_interval());
        co_await told_.wait().exclusiveJoin(seams_.clock.after(rest));
        continue;
      }
      Turns::Turn turn = co_await writing_.take();
      const Result<void> done = co_await write_note();
      turn.end();
      const std::optional<Error> lack_of_space = board_.lack_of_space();
      report(done && lack_of_space ? fail(*lack_of_space) : done, write_fails_);
      if (!done) {
        co_await seams_.clock.after(board_.poll_interval());
        continue;
      }
      if (!shown_at || urgent != written) expect_change();
      written = urgent;
      shown_at = began;
      // A takeover needs new files. So a note that was written without space shows that this
      // replica lives, but not that it could lead (R92).
      if (lack_of_space) continue;
      written_at_ = began;
      write_time_ = now() - began;
    }
  }

  void compose() {
    const Epoch before = own_.replica.epoch;
    const TxId applied = own_.replica.applied;
    own_.replica = callbacks_.self();
    if (own_.replica.epoch != before) reign_seen_at_ = now();
    if (own_.replica.applied != applied) {
      progress_at_ = now();
      stalled_claims_ = 0;
    }
    drop_stalled_claim();
    own_.claims = candidacy_.expired() ? Epoch() : last_claim_;
    // After a very short term, the previous writer may still have the leader lease. Announcing the
    // release lets a successor take the lease at once (S18), so wait until that older lease is
    // over.
    const bool older_holds_are_over = now() - reign_seen_at_ >= longest(board_.place().hold);
    if ((own_.replica.released || own_.left) && !own_.is_active() && older_holds_are_over)
      own_.released = own_.replica.epoch;
  }

  // A candidate without progress must not hold up the others, so its note stops counting as a
  // heartbeat (R91). The campaign itself continues. The allowed time doubles with each stalled
  // campaign, so that candidates in a slow store do not depose each other for ever.
  void drop_stalled_claim() {
    if (!board_.place().has_quick_claims || candidacy_.expired()) return;
    const nanoseconds usual = lease() / 2 + kRequestsOfClaim * write_time_;
    if (now() - progress_at_ < usual * (1 << stalled_claims_)) return;
    candidacy_.reset();
    stalled_claims_ = std::min(stalled_claims_ + 1, kClaimDoublingsMax);
  }

  Task<Result<void>> write_note() {
    // Two writes in flight could arrive in the wrong order. And no note may follow the final one.
    CHECK(writing_.taken() && !has_written_last_, own_.counter);
    has_written_last_ = own_.left;
    ++own_.counter;
    own_.wall_us = seams_.clock.wall_us();
    return board_.write_own(own_);
  }

  Task<void> write_last_note() {
    // Wait for a write in flight, which could otherwise arrive after the final note.
    const Turns::Turn turn = co_await writing_.take();
    if (own_.left) co_return;
    tasks_.clear();
    own_.left = true;
    compose();
    // Without a last note the others wait for the election timeout, as after a crash.
    if (write_fails_ && !board_.lack_of_space()) co_return;
    const Result<void> done = co_await write_note();
    report(done, write_fails_);
  }

  void report(const Result<void>& done, std::optional<Error>& fails) const {
    if (std::exchange(fails, done ? std::nullopt : std::optional(done.error())) || done) return;
    const char* purpose = board_.place().elects ? "elections" : "heartbeats for `varve ha`";
    seams_.log(LogLevel::kWarning,
               fmt::format("{}: {}; trying again", purpose, done.error().text()));
  }

  // --- The notes of the others ---

  // Between full reads of the folder, only the writer's note is polled, because requests may cost
  // money.
  Task<void> read_on() {
    for (nanoseconds writer_read_at = now();;) {
      kj::Promise<void> stirred = stirred_.wait();
      const auto before = urgent_parts();
      const SeenHeartbeat* writer = board_.writer();
      if (must_read_all()) {
        writer_read_at = now();
        co_await read_all();
      } else if (writer != nullptr && writer->note.is_active() && !own_.is_active() &&
                 now() - writer_read_at >= board_.quiet_time(now() - progress_at_ >= lease())) {
        writer_read_at = now();
        const Result<void> read = co_await board_.read_again(writer->note.replica.id);
        report(read, read_fails_);
      }
      check_heartbeats();
      if (urgent_parts() != before) expect_change();
      changed_.raise();
      co_await stirred.exclusiveJoin(seams_.clock.after(board_.poll_interval()));
    }
  }

  std::vector<decltype(urgent_part(HeartbeatObject()))> urgent_parts() const {
    std::vector<decltype(urgent_part(HeartbeatObject()))> parts;
    for (const auto& [process, heard] : board_.notes()) parts.push_back(urgent_part(heard.note));
    return parts;
  }

  void expect_change() {
    lively_until_ = now() + lease() / 2;
    stirred_.raise();
  }

  Task<void> until_read_since(nanoseconds asked_at) {
    expect_change();
    while (!read_at_ || *read_at_ < asked_at) co_await changed_.wait();
  }

  bool must_read_all() const {
    if (!read_at_ || now() - *read_at_ >= lease() / 4 || now() < lively_until_) return true;
    const nanoseconds overdue = now() - heartbeat_at_ - silence_needed();
    return overdue.count() >= 0 && overdue < lease();
  }

  Task<void> read_all() {
    const nanoseconds began = now();
    const Epoch claimed = board_.claimed();
    const Result<void> read = co_await board_.read_all();
    report(read, read_fails_);
    if (!read) co_return;
    CHECK(!read_at_ || *read_at_ <= began);  // one read at a time
    // Restart the election timeout after a new claim, and after an outage: the writer may have had
    // the same trouble with the store.
    if (!reaches_the_store() || board_.claimed() != claimed) heartbeat_at_ = now();
    read_at_ = began;
    read_time_ = now() - began;
    take_operator_request();
    if (!std::exchange(tidying_, true)) tasks_.add(tidy());
  }

  // Three things count as a heartbeat: a new note of the writer, a new note of a candidate that has
  // claimed its epoch, and progress of the log.
  void check_heartbeats() {
    // A replay after a load passes old txids again, and those say nothing about the writer.
    if (own_.replica.applied > most_applied_) heartbeat_at_ = now();
    most_applied_ = std::max(most_applied_, own_.replica.applied);
    const Epoch claimed = board_.claimed();
    for (const auto& [process, heard] : board_.notes()) {
      const HeartbeatObject& note = heard.note;
      const bool leads = note.is_active() && note.replica.epoch >= claimed;
      const bool takes_over = note.claims.value > 0 && note.claims <= claimed;
      if (leads || takes_over) heartbeat_at_ = std::max(heartbeat_at_, heard.heard_at);
    }
  }

  nanoseconds silence_needed() const {
    if (const SeenHeartbeat* writer = board_.writer()) return board_.lease_of(*writer);
    // The highest epoch may come from a failed campaign of this replica. In that case wait twice as
    // long, so that another replica campaigns first.
    return last_claim_ == board_.claimed() ? 2 * lease() : lease();
  }

  // --- Operators ---

  void take_operator_request() {
    if (board_.wish() && board_.wish()->order && board_.wish()->id == own_.wish) return;
    const std::optional<OperatorRequest>& wish = board_.wish();
    if (!wish || wish->asked != own_.replica.id || granting_) return;
    if (wish->counter <= answered_at_ || wish->counter + kRequestAgeHeartbeatsMax < own_.counter)
      return;
    granting_ = true;
    tasks_.add(grant(*wish));
  }

  Task<void> grant(OperatorRequest wish) {
    CHECK(granting_ && wish.asked == own_.replica.id, wish.id);
    Task<wire::Answer> work =
        wish.order ? callbacks_.obey(*wish.order) : callbacks_.transfer(wish.to);
    const wire::Answer answer = co_await kj::mv(work);
    const auto* refusal = std::get_if<wire::Refusal>(&answer);
    const auto* text = std::get_if<std::string>(&answer);
    own_.answer = text == nullptr ? "" : *text;
    own_.wish = wish.id;
    own_.refusal = refusal == nullptr ? std::nullopt : std::optional(*refusal);
    answered_at_ = own_.counter;
    granting_ = false;
    tell();
  }

  // Removes an expired pause and old notes. A removal that fails is repeated after the next read.
  Task<void> tidy() {
    StoreNames names;
    const ElectionPause paused = board_.pause();
    if (std::exchange(pause_id_, paused.id) != paused.id) pause_heard_at_ = now();
    if (paused.seconds > 0 && now() - pause_heard_at_ >= std::chrono::seconds(paused.seconds))
      names.emplace_back(kPauseObject);
    for (const auto& [process, heard] : board_.notes())
      if (own_.is_active() && is_old(heard)) names.push_back(note_object(process));
    for (const std::string& name : names) {
      const Result<void> removed = co_await board_.remove(name);
      report(removed, removal_fails_);
    }
    tidying_ = false;
  }

  // The last note of each name stays for a day, for `varve ha status`.
  bool is_old(const SeenHeartbeat& heard) const {
    if (board_.is_there(heard) || heard.note.replica.epoch >= own_.replica.epoch) return false;
    if (heard.note.replica.is_engine) return true;
    if (heard.note.replica.name.empty() || now() - heard.heard_at > kNoteKept) return true;
    return std::ranges::any_of(board_.notes(), [&](const auto& other) {
      return other.second.note.replica.name == heard.note.replica.name &&
             other.second.heard_at > heard.heard_at;
    });
  }

  Seams seams_;
  HeartbeatBoard board_;
  ElectionCallbacks& callbacks_;

  HeartbeatObject own_;
  nanoseconds reign_seen_at_{0};
  Epoch last_claim_;
  std::weak_ptr<const void> candidacy_;
  nanoseconds progress_at_{0};     // when a campaign last began, or the state last advanced
  int stalled_claims_ = 0;         // since this replica last applied something
  std::uint64_t answered_at_ = 0;  // own_.counter at the last answer to a wish
  bool granting_ = false;
  bool has_written_last_ = false;

  // When the last call that succeeded was sent, and how long it took.
  std::optional<nanoseconds> written_at_;
  std::optional<nanoseconds> read_at_;
  nanoseconds write_time_{0};
  nanoseconds read_time_{0};
  std::optional<Error> write_fails_;
  std::optional<Error> read_fails_;
  std::optional<Error> removal_fails_;

  nanoseconds heartbeat_at_;  // the silence of the writer is counted from here
  TxId most_applied_;
  nanoseconds lively_until_{0};
  std::uint64_t pause_id_ = 0;
  nanoseconds pause_heard_at_{0};
  bool tidying_ = false;

  Turns writing_;
  Signal told_;
  Signal stirred_;
  Signal changed_;
  Tasks tasks_;  // destroyed first
};

}  // namespace

kj::Own<ReplicaLinks> heartbeat_links(Seams seams, NotePlace place, ElectionCallbacks& callbacks) {
  return kj::heap<HeartbeatLinks>(seams, std::move(place), callbacks);
}

}  // namespace varve
