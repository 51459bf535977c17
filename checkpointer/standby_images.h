// Lets a standby make the image of a checkpoint, and waits until a journal node has it. So the
// active replica neither writes nor fetches an image while it works (protocol R79).
//
// Threads: the event loop's.
// Errors:  the caller makes the image itself then.
#pragma once

#include <kj/async.h>

#include <functional>
#include <optional>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/control.h"
#include "journal/open/host_images.h"
#include "journal/wire/wire.h"

namespace varve {

class StandbyImages {
 public:
  // The other replicas that are connected to the journal nodes.
  using Others = std::function<std::vector<wire::ReplicaInfo>()>;
  // Appends the mark. Resolves with its txid when it is committed.
  using Marker = std::function<kj::Promise<Result<TxId>>(CheckpointMark)>;

  // `images` outlives it.
  StandbyImages(Seams seams, HostImages& images, Others others, Marker marker)
      : seams_(seams), images_(images), others_(std::move(others)), marker_(std::move(marker)) {}

  // Resolves when `images` finds the image elsewhere. kNotFound: no standby is fit to make it.
  Task<Result<SavedImage>> make();

 private:
  std::optional<wire::ReplicaInfo> choose() const;
  // kBusy: the standby that was chosen gives none.
  Task<Result<SavedImage>> make_once();
  Task<Result<SavedImage>> await(wire::ReplicaInfo maker, TxId txid);

  Seams seams_;
  HostImages& images_;
  const Others others_;
  const Marker marker_;
};

}  // namespace varve
