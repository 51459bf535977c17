#include "store/http/data_nodes.h"

#include <algorithm>
#include <functional>

namespace varve {
namespace {

// A NameNode still sends clients to a DataNode for about this long after its death.
constexpr std::chrono::seconds kDataNodeAvoided = std::chrono::minutes(10);
constexpr std::chrono::seconds kSlowUpload{2};
constexpr std::chrono::seconds kStalledUpload{5};
constexpr std::chrono::milliseconds kAcceptTimeout{400};

}  // namespace

DataNodes::Transfer::Transfer(DataNodes& all, std::string node, std::string object)
    : all_(all), node_(std::move(node)), object_(std::move(object)) {
  const std::lock_guard lock(all_.mutex_);
  all_.transfers_.push_front(this);
}

DataNodes::Transfer::~Transfer() {
  const std::lock_guard lock(all_.mutex_);
  all_.transfers_.remove(this);
}

bool DataNodes::Transfer::accept() {
  const std::lock_guard lock(all_.mutex_);
  if (is_accepted_) return true;
  all_.failed_.erase(node_);
  is_accepted_ = object_.empty() || std::ranges::none_of(all_.transfers_, [&](const Transfer* one) {
                   return one->object_ == object_ && one->is_accepted_ && !one->is_slow_upload();
                 });
  return is_accepted_;
}

bool DataNodes::Transfer::should_leave(int tries) const {
  const auto patience = kAcceptTimeout * (1 << std::clamp(tries / 2 - 2, 0, 10));
  return !is_accepted_ && std::chrono::steady_clock::now() - began_ >= patience &&
         all_.has_slow_uploads();
}

bool DataNodes::Transfer::is_slow_upload() const {
  return !object_.empty() && is_accepted_ &&
         (is_slow_ || std::chrono::steady_clock::now() - began_ >= kSlowUpload);
}

void DataNodes::reroute() {
  const std::lock_guard lock(mutex_);
  for (Transfer* transfer : transfers_) transfer->is_slow_ = true;
}

void DataNodes::note_failure(const std::string& node) {
  const std::lock_guard lock(mutex_);
  failed_[node].until = std::chrono::steady_clock::now() + kDataNodeAvoided;
}

void DataNodes::note_left(const std::string& node) {
  const Time now = std::chrono::steady_clock::now();
  const std::lock_guard lock(mutex_);
  Avoidance& avoidance = failed_[node];
  if (avoidance.until > now) return;
  avoidance.until = now + avoidance.next;
  avoidance.next = std::min(4 * avoidance.next, kDataNodeAvoided);
}

std::vector<std::string> DataNodes::avoided() {
  const Time now = std::chrono::steady_clock::now();
  const std::lock_guard lock(mutex_);
  std::multimap<Time::duration, std::string, std::greater<>> cases;
  for (const auto& [node, avoidance] : failed_)
    if (avoidance.until > now) cases.emplace(avoidance.until - now, node);
  for (const Transfer* transfer : transfers_)
    if (transfer->is_slow_ && !transfer->is_accepted_)
      cases.emplace(now - transfer->began_, transfer->node_);
  std::vector<std::string> nodes;
  for (const auto& [weight, node] : cases)
    if (std::ranges::count(nodes, node) == 0) nodes.push_back(node);
  return nodes;
}

std::optional<DataNodes::Upload> DataNodes::accepted_upload(const std::string& object) {
  const std::lock_guard lock(mutex_);
  for (const Transfer* transfer : transfers_) {
    if (!transfer->object_.starts_with(object) || !transfer->is_accepted_) continue;
    const auto waited = std::chrono::steady_clock::now() - transfer->began_;
    return Upload{transfer->node_, std::chrono::floor<std::chrono::seconds>(waited),
                  transfer->is_slow_upload()};
  }
  return std::nullopt;
}

bool DataNodes::has_stalled_uploads() {
  const Time before = std::chrono::steady_clock::now() - kStalledUpload;
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(transfers_, [&](const Transfer* one) {
    return one->is_slow_upload() && one->began_ < before;
  });
}

bool DataNodes::has_slow_uploads() {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(transfers_, &Transfer::is_slow_upload);
}

}  // namespace varve
