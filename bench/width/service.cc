// The service of `bench/run --only width`, and its clients in C++. PLACE is a profile for a Client,
// or the address of a journal for an Engine.
//
//   width_service serve CONFIGURATION
//   width_service fill PLACE FIRST COUNT SHAPE BYTES IN_FLIGHT    puts jobs; COUNT 0: an image
//   width_service message ROUTE SHAPE BYTES                       prints the bytes of a request
//   width_service send PROFILE ROUTE SHAPE BYTES TIMES            prints its processor time
//   width_service read JOURNAL FROM COUNT                         with a LogReader
//   width_service explain|replay|report|serve ...                 the commands of varve::history
#include <boost/filesystem.hpp>
#include <cstdint>
#include <exception>
#include <iostream>
#include <memory>
#include <semaphore>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/width/shapes.h"
#include "varve/calls.h"
#include "varve/client.h"
#include "varve/history.h"
#include "varve/log_reader.h"
#include "varve/record_state.h"
#include "varve/service.h"

namespace varve::width {
namespace {

using Words = std::vector<std::string>;

template <typename Value>
Value must(Result<Value> result) {
  if (!result) throw std::runtime_error(result.error().text());
  if constexpr (!std::is_void_v<Value>) return std::move(*result);
}

class Jobs final : public RecordState<Edit, Ask, Job> {
  Reply apply(TxId /*txid*/, Edit::Reader edit) override {
    if (edit.isPut())
      jobs_.put(edit.getPut());
    else
      jobs_.change(edit.getRetry(), [](Job::Builder j) { j.setAttempts(j.getAttempts() + 1); });
    return {};
  }
  Reply query(const StateView& view, Ask::Reader ask) const override { return answer(view, ask); }
  Reply answer(const StateView& view, Ask::Reader ask) const {
    const auto job = jobs_.in(view).find(ask.getId());
    return job ? Reply{.data = MessageBytes(*job)} : Reply{.code = 1};
  }

  RecordMap<Job, &Job::Reader::getId> jobs_{*this, "jobs"};
  Calls<Ask, Job> calls_{*this,
                         [this](Call& call, Ask::Reader ask) { return answer(call.view(), ask); }};
};

MessageBytes put_of(std::uint64_t id, const std::string& shape, const std::string& bytes) {
  return make_message<Edit>([&](Edit::Builder edit) {
    fill_job(edit.initPut(), id, shape, static_cast<unsigned>(std::stoul(bytes)));
  });
}

// All routes use job 1.
MessageBytes request_of(const std::string& route, const std::string& shape,
                        const std::string& bytes) {
  if (route == "submit") return put_of(1, shape, bytes);
  if (route == "retry") return make_message<Edit>([](Edit::Builder edit) { edit.setRetry(1); });
  return make_message<Ask>([](Ask::Builder ask) { ask.setId(1); });
}

template <typename Submit>
void put_jobs(const Words& words, const Submit& submit) {
  const std::uint64_t first = std::stoull(words[2]);
  const std::ptrdiff_t in_flight = std::stol(words[6]);
  std::counting_semaphore<> room(in_flight);
  for (std::uint64_t id = first; id < first + std::stoull(words[3]); ++id) {
    room.acquire();
    submit(put_of(id, words[4], words[5]), [&room](const Result<Committed>& done) {
      if (!done) std::cerr << done.error().text() << '\n', std::terminate();
      room.release();
    });
  }
  for (std::ptrdiff_t i = 0; i < in_flight; ++i) room.acquire();
}

void fill(const Words& words) {
  if (words[1].ends_with(".toml")) {
    const auto client = must(Client::from_profile(words[1]));
    return put_jobs(words, [&](const auto& edit, const auto& done) { client->submit(edit, done); });
  }
  Jobs state;
  Options options;
  options.journal = words[1];
  options.create_if_missing = true;
  if (options.journal.starts_with("zk:"))
    options.image_directory = boost::filesystem::absolute("zk").string();
  options.checkpoint_transactions = options.checkpoint_log_bytes = 0;
  const auto engine = must(Engine::open(options, state));
  put_jobs(words, [&](const auto& edit, const auto& done) { engine->submit(edit, done); });
  if (words[3] == "0") must(engine->checkpoint());
  must(engine->close());
}

void send(const Words& words) {
  const auto client = must(Client::from_profile(words[1]));
  const std::string& route = words[2];
  const MessageBytes request = request_of(route, words[3], words[4]);
  const MessageBytes retry = request_of("retry", "", "");
  std::counting_semaphore<> answers(0);
  QueryWatch watch;
  if (route == "watch") {
    watch = client->watch_query(request.bytes(), [&](const auto&) { answers.release(); });
    answers.acquire();
  }
  const double began = processor_seconds();
  for (int left = std::stoi(words[5]); left > 0; --left) {
    if (route == "submit") must(client->submit(request));
    if (route == "query") must(client->query(request));
    if (route == "call") must(client->call_leader(request));
    if (route == "watch") must(client->submit(retry)), answers.acquire();
  }
  std::cout << processor_seconds() - began << '\n';
}

void read(const Words& words) {
  LogReaderOptions options;
  options.journal = words[1];
  options.from = TxId{std::stoull(words[2])};
  const auto reader = must(LogReader::open(options));
  for (std::size_t seen = 0; seen < std::stoull(words[3]);) seen += must(reader->next()).size();
}

// False: the words are no command of this file.
bool run(const Words& words) {
  const auto is = [&](const char* command, std::size_t count) {
    return words.size() == count + 1 && words[0] == command;
  };
  if (is("serve", 1) && words[1].ends_with(".toml")) {
    Jobs state;
    must(Service::run_as_main(words[1], state));
  } else if (is("fill", 6)) {
    fill(words);
  } else if (is("message", 3)) {
    std::cout << std::string(request_of(words[1], words[2], words[3]));
  } else if (is("send", 5)) {
    send(words);
  } else if (is("read", 3)) {
    read(words);
  } else {
    return false;
  }
  return true;
}

}  // namespace
}  // namespace varve::width

int main(int argc, char** argv) try {
  if (varve::width::run({argv + 1, argv + argc})) return 0;
  varve::width::Jobs state;
  return varve::history_main(argc, argv, state);
} catch (const std::exception& error) {
  std::cerr << "width_service: " << error.what() << '\n';
  return 1;
}
