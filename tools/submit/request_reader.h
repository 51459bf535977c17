// Turns what the user has typed into the bytes of transactions or questions.
//
// Errors: kInvalidArgument and kTooLarge, and those of the input.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "library/json/compiled_schema.h"
#include "library/json/record_printer.h"
#include "tools/view/entry_reader.h"
#include "varve/error.h"

namespace varve {

enum class RequestForm : std::uint8_t { kJson, kText, kHex };

struct TypedRequest {
  std::string place;  // "line 7", "transaction 2"
  std::string bytes;
};

class RequestReader {
 public:
  // `noun`: "transaction" or "question".
  RequestReader(std::string noun, RequestForm form, EntryLimit limit)
      : noun_(std::move(noun)), form_(form), limit_(limit) {}

  // JSON needs this first.
  bool needs_schema() const { return form_ == RequestForm::kJson; }
  Result<void> use_schema(const std::string& compiled, std::uint64_t type_id);

  // One request for each word.
  Result<std::vector<TypedRequest>> read_arguments(const std::vector<std::string>& words) const;
  // Gives each request to `use` as soon as it is read, until that returns false. `note` gets a
  // remark for the user.
  Result<void> read_input(TextSource source, const std::function<bool(const TypedRequest&)>& use,
                          const std::function<void(const std::string&)>& note) const;

 private:
  Result<std::string> bytes_of_word(const std::string& word) const;
  Result<std::string> bytes_of_entry(const Element& entry) const;
  Result<std::string> bytes_of_fields(const Element& fields) const;

  const std::string noun_;
  const RequestForm form_;
  const EntryLimit limit_;
  std::unique_ptr<CompiledSchema> schema_;
  std::optional<RecordPrinter> type_;
};

}  // namespace varve
