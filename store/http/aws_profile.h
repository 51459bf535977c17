// One profile of the files `config` and `credentials` of AWS.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace varve {

inline constexpr std::size_t kAwsFileBytesMax = std::size_t{4} << 20;

// No text but the values of `settings` holds a key.
struct AwsProfile {
  std::string name;
  std::map<std::string, std::string> settings;  // the names in small letters
  // What cannot be read, or may mean something else than `settings` says. Each names its line.
  std::vector<std::string> problems;
  // What each file has given. It explains why a setting is missing.
  std::vector<std::string> sources;
};

// The environment names the profile and the files. A missing file has no settings.
AwsProfile read_aws_profile();

}  // namespace varve
