// What a service needs of its file while it runs.
#pragma once

#include <string>
#include <vector>

#include "journal/kinds/journal_kind.h"
#include "varve/error.h"
#include "varve/service.h"

namespace varve {

// In the directory of the node. No journal's name begins with a dot.
inline constexpr char kImagesOfService[] = ".images";

// Also of a journal in memory, which has a directory of its own.
Result<KindTraits> traits_of_journal(const std::string& journal);

// All lists of names that a service has.
struct ServiceNames {
  std::vector<std::string> node_writers;
  std::vector<std::string> node_readers;
  std::vector<std::string> node_admins;
  std::vector<std::string> writers;
  std::vector<std::string> readers;
  bool operator==(const ServiceNames&) const = default;

  static ServiceNames of(const ServiceOptions& options);
  // Errors: the file cannot be read, has a wrong line, or has no certificate.
  static Result<ServiceNames> read(const std::string& file);

  // These lists with the change from `before` to `after`. So what a program has added stays.
  ServiceNames changed(const ServiceNames& before, const ServiceNames& after) const;
};

}  // namespace varve
