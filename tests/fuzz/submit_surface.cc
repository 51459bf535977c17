// Gives the fuzzer's bytes to a replica, as the connection of a submitter or a reader, and to each
// of these, as a replica's.
#include <kj/async-io.h>

#include <array>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/digest.h"
#include "library/client/querier.h"
#include "library/client/submitter.h"
#include "library/query/change_finder.h"
#include "library/server/submit_session.h"
#include "tests/fuzz/entry_points.h"
#include "tests/fuzz/exact_bytes.h"
#include "tests/fuzz/reseal.h"
#include "tests/fuzz/seeds.h"
#include "tests/fuzz/the_world.h"
#include "tests/library/ledger_machine.h"

namespace varve::fuzz {
namespace {

constexpr submit_wire::ReplicaState kSeedState{{1, 1}, {2, 2}, Epoch{3}, TxId{4}, 1000};

// True when all the bytes are messages.
bool decodes_submissions(Bytes rest) {
  while (rest.size() >= sizeof(StreamHead)) {
    const auto head = load_as<StreamHead>(rest);
    rest = rest.subspan(sizeof(StreamHead));
    if (head_defect(head) || head.payload_bytes > rest.size()) return false;
    const ExactBytes control(rest.first(head.control_bytes));
    const Result<submit_wire::Message> message = submit_wire::decode(control.bytes());
    if (!message) return false;
    CHECK(submit_wire::encode(*message) == as_text(control.bytes()), "a message has one form");
    rest = rest.subspan(head.payload_bytes);
  }
  return rest.empty();
}

Task<void> drop_what_comes(kj::AsyncIoStream& stream) {
  std::array<char, 4096> buffer{};
  for (std::size_t got = 1; got > 0;)
    got = co_await stream.tryRead(buffer.data(), 1, buffer.size());
}

// The other end of a connection. It sends the bytes, and then it is silent.
class FuzzedPeer {
 public:
  explicit FuzzedPeer(Bytes bytes) {
    const auto ignore = [](kj::Exception&&) {};
    if (!bytes.empty())
      tasks_.add(pipe_.ends[0]->write(bytes.data(), bytes.size()).catch_(kj::cp(ignore)));
    tasks_.add(drop_what_comes(*pipe_.ends[0]).catch_(kj::cp(ignore)));
  }
  ~FuzzedPeer() noexcept {}

  // Null after the first call.
  kj::Own<kj::AsyncIoStream> take_stream() { return kj::mv(pipe_.ends[1]); }

 private:
  kj::TwoWayPipe pipe_ = kj::newTwoWayPipe();
  Tasks tasks_;
};

// It answers a call as a query.
class FuzzedReplica final : public QueryTaker {
 public:
  FuzzedReplica(const StateMachine& state, const QueryRunner::Views& views)
      : runner_(the_world().clock(), the_world().seams().workers,
                std::bind_front(run_query, std::cref(state)), views,
                {.queries_max = 4, .answer_bytes_max = 16}),
        changes_(the_world().clock(), the_world().seams().workers,
                 {state, views, [] { return TxId{4}; },
                  []() -> kj::Promise<void> { return kj::NEVER_DONE; }},
                 runner_.limits()) {}

  void query(std::vector<Query> queries) override {
    for (Query& one : queries) one.wanted = one.wanted.value_or(Latest());
    runner_.ask(std::move(queries));
  }
  const QueryLimits& query_limits() const override { return runner_.limits(); }
  ChangeSource& changes() override { return changes_; }

 private:
  QueryRunner runner_;
  ChangeFinder changes_;
};

void play_submitter(Bytes bytes) {
  SubmitQueue queue({}, [] {});
  LedgerMachine state;
  state.on_query = [](std::string_view question) {
    CHECK(question.size() <= kQuestionBytesMax, question.size());
    if (question == "bad") throw std::invalid_argument("it is bad");
  };
  state.validator = [](Bytes transaction) -> Result<void> {
    CHECK(transaction.size() <= kSeedState.transaction_bytes_max, transaction.size());
    if (as_text(transaction) != "bad") return {};
    return fail(ErrorCode::kRefused, "it is bad");
  };
  const auto views = [&state](Freshness wanted) -> kj::Promise<Result<View>> {
    if (const auto* at_least = std::get_if<AtLeast>(&wanted); at_least && at_least->txid > TxId{4})
      return Result<View>(fail(ErrorCode::kBusy, "not yet"));
    return Result<View>(View(TxId{4}, state.freeze()));
  };
  FuzzedReplica runner(state, views);
  SubmitContext ground{
      .state = [] { return kSeedState; },
      .remembered = [](const SubmissionId&, RequestDigest) { return std::nullopt; },
      .queue = queue,
      .queries = runner,
      .machine = state};
  IoThreads loop(the_world().seams());
  std::atomic<SessionThread::Time> oldest_wait;
  SessionThread thread(ground, std::make_shared<IoLink>(loop, IoThreads::kLoop), oldest_wait);
  thread.hear(kSeedState, {});
  FuzzedPeer peer(bytes);
  auto session = std::make_shared<SubmitSession>(thread, peer.take_stream());
  kj::Promise<void> running =
      session->run({}, [] { return false; }).ignoreResult().eagerlyEvaluate(nullptr);
  for (bool has_answered = true; has_answered;) {
    the_world().run_for(std::chrono::milliseconds(1));
    has_answered = queue.tell_refused();
    while (const std::optional<SubmitQueue::Batch> batch = queue.take()) {
      CHECK(batch->completions.size() <= submit_wire::kWindow, batch->completions.size());
      for (const UserCompletion& done : batch->completions) done(Committed{TxId{5}, {}});
      queue.release(batch->bytes);
      has_answered = true;
    }
  }
  running = nullptr;
  session = nullptr;
  CHECK(ground.submitters.empty() && !ground.large.taken(), "a session leaves nothing behind");
}

ReplicaConnections::Connect connect_once(FuzzedPeer& peer) {
  return [&peer]() -> kj::Promise<kj::Own<kj::AsyncIoStream>> {
    kj::Own<kj::AsyncIoStream> stream = peer.take_stream();
    if (stream.get() == nullptr) return kj::NEVER_DONE;
    return kj::mv(stream);
  };
}

void play_replica(Bytes bytes) {
  SubmitQueue queue({}, [] {});
  FuzzedPeer peer(bytes);
  ReplicaConnections lines(the_world().seams(), Uuid{});
  Submitter submitter(the_world().seams(), queue, lines, std::chrono::milliseconds(100));
  int told = 0;
  for (int i = 0; i < 3; ++i) {
    Engine::Completion done = [&told, i](const Result<Committed>&) { CHECK(told++ == i, told, i); };
    queue.submit(as_bytes("transaction"), done, SubmitQueue::Full::kPass);
  }
  submitter.pump();
  lines.add("the fuzzer", connect_once(peer));
  the_world().run_for(std::chrono::milliseconds(200));
  CHECK(told == 3, told);
}

void play_replica_for_reader(Bytes bytes) {
  FuzzedPeer peer(bytes);
  ReplicaConnections lines(the_world().seams(), Uuid{});
  Querier querier(the_world().seams(), lines, std::chrono::milliseconds(100));
  std::array<int, 3> told{};
  for (int& times : told)
    querier.ask({{"question", Latest{}, [&times](const Result<Answer>&) { ++times; }}});
  lines.add("the fuzzer", connect_once(peer));
  the_world().run_for(std::chrono::milliseconds(200));
  for (const int times : told) CHECK(times == 1, times);
}

bool play_both_ends(Bytes bytes) {
  play_submitter(bytes);
  play_replica(bytes);
  play_replica_for_reader(bytes);
  return decodes_submissions(bytes);
}

std::string connection_of(const std::vector<submit_wire::Message>& messages) {
  std::string bytes;
  for (const submit_wire::Message& message : messages) {
    std::string control = submit_wire::encode(message);
    StreamHead head;
    head.kind = static_cast<std::uint16_t>(StreamKind::kRequest);
    head.control_bytes = control.size();
    head.control = digest_of(as_bytes(control));
    control.resize(round_up(control.size(), kSectorBytes));
    head.payload_bytes = control.size();
    head.self = head.compute_self();
    bytes.append(as_text(bytes_of(head))).append(control);
  }
  return bytes;
}

}  // namespace

bool run_submit(Bytes input) {
  ExactBytes bytes(input);
  const bool accepted = play_both_ends(bytes.bytes());
  reseal_stream(bytes.mutable_bytes(), std::nullopt);
  play_both_ends(bytes.bytes());
  return accepted;
}

std::vector<std::string> submit_seeds() {
  using namespace submit_wire;
  const auto entry = [](std::uint64_t number, Entry::Form form, std::uint32_t size,
                        std::string_view bytes) {
    return Entry{{{{5, 5}, TxId{4}}, number}, form, size, as_bytes(bytes)};
  };
  const Hello hello{{5, 5}};
  const Epoch reign = kSeedState.reign;
  const Committed done{TxId{5}, {1, "reply"}};
  return {
      connection_of({hello, Batch{reign, 1, {entry(1, {}, 1, "a"), entry(2, {}, 3, "bad")}},
                     Batch{reign, 2, {entry(2, Entry::Form::kLeftOut, 5000, "")}}}),
      connection_of({hello, Piece{7, as_bytes("one")}, Piece{7, as_bytes("more")},
                     Batch{reign, 1, {entry(1, Entry::Form::kInPieces, 7, "")}}}),
      connection_of({kSeedState, kSeedState, Answers{1, Answers::Rest::kWait, "", {done}},
                     Answers{1, Answers::Rest::kSendAgain, "", {fail(ErrorCode::kExpired, "who")}},
                     Answers{2, Answers::Rest::kSendLater, "full", {done}}}),
      connection_of({QueryHello{},
                     Queries{{{1, Latest{}, as_bytes("a")}, {2, Latest{}, as_bytes("bad")}}},
                     Queries{{{3, AtLeast{TxId{4}}, as_bytes("one with a long answer")},
                              {4, AtLeast{TxId{5}}, {}},
                              {5, std::nullopt, {}}}}}),
      connection_of({kSeedState, kSeedState,
                     QueryAnswers{{{2, Answer{TxId{4}, {1, "reply"}}},
                                   {1, fail(ErrorCode::kBusy, "not yet")}}},
                     QueryAnswers{{{3, fail(ErrorCode::kRefused, "it is bad")}}}}),
      connection_of(
          {QueryHello{}, Queries{{{1, Latest{}, as_bytes("a"), Queries::Kind::kWatch, 7},
                                  {2, Latest{}, as_bytes("b"), Queries::Kind::kCall, 0, "ann"},
                                  {1, std::nullopt, {}, Queries::Kind::kUnwatch}}}}),
      connection_of({hello,
                     Batch{reign, 1, {{.id = entry(1, {}, 0, "").id, .residue = ResidueNote{5}}}},
                     Queries{{{.number = 1, .wanted = Latest{}, .residue = ResidueNote{5}}}}}),
      connection_of({Refusal{Error(ErrorCode::kPermission, "no")}})};
}

}  // namespace varve::fuzz
