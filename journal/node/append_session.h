// A writer's connection to one copy, at the node's end.
//
// Owns:    the connection, and the orders that the writer gave on it.
// Threads: the event loop's. The copy and the lease outlive the session.
// Bounds:  reads nothing while more than `pending_bytes_max` wait to be stored, or the writer
//          leaves more than `unsent_bytes_max` of answers unread. Ends when nothing is under way
//          and the writer has been silent for `silence_max`: a living writer sends a sign every
//          half second.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/node/lease/passed_questions.h"
#include "journal/node/lease/writer_lease.h"
#include "journal/node/upkeep/image_keeper.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

struct SessionLimits {
  std::uint64_t pending_bytes_max = 8u << 20;
  std::uint64_t unsent_bytes_max = 1u << 20;  // answers that the peer has not read
  unsigned orders_max = 4;                    // under way at once
  // For an answer of another node, in a pull.
  std::chrono::nanoseconds patience = std::chrono::seconds(5);
  // A connection ends when its peer moves no byte for longer.
  std::chrono::nanoseconds silence_max = std::chrono::seconds(30);
};

class AppendSession {
 public:
  AppendSession(Seams seams, JournalCopy& copy, ImageKeeper& images, WriterLease& lease,
                kj::Own<StreamChannel> channel, wire::OpenAppend writer, SessionLimits limits);
  ~AppendSession() noexcept(false) {}

  const wire::OpenAppend& writer() const { return writer_; }
  const std::string& pulling_from() const { return pulling_from_; }
  // Why the last pull failed; empty: it did not, or the writer has sent frames since.
  const std::string& pull_problem() const { return pull_problem_; }

  // Serves until the connection ends. Returns the reason of its end.
  Task<Error> run();
  // To the writer, who changes the members.
  PassedQuestions& questions() { return questions_; }

 private:
  struct Arrived {
    std::uint64_t number;
    AppendRequest request;
  };

  Task<Error> receive_all();
  Task<Error> when_silent();
  Result<void> serve_all(const StreamMessage& first);
  Result<void> serve(const StreamMessage& message);
  Result<void> take_append(const StreamMessage& message);
  bool store_arrived_now();
  void queue_arrived();
  kj::Promise<void> give_way();
  Task<void> carry_out(std::uint64_t number, wire::Order order);
  Task<StoreAnswer> begin_anew(LogStart start);
  Task<void> say_alive();
  void note_part_of_append();
  void note_pull(const StoreAnswer& done);
  void answer(std::uint64_t number, const StoreAnswer& answer);

  Seams seams_;
  JournalCopy& copy_;
  ImageKeeper& images_;
  WriterLease& lease_;
  kj::Own<StreamChannel> channel_;
  PassedQuestions questions_;
  wire::OpenAppend writer_;
  SessionLimits limits_;
  const std::uint64_t log_generation_;  // when the writer connected
  std::string pulling_from_;
  std::string pull_problem_;
  std::vector<Arrived> arrived_;  // the appends of one read
  std::size_t queued_ = 0;        // appends that the copy has, and that are not answered
  std::chrono::nanoseconds gave_way_{0};
  std::optional<std::chrono::nanoseconds> part_told_at_;  // or when the present message began
  unsigned orders_ = 0;  // under way
  Tasks tasks_;          // destroyed first
};

}  // namespace varve
