// One row of the table of options: the fields of an option, its range, and its spellings.
//
// The name of an option is the path of its field in AllOptions. Each other spelling follows from
// that name, unless the row keeps an old one:
//
//   name            engine.backup_interval      node.scrub_interval
//   Java            backup_interval             node.scrub_interval
//   key in a file   replica.backup_interval_ms  scrub.interval_h (old)
//   flag            none, as it is a service's  --scrub-interval-h
//   YARN            backup-interval-ms          node.scrub-interval-h
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "library/config/all_options.h"
#include "library/config/toml_file.h"

namespace varve {

// Reads and writes one field of AllOptions, whatever its C++ type is. A time is a number in the
// unit of its field.
struct OptionField {
  using Pointer =
      std::variant<std::string*, std::vector<std::string>*, bool*, std::uint32_t*, std::uint64_t*,
                   TxId*, std::chrono::milliseconds*, std::optional<std::chrono::seconds>*,
                   std::chrono::hours*, ReplicaOptions::Elector*, std::optional<std::uint32_t>*>;

  std::string_view path;  // "engine.images_kept"
  Pointer (*in)(AllOptions& all);

  // Returns an UnusableValue for an optional field that is not set.
  ConfigValue get(const AllOptions& all) const;
  // Returns false when the field's type cannot hold the value. It does not check the range.
  bool set(AllOptions& all, const ConfigValue& value) const;
};

// The values that an option takes.
struct OptionRange {
  static constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();

  std::string_view unit{};  // "bytes", "path"; the row adds that of a time or a flag

  // For a number or a time. These bounds hold wherever the option is set.
  std::int64_t min = 0;
  std::int64_t max = kNoLimit;
  bool or_zero = false;  // 0 is allowed although it is below `min`

  // For a text, or for each text of a list. This check finds typing errors in a file or a flag.
  // A program may set other texts.
  std::string_view expected{};
  bool (*holds)(std::string_view text) = nullptr;
};

// Spellings that a release has published, and that do not follow from the option's name.
struct OldSpellings {
  std::string_view key{};
  std::string_view yarn_key{};
};

struct OptionRow {
  enum class Kind : std::uint8_t { kText, kList, kFlag, kNumber };

  // The first field gives the option its name. Further fields are the same option in other structs.
  OptionRow(std::vector<OptionField> fields, const OptionRange& range, std::string_view meaning,
            const OldSpellings& old = {});

  // True when the value has the option's kind and is in its range.
  bool takes(const ConfigValue& value) const;
  // Describes the range for an error: "a whole number from 1 to 8760".
  std::string expected() const;
  // Converts the text of a flag or of a YARN key. A text that is no number, or neither "true" nor
  // "false", stays a text, so that takes() refuses it.
  ConfigValue parse(const std::string& text) const;
  // Sets all fields. Precondition: the fields can hold the value.
  void set(AllOptions& all, const ConfigValue& value) const;

  // Returns "--log-segment-bytes". Empty: the daemon does not use this option.
  std::string flag() const;

  std::vector<OptionField> fields;
  OptionRange range;
  std::string_view meaning;  // for --help and the reference page
  Kind kind = Kind::kNumber;
  std::chrono::milliseconds tick{0};  // the unit of a time; 0: the option is no time
  std::string key;                    // "log.segment_bytes"; empty: only a client has the option
  std::string yarn_key;               // empty: the jar for YARN does not offer the option
};

}  // namespace varve
