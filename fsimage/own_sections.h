// The sections that Varve adds to an image with an id that the state machine has left free. Their
// names tell them apart. They are no part of the state's digest, so replicas that lack them agree.
#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>

namespace varve {

// The program's version follows, in decimal digits.
inline constexpr std::string_view kProgramSectionPrefix = "varve_program_";
inline constexpr std::string_view kAnswersSection = "varve_answers";
inline constexpr std::string_view kRepliesSection = "varve_large_replies";
// These two have no records, so an older Varve gets the same digest without knowing them.
inline constexpr std::string_view kNoResidueSection = "varve_no_residue";
inline constexpr std::string_view kChecksumSectionPrefix = "varve_checksum_";

// 0: it is another section.
inline std::uint32_t program_version_in(std::string_view name) {
  if (!name.starts_with(kProgramSectionPrefix)) return 0;
  std::uint32_t version = 0;
  const char* end = name.data() + name.size();
  const auto read = std::from_chars(name.data() + kProgramSectionPrefix.size(), end, version);
  return read.ptr == end ? version : 0;
}

inline bool is_own_section(std::string_view name) {
  return program_version_in(name) != 0 || name == kRepliesSection || name == kNoResidueSection ||
         name.starts_with(kChecksumSectionPrefix);
}

}  // namespace varve
