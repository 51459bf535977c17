// Hears how far a long piece of work on a journal has come.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/seams.h"
#include "fsimage/image_verifier.h"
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
  // A finding that is no failure: one line for people.
  virtual void note(std::string_view /*text*/) {}
  // What the work is busy with now. The next call replaces it.
  virtual void progress(std::string_view /*text*/) {}
};

class UnheardWork final : public WorkWatcher {
 public:
  void step(const std::string& /*text*/) override {}
  void reached(TxId /*txid*/, TxId /*end*/) override {}
};

// All that a command gives to the work that it starts.
class WorkContext : public WorkWatcher {
 public:
  virtual Seams seams() const = 0;
  // Reads each byte. A command also makes the loader's checks, which this layer does not know.
  virtual Task<Result<void>> check_image(ImageReader& image) {
    return verify_image(image, seams().workers);
  }
};

}  // namespace varve
