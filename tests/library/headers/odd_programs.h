// Two states whose odd parts each program fills in, and the ways to start them.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "../unchecked.h"
#include "tests_headers/jobs.capnp.h"
#include "varve/client.h"
#include "varve/record_state.h"
#include "varve/replica.h"

namespace odd {

inline varve::Bytes bytes_of(std::string_view text) {
  return std::as_bytes(std::span(text));
}

template <typename T>
T must(varve::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().text());
  return std::move(*result);
}

// The limit only turns a hang into a failure.
inline bool comes_true(const std::function<bool()>& condition) {
  for (int i = 0; i < 20'000 && !condition(); ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  return condition();
}

// Counts its transactions. It has no schema and no checksums.
struct Counter : varve::StateMachine {
  struct View final : varve::StateView {
    std::uint64_t count = 0;
  };

  std::atomic<std::uint64_t> count{0};
  std::string reply;
  std::size_t record_bytes = 8;  // load() takes any size
  std::function<bool()> is_valid = [] { return true; };
  std::function<void()> in_apply = [] {};
  std::function<void()> in_producer = [] {};
  std::function<void()> in_consumer = [] {};
  std::function<void()> in_query = [] {};

  varve::SchemaInfo schema() const override { return {.name = "counter"}; }
  varve::Result<void> validate(varve::Bytes) const override {
    if (is_valid()) return {};
    return varve::fail(varve::ErrorCode::kRefused, "not now");
  }
  varve::Reply apply(varve::TxId, varve::Bytes) override {
    in_apply();
    return {++count, reply};
  }
  std::shared_ptr<const varve::StateView> freeze() override {
    auto view = std::make_shared<View>();
    view->count = count;
    return view;
  }
  void save(std::shared_ptr<const varve::StateView> view, varve::ImageSink& sink) const override {
    const varve::RecordProducer produce = [this, view](varve::RecordBuffer& chunk) {
      in_producer();
      std::byte* record = chunk.add(record_bytes).data();
      std::memset(record, 0, record_bytes);
      std::memcpy(record, &static_cast<const View&>(*view).count, 8);
      return false;
    };
    sink.add_section({.id = 1, .name = "count"}, {produce});
  }
  varve::Result<void> load(varve::ImageSource& source) override {
    source.consume(1, [this](std::uint32_t, const varve::RecordView& records) {
      in_consumer();
      std::uint64_t stored = 0;
      std::memcpy(&stored, records.record(0).data(), 8);
      count = stored;
      return varve::Result<void>();
    });
    return {};
  }
  varve::Result<void> finish_load() override { return {}; }
  void reset() override { count = 0; }
  varve::Result<varve::Reply> query(const varve::StateView& view, varve::Bytes) const override {
    in_query();
    return varve::Reply{.code = static_cast<const View&>(view).count};
  }
};

struct Jobs : varve::RecordState<Change> {
  varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};

  using varve::RecordState<Change>::apply;
  varve::Reply apply(varve::TxId, Change::Reader change) override {
    if (change.isPut()) jobs.put(change.getPut());
    if (change.isErase()) jobs.erase(change.getErase());
    return {.code = jobs.size()};
  }
};

inline varve::MessageBytes put_job(std::uint64_t id) {
  return varve::make_message<Change>([id](Change::Builder change) { change.initPut().setId(id); });
}

inline std::uint64_t commit(varve::Engine& engine, varve::Bytes transaction = bytes_of("one")) {
  return must(engine.submit(transaction).get()).reply.code;
}

class OddProgram : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    options_.journal = "file://" + directory_ + "/journal";
    options_.create_if_missing = true;
    options_.segment_bytes_max = options_.disk_reserve_bytes = 64U << 10;
    roles_.listen = "127.0.0.1:0";
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  // Each start is one of another build.
  std::unique_ptr<varve::Engine> open(varve::StateMachine& state) {
    options_.build += "+";
    return must(varve::Engine::open(options_, varve::unchecked(state)));
  }
  std::unique_ptr<varve::Replica> lead(varve::StateMachine& state) {
    auto replica = must(varve::Replica::start(options_, roles_, varve::unchecked(state)));
    must(replica->lead());
    return replica;
  }
  static std::unique_ptr<varve::Client> client_of(const varve::Replica& replica) {
    return must(varve::Client::open({.replicas = {"127.0.0.1:" + std::to_string(replica.port())}}));
  }

  std::string directory_ = std::filesystem::temp_directory_path() / "varve-odd-XXXXXX";
  varve::Options options_;
  varve::ReplicaOptions roles_;
  Counter counter_;
};

}  // namespace odd
