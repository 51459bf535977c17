#include "bench/cluster/trace.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>

#include "base/result.h"
#include "bench/cluster/csv_reader.h"

namespace varve {
namespace {

constexpr std::size_t kColumns = 11;
constexpr std::array<std::string_view, 4> kPhases{"Running", "Failed", "Pending", "Succeeded"};
// Beyond any cluster's life; keeps sums of times and milliseconds far from overflow.
constexpr std::uint64_t kSecondsMax = 1ull << 40;

using Fields = std::array<std::string_view, kColumns>;  // in the order of kTraceHeader

// The beginning of a field, for an error of one line.
std::string excerpt_of(std::string_view field) {
  std::string text(field.substr(0, 40));
  std::ranges::replace_if(
      text, [](unsigned char c) { return std::iscntrl(c) != 0; }, '?');
  return text;
}

std::string csv_field(const std::string& text) {
  if (text.find_first_of(",\" \t\n") == std::string::npos) return text;
  std::string field = "\"";
  for (const char c : text) field.append(c == '"' ? 2 : 1, c);
  return field + '"';
}

// Reads one file; its first error is its error.
class TraceParser {
 public:
  TraceParser(std::istream& input, std::string_view file_name)
      : csv_(input), file_name_(file_name) {}

  Result<std::vector<TraceTask>> parse() {
    TRY(read_header());
    std::vector<TraceTask> tasks;
    for (;;) {
      ASSIGN_OR_RETURN(const Row row, next_row());
      if (row.empty()) break;
      ASSIGN_OR_RETURN(TraceTask task, task_of(row));
      tasks.push_back(std::move(task));
    }
    if (tasks.empty()) return wrong("there are no tasks after the header");
    return tasks;
  }

 private:
  using Row = std::vector<std::string>;

  Result<Row> next_row() {
    Result<Row> row = csv_.next();
    if (!row) return wrong(row.error().text(), row.error().code());
    return row;
  }

  Result<void> read_header() {
    ASSIGN_OR_RETURN(Row header, next_row());
    if (header.empty())
      return wrong(fmt::format("the file is empty; expected the header \"{}\"", kTraceHeader));
    for (std::string& name : header)
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    std::istringstream names{std::string(kTraceHeader)};
    for (std::size_t& place : places_) {
      std::string name;
      std::getline(names, name, ',');
      if (const auto count = std::ranges::count(header, name); count != 1)
        return wrong(fmt::format("{} column is named {}; expected the header \"{}\", in any order",
                                 count == 0 ? "no" : "more than one", name, kTraceHeader));
      place = static_cast<std::size_t>(std::ranges::find(header, name) - header.begin());
    }
    width_ = header.size();
    return ok();
  }

  Result<TraceTask> task_of(const Row& row) const {
    if (row.size() != width_)
      return wrong(fmt::format("expected {} fields, found {}", width_, row.size()));
    Fields fields;
    for (std::size_t i = 0; i < kColumns; i++) fields[i] = row[places_[i]];
    TraceTask task{.name = std::string(fields[0]),
                   .gpu_spec = std::string(fields[5]),
                   .qos = std::string(fields[6])};
    if (task.name.empty()) return wrong("name is empty; expected the task's name");
    if (task.qos.empty())
      return wrong("qos is empty; expected a class as LS, BE, Burstable or Guaranteed");
    ASSIGN_OR_RETURN(task.cpu_milli, number("cpu_milli", fields[1], UINT32_MAX));
    ASSIGN_OR_RETURN(task.memory_mib, number("memory_mib", fields[2], UINT32_MAX));
    ASSIGN_OR_RETURN(task.gpus, number("num_gpu", fields[3], UINT16_MAX));
    ASSIGN_OR_RETURN(task.gpu_milli, number("gpu_milli", fields[4], UINT32_MAX));
    ASSIGN_OR_RETURN(task.phase, phase(fields[7]));
    ASSIGN_OR_RETURN(task.creation_time, number("creation_time", fields[8], kSecondsMax));
    ASSIGN_OR_RETURN(task.deletion_time, number("deletion_time", fields[9], kSecondsMax));
    if (!fields[10].empty()) {
      ASSIGN_OR_RETURN(task.scheduled_time, number("scheduled_time", fields[10], kSecondsMax));
    }
    TRY(check_times(task));
    return task;
  }

  std::unexpected<Error> wrong(std::string_view what,
                               ErrorCode code = ErrorCode::kInvalidArgument) const {
    return fail(code,
                fmt::format("reading the trace {}: line {}: {}", file_name_, csv_.line(), what));
  }

  Result<std::uint64_t> number(std::string_view column, std::string_view text,
                               std::uint64_t max) const {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
    if (error != std::errc() || end != text.end() || value > max)
      return wrong(fmt::format("{} is \"{}\"; expected a whole number from 0 to {}", column,
                               excerpt_of(text), max));
    return value;
  }

  Result<TraceTask::Phase> phase(std::string_view text) const {
    for (std::size_t i = 0; i < kPhases.size(); i++)
      if (text == kPhases[i]) return static_cast<TraceTask::Phase>(i);
    return wrong(fmt::format("pod_phase is \"{}\"; expected Running, Failed, Pending or Succeeded",
                             excerpt_of(text)));
  }

  Result<void> check_times(const TraceTask& task) const {
    const std::uint64_t scheduled = task.scheduled_time.value_or(task.creation_time);
    if (task.creation_time <= scheduled && scheduled <= task.deletion_time) return ok();
    return wrong(fmt::format(
        "expected creation_time <= scheduled_time <= deletion_time, found {}, {}, {}",
        task.creation_time, task.scheduled_time ? std::to_string(*task.scheduled_time) : "none",
        task.deletion_time));
  }

  CsvReader csv_;
  std::string_view file_name_;
  std::array<std::size_t, kColumns> places_{};  // of kTraceHeader's columns in a row
  std::size_t width_ = 0;
};

}  // namespace

Result<std::vector<TraceTask>> parse_trace(std::string_view csv, std::string_view file_name) {
  std::istringstream input{std::string(csv)};
  return TraceParser(input, file_name).parse();
}

Result<std::vector<TraceTask>> read_trace(const std::string& path) {
  if (struct stat file = {}; ::stat(path.c_str(), &file) == 0 && !S_ISREG(file.st_mode))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("reading the trace {}: expected a regular file, because several "
                            "processes read it",
                            path));
  std::ifstream input(path, std::ios::binary);
  if (!input)
    return fail(ErrorCode::kNotFound,
                fmt::format("reading the trace {}: {}", path, std::strerror(errno)));
  return TraceParser(input, path).parse();
}

std::string format_trace(const std::vector<TraceTask>& tasks) {
  std::string csv(kTraceHeader);
  csv += '\n';
  for (const TraceTask& task : tasks) {
    fmt::format_to(
        std::back_inserter(csv), "{},{},{},{},{},{},{},{},{},{},{}\n", csv_field(task.name),
        task.cpu_milli, task.memory_mib, task.gpus, task.gpu_milli, csv_field(task.gpu_spec),
        csv_field(task.qos), kPhases[static_cast<std::size_t>(task.phase)], task.creation_time,
        task.deletion_time, task.scheduled_time ? std::to_string(*task.scheduled_time) : "");
  }
  return csv;
}

}  // namespace varve
