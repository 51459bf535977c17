// The command line of journalnode. Flags override the environment, which overrides the
// configuration file.
#pragma once

#include <string>
#include <vector>

#include "library/config/all_options.h"
#include "library/config/config_file.h"
#include "varve/error.h"

namespace varve {

struct Invocation {
  AllOptions config;
  std::string print;   // not empty: print it and exit with 0; `config` is not set
  bool check = false;  // only check the configuration
  std::string file;    // of --config
  std::vector<std::string> arguments;
};

// `arguments`: without the program's name. Reads no file except the configuration, and writes none.
// Every error is wrong usage.
Result<Invocation> read_command_line(
    const std::vector<std::string>& arguments, const std::string& version,
    const std::vector<std::string>& environment = environment_of_process());

}  // namespace varve
