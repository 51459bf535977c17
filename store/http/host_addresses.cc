#include "store/http/host_addresses.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "base/start_thread.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kLookUpPatience{500};
constexpr std::chrono::seconds kLookUpPause{1};
constexpr std::chrono::seconds kAddressLife{60};

}  // namespace

// The threads of the look-ups share this with their HostAddresses, which may end before them.
struct HostAddresses::Table {
  using Time = std::chrono::steady_clock::time_point;
  struct Name {
    bool is_asked = false;
    Time asked_at;
    Time due = Time::min();
  };

  void look_up(const std::string& host) {
    Result<std::vector<std::string>> answer = service(host);
    // libcurl takes no address with the name of an interface.
    if (answer)
      std::erase_if(*answer, [](const std::string& one) { return one.find('%') != one.npos; });
    const std::lock_guard lock(mutex);
    Name& name = names[host];
    name.is_asked = false;
    name.due = std::chrono::steady_clock::now() + (answer ? kAddressLife : kLookUpPause);
    cache.note(host, answer);
    answered.notify_all();
  }

  NameService service;
  AddressCache cache;
  std::mutex mutex;
  std::condition_variable answered;
  std::map<std::string, Name> names;  // under mutex
};

HostAddresses::HostAddresses(NameService service) : table_(std::make_shared<Table>()) {
  table_->service = std::move(service);
}

HostAddresses::Found HostAddresses::find(const std::string& host) {
  std::unique_lock lock(table_->mutex);
  Table::Name& name = table_->names[host];
  const Table::Time now = std::chrono::steady_clock::now();
  if (!name.is_asked && now >= name.due) {
    const Result<void> started = start_thread(
        [&] { std::thread([table = table_, host] { table->look_up(host); }).detach(); });
    if (!started) table_->cache.note(host, fail(ErrorCode::kIo, started.error().text()));
    name.is_asked = started.has_value();
    name.asked_at = now;
  }
  // After a failure no request waits again, until a look-up has succeeded.
  if (table_->cache.find(host).fault.empty() &&
      !table_->answered.wait_until(lock, name.asked_at + kLookUpPatience,
                                   [&] { return !name.is_asked; }))
    table_->cache.note(host, fail(ErrorCode::kIo, "the name service does not answer"));
  return table_->cache.find(host);
}

void HostAddresses::doubt(const std::string& host, const std::string& address) {
  const std::lock_guard lock(table_->mutex);
  const auto known = table_->names.find(host);
  if (known == table_->names.end()) return;
  Table::Name& name = known->second;
  table_->cache.doubt(host, address);
  // A server that is down must not cause a flood of look-ups.
  name.due = std::min(name.due, name.asked_at + kLookUpPause);
}

}  // namespace varve
