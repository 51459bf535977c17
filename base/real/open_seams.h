// Makes the real seams, or says why the system refuses them.
#pragma once

#include <memory>

#include "base/real/real_seams.h"
#include "varve/error.h"

namespace varve {

// Errors: kBusy when the process gets no more descriptors or threads.
Result<std::unique_ptr<RealSeams>> open_seams(RealSeamsOptions options);

}  // namespace varve
