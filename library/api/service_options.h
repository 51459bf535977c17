// The parts of its configuration file that a Service needs while it runs.
#pragma once

#include <string>
#include <vector>

#include "journal/kinds/journal_kind.h"
#include "varve/error.h"
#include "varve/service.h"

namespace varve {

// Returns the traits of the journal at this address. A "memory:" journal counts as one with a
// directory of its own.
Result<KindTraits> traits_of_journal(const std::string& journal);

// The access lists of a service: the certificate names that its node and its replica accept.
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

  // Returns these lists with the difference between `before` and `after` applied. Names that the
  // program has added itself therefore survive a reload of the file.
  ServiceNames changed(const ServiceNames& before, const ServiceNames& after) const;
};

}  // namespace varve
