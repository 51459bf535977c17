// The state and the messages of the key-value service in bench/load/service_host.h.
#pragma once

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/digest.h"
#include "bench_load/service.capnp.h"
#include "varve/calls.h"
#include "varve/record_state.h"
#include "varve/timers.h"
#include "varve/transient.h"

namespace varve {

inline constexpr std::size_t kServiceKeyBytes = 16;
inline constexpr std::size_t kServiceValueBytes = 256;

// A key and its value, which follows from the key. So a reader knows what it must get.
class ServiceEntry {
 public:
  // A value repeats its key. Or a key has 34 bytes, and its value 96 random digits or bytes.
  enum class Values : std::uint8_t { kRepeated, kDigits, kBytes };

  explicit ServiceEntry(std::uint64_t number, Values values = Values::kRepeated) {
    if (values == Values::kRepeated) {
      fmt::format_to(key_.data(), "{:016x}", number);
      for (std::size_t at = 0; at < kServiceValueBytes; at += kServiceKeyBytes)
        std::memcpy(&value_[at], key_.data(), kServiceKeyBytes);
      return;
    }
    fmt::format_to(key_.data(), "application_1700000000000_{:08}", number);
    value_bytes_ = 96;
    for (std::size_t at = 0; at < value_bytes_; at += 8) {
      number = keyed_digest_of(bytes_of(number), at);
      std::memcpy(&value_[at], &number, 8);
    }
    if (values == Values::kDigits)
      for (char& one : std::span(value_).first(value_bytes_)) one = "0123456789abcdef"[one & 15];
  }

  capnp::Text::Reader key() const { return key_.data(); }
  std::string_view value() const { return {value_.data(), value_bytes_}; }

 private:
  std::array<char, 48> key_{};
  std::array<char, kServiceValueBytes> value_{};
  std::size_t value_bytes_ = kServiceValueBytes;
};

inline MessageBytes get_of(std::uint64_t number, ServiceEntry::Values values = {}) {
  return make_message<kv_bench::Get>(
      [&](kv_bench::Get::Builder get) { get.setKey(ServiceEntry(number, values).key()); });
}

inline MessageBytes put_of_kind(kv_bench::Kind kind, std::uint64_t first, unsigned count,
                                std::uint32_t seconds, std::string_view value = "") {
  return make_message<kv_bench::Put>([&](kv_bench::Put::Builder put) {
    put.setKind(kind);
    put.setSeconds(seconds);
    for (kv_bench::Entry::Builder made : put.initEntries(count)) {
      made.setKey(ServiceEntry(first++).key());
      made.setValue(kj::arrayPtr(value.data(), value.size()).asBytes());
    }
  });
}

class ServiceState : public RecordState<kv_bench::Put, kv_bench::Get> {
 public:
  using RecordState::apply;
  Reply apply(TxId /*txid*/, kv_bench::Put::Reader put) override {
    for (const kv_bench::Entry::Reader entry : put.getEntries()) entries_.put(entry);
    if (put.getIsCounted())
      counts_.put(counts_.find(0).value_or(kv_bench::Count::Reader()),
                  [](kv_bench::Count::Builder count) { count.setPuts(count.getPuts() + 1); });
    return {};
  }
  using RecordState::query;
  Reply query(const StateView& view, kv_bench::Get::Reader get) const override {
    if (get.getKey().size() == 0)
      return {.code = counts_.in(view).find(0).value_or(kv_bench::Count::Reader()).getPuts()};
    const auto entry = entries_.in(view).find(get.getKey());
    if (!entry) return {};
    const auto value = entry->getValue().asChars();
    return {.data = std::string(value.begin(), value.size())};
  }

 private:
  RecordMap<kv_bench::Entry, &kv_bench::Entry::Reader::getKey> entries_{*this, "entries"};
  RecordMap<kv_bench::Count, &kv_bench::Count::Reader::getId> counts_{*this, "counts"};
};

// The same with timers. A call renews the lease of its key, and has the code 1 if there is none.
class TimedServiceState final : public ServiceState {
 public:
  using ServiceState::apply;
  Reply apply(TxId txid, kv_bench::Put::Reader put) override {
    if (put.getKind() == kv_bench::Kind::RECORD) return ServiceState::apply(txid, put);
    const std::chrono::seconds time(put.getSeconds());
    for (const kv_bench::Entry::Reader entry : put.getEntries()) {
      if (put.getKind() == kv_bench::Kind::LEASE)
        timers_.set_lease(entry.getKey(), time);
      else
        timers_.set_at(entry.getKey(), WallTime(time));
    }
    return {};
  }

  // The expiries that this process has applied. Any thread.
  unsigned expired() const { return **expired_; }

 private:
  Transient<const std::unique_ptr<std::atomic<unsigned>>> expired_{
      *this, std::make_unique<std::atomic<unsigned>>()};
  Timers timers_{*this, "workers", [this](const std::string& /*key*/) { ++**expired_; }};
  Calls<kv_bench::Get> calls_{*this, [this](Call& call, kv_bench::Get::Reader get) {
                                return Reply{.code = timers_.renew(call, get.getKey()) ? 0U : 1U};
                              }};
};

}  // namespace varve
