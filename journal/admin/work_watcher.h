// Hears how far a long piece of work on a journal has come.
#pragma once

#include <cstdint>
#include <string>

#include "varve/types.h"

namespace varve {

class WorkWatcher {
 public:
  virtual ~WorkWatcher() = default;
  // What was done, or what the work waits for: one line for people.
  virtual void step(const std::string& text) = 0;
  // The copy, or the member that catches up, has reached `txid` of `end`.
  virtual void reached(TxId txid, TxId end) = 0;
  // The member that catches up has so many bytes of an image of `all` bytes.
  virtual void image_reached(std::uint64_t /*bytes*/, std::uint64_t /*all*/) {}
};

}  // namespace varve
