// Shares the connections of a node among its peers. Each connection takes a place, and keeps it for
// as long as its stream lives.
//
// Threads: the event loop's. This object outlives the streams that it has admitted.
// Rules:   - Peers without any right have a few places of their own.
//          - One peer gets at most three quarters of the places.
//          - All peers that may only read get three quarters together. The rest is for writers and
//            members.
//          - When a share is used up, its idlest connection makes room for a new one. When none is
//            idle, the new connection is refused.
//          - A connection ends when its peer loses a right that it had at the start.
#pragma once

#include <kj/async-io.h>
#include <kj/memory.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "base/tasks.h"

namespace varve {

class ConnectionLimits {
 public:
  enum class Standing : std::uint8_t {
    kStranger,  // has no right, by its certificate
    kReader,
    kNeeded,  // may write, or is a member
  };

  ConnectionLimits(Clock& clock, unsigned connections_max)
      : clock_(clock), most_(connections_max) {}
  KJ_DISALLOW_COPY(ConnectionLimits);

  // Returns the stream with its place; null when there is no place for it, and then `stream` is
  // left to the caller. `peer` names the other end; empty: unknown. While `*is_busy` holds, the
  // connection is not idle.
  kj::Own<kj::AsyncIoStream> admit(kj::Own<kj::AsyncIoStream>&& stream, std::string peer,
                                   Standing standing, std::function<bool()> keeps_rights = {},
                                   const bool* is_busy = nullptr);
  // Breaks each connection whose `keeps_rights` returns false. Its session sees a failed read or
  // write, and ends as after any broken connection.
  void review_rights();

  // Connections that are open, those of strangers too.
  std::size_t open() const { return places_.size(); }

 private:
  class Place;

  template <typename Crowd>
  bool has_room(std::size_t most, const Crowd& is_of_crowd);
  bool make_room(const std::string& peer, Standing standing);
  Task<void> watch();

  Clock& clock_;
  const std::size_t most_;
  std::vector<Place*> places_;  // oldest first
  bool watching_ = false;
  Tasks tasks_;
};

// The address of the other end, without its port; empty when it cannot be told.
std::string address_of_peer(kj::AsyncIoStream& stream);

}  // namespace varve
