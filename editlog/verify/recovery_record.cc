#include "editlog/verify/recovery_record.h"

#include <fmt/format.h>
#include <algorithm>

#include "editlog/format/sealed_text.h"

namespace varve {
namespace {

constexpr std::string_view kRecoveryWord = "recovery_";
constexpr std::string_view kDroppedSuffix = ".dropped";

std::string record_line(std::string_view key, std::string value) {
  std::ranges::replace(value, '\n', ' ');
  return fmt::format("{} {}\n", key, value);
}

}  // namespace

std::string encode_recovery_record(const RecoveryRecord& record) {
  std::string text = fmt::format("varve recovery {}\n", record.number);
  text += record_line("time", record.time) + record_line("by", record.by);
  for (const std::string& line : record.lines) text += record_line("plan", line);
  return seal_lines(std::move(text));
}

std::optional<RecoveryRecord> decode_recovery_record(std::string_view text) {
  auto rest = sealed_lines(text);
  if (!rest) return std::nullopt;
  const auto number =
      parse_decimal<std::uint64_t>(take_line(*rest, "varve recovery ").value_or(""));
  const auto time = take_line(*rest, "time ");
  const auto by = take_line(*rest, "by ");
  if (!number || !time || !by) return std::nullopt;
  RecoveryRecord record{*number, std::string(*time), std::string(*by), {}};
  while (const auto line = take_line(*rest, "plan ")) record.lines.emplace_back(*line);
  if (!rest->empty()) return std::nullopt;
  return record;
}

Task<std::vector<RecoveryRecord>> read_recovery_records(Disk& disk, std::string path) {
  std::vector<RecoveryRecord> records;
  auto directory = co_await disk.open_directory(path);
  if (!directory) co_return records;
  const auto names = co_await (*directory)->list();
  if (!names) co_return records;
  for (const std::string& name : *names) {
    const auto number = recovery_number_in(name);
    if (!number || name != recovery_record_name(*number)) continue;
    const auto text = co_await read_text(**directory, name, kRecoveryRecordBytesMax);
    auto record = decode_recovery_record(text.value_or(""));
    if (!record) {
      record = RecoveryRecord{*number, "an unknown time", "an unknown user", {}};
      record->lines.push_back(text ? fmt::format("{}/{} is corrupt", path, name)
                                   : text.error().text());
    }
    records.push_back(*std::move(record));
  }
  std::ranges::sort(records, {}, &RecoveryRecord::number);
  co_return records;
}

std::string recovery_record_name(std::uint64_t number) {
  return fmt::format("{}{}", kRecoveryWord, number);
}

std::string dropped_file_name(std::uint64_t number) {
  return recovery_record_name(number).append(kDroppedSuffix);
}

std::string original_name(const std::string& name, std::uint64_t number) {
  return name + ".before_" + recovery_record_name(number);
}

std::optional<std::uint64_t> recovery_number_in(std::string_view name) {
  if (name.ends_with(kDroppedSuffix)) name.remove_suffix(kDroppedSuffix.size());
  const std::size_t word = name.rfind(kRecoveryWord);
  if (word == std::string_view::npos) return std::nullopt;
  return parse_decimal<std::uint64_t>(name.substr(word + kRecoveryWord.size()));
}

}  // namespace varve
