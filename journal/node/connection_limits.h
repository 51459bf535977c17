// Shares the connections of a node among its peers. Each connection takes a place, and keeps it for
// as long as its stream lives.
//
// Threads: the event loop's, and those of spread_over(). This object outlives the streams that it
//          has admitted.
// Rules:   - Peers without any right have a few places of their own.
//          - One peer gets at most three quarters of the places.
//          - All peers that may only read get three quarters together. The rest is for writers and
//            members.
//          - When a share is used up, its idlest connection makes room for a new one. When none is
//            idle, the new connection is refused.
//          - At a replica no reader takes a writer's place. A writer takes that of a busy reader
//            too, until the readers have only an eighth.
//          - A connection ends when its peer loses a right that it had at the start.
#pragma once

#include <kj/async-io.h>
#include <kj/memory.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/descriptor_pool.h"
#include "base/io_threads.h"
#include "base/task.h"
#include "base/tasks.h"

namespace varve {

class ConnectionLimits {
 public:
  enum class Standing : std::uint8_t {
    kStranger,  // has no right, by its certificate
    kReader,
    kWriter,  // a client of a replica; it counts among the readers' three quarters
    kNeeded,  // may write, or is a member
  };

  ConnectionLimits(Clock& clock, unsigned connections_max)
      : clock_(clock), most_(connections_max) {}
  // Of a replica's port. `pool` may be null. The port leaves it `reserve` places for the other one.
  ConnectionLimits(Clock& clock, unsigned connections_max, DescriptorPool* pool,
                   std::size_t reserve)
      : clock_(clock),
        most_(connections_max),
        is_of_replica_(true),
        pool_(pool),
        reserve_(reserve) {}
  KJ_DISALLOW_COPY(ConnectionLimits);

  // From now on each of these threads may admit connections. They outlive this object.
  void spread_over(IoThreads& threads) { threads_ = threads.count() > 1 ? &threads : nullptr; }

  // Returns the stream with its place; null when there is no place for it, and then `stream` is
  // left to the caller. `peer` names the other end; empty: unknown. While `*is_busy` holds, the
  // connection is not idle. `thread` is the caller's, and serves the connection.
  kj::Own<kj::AsyncIoStream> admit(kj::Own<kj::AsyncIoStream>&& stream, std::string peer,
                                   Standing standing, std::function<bool()> keeps_rights = {},
                                   const std::atomic<bool>* is_busy = nullptr,
                                   unsigned thread = IoThreads::kLoop);
  // Breaks each connection of the caller's thread whose `keeps_rights` returns false. Its session
  // sees a failed read or write, and ends as after any broken connection.
  void review_rights(unsigned thread = IoThreads::kLoop);

  // Connections that are open, those of strangers too.
  std::size_t open() const { return open_; }
  // As far as the pool has room now.
  std::size_t most() const;

 private:
  class Place;

  template <typename Crowd>
  bool has_room(std::size_t count, std::size_t most, Standing comer, const Crowd& is_of_crowd);
  bool make_room(const std::string& peer, Standing standing);
  void run_on(unsigned thread, std::weak_ptr<const void> life, std::function<void()> work);
  Task<void> watch();

  Clock& clock_;
  const std::size_t most_;
  const bool is_of_replica_ = false;
  DescriptorPool* const pool_ = nullptr;
  const std::size_t reserve_ = 0;
  IoThreads* threads_ = nullptr;  // null: only the loop has connections
  const std::shared_ptr<const void> life_ = std::make_shared<char>();
  std::atomic<std::size_t> open_ = 0;
  std::mutex mutex_;          // for the four below, and for the places
  std::list<Place*> places_;  // oldest first
  std::map<Standing, std::size_t> by_standing_;
  std::map<std::string, std::size_t> by_peer_;
  bool watching_ = false;
  Tasks tasks_;
};

}  // namespace varve
