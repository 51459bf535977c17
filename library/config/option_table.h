// The table of all options.
//
// It is the only list of them. The checks of the C++ library, the configuration file, the daemon's
// flags, varve.jar and the jar for YARN all read it, and a test writes the tables of
// docs/reference/configuration.md from it. To add an option, add its field to the public struct,
// and its row to option_table.cc.
#pragma once

#include <span>
#include <string_view>

#include "library/config/all_options.h"
#include "library/config/option_row.h"
#include "varve/error.h"

namespace varve {

std::span<const OptionRow> option_table();

// Finds an option by its key in a file. nullptr: there is no such key.
const OptionRow* find_option(std::string_view key);

// What holds for a key that a file does not set. Three of these differ from a program's defaults.
AllOptions defaults_of_a_file();

// Checks each number and time against its range. Errors: kInvalidArgument, with the option's name.
Result<void> check_ranges(const AllOptions& all);

}  // namespace varve
