#include "journal/health/work_output.h"

#include <cstdint>
#include <string_view>

namespace varve {
namespace {

void write_work_entry(JsonWriter& json, BackgroundWork::Kind kind, std::string_view state,
                      const std::string& text) {
  json.key(word_for(kind));
  json.begin_object();
  json.field("state", state);
  json.field("text", text);
  json.end_object();
}

}  // namespace

void write_work(JsonWriter& json, const std::vector<WorkFinding>& findings) {
  json.key("background");
  json.begin_object();
  for (const WorkFinding& work : findings)
    write_work_entry(json, work.kind, word_for(work.verdict), work.text);
  json.end_object();
}

void write_work(JsonWriter& json, const std::vector<BackgroundWork>& of_replica) {
  json.key("background");
  json.begin_object();
  for (const BackgroundWork& work : of_replica)
    write_work_entry(json, work.kind, word_for(work.state), work.problem);
  json.end_object();
}

void write_work(PrometheusWriter& out, const std::vector<WorkOfJournal>& journals) {
  out.family("varve_journal_background", "gauge",
             "Always 1; the label state says how the work of the label work gets done.");
  for (const WorkOfJournal& journal : journals)
    for (const WorkFinding& work : journal.findings)
      out.sample({{"journal", journal.name},
                  {"work", word_for(work.kind)},
                  {"state", word_for(work.verdict)}},
                 std::uint64_t{1});
  out.family("varve_journal_replica_background", "gauge", "The same as one replica tells it.");
  for (const WorkOfJournal& journal : journals)
    for (const auto& [replica, told] : journal.replicas)
      for (const BackgroundWork& work : told)
        out.sample({{"journal", journal.name},
                    {"replica", replica},
                    {"work", word_for(work.kind)},
                    {"state", word_for(work.state)}},
                   std::uint64_t{1});
}

}  // namespace varve
