// Prints the changes that `explain` finds: for people, or as JSON Lines
// (docs/reference/history.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/history/history_index.h"
#include "tools/history/state_schema.h"
#include "tools/view/view_options.h"

namespace varve {

using RecordCopy = std::optional<std::vector<std::byte>>;  // nullopt: there is no such record

struct RecordChange {
  std::string key;
  std::uint64_t record_type = 0;
  RecordCopy before;
  RecordCopy after;
  TxId txid;
  std::optional<FrameHeader> frame;  // nullopt: the oldest state that is kept has the record
  std::vector<std::byte> transaction;
};

class ChangePrinter {
 public:
  // All of them outlive it.
  ChangePrinter(const StateSchema& schema, const HistoryIndex& index, const ViewOptions& options,
                TextSink& out)
      : schema_(schema), index_(index), options_(options), out_(out) {}

  // Whether --where wants the transaction of this change.
  bool wants(const RecordChange& change) const;
  // A secret field that has changed is named, and its values stay hidden.
  void print(const RecordChange& change);

 private:
  const StateSchema& schema_;
  const HistoryIndex& index_;
  const ViewOptions& options_;
  TextSink& out_;
};

}  // namespace varve
