// Turns the entries of `varve image export` into files.
#pragma once

#include "tools/view/import.h"

namespace varve {

kj::Own<Importer> image_importer(NewFiles& files, const ImportOptions& options);

}  // namespace varve
