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
inline constexpr std::string_view kKeysSection = "varve_idempotency_keys";
inline constexpr std::string_view kFeatureSection = "varve_feature_version";
// These three have no records, so an older Varve gets the same digest without knowing them.
inline constexpr std::string_view kNoResidueSection = "varve_no_residue";
inline constexpr std::string_view kChecksumSectionPrefix = "varve_checksum_";
// The time of the last transaction follows, in microseconds.
inline constexpr std::string_view kTimeSectionPrefix = "varve_time_";

// 0: it is another section.
template <typename Number>
Number number_in_name(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return 0;
  Number number = 0;
  const char* end = name.data() + name.size();
  const auto read = std::from_chars(name.data() + prefix.size(), end, number);
  return read.ptr == end ? number : 0;
}
inline std::uint32_t program_version_in(std::string_view name) {
  return number_in_name<std::uint32_t>(name, kProgramSectionPrefix);
}
inline std::uint64_t time_in(std::string_view name) {
  return number_in_name<std::uint64_t>(name, kTimeSectionPrefix);
}

// Nearly each image has these two, and they tell a reader of records nothing.
inline bool is_replay_section(std::string_view name) {
  return name == kFeatureSection || time_in(name) != 0;
}

inline bool is_own_section(std::string_view name) {
  return program_version_in(name) != 0 || name == kRepliesSection || name == kNoResidueSection ||
         name.starts_with(kChecksumSectionPrefix) || name == kKeysSection ||
         is_replay_section(name);
}

}  // namespace varve
