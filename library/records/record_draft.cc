#include "library/records/record_draft.h"

#include <algorithm>
#include <cstring>

namespace varve {
namespace {

constexpr std::size_t kSpareWords = 32;  // for the texts that a change adds
constexpr std::size_t kSegmentWordsMax = (std::size_t{1} << 29U) - 1;

}  // namespace

// NOLINTNEXTLINE(*-member-init): only the words of the segment are written
DraftMemory::DraftMemory(Bytes record, std::size_t more_words) {
  const std::size_t used = std::max<std::size_t>(record.size() / 8, 1);  // the root pointer
  const std::size_t words = std::min(used + more_words + kSpareWords, kSegmentWordsMax);
  auto* const space = words <= small.size()
                          ? reinterpret_cast<capnp::word*>(small.data())
                          : segments.emplace_back(kj::heapArray<capnp::word>(words)).begin();
  auto* const bytes = reinterpret_cast<std::byte*>(space);
  if (!record.empty()) std::memcpy(bytes, record.data(), record.size());
  std::memset(bytes + record.size(), 0, (8 * words) - record.size());
  first = {kj::arrayPtr(space, words), used};
}

RecordDraft::RecordDraft(Bytes canonical, std::size_t root_words)
    : DraftMemory(canonical, root_words), MessageBuilder(kj::arrayPtr(&first, 1)) {}

RecordDraft::RecordDraft(capnp::AnyStruct::Reader record, std::size_t root_words)
    : DraftMemory({}, record.totalSize().wordCount + root_words),
      MessageBuilder(kj::arrayPtr(&first, 1)) {
  getRoot<capnp::AnyPointer>().setAs<capnp::AnyStruct>(record);
}

// Each segment doubles the message.
kj::ArrayPtr<capnp::word> RecordDraft::allocateSegment(unsigned words_min) {
  std::size_t words = first.space.size();
  for (const kj::Array<capnp::word>& segment : segments) words += segment.size();
  words = std::max<std::size_t>(words_min, std::min(words, kSegmentWordsMax));
  kj::Array<capnp::word>& added = segments.emplace_back(kj::heapArray<capnp::word>(words));
  std::memset(added.asBytes().begin(), 0, added.asBytes().size());
  return added;
}

}  // namespace varve
