// The copy of a record that the program's function changes. A small record needs no allocation.
#pragma once

#include <capnp/any.h>
#include <capnp/message.h>

#include <array>
#include <cstddef>
#include <vector>

#include "varve/types.h"

namespace varve {

// A base class, because the builder's constructor needs the memory.
struct DraftMemory {
  DraftMemory(Bytes record, std::size_t more_words);

  std::array<std::uint64_t, 128> small;
  std::vector<kj::Array<capnp::word>> segments;
  capnp::MessageBuilder::SegmentInit first;
};

class RecordDraft final : private DraftMemory, public capnp::MessageBuilder {
 public:
  // `root_words`: the size of the root struct in the program's schema, to which a builder grows it.
  RecordDraft(Bytes canonical, std::size_t root_words);
  RecordDraft(capnp::AnyStruct::Reader record, std::size_t root_words);

 private:
  kj::ArrayPtr<capnp::word> allocateSegment(unsigned words_min) override;
};

}  // namespace varve
