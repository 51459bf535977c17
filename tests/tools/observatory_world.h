// A simulated machine with /data, the data directory of an observatory, and with the viewers.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/tasks.h"
#include "editlog/format/segment_names.h"
#include "library/roles/leader.h"
#include "tests/support/sim/sim_world.h"
#include "tests/tools/night_log.h"
#include "tests/tools/printed.h"
#include "tools/view/viewer.h"

namespace varve::testing {

inline const std::string kDataPath = "/data";

class ObservatoryWorld {
 public:
  ObservatoryWorld();
  ~ObservatoryWorld() noexcept {}

  SimWorld& world() { return world_; }
  SimDisk& disk() { return world_.disk(); }

  // Starts the writing process.
  void start();
  Result<void> try_start();
  void record_nights(unsigned count, const RecordBytes& night = make_full_night());
  void checkpoint();
  void stop();
  void kill();

  Printed view(Task<void> (*what)(Viewer&), ViewOptions options);
  Printed view(Task<void> (*what)(Viewer&)) {
    return view(what, ViewOptions{.paths = {kDataPath}});
  }
  Printed view_json(Task<void> (*what)(Viewer&), Secrets secrets = Secrets::kHide) {
    return view(what, ViewOptions{.paths = {kDataPath}, .json = true, .secrets = secrets});
  }

  // The state: each night as it was submitted.
  const std::vector<std::string>& nights() const { return machine_.nights(); }

  // Full paths of all files below /data, by name.
  std::vector<std::string> files();
  // Paths of the files whose names have this beginning.
  std::vector<std::string> files_named(const std::string& beginning);
  // The newest of these files.
  std::string newest(const std::string& beginning);

 private:
  Task<Result<void>> open();
  void pump();

  SimWorld world_;
  NightLog machine_;
  std::optional<LiveState> state_;
  std::optional<SubmitQueue> queue_;
  Tasks wakes_;
  kj::Own<Leader> replica_;
};

}  // namespace varve::testing
