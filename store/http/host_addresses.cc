#include "store/http/host_addresses.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

namespace varve {
namespace {

constexpr std::chrono::milliseconds kLookUpPatience{500};
constexpr std::chrono::seconds kLookUpPause{1};
constexpr std::chrono::seconds kAddressLife{60};

}  // namespace

struct HostAddresses::Table {
  using Time = std::chrono::steady_clock::time_point;
  struct Name {
    Found found;
    std::vector<std::string> doubted;  // the latest one last
    bool is_asked = false;
    Time asked_at;
    Time due = Time::min();
  };

  void look_up(const std::string& host) {
    Result<std::vector<std::string>> answer = service(host);
    const std::lock_guard lock(mutex);
    Name& name = names[host];
    name.is_asked = false;
    name.due = std::chrono::steady_clock::now() + (answer ? kAddressLife : kLookUpPause);
    name.found.fault = answer ? "" : answer.error().text();
    if (answer) name.found.addresses = std::move(*answer);
    std::erase_if(name.doubted, [&](const std::string& address) {
      return std::ranges::count(name.found.addresses, address) == 0;
    });
    answered.notify_all();
  }

  NameService service;
  std::mutex mutex;
  std::condition_variable answered;
  std::map<std::string, Name> names;  // under mutex
};

Result<std::vector<std::string>> ask_the_system_for_addresses(const std::string& host) {
  const addrinfo wanted{.ai_socktype = SOCK_STREAM};
  addrinfo* first = nullptr;
  if (const int code = ::getaddrinfo(host.c_str(), nullptr, &wanted, &first); code != 0)
    return fail(ErrorCode::kIo, ::gai_strerror(code));
  std::vector<std::string> addresses;
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    const int code = ::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr,
                                   0, NI_NUMERICHOST);
    // libcurl takes no address with the name of an interface.
    if (code == 0 && std::ranges::count(text, '%') == 0) addresses.emplace_back(text.data());
  }
  ::freeaddrinfo(first);
  return addresses;
}

HostAddresses::HostAddresses(NameService service) : table_(std::make_shared<Table>()) {
  table_->service = std::move(service);
}

HostAddresses::Found HostAddresses::find(const std::string& host) {
  std::unique_lock lock(table_->mutex);
  Table::Name& name = table_->names[host];
  const Table::Time now = std::chrono::steady_clock::now();
  if (!name.is_asked && now >= name.due) {
    std::thread([table = table_, host] { table->look_up(host); }).detach();
    name.is_asked = true;
    name.asked_at = now;
  }
  if (name.found.fault.empty() &&
      !table_->answered.wait_until(lock, name.asked_at + kLookUpPatience,
                                   [&] { return !name.is_asked; }))
    name.found.fault = "the name service does not answer";
  Found found = name.found;
  for (const std::string& doubted : name.doubted)
    std::ranges::stable_partition(found.addresses,
                                  [&](const std::string& one) { return one != doubted; });
  return found;
}

void HostAddresses::doubt(const std::string& host, const std::string& address) {
  const std::lock_guard lock(table_->mutex);
  const auto known = table_->names.find(host);
  if (known == table_->names.end()) return;
  Table::Name& name = known->second;
  std::erase(name.doubted, address);
  name.doubted.push_back(address);
  // A server that is down must not cause a flood of look-ups.
  name.due = std::min(name.due, name.asked_at + kLookUpPause);
}

}  // namespace varve
