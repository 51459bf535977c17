#include "library/records/residue_note.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <unordered_map>
#include <utility>

#include "base/digest.h"
#include "library/records/message_shape.h"

namespace varve {
namespace {

constexpr std::size_t kNotesOfOneMapMax = 65'536;

// When the newer map is full, the older one is dropped.
struct ResidueNotes {
  using ByMessage = std::unordered_map<std::uint64_t, ResidueNote>;

  std::atomic<bool> has_any = false;  // most programs never have a note, and take no lock
  std::mutex mutex;
  ByMessage newer;
  ByMessage older;
};

// It is never destroyed, because Varve's threads may outlive main().
ResidueNotes& notes_of_process() {
  static auto& notes = *new ResidueNotes();
  return notes;
}

ResidueNote note_for(const kj::Array<capnp::word>& cleared) {
  return ResidueNote{std::max<std::uint64_t>(keyed_digest_of(bytes_of_words(cleared), 0), 1)};
}

}  // namespace

void note_residue(Bytes message, const MessageShape& builders) {
  const kj::Array<capnp::word> cleared = builders.without_residue(message);
  // A process with two schemas can build the same bytes with both. The last builder counts.
  if (cleared.size() == 0 && residue_note_of(message) == ResidueNote::kNone) return;
  const ResidueNote note = cleared.size() == 0 ? ResidueNote::kNone : note_for(cleared);
  const std::uint64_t digest = keyed_digest_of(message, 0);
  ResidueNotes& notes = notes_of_process();
  const std::scoped_lock lock(notes.mutex);
  if (notes.newer.size() == kNotesOfOneMapMax) notes.older = std::exchange(notes.newer, {});
  notes.newer[digest] = note;
  notes.has_any = true;
}

ResidueNote residue_note_of(Bytes message) {
  ResidueNotes& notes = notes_of_process();
  if (!notes.has_any) return ResidueNote::kNone;
  const std::uint64_t digest = keyed_digest_of(message, 0);
  const std::scoped_lock lock(notes.mutex);
  for (const ResidueNotes::ByMessage* map : {&notes.newer, &notes.older})
    if (const auto found = map->find(digest); found != map->end()) return found->second;
  return ResidueNote::kNone;
}

Result<kj::Array<capnp::word>> without_noted_residue(Bytes message, ResidueNote note,
                                                     const MessageShape& own) {
  kj::Array<capnp::word> cleared = own.without_residue(message);
  if (cleared.size() > 0 && note_for(cleared) == note) return cleared;
  return fail(ErrorCode::kRefused,
              "a union has bytes that are a field in one schema, and belong to another member in "
              "the other schema: the client has switched that union, or has copied a record of a "
              "newer schema; build that struct anew, or give the client the replica's schema");
}

}  // namespace varve
