#include "library/query/change_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "varve/watch.h"

namespace varve {
namespace {

using ReadNode = ReadIndex::Node;

bool begins_before(const ReadNode& one, const ReadNode& other) {
  const void* const low = one.read.low.get();
  const void* const other_low = other.read.low.get();
  if ((low == nullptr) != (other_low == nullptr)) return low == nullptr;
  if (low != nullptr && one.read.less(low, other_low)) return true;
  if (low != nullptr && one.read.less(other_low, low)) return false;
  return one.number < other.number;
}

bool stands_above(const ReadNode& one, const ReadNode& other) {
  return keyed_digest_of(bytes_of(one.number), 0) > keyed_digest_of(bytes_of(other.number), 0);
}

ReadNode* with_children(ReadNode* node, ReadNode* left, ReadNode* right) {
  node->left = left;
  node->right = right;
  node->highest = node->read.high.get();
  for (const ReadNode* child : {left, right})
    if (child != nullptr && node->highest != nullptr &&
        (child->highest == nullptr || node->read.less(node->highest, child->highest)))
      node->highest = child->highest;
  return node;
}

// The reads before `at`, and those after it. `at` itself is in neither.
std::pair<ReadNode*, ReadNode*> split_reads(ReadNode* tree, const ReadNode& at) {
  if (tree == nullptr) return {};
  if (tree == &at) return {tree->left, tree->right};
  if (begins_before(*tree, at)) {
    const auto [before, after] = split_reads(tree->right, at);
    return {with_children(tree, tree->left, before), after};
  }
  const auto [before, after] = split_reads(tree->left, at);
  return {before, with_children(tree, after, tree->right)};
}

ReadNode* join_reads(ReadNode* before, ReadNode* after) {
  if (before == nullptr || after == nullptr) return before == nullptr ? after : before;
  if (stands_above(*before, *after))
    return with_children(before, before->left, join_reads(before->right, after));
  return with_children(after, join_reads(before, after->left), after->right);
}

template <typename Found>
void each_read_of(const void* key, const ReadNode* tree, const Found& found) {
  for (; tree != nullptr; tree = tree->right) {
    const detail::KeyRead& read = tree->read;
    if (tree->highest != nullptr && read.less(tree->highest, key)) return;
    each_read_of(key, tree->left, found);
    if (read.low != nullptr && read.less(key, read.low.get())) return;
    if ((read.high == nullptr || !read.less(read.high.get(), key)) &&
        (!read.includes || read.includes(key)))
      found(tree->reader);
  }
}

// Each view makes apply() copy some nodes. So a round that has found nothing is followed by a
// pause.
constexpr int kPausesForRound = 20;
constexpr std::chrono::nanoseconds kQuietPauseMax = std::chrono::milliseconds(20);
// For a state that is no RecordState.
constexpr std::chrono::nanoseconds kPollInterval = std::chrono::milliseconds(100);
// A replica that is cut off must not keep its watches (W4).
constexpr std::chrono::seconds kFreshnessInterval{1};
constexpr std::chrono::seconds kFreshnessTimeout{3};
constexpr std::uint32_t kWatchQueriesAtOnce = 256;

const FrozenMaps* maps_in(const View& view) {
  return dynamic_cast<const FrozenMaps*>(view.state().get());
}

Error too_many_watches() {
  return {ErrorCode::kNoSpace,
          fmt::format("too many watches: a replica takes {}, with {} MiB of questions", kWatchesMax,
                      kWatchedQuestionBytesMax >> 20U)};
}

}  // namespace

ReadIndex::Entries ReadIndex::add(KeyReads reads, void* reader) {
  Entries entries;
  entries.reserve(reads.size());
  for (detail::KeyRead& read : reads) {
    Node*& root = roots_[{read.source.map, read.source.index}];
    entries.push_back({std::move(read), reader, ++added_});
    const auto [before, after] = split_reads(root, entries.back());
    root = join_reads(join_reads(before, with_children(&entries.back(), nullptr, nullptr)), after);
  }
  return entries;
}

void ReadIndex::remove(Entries& entries) {
  for (const Node& node : entries) {
    Node*& root = roots_.at({node.read.source.map, node.read.source.index});
    const auto [before, after] = split_reads(root, node);
    root = join_reads(before, after);
  }
  entries.clear();
}

std::vector<void*> ReadIndex::readers_of_changes(const FrozenMaps& before,
                                                 const FrozenMaps& now) const {
  std::vector<void*> readers;
  std::unordered_set<void*> known;
  const detail::FrozenTable::ChangedKey changed = [&](const detail::KeySource& source,
                                                      const void* key) {
    if (const auto root = roots_.find({source.map, source.index}); root != roots_.end())
      each_read_of(key, root->second, [&](void* reader) {
        if (known.insert(reader).second) readers.push_back(reader);
      });
  };
  for (std::size_t i = 0; i < before.sections.size(); ++i)
    now.sections.at(i)->each_key_changed_since(*before.sections[i], changed);
  return readers;
}

ChangeFinder::ChangeFinder(Clock& clock, Workers& workers, State state, QueryLimits limits)
    : clock_(clock),
      workers_(workers),
      state_(std::move(state)),
      runner_(clock, workers, std::bind_front(run_query, std::cref(state_.machine)),
              [this](Freshness) -> kj::Promise<Result<View>> { return Result<View>(view_); },
              {kWatchQueriesAtOnce, limits.answer_bytes_max, limits.time_max}) {}

std::uint64_t ChangeFinder::add(ChangeWait wait) {
  const std::uint64_t number = ++added_;
  Request& request = requests_[number] = {nullptr, wait.tag, std::move(wait.done), wait.caller};
  TopicKey key(std::move(wait.question), std::move(wait.caller));
  if (!topics_.contains(key)) key.second.reset();
  if (is_closed_ || requests_.size() > kWatchesMax || !join(request, std::move(key))) {
    const Error why =
        is_closed_ ? Error(ErrorCode::kClosed, "the replica is closed") : too_many_watches();
    tasks_.add(kj::evalLater([this, number, why] { finish(number, fail(why)); }));
    return number;
  }

  Topic& topic = *request.topic;
  const auto* const at_least = std::get_if<AtLeast>(&wait.wanted);
  if (at_least != nullptr && view_.state() != nullptr && at_least->txid <= view_.txid() &&
      wait.tag == topic.tag && wait.tag != 0)
    topic.parked.insert(number);
  else
    tasks_.add(admit(number, wait.wanted));
  if (!std::exchange(has_rounds_, true)) tasks_.add(run_rounds().exclusiveJoin(check_freshness()));
  return number;
}

void ChangeFinder::remove(std::uint64_t number) {
  if (const auto request = requests_.extract(number)) leave(number, request.mapped());
}

bool ChangeFinder::join(Request& request, TopicKey key) {
  if (question_bytes_ > kWatchedQuestionBytesMax) return false;
  const auto [entry, is_new] = topics_.try_emplace(std::move(key));
  Topic& topic = entry->second;
  topic.key = &entry->first;
  request.topic = &topic;
  if (is_new) question_bytes_ += topic.key->first.size();
  if (topic.requests++ == 0 && !is_new) --unused_;
  return true;
}

void ChangeFinder::leave(std::uint64_t number, Request& request) {
  Topic* const topic = std::exchange(request.topic, nullptr);
  if (topic == nullptr) return;
  topic->parked.erase(number);
  if (--topic->requests == 0) ++unused_;
}

// The next round runs the question for each caller.
void ChangeFinder::split_by_callers(Topic& topic) {
  for (const std::uint64_t number : std::vector(topic.parked.begin(), topic.parked.end())) {
    const auto request = requests_.find(number);
    if (request == requests_.end()) continue;
    leave(number, request->second);
    if (join(request->second, {topic.key->first, request->second.caller}))
      admitted_.push_back(number);
    else
      finish(number, fail(too_many_watches()));
  }
}

Task<void> ChangeFinder::admit(std::uint64_t number, Freshness wanted) {
  kj::Promise<Result<View>> viewing = state_.views(wanted);
  const Result<View> view = co_await kj::mv(viewing);
  if (!view) co_return finish(number, fail(ErrorCode::kBusy, view.error().text()));
  admitted_.push_back(number);
  changed_.raise();
}

// It ends with the last topic, so a replica without watches keeps no view and no timer for them.
Task<void> ChangeFinder::run_rounds() {
  while (!topics_.empty()) {
    if (std::exchange(wants_sweep_, false)) {
      drop_unused_topics();
    } else if (view_.state() != nullptr && state_.is_loading()) {
      view_ = {};  // or both states would be in memory
      co_await round();
    } else if (admitted_.empty() && !is_time_due() &&
               (view_.state() == nullptr || view_.txid() >= state_.applied())) {
      kj::Promise<void> news = changed_.wait().exclusiveJoin(state_.when_applied());
      if (time_due_at_) news = news.exclusiveJoin(clock_.after(*time_due_at_ - clock_.now()));
      co_await kj::mv(news);
    } else if (const std::chrono::nanoseconds pause = co_await round(); pause.count() > 0) {
      co_await clock_.after(pause);
    }
  }
  view_ = {};
  has_rounds_ = false;
}

// Returns the pause before the next round.
Task<std::chrono::nanoseconds> ChangeFinder::round() {
  const std::chrono::nanoseconds began = clock_.now();
  const std::vector<std::uint64_t> admitted = std::exchange(admitted_, {});
  kj::Promise<Result<View>> viewing = state_.views(AtLeast{state_.applied()});
  Result<View> view = co_await kj::mv(viewing);
  if (!view) {
    fail_all(view.error().with_code(ErrorCode::kBusy));
    co_return kPollInterval;
  }
  View before = std::exchange(view_, *std::move(view));
  const bool has_moved = before.txid() != view_.txid();
  const std::vector<void*> changed = co_await changed_topics(std::move(before));

  std::vector<Topic*> due;
  const auto make_due = [&due](Topic& topic) {
    if (topic.parked.empty())
      topic.tag = 0;
    else if (!std::exchange(topic.is_due, true))
      due.push_back(&topic);
  };
  for (void* topic : changed) make_due(*static_cast<Topic*>(topic));
  if (is_time_due()) {
    time_due_at_.reset();
    for (auto& [key, topic] : topics_)
      if (topic.reads_time) make_due(topic);
  }
  for (const std::uint64_t number : admitted) {
    const auto request = requests_.find(number);
    if (request == requests_.end()) continue;
    Topic& topic = *request->second.topic;
    topic.parked.insert(number);
    if (topic.tag == 0 || topic.tag != request->second.tag) make_due(topic);
  }
  std::chrono::nanoseconds pause{0};
  if (due.empty()) pause = std::min(kPausesForRound * (clock_.now() - began), kQuietPauseMax);
  co_await run(std::move(due));
  co_return has_moved&& maps_in(view_) == nullptr ? kPollInterval : pause;
}

Task<std::vector<void*>> ChangeFinder::changed_topics(View before) {
  std::vector<void*> changed;
  const bool has_new_rules = facts_of_state_in(before).version != facts_of_state_in(view_).version;
  if (before.state() == view_.state() && before.txid() == view_.txid() && !has_new_rules)
    co_return changed;
  if (maps_in(before) == nullptr || maps_in(view_) == nullptr || has_new_rules) {
    for (auto& [key, topic] : topics_) changed.push_back(&topic);
    co_return changed;
  }
  const std::function<void()> compare = [&] {
    changed = index_.readers_of_changes(*maps_in(before), *maps_in(view_));
  };
  kj::Promise<void> comparing = workers_.run(compare);
  co_await kj::mv(comparing);
  co_return changed;
}

Task<void> ChangeFinder::run(std::vector<Topic*> due) {
  for (auto next = due.begin(); next != due.end();) {
    std::vector<Query> queries;
    for (; next != due.end() && queries.size() < kWatchQueriesAtOnce; ++next) {
      Topic& topic = **next;
      if (topic.parked.empty()) {  // its watchers have left during this round
        topic.tag = 0;
        topic.is_due = false;
        continue;
      }
      const auto reads = std::make_shared<QueryReads>();
      // A run for several watchers has the name of one of them (W5).
      queries.push_back(
          {.question = topic.key->first,
           .wanted = AtLeast(),
           .done = [this, &topic,
                    reads](Result<Answer> answer) { take(topic, *reads, std::move(answer)); },
           .caller = requests_.at(*topic.parked.begin()).caller,
           .reads = reads});
    }
    running_ = queries.size();
    runner_.ask(std::move(queries));
    while (running_ > 0) co_await ran_.wait();
  }
}

// After an error the query may still run, and write to `reads`.
void ChangeFinder::take(Topic& topic, QueryReads& reads, Result<Answer> result) {
  KJ_DEFER(if (--running_ == 0) ran_.raise());
  topic.is_due = false;
  index_.remove(topic.reads);
  if (reads.caller && !topic.key->second) {
    topic.tag = 0;
    return split_by_callers(topic);
  }
  topic.reads_time = reads.time;
  if (topic.reads_time && !time_due_at_) time_due_at_ = clock_.now() + std::chrono::seconds(1);
  Result<std::shared_ptr<SharedAnswer>> answer = share_for_watches(std::move(result));
  if (const std::shared_ptr<SharedAnswer> last = topic.last.lock();
      answer && last && last->answer.txid == view_.txid() && last->tag == (*answer)->tag)
    answer = last;
  topic.last = answer.value_or(nullptr);
  topic.tag = answer ? (*answer)->tag : 0;
  if (answer) topic.reads = index_.add(std::move(reads.keys), &topic);
  for (const std::uint64_t number : std::vector(topic.parked.begin(), topic.parked.end()))
    if (const auto request = requests_.find(number);
        request != requests_.end() && (!answer || request->second.tag != topic.tag))
      finish(number, answer);
}

void ChangeFinder::finish(std::uint64_t number, Result<std::shared_ptr<SharedAnswer>> answer) {
  const auto request = requests_.find(number);
  if (request == requests_.end()) return;
  const SharedCompletion done = std::move(request->second.done);
  remove(number);
  done(std::move(answer));
}

void ChangeFinder::fail_all(const Error& why) {
  for (const std::uint64_t last = added_; !requests_.empty() && requests_.begin()->first <= last;)
    finish(requests_.begin()->first, fail(why));
}

// A topic outlives its answer for a moment, so the next request of its watch needs no run.
void ChangeFinder::drop_unused_topics() {
  for (auto topic = topics_.begin(); unused_ > 0;) {
    if (topic->second.requests > 0) {
      ++topic;
      continue;
    }
    index_.remove(topic->second.reads);
    question_bytes_ -= topic->first.first.size();
    topic = topics_.erase(topic);
    --unused_;
  }
}

Task<void> ChangeFinder::check_freshness() {
  while (true) {
    co_await clock_.after(kFreshnessInterval);
    wants_sweep_ = 8 * unused_ >= topics_.size() || question_bytes_ > kWatchedQuestionBytesMax / 2;
    changed_.raise();
    kj::Promise<Result<View>> viewing = state_.views(Latest{kFreshnessTimeout});
    const Result<View> view = co_await kj::mv(viewing);
    if (!view) fail_all(view.error().with_code(ErrorCode::kBusy));
  }
}

void ChangeFinder::close() {
  is_closed_ = true;
  tasks_.clear();
  runner_.close();
  fail_all(Error(ErrorCode::kClosed, "the replica is closed"));
}

}  // namespace varve
