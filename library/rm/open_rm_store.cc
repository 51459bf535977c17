#include "base/result.h"
#include "library/rm/rm_store_core.h"

namespace varve {

// Both in a file of their own: a program with another kind of engine does not link the usual ones.
Result<std::unique_ptr<RmStore>> RmStore::open(Options options, RmOptions rm_options) {
  return open(std::move(options), std::move(rm_options), &Engine::open);
}

Result<std::unique_ptr<RmStore>> RmStore::start(Options options, ReplicaOptions roles,
                                                RmOptions rm_options) {
  auto core = std::make_unique<Core>(std::move(rm_options));
  TRY(core->start(std::move(options), std::move(roles), &Replica::start));
  return std::unique_ptr<RmStore>(new RmStore(std::move(core)));
}

}  // namespace varve
