// The program of `bench/run --only skips`. Each command but `serve` prints its figure as JSON.
// Transaction number EVERY throws, and so does each multiple; with 0 none does.
//
//   skips_bench serve CONFIGURATION
//   skips_bench write PROFILE IN_FLIGHT SECONDS EVERY    the other writes in a second
//   skips_bench replay DIRECTORY COUNT EVERY             the seconds of a start without an image
//   skips_bench bytes DIRECTORY COUNT NAMES              the bytes of log for a transaction
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <iostream>
#include <memory>
#include <semaphore>
#include <stdexcept>
#include <string>
#include <vector>

#include "skips.capnp.h"
#include "varve/named_client.h"
#include "varve/record_index.h"
#include "varve/service.h"
#include "varve/timers.h"

namespace {

using varve::skips::Put;
using Clock = std::chrono::steady_clock;
using Send = std::function<void(std::uint32_t, varve::Bytes, varve::Engine::Completion)>;

class State final : public varve::RecordState<Put> {
 public:
  varve::Reply apply(varve::TxId /*txid*/, Put::Reader put) override {
    values_.put(put);
    ranks_.put({},
               [&](Put::Builder rank) { rank.setKey(put.getKey()), rank.setRank(put.getRank()); });
    leases_.set_lease(std::to_string(put.getKey()), std::chrono::hours(1));
    if (put.getThrows()) throw std::domain_error("a bug");
    return {};
  }

 private:
  varve::RecordMap<Put, &Put::Reader::getKey> values_{*this, "values"};
  varve::RecordMap<Put, &Put::Reader::getKey> ranks_{*this, "ranks"};
  varve::RecordIndex<decltype(ranks_), &Put::Reader::getRank> by_rank_{ranks_};
  varve::Timers leases_{*this, "leases", nullptr};
};

double seconds_since(Clock::time_point began) {
  return std::chrono::duration<double>(Clock::now() - began).count();
}

// Returns the number of writes that have succeeded.
std::uint32_t write_while(const std::function<bool(std::uint32_t)>& continues, int in_flight,
                          std::uint32_t every, const Send& send) {
  const auto room = std::make_shared<std::counting_semaphore<>>(in_flight);
  std::atomic<std::uint32_t> succeeded = 0;
  for (std::uint32_t number = 1; continues(number); ++number) {
    const bool throws = every > 0 && number % every == 0;
    const auto put = varve::make_message<Put>([&](Put::Builder made) {
      made.setKey(number % 10'000);
      made.setRank(number);
      made.setThrows(throws);
      made.initValue(256);
    });
    room->acquire();
    send(number, put.bytes(),
         [room, throws, &succeeded](const varve::Result<varve::Committed>& done) {
           if (done.has_value() == throws) {
             std::cerr << (done ? "a bug has taken effect" : done.error().text()) << "\n";
             std::quick_exit(EXIT_FAILURE);
           }
           succeeded += throws ? 0 : 1;
           room->release();
         });
  }
  for (int i = 0; i < in_flight; ++i) room->acquire();
  return succeeded;
}

varve::Options options_in(const std::string& directory) {
  std::filesystem::create_directories(directory);
  varve::Options options{.journal = "file://" + directory + "/journal", .log = [](auto, auto) {}};
  options.create_if_missing = true;
  options.checkpoint_transactions = UINT32_MAX;
  return options;
}

double rate_of_writes(const std::string& profile, int in_flight, int seconds, std::uint32_t every) {
  const auto client = varve::Client::open(varve::ClientOptions::read(profile).value()).value();
  const Send send = [&](auto, auto bytes, auto done) { client->submit(bytes, std::move(done)); };
  write_while([](auto number) { return number == 1; }, 1, 0, send);  // it finds the leader
  const auto began = Clock::now();
  const std::uint32_t count =
      write_while([&](auto) { return seconds_since(began) < seconds; }, in_flight, every, send);
  return count / seconds_since(began);
}

double seconds_of_replay(const std::string& directory, std::uint32_t count, std::uint32_t every) {
  State first;
  State second;
  auto engine = varve::Engine::open(options_in(directory), first).value();
  write_while([count](auto number) { return number <= count; }, 1000, every,
              [&](auto, auto bytes, auto done) { engine->submit(bytes, std::move(done)); });
  engine.reset();
  const auto began = Clock::now();
  engine = varve::Engine::open(options_in(directory), second).value();
  if (engine->status().checkpoint.last_txid.value != 0) throw std::logic_error("it has an image");
  return seconds_since(began);
}

// The names take turns, so each transaction has its own copy.
double bytes_of_log(const std::string& directory, std::uint32_t count, std::uint32_t names) {
  State state;
  varve::Options options = options_in(directory);
  options.segment_bytes_max = 1U << 20;
  const auto replica = varve::Replica::start(options, {}, state).value();
  replica->lead().value();
  std::vector<std::unique_ptr<varve::Client>> clients;
  for (std::uint32_t i = 0; i < names; ++i) {
    const std::string name = "worker" + std::to_string(1000 + i) + ".example.com";
    clients.push_back(varve::open_client_named(*replica, name).value());
  }
  write_while([count](auto number) { return number <= count; }, 1000, 0,
              [&](std::uint32_t number, auto bytes, auto done) {
                if (names == 0) return replica->submit(bytes, std::move(done));
                clients[number % names]->submit(bytes, std::move(done));
              });
  return static_cast<double>(replica->status().log_bytes) / count;
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  const std::vector<std::string> words(argv + 1, argv + argc);
  const auto number = [&words](std::size_t place) { return std::stoi(words.at(place)); };
  if (words.at(0) == "serve") {
    State state;
    const auto ended = varve::Service::run_as_main(words.at(1), state);
    if (!ended) std::cerr << ended.error().text() << "\n";
    return ended ? EXIT_SUCCESS : EXIT_FAILURE;
  }
  const double figure =
      words[0] == "write"    ? rate_of_writes(words.at(1), number(2), number(3), number(4))
      : words[0] == "replay" ? seconds_of_replay(words.at(1), number(2), number(3))
                             : bytes_of_log(words.at(1), number(2), number(3));
  std::cout << R"({"figure":)" << figure << "}\n";
}
