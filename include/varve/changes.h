// Change data capture: a copy of the maps of a RecordState or a MapState, and then each committed
// change of those maps. docs/programming/records.md has the guarantees.
//
//   auto reader = varve::ChangeReader::open(options, {.maps = {"jobs"}, .cursor = saved});
//   while (const auto batch = (*reader)->next(1s)) {
//     if (batch->starts_over) mirror.clear();
//     for (const varve::TransactionChanges& transaction : batch->transactions)
//       for (const varve::Change& change : transaction.changes)
//         change.is_erased ? mirror.erase(change.key) : mirror.put(change.key, change.record);
//     mirror.commit(batch->cursor);
//   }
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "varve/client.h"
#include "varve/error.h"
#include "varve/query.h"
#include "varve/record_page.h"

namespace varve {

struct Change {
  std::string map;
  std::string key;
  std::string record;  // the new record; after an erase, the record that the map had
  bool is_erased = false;
};

// Each key appears at most once.
struct TransactionChanges {
  TxId txid;
  // A page of the first copy: the changes are records of the state at `txid`. A page has neither a
  // time nor a submitter.
  bool is_copy = false;
  WallTime time{};
  std::string submitter{};  // as submitter_of() gives it
  std::vector<Change> changes{};
};

// Apply a batch and store its cursor in one step. Then each change takes effect exactly once.
struct ChangeBatch {
  bool starts_over = false;                      // a new copy begins: first forget all records
  std::vector<TransactionChanges> transactions;  // whole ones, in the order of the log
  std::string cursor;
  TxId txid;
  // After this batch the reader has exactly the records of the state at `txid`. False while the
  // first copy is under way.
  bool is_exact = false;
};

struct ChangeReaderOptions {
  std::vector<std::string> maps{};  // empty: all
  std::string cursor{};             // of the last batch that was applied; empty: copy all records
  RecordForm form = RecordForm::kBytes;
};

// The reader uses any replica. When no replica can continue its cursor, the reader starts over.
// That happens after a long pause, after a restore, and with another choice of maps.
//
// Threads: one at a time.
class ChangeReader {
 public:
  // Waits for no replica. The certificate needs the permission to read the log. The errors are
  // those of Client::open().
  static Result<std::unique_ptr<ChangeReader>> open(ClientOptions client,
                                                    ChangeReaderOptions options = {});
  virtual ~ChangeReader() = default;

  // Waits for the next batch. When none comes in time, the batch has no transactions.
  // Errors: kBusy: no replica has answered within ClientOptions::patience, so call again.
  // kInvalidArgument: a map is unknown, or the cursor is malformed. kPermission. kRefused.
  virtual Result<ChangeBatch> next(std::chrono::milliseconds within) = 0;
};

}  // namespace varve
