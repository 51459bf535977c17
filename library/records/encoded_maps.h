// The maps of a state machine that a binding keeps in another language, such as Java's MapState.
// Keys and values are bytes, and the keys are in the order of those bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "library/records/change_notes.h"
#include "varve/engine.h"
#include "varve/state_machine.h"

namespace varve {

class EncodedMaps {
 public:
  // The codecs of Codec.java that Varve can print. It prints any other bytes in hexadecimal.
  enum class Codec : std::uint8_t { kBytes, kString, kLong, kInteger };
  struct Map {
    std::string name;
    Codec keys = Codec::kBytes;
    Codec values = Codec::kBytes;
  };

  // Null: the machine has no such maps.
  static EncodedMaps* of(StateMachine& machine) {
    auto* const maps = dynamic_cast<EncodedMaps*>(&machine);
    return maps == nullptr || maps->maps().empty() ? nullptr : maps;
  }

  // Any thread may call these two.
  virtual const std::vector<Map>& maps() const = 0;
  // Fields (base/fields.h): the map's size, and then the key and the value of each entry from that
  // key on. There are at most `count` entries, and fewer if they are large. None: the map ends.
  virtual Result<std::string> entries(const StateView& view, std::size_t map, Bytes from,
                                      std::uint32_t count) const = 0;

  // The state machine's thread calls these three.
  virtual std::uint64_t checksum() const = 0;  // of all maps, and of nothing else
  virtual std::vector<Status::Memory::Map> usage() const = 0;
  // `notes` gets the changes of each later transaction that is not undone. Null: nobody does.
  virtual void set_notes(ChangeNotes* notes) = 0;

 protected:
  ~EncodedMaps() = default;
};

}  // namespace varve
