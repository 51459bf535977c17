// `varve rm`: moves the state of YARN's ResourceManager into a journal and out of it. Hadoop's own
// classes read and write the other store. So these commands run varve.hadoop.Tool from the jar.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_rm_commands(CLI::App& app, Command& chosen);

}  // namespace varve
