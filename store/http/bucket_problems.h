// What the answers of S3 announce about the fate of objects, and can lose a journal.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "store/http/aws_keys.h"

namespace varve {

class BucketProblems {
 public:
  // For each answer about the current version of one object.
  void take(const S3Request& request, const HttpAnswer& answer);
  // One for each problem, with the remedy.
  std::vector<std::string> lines() const;

 private:
  void take_rule(const std::string& path, std::size_t size, const std::string& expiration);

  mutable std::mutex mutex_;                            // for all below
  std::map<std::string, std::set<std::string>> rules_;  // with the kinds of objects that they hit
  std::map<std::string, std::string> unsafe_classes_;   // by object
};

}  // namespace varve
