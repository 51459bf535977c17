// A journal node whose every answer the test chooses. A real writer connects to it, and its
// messages wait until the test answers them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/task.h"
#include "base/tasks.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

class HandNode {
 public:
  // Shows `state` to each writer that connects. It tells each reader that its frames are purged.
  HandNode(SimWorld& world, SimMachine& machine, std::string address, wire::CopyState state);
  ~HandNode() noexcept {}

  const std::string& address() const { return address_; }
  // An append that has come on the newest connection.
  struct Append {
    std::uint64_t number;
    LogPosition end;  // of the log when all of it is stored
    bool answered = false;
  };
  const std::vector<Append>& appends() const { return appends_; }
  // Signs of life that have come on the newest connection, by their numbers.
  const std::vector<std::uint64_t>& signs() const { return signs_; }
  // Answers the signs of life that came so far.
  void hear();
  void hear_oldest();  // only the first of them
  // The last order to settle.
  std::optional<std::uint64_t> settle() const { return settle_; }
  TxId settle_upto() const { return settle_upto_; }
  // The last order to pull.
  std::optional<std::uint64_t> pull() const { return pull_; }
  // The last order to begin anew, until it is refused.
  std::optional<std::uint64_t> restart() const { return restart_; }

  // Answers that all appends which end at or below `upto` are stored, in their order. Each append
  // is answered once.
  void prove(TxId upto = TxId{~std::uint64_t{0}}, std::optional<Epoch> epoch = std::nullopt);
  // The process is started anew with this boot id. It has all frames that were proven, and its
  // connections end.
  void go_on_as(Uuid boot);
  // It is started anew, and has lost the frames behind `end`. So its tail is unknown.
  void go_on_with_unknown_tail(const LogPosition& end);
  // Its log is empty, and begins behind `start`. Its connections stay.
  void begin_anew(const LogPosition& start);
  // These two answer a message by its number.
  void say_stored(std::uint64_t number, const LogPosition& position, Epoch epoch);
  void refuse(std::uint64_t number, ErrorCode code);

 private:
  Task<void> accept_all();
  Task<void> serve(kj::Own<kj::AsyncIoStream> stream);
  void take(const StreamMessage& message);

  SimMachine& machine_;
  std::string address_;
  wire::CopyState state_;
  kj::Own<Listener> listener_;
  std::vector<kj::Own<StreamChannel>> channels_;
  StreamChannel* writer_ = nullptr;      // the newest connection with appends
  StreamChannel* signs_come_ = nullptr;  // the newest with signs of life
  Epoch epoch_;                          // of the writer
  std::vector<Append> appends_;
  std::vector<std::uint64_t> signs_;
  std::optional<std::uint64_t> settle_;
  TxId settle_upto_;
  std::optional<std::uint64_t> pull_;
  std::optional<std::uint64_t> restart_;
  LogPosition proven_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
