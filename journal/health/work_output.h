// The work in the background as JSON and as metrics, for a node's pages and for `varve ha status`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "journal/health/prometheus_writer.h"
#include "journal/wire/work_findings.h"

namespace varve {

struct WorkOfJournal {
  std::string name;
  std::vector<WorkFinding> findings;
  std::map<std::string, std::vector<BackgroundWork>> replicas;  // by name
};

// Both write the key "background" of the open object.
void write_work(JsonWriter& json, const std::vector<WorkFinding>& findings);
void write_work(JsonWriter& json, const std::vector<BackgroundWork>& of_replica);

void write_work(PrometheusWriter& out, const std::vector<WorkOfJournal>& journals);

}  // namespace varve
