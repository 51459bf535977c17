// Odd programs that the headers permit: timers, calls, indexes and watches.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <vector>

#include "tests/library/headers/odd_programs.h"
#include "varve/calls.h"
#include "varve/record_index.h"
#include "varve/service.h"
#include "varve/timers.h"
#include "varve/watch.h"

namespace odd {
namespace {

using namespace std::chrono_literals;

std::uint64_t parity_of(Job::Reader job) {
  return job.getId() % 2;
}

// A query gives the number of jobs.
struct Scheduler final : varve::RecordState<Change, Change> {
  std::function<void()> in_apply = [] {};
  std::function<void(const std::string&)> in_expiry = [](const std::string&) {};
  std::function<std::uint64_t(varve::Call&)> in_call;

  varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
  varve::RecordIndex<decltype(jobs), parity_of> by_parity{jobs};
  varve::Timers timers{*this, "all", [this](const std::string& key) { in_expiry(key); }};
  varve::Calls<Change> calls{
      *this, [this](varve::Call& call, auto) { return varve::Reply{.code = in_call(call)}; }};

  varve::Reply apply(varve::TxId, Change::Reader change) override {
    if (change.isPut()) jobs.put(change.getPut());
    in_apply();
    return {.code = jobs.size()};
  }
  varve::Reply query(const varve::StateView& view, Change::Reader) const override {
    return {.code = jobs.in(view).size()};
  }
};

// timers.h: "It has the duties of apply(), and may set the timer again."
TEST_F(OddProgram, an_expiry_sets_its_timer_again_and_cancels_one_that_is_due) {
  Scheduler state;
  std::vector<std::string> expired;
  std::atomic<bool> has_ended = false;
  state.in_apply = [&] {
    state.timers.set_at("", varve::WallTime(1s));
    state.timers.set_at("second", varve::WallTime(2s));
  };
  state.in_expiry = [&](const std::string& key) {
    expired.push_back(key);
    if (state.timers.cancel("second")) state.timers.set_at(key, varve::WallTime(3s));
    has_ended = state.timers.size() == 0;
  };
  const auto engine = open(state);
  commit(*engine, put_job(1));
  ASSERT_TRUE(comes_true([&] { return has_ended.load(); }));
  EXPECT_EQ(expired, std::vector<std::string>(2));
}

// timers.h: "The same for heartbeats that come in another way. Any thread."
TEST_F(OddProgram, it_renews_in_apply_and_in_a_call_and_in_inspect) {
  options_.journal = "memory:renewals";
  Scheduler state;
  state.in_apply = [&] {
    if (state.jobs.size() == 1) state.timers.set_lease("w", 1h);
    static_cast<void>(state.timers.renew("w"));
  };
  state.in_call = [&](varve::Call&) { return state.timers.renew("w") ? 1U : 0U; };
  const auto replica = lead(state);
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    commit(*replica, put_job(id));
    ASSERT_TRUE(replica->advance_test_clock(40min));
  }
  EXPECT_EQ(must(client_of(*replica)->call_leader(put_job(0))).reply.code, 1U);
  replica->inspect([&] { EXPECT_TRUE(state.timers.renew("w")); });
}

// calls.h: "It may submit through the Reign, and wait for that." "One T for all calls of this term"
TEST_F(OddProgram, a_call_changes_maps_of_its_own_and_submits) {
  Scheduler state;
  state.in_call = [](varve::Call& call) {
    auto& draft = call.term_data<Scheduler>();
    const varve::MessageBytes next = put_job(draft.jobs.size());
    draft.jobs.put(next.root<Change>().getPut());
    draft.timers.set_lease("w", 1s);
    return must(call.reign().submit(next).get()).reply.code;
  };
  const auto replica = lead(state);
  for (const std::uint64_t count : {1U, 2U})
    EXPECT_EQ(must(client_of(*replica)->call_leader(put_job(0))).reply.code, count);
}

// record_index.h: "Each change of the map updates it"
TEST_F(OddProgram, a_loop_over_an_index_erases_its_records) {
  Scheduler state;
  state.in_apply = [&] {
    if (state.jobs.size() < 10) return;
    for (const Job::Reader job : state.by_parity.equal_to(1U)) state.jobs.erase(job.getId());
  };
  const auto engine = open(state);
  for (std::uint64_t id = 1; id < 10; ++id) commit(*engine, put_job(id));
  EXPECT_EQ(commit(*engine, put_job(10)), 5U);
}

// record_index.h: "adding or removing one needs no new version of the program"
TEST_F(OddProgram, a_new_build_adds_an_index) {
  struct Indexed final : Jobs {
    varve::RecordIndex<decltype(jobs), parity_of> by_parity{jobs};
  } later;
  Jobs first;
  commit(*open(first), put_job(1));
  must(open(first)->checkpoint());
  open(later)->inspect([&] { EXPECT_EQ(later.by_parity.equal_to(1U).size(), 1U); });
}

// watch.h: "The function itself may drop it."
TEST_F(OddProgram, a_watch_submits_and_then_drops_itself) {
  Scheduler state;
  const auto replica = lead(state);
  const auto client = client_of(*replica);
  std::atomic<std::uint64_t> last = 0;
  varve::QueryWatch watch;
  watch = client->watch_query(put_job(0), [&](const varve::Result<varve::Answer>& answer) {
    const std::uint64_t count = answer.value().reply.code;
    if (count == 1) client->submit(put_job(2), [](const varve::Result<varve::Committed>&) {});
    if (count == 2) watch = {};
    last = count;
  });
  must(client->submit(put_job(1)));
  ASSERT_TRUE(comes_true([&] { return last == 2; }));
  must(client->submit(put_job(3)));
  must(client->query(put_job(0)));
  EXPECT_EQ(last, 2U);
}

// Sends the request byte by byte, and returns the body of the response.
std::string http_body(unsigned port, const std::string& request) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address{
      AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
  EXPECT_EQ(::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  for (const char byte : request) EXPECT_EQ(::send(socket, &byte, 1, MSG_NOSIGNAL), 1);
  std::string response;
  for (char byte = 0; ::read(socket, &byte, 1) == 1;) response += byte;
  ::close(socket);
  return response.substr(response.find("\r\n\r\n") + 4);
}

// http.md: "A route without a schema takes and returns plain bytes." "A repeated number returns the
// first reply."
TEST_F(OddProgram, an_http_client_repeats_plain_bytes) {
  counter_.reply = std::string("\0\xff", 2);
  const auto service = must(varve::Service::start(
      varve::ServiceOptions{.engine = options_, .replica = roles_, .api = "127.0.0.1:0"},
      counter_));
  for (int sent = 0; sent < 2; ++sent)
    EXPECT_EQ(http_body(service->api_port(),
                        "POST /v1/submit HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n"
                        "varve-client: a b\r\nVARVE-NUMBER: 1\r\ncontent-length: 1\r\n\r\n\xff"),
              counter_.reply);
  EXPECT_EQ(counter_.count, 1U);
}

}  // namespace
}  // namespace odd
