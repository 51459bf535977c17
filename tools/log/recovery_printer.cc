#include "tools/log/recovery_printer.h"

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "editlog/verify/recovery_record.h"

namespace varve {

Task<void> print_recoveries(Viewer& viewer, std::string directory) {
  const auto records = co_await read_recovery_records(viewer.seams().disk, directory);
  for (const RecoveryRecord& record : records) {
    if (!viewer.options().json) {
      viewer.out().write(fmt::format("recovery {} at {} by {}\n", record.number,
                                     escaped(record.time), escaped(record.by)));
      for (const std::string& line : record.lines) viewer.out().write("  " + escaped(line) + "\n");
      continue;
    }
    JsonWriter json(viewer.out());
    json.begin_object();
    json.field("recovery", record.number);
    json.field("time", record.time);
    json.field("by", record.by);
    json.key("plan");
    json.begin_array();
    for (const std::string& line : record.lines) json.text(line);
    json.end_array();
    json.end_object();
    json.end_line();
  }
}

}  // namespace varve
