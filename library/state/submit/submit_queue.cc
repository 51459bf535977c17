#include "library/state/submit/submit_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/check.h"
#include "library/state/submit/call_waits.h"

namespace varve {
namespace {

constexpr std::uint64_t kBuilderBytesMin = 16u << 10;
constexpr std::size_t kKeptFramesMax = 8;  // full ones, whose memory waits for the next
// Refused on submission and not yet told; then submitters wait.
constexpr std::size_t kUntoldMax = 1u << 16;
// After this many batches of refusals in a row, the submitters are what keeps the line broken.
constexpr std::size_t kBrokenRoundsMax = 8;
constexpr std::chrono::milliseconds kWholeLinePatience{10};

std::optional<Error> refusal_of_name(std::string_view name, std::uint64_t bytes_with_name) {
  if (name.size() <= kSubmitterBytesMax && bytes_with_name <= kTransactionBytesLimit)
    return std::nullopt;
  return Error(ErrorCode::kTooLarge,
               fmt::format("submitting under a name of {} bytes: the limit is {} bytes, and 1 GiB "
                           "together with the transaction",
                           name.size(), kSubmitterBytesMax));
}

}  // namespace

bool concerns_one(ErrorCode code) {
  return code == ErrorCode::kTooLarge || code == ErrorCode::kRefused ||
         code == ErrorCode::kInvalidArgument;
}

Error reign_is_over(Epoch reign) {
  return {ErrorCode::kNotActive,
          fmt::format("not submitted: the term of epoch {} is over", reign.value)};
}

SubmitQueue::SubmitQueue(SubmitQueueOptions options, std::function<void()> wake)
    : options_(options),
      wake_(std::move(wake)),
      buffers_(std::make_shared<BufferCache>(kKeptFramesMax * options.frame_bytes_max)) {}

// Memory for half more than what the last frame took: small frames stay cheap, large ones are
// reached in a few steps.
FrameBuilder SubmitQueue::new_builder(std::uint64_t transaction_bytes) const {
  // Not std::clamp(), because the option may be below kBuilderBytesMin.
  const std::uint64_t wanted =
      std::min(std::max(last_taken_bytes_ + last_taken_bytes_ / 2, kBuilderBytesMin),
               options_.frame_bytes_max - sizeof(FrameHeader));
  return FrameBuilder(*buffers_, std::max(wanted, transaction_space(transaction_bytes)));
}

SubmitQueue::Batch& SubmitQueue::last_batch_for(std::uint64_t transaction_bytes) {
  if (batches_.empty() || !batches_.back().refused.empty() ||
      batches_.back().completions.size() >= soon_applied ||
      !batches_.back().builder.fits(transaction_bytes)) {
    batches_.push_back(Batch{.builder = new_builder(transaction_bytes)});
    batches_.back().completions.reserve(last_taken_transactions_);
  }
  return batches_.back();
}

std::optional<Error> SubmitQueue::refusal_of_size(std::uint64_t transaction_bytes) const {
  if (transaction_bytes > options_.transaction_bytes_max)
    return Error(
        ErrorCode::kTooLarge,
        fmt::format(
            "submitting a transaction of {} bytes: the limit is {} bytes (transaction_bytes_max)",
            transaction_bytes, options_.transaction_bytes_max));
  return std::nullopt;
}

std::optional<Error> SubmitQueue::objection(std::uint64_t breaks) const {
  if (closed_) return closed_;
  if (line_is_broken() || breaks_ != breaks) return broken_by_;
  return std::nullopt;
}

bool SubmitQueue::submit(Submission submission, Engine::Completion& done, Full full) {
  CallWaits::Wait wait = CallWaits::begin();
  bool wake = false;
  bool pauses = false;
  show_to_gate(submission);
  Bytes& transaction = submission.transaction;
  std::optional<Error>& unfit = submission.unfit;
  const SubmissionId* const id = submission.id;
  const Epoch reign = submission.reign;
  const bool is_numbered = id != nullptr;
  std::string_view name = submission.peer != nullptr ? *submission.peer : submission.forwarded_name;
  if (!unfit) unfit = refusal_of_size(bytes_in_frame(transaction.size(), is_numbered, {}));
  if (!unfit) unfit = refusal_of_name(name, bytes_in_frame(transaction.size(), is_numbered, name));
  const bool may_be_repeat = is_numbered && is_valid(*id);
  if (may_be_repeat && submission.digest == RequestDigest() && (!unfit || !transaction.empty()))
    submission.digest = digest_of_request(transaction);
  if (unfit) transaction = transaction.first(0), name = {};
  const std::uint64_t space =
      transaction_space(bytes_in_frame(transaction.size(), is_numbered, name));
  {
    std::unique_lock lock(mutex_);
    const std::uint64_t breaks = breaks_;
    const auto is_late = [&] { return reign.value != 0 && (closed_ || reign != reign_); };
    std::optional<Error> refused = unfit && !may_be_repeat ? unfit : objection(breaks);
    if (!refused && !is_late()) {
      const auto has_room = [&] {
        return held_bytes_ == 0 || held_bytes_ + space <= options_.queue_bytes_max;
      };
      if (full == Full::kRefuse && !has_room()) return false;
      if (full == Full::kBlock && !has_room()) {
        room_.wait(lock, [&] { return has_room() || closed_ || breaks_ != breaks || is_late(); });
        // The line may have been broken and whole again: the submitter could not know.
        refused = objection(breaks);
      }
    }
    if (!refused) show_to_gate(submission);  // the gate may have changed meanwhile
    if (!refused && !may_be_repeat) refused = unfit;
    if (is_late()) refused = reign_is_over(reign);
    if (refused) {
      const auto may_add = [&] { return untold_ < kUntoldMax; };
      if (full == Full::kRefuse && !may_add()) return false;
      if (full == Full::kBlock) room_.wait(lock, may_add);
      // An old reign refuses all that follows by itself, and must not disturb the new one.
      const bool breaks_line = !concerns_one(refused->code()) && !is_late();
      add_refused(done, *std::move(refused), breaks_line);
      pauses = full == Full::kBlock && !closed_ && broken_rounds_ >= kBrokenRoundsMax;
    } else {
      CallWaits::extend(std::move(wait), done);
      add(submission, name, done);
      Batch& batch = batches_.back();
      if (unfit) batch.unfit.emplace(batch.completions.size() - 1, *std::move(unfit));
    }
    if (!submission.wakes_later) std::swap(wake, wake_wanted_);
  }
  if (wake) wake_();
  if (pauses) wait_for_whole_line();
  return true;
}

void SubmitQueue::wake_if_wanted() {
  std::unique_lock lock(mutex_);
  const bool wake = !batches_.empty() && std::exchange(wake_wanted_, false);
  lock.unlock();
  if (wake) wake_();
}

void SubmitQueue::set_gate(std::shared_ptr<const SubmissionGate> gate, bool forwards) {
  forwards_ = forwards;
  const std::lock_guard lock(mutex_);
  if (gate_.exchange(gate.get()) != gate.get()) gates_.push_back(std::move(gate));
}

void SubmitQueue::show_to_gate(Submission& submission) const {
  Bytes& transaction = submission.transaction;
  if (!submission.residue) submission.residue = residue_note_of(transaction);
  const SubmissionGate* const gate = gate_;
  if (gate == nullptr || std::exchange(submission.gate, gate) == gate) return;
  if (forwards_) {
    // The note goes to the leader, which decides.
    if (!submission.unfit && submission.residue == ResidueNote::kNone)
      submission.unfit = gate->refusal_to_forward(transaction);
    return;
  }
  // An unfit transaction may be a repeat, and needs the digest of the bytes that are in the log.
  Result<kj::Array<capnp::word>> cleared = gate->without_residue(transaction, *submission.residue);
  if (cleared && cleared->size() > 0) {
    const auto words = std::make_shared<const kj::Array<capnp::word>>(*std::move(cleared));
    transaction = bytes_of_words(*words);
    submission.cleared = words;
    submission.digest = digest_of_request(transaction);
    submission.residue = ResidueNote::kNone;
  }
  if (!submission.unfit)
    submission.unfit = cleared ? gate->refusal_of(transaction) : cleared.error();
}

// The wait has a limit, because a completion may need a lock that the submitter holds.
void SubmitQueue::wait_for_whole_line() {
  std::unique_lock lock(mutex_);
  if (!room_.wait_for(lock, kWholeLinePatience, [this] { return broken_rounds_ == 0; }))
    broken_rounds_ = 0;
}

void SubmitQueue::add(const Submission& submission, std::string_view name,
                      Engine::Completion& done) {
  const SubmissionId* const id = submission.id;
  const std::uint64_t bytes = bytes_in_frame(submission.transaction.size(), id != nullptr, name);
  const std::uint64_t space = transaction_space(bytes);
  Batch& batch = last_batch_for(bytes);
  batch.builder.add(submission.transaction, id, name);
  if (id != nullptr) batch.numbered.push_back({batch.completions.size(), *id, submission.digest});
  if (const ResidueNote note = submission.residue.value_or(ResidueNote::kNone);
      note != ResidueNote::kNone)
    batch.residues.emplace(batch.completions.size(), note);
  const Clock* const timer = clock.load(std::memory_order_relaxed);
  batch.completions.emplace_back(std::move(done),
                                 timer == nullptr ? std::chrono::nanoseconds(0) : timer->now());
  batch.bytes += space;
  waiting_bytes_ += space;
  waiting_count_.store(waiting_count_ + 1, std::memory_order_relaxed);
  held_bytes_ += space;
}

// Behind what was submitted before.
void SubmitQueue::add_refused(Engine::Completion& done, Error why, bool breaks_line) {
  if (batches_.size() == given_back_ || batches_.back().refused.empty())
    batches_.push_back(Batch{.builder = FrameBuilder(*buffers_, 0)});
  Batch& batch = batches_.back();
  if (breaks_line) {
    note_break(batch);
    broken_by_ = why;
  }
  batch.completions.emplace_back(std::move(done));
  batch.refused.push_back(std::move(why));
  ++untold_;
}

void SubmitQueue::note_break(Batch& batch) {
  if (!batch.breaks_line) ++broken_batches_;
  batch.breaks_line = true;
}

SubmitQueue::Batch SubmitQueue::pop() {
  Batch batch = std::move(batches_.front());
  batches_.pop_front();
  waiting_bytes_ -= batch.bytes;
  waiting_count_ -= batch.completions.size();
  last_taken_bytes_ = batch.bytes;
  last_taken_transactions_ = batch.completions.size();
  return batch;
}

std::optional<SubmitQueue::Batch> SubmitQueue::take() {
  std::lock_guard lock(mutex_);
  if (batches_.empty()) {
    wake_wanted_ = true;
    return std::nullopt;
  }
  if (!batches_.front().refused.empty()) return std::nullopt;
  return pop();
}

std::optional<SubmitQueue::Batch> SubmitQueue::take_full(std::uint64_t enough) {
  std::lock_guard lock(mutex_);
  if (batches_.size() < 2 && (batches_.empty() || batches_.front().bytes < enough))
    return std::nullopt;
  if (!batches_.front().refused.empty()) return std::nullopt;
  return pop();
}

void SubmitQueue::release(std::uint64_t bytes) {
  {
    std::lock_guard lock(mutex_);
    held_bytes_ -= bytes;
  }
  room_.notify_all();
}

std::uint64_t SubmitQueue::waiting_bytes() const {
  std::lock_guard lock(mutex_);
  return waiting_bytes_;
}

std::uint64_t SubmitQueue::held_bytes() const {
  std::lock_guard lock(mutex_);
  return held_bytes_;
}

void SubmitQueue::close(Error why) {
  {
    std::lock_guard lock(mutex_);
    if (!closed_) closed_ = std::move(why);
  }
  room_.notify_all();
}

void SubmitQueue::refuse(Error why) {
  {
    std::lock_guard lock(mutex_);
    closed_ = std::move(why);
  }
  room_.notify_all();
}

void SubmitQueue::accept(Epoch reign) {
  std::lock_guard lock(mutex_);
  CHECK(reign.value == 0 || waiting_bytes_ == 0, reign.value, waiting_bytes_);
  reign_ = reign;
  closed_.reset();
}

void SubmitQueue::give_back(std::vector<UserCompletion> completions, std::vector<Error> refused,
                            std::uint64_t bytes) {
  CHECK(!refused.empty() && refused.size() == completions.size(), refused.size());
  Batch batch{.builder = FrameBuilder(*buffers_, 0),
              .completions = std::move(completions),
              .bytes = bytes,
              .refused = std::move(refused)};
  std::lock_guard lock(mutex_);
  note_break(batch);
  untold_ += batch.completions.size();
  batches_.insert(batches_.begin() + static_cast<std::ptrdiff_t>(given_back_), std::move(batch));
  ++given_back_;
}

void SubmitQueue::put_back(Batch batch, const Error& why) {
  batch.refused.assign(batch.completions.size(), why);
  std::lock_guard lock(mutex_);
  CHECK(given_back_ == 0, given_back_);  // or it could not have been taken
  untold_ += batch.completions.size();
  batches_.push_front(std::move(batch));
}

void SubmitQueue::break_line(const Error& why) {
  {
    std::lock_guard lock(mutex_);
    ++breaks_;
    broken_by_ = why;
    for (Batch& batch : batches_) {
      if (!batch.refused.empty()) continue;
      batch.refused.assign(batch.completions.size(), why);
      untold_ += batch.completions.size();
      waiting_bytes_ -= batch.bytes;
      note_break(batch);
    }
    waiting_count_ = 0;
  }
  room_.notify_all();
}

bool SubmitQueue::tell_refused() {
  std::optional<Batch> batch;
  {
    std::lock_guard lock(mutex_);
    if (batches_.empty() || batches_.front().refused.empty()) return false;
    batch = std::move(batches_.front());
    batches_.pop_front();
    if (given_back_ > 0) --given_back_;
    teller_ = std::this_thread::get_id();
  }
  for (std::size_t i = 0; i < batch->completions.size(); ++i)
    batch->completions[i](fail(std::move(batch->refused[i])));
  bool more = false;
  {
    std::lock_guard lock(mutex_);
    teller_ = {};
    if (batch->breaks_line) --broken_batches_;
    broken_rounds_ = broken_batches_ == 0 ? 0 : broken_rounds_ + 1;
    untold_ -= batch->completions.size();
    held_bytes_ -= batch->bytes;
    more = !batches_.empty();
    wake_wanted_ = !more;
  }
  room_.notify_all();
  if (more) wake_();
  return true;
}

}  // namespace varve
