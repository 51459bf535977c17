// Turns the entries of `varve log export` into files.
#pragma once

#include "tools/view/import.h"

namespace varve {

kj::Own<Importer> log_importer(NewFiles& files, const ImportOptions& options);

}  // namespace varve
