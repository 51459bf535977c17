// The log and the images of one journal, as far back as they are kept.
//
// Owns:    the index of the log, as it was during open().
// Threads: the event loop's.
// Durable: it takes no lock and writes nothing. The journal may be in use.
// Errors:  damage is no error of open(). It is in damage(), and the rest of the log can be used.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "editlog/format/time_search.h"
#include "fsimage/image_reader.h"
#include "tools/history/history_index.h"
#include "tools/history/moment.h"
#include "tools/view/log_walk.h"
#include "tools/view/viewer.h"

namespace varve {

struct HistoryPlace {
  std::string log;     // what `varve log cat` takes
  std::string images;  // what `varve image cat` takes; empty: they are with the log
};

class KeptHistory {
 public:
  // Returns false to end the reading.
  using Visit = std::function<Result<bool>(const FrameView&)>;

  // `viewer` outlives it.
  KeptHistory(Viewer& viewer, HistoryPlace place) : viewer_(viewer), place_(std::move(place)) {}

  // Reads the whole log once, and shows each frame to `observe`.
  Task<Result<void>> open(std::function<void(const FrameView&)> observe = nullptr);

  Viewer& viewer() const { return viewer_; }
  const HistoryPlace& place() const { return place_; }
  const HistoryIndex& index() const { return index_; }
  // Of the program that has written last: from the log, or else from the newest image.
  SchemaInfo schema() const;
  const std::vector<Error>& damage() const { return damage_; }  // of the log
  const std::vector<std::string>& image_names() const { return images_.names; }

  Task<Result<TimeBorder>> border_at(std::uint64_t wall_us);
  // The viewer gets a note when a step of a clock has given a time a second meaning.
  // Errors: kRefused: both meanings are as likely; kNotFound: the log of that time is not kept.
  Task<Result<TxId>> txid_at(LogMoment moment);
  // Reads from the beginning of the segment that holds `from`. After damage it goes on with the
  // next good frame, so `visit` may see a gap in the txids.
  Task<Result<void>> read(TxId from, Visit visit);
  Task<Result<kj::Own<ImageReader>>> image(std::string name);

 private:
  Task<Result<void>> list_images();
  void note_damage(const Error& error);

  Viewer& viewer_;
  const HistoryPlace place_;
  FoundFiles images_;
  SchemaInfo image_schema_;
  HistoryIndex index_;
  std::vector<Error> damage_;
};

}  // namespace varve
