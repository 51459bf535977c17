// What a seed switches on or off for all its time.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "library/api/confirmed_frames.h"
#include "library/roles/replica_core.h"
#include "library/wire/submit_wire.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

void listen(Stage& /*stage*/, Launch& launch) {
  launch.roles.listen = listen_address(launch.host);
}

void forward(Stage& stage, Launch& launch) {
  listen(stage, launch);
  launch.roles.forward = true;
  launch.roles.forward_patience = draw_patience(stage);
  launch.roles.replicas = replicas_to_name(stage);
}

void serve_on_threads(Stage& stage, Launch& launch) {
  listen(stage, launch);
  launch.roles.io_threads = 1 + stage.random().below(3);
}

void let_the_caller_elect(Stage& /*stage*/, Launch& launch) {
  launch.roles.elector = ReplicaOptions::Elector::kCaller;
}

void back_up_by_itself(Stage& stage, Launch& launch) {
  launch.options.backup = stage.vault;
  launch.options.backup_interval = 1s;
  launch.options.backup_history = 0s;
  launch.options.backup_images_kept = 1 + static_cast<std::uint32_t>(stage.random().below(2));
}

void purge_often(Stage& stage, Launch& launch) {
  launch.options.checkpoint_transactions = 60 + stage.random().below(100);
  launch.options.checkpoint_waits_for_growth = false;
  launch.options.segment_transactions_max = 50;
  launch.options.extra_transactions_kept = 0;
  launch.options.images_kept = 1 + static_cast<std::uint32_t>(stage.random().below(2));
}

void shrink_segments(Stage& /*stage*/, Launch& launch) {
  launch.options.segment_transactions_max = 20;
}

void shrink_queue(Stage& /*stage*/, Launch& launch) {
  launch.options.queue_bytes_max = 4096;
  launch.options.frame_bytes_max = 4096;
}

// The replicas do not agree on what is fit, as in the middle of an upgrade.
void be_picky_or_not(Stage& stage, Launch& launch) {
  launch.state->picky = stage.random().percent(50);
  if (launch.state->picky) launch.options.transaction_bytes_max = 6000;
}

void submit_unfit(Stage& stage) {
  for (Sender* sender : stage.senders()) {
    if (!sender->may_submit()) continue;
    sender->submit(stage.random().percent(30) ? Fitness::kUnfit : Fitness::kDoubtful,
                   stage.random().percent(20) ? 7000 : 0);
    sender->submit();
  }
}

void submit_large(Stage& stage) {
  Sender* sender = stage.one_of(stage.senders());
  if (!sender->may_submit() || !stage.random().percent(10)) return;
  stage.count("transactions in pieces");
  sender->submit(Fitness::kDoubtful, submit_wire::kPieceBytes + stage.random().below(1000));
}

// The leader's own work, whose threads notice the end of their term late.
Task<void> write_in_terms(Stage& stage, Host& host) {
  for (int round = 0; round < 3; ++round) {
    host.submit_in_a_term();
    co_await host.machine().clock().after(stage.up_to(stage.lease));
  }
}

void submit_in_terms(Stage& stage) {
  for (Host* host : stage.hosts())
    if (host->is_awake()) host->call(write_in_terms(stage, *host));
}

// --- Readers ---

Task<void> read_latest_at(Stage& stage, Host& host) {
  const TxId due = stage.history.visible();
  const StateMark asked = host.state().mark();
  const bool was_right = stage.history.has(asked);  // the disks may go back during the call
  const Result<TxId> latest = co_await host.core().latest(2s + stage.busy_time());
  if (!latest) {
    host.met(latest.error());
    co_return;
  }
  stage.count("latest views");
  // An apply() may have failed half way since. Then no view is taken of the state.
  const StateMark shown = host.state().mark();
  if (!host.core().unfit() && host.core().is_readable() && !stage.history.has(shown) &&
      !(was_right && shown == asked))
    stage.judge.broken(host.name() + " gives a latest view of another history");
  stage.history.gave_latest(host.name(), due, *latest);
}

Task<void> keep_reading_latest(Stage& stage, Host& host, Clock& clock) {
  while (true) {
    co_await clock.after(stage.up_to(600ms));
    co_await read_latest_at(stage, host);
  }
}

Host& host_of(Stage& stage, const Launch& launch) {
  for (Host* host : stage.hosts())
    if (host->name() == launch.host) return *host;
  throw Violation{"there is no " + launch.host};
}

void read_latest(Stage& stage, Launch& launch) {
  launch.tasks.emplace_back([&stage, &host = host_of(stage, launch)](Seams seams) {
    return keep_reading_latest(stage, host, seams.clock);
  });
}

void report_verdicts(Stage& stage, const FrameView& frame, const std::vector<TxId>& skipped) {
  if (frame.header->frame_kind() != FrameKind::kData) return;
  for (TransactionCursor one = frame.transactions(); one.next();)
    if (const std::optional<Verdicts::Id> id = risky_id_in(as_text(one.bytes())))
      stage.history.verdicts.read("a reader of the log", *id, one.txid(),
                                  !std::ranges::contains(skipped, one.txid()));
}

// It reads as a LogReader does, and always ends with an error.
Task<Result<void>> follow_the_log(Stage& stage, Seams seams, JournalUrl url, TxId& next) {
  FollowFrom from;
  from.txid = next;
  ConfirmedFrames reader(seams, url, from);
  CO_TRY(co_await reader.begin());
  for (bool begun = false;;) {
    CO_ASSIGN_OR_RETURN(const ConfirmedFrames::Batch batch,
                        co_await reader.take(seams.clock.now() + 1min));
    const std::vector<FrameView>& frames = batch.frames;
    if (frames.empty()) continue;
    if (std::exchange(begun, true) && frames.front().header->first() != next)
      stage.judge.broken(fmt::format("a reader of the log misses txid {}", next.value));
    for (const FrameView& frame : frames) {
      report_frame(stage, "a reader of the log", frame);
      report_verdicts(stage, frame, batch.skipped);
    }
    next = frames.back().header->last().next();
    stage.count("frames that readers got", frames.size());
  }
}

Task<void> keep_following_the_log(Stage& stage, Host& host, Seams seams) {
  const JournalUrl url = stage.site->url();
  for (TxId next{1};;) {
    const Result<void> ended = co_await follow_the_log(stage, seams, url, next);
    stage.say("a reader of the log begins again: " + ended.error().text());
    host.met(ended.error());
    co_await seams.clock.after(500ms);
  }
}

void read_the_log(Stage& stage, Launch& launch) {
  if (launch.host != stage.host(0).name()) return;
  launch.tasks.emplace_back(
      [&stage](Seams seams) { return keep_following_the_log(stage, stage.host(0), seams); });
}

// --- A caller that numbers its transactions ---

// It submits each one again, to whichever replica leads, until it hears that it is committed.
struct NumberedCalls {
  std::size_t submitter = 0;
  SubmissionId id;
  std::optional<History::Submitted> under_way;
};

void call_with_numbers(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr || !active->may_submit()) return;
  std::shared_ptr<void>& memory = stage.memory["numbered"];
  if (!memory) {
    auto fresh = std::make_shared<NumberedCalls>();
    fresh->submitter = stage.history.new_submitter();
    fresh->id.client = {stage.random().uuid(), active->core().applied()};
    if (const auto old = stage.memory.find("old caller"); old != stage.memory.end())
      fresh->id = *std::static_pointer_cast<SubmissionId>(old->second);
    memory = fresh;
  }
  const auto calls = std::static_pointer_cast<NumberedCalls>(memory);
  if (!calls->under_way) {
    calls->under_way = stage.history.submit(calls->submitter, Fitness::kFit, 0);
    ++calls->id.number;
  }
  const History::Submitted call = calls->under_way.value();
  active->submit_numbered(calls->id, call.text, [&stage, calls, id = call.id](const auto& result) {
    if (!calls->under_way || calls->under_way->id != id) return;
    if (result) {
      stage.count("numbered transactions");
      stage.history.told(id, result);
      calls->under_way.reset();
    } else if (const ErrorCode code = result.error().code();
               code == ErrorCode::kExpired || code == ErrorCode::kOutOfOrder) {
      stage.judge.broken(fmt::format("transaction #{}: {}", id, result.error().text()));
    }
  });
}

// The stage, the site or a fault asks for those without functions.
constexpr auto kFeatures = std::to_array<Feature>({
    {"forward", 40, kStandbys, forward},
    {"clients", 40, kStandbys, listen},
    {"io-threads", 50, kStandbys, serve_on_threads},
    {"numbered", 50, 0, nullptr, call_with_numbers},
    {"term-writes", 50, 0, nullptr, submit_in_terms},
    {"unfit-transactions", 40, 0, be_picky_or_not, submit_unfit},
    {"large-transactions", 25, 0, nullptr, submit_large},
    {"new-operations", 50, 0, nullptr, submit_new_operations},
    {"latest", 60, 0, read_latest},
    {"queries", 50, 0, nullptr, ask_queries},
    {"watches", 40, 0, nullptr, begin_watches},
    {"changes", 40, 0, size_the_ring, begin_mirrors},
    {"workers", 40, 0, nullptr, send_heartbeats},
    {"log-reader", 40, 0, read_the_log},
    {"running-backup", 40, 0, back_up_by_itself},
    {"early-replicas", 40, 0},
    {"caller-elects", 20, kElections, let_the_caller_elect},
    {"purges", 60, 0, purge_often},
    {"tiny-segments", 50, 0, shrink_segments},
    {"tiny-queue", 30, 0, shrink_queue},
    {"services", 50, kNodes},
    {"nfs", 50, kFileServer},
    {"tight-store", 50, kStore},
    {"doubled-verdicts", 40, kArbiter},
    {"short-lease", 30, kElections},
    {"far", 20, kStandbys},
    {"slow-syncs", 20, 0},
    {"drift", 50, 0},
    {"aged", 25, 0},
});

}  // namespace

void report_frame(Stage& stage, const std::string& reader, const FrameView& frame) {
  const bool is_data = frame.header->frame_kind() == FrameKind::kData;
  for (TransactionCursor cursor = frame.transactions(); cursor.next();)
    stage.history.read(reader, cursor.txid(), is_data ? text_in_history(cursor.bytes()) : "");
}

std::span<const Feature> features() {
  return kFeatures;
}

}  // namespace varve::sim
