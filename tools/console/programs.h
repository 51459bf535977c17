// Varve's programs, and how one of them finds another.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

// A command of `varve` that is the program varve-NAME, so that a package can leave it out. That
// program also has all hidden commands whose names begin with "NAME-".
struct SeparateCommand {
  const char* name;
  const char* description;

  std::string program() const { return std::string("varve-") + name; }
  bool owns(std::string_view word) const {
    return word == name || word.starts_with(std::string(name) + "-");
  }
};

inline constexpr SeparateCommand kDemoCommand{
    "demo",
    "Kill the active one of three resource managers again and again, and compare the state with "
    "the acknowledged transactions"};
inline constexpr SeparateCommand kBenchCommand{
    "bench", "Measure Varve, and the limits of the machine beside it"};
inline constexpr std::array kSeparateCommands{kDemoCommand, kBenchCommand};

// With only this argument, such a program prints encode_help() of its command.
inline constexpr std::string_view kDescribeArgument = "--describe";

// The directory of the running program, without symbolic links; empty when it is not known.
std::string program_directory();
// The paths of the program `name`, without symbolic links.
std::optional<std::string> program_beside(const std::string& name);
std::optional<std::string> program_on_path(const std::string& name);
// The one beside the running program, else the one on PATH, else kNotFound.
Result<std::string> locate_program(const std::string& name);

}  // namespace varve
