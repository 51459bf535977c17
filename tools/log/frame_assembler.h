// Makes frames of the entries of an exported log, and chains them. Does no I/O.
//
// Errors: kInvalidArgument, kTooLarge; each is final.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "editlog/format/frame.h"
#include "tools/log/renumbering.h"
#include "tools/view/element.h"
#include "tools/view/import_schema.h"

namespace varve {

class FrameAssembler {
 public:
  // Of `start` it takes the namespace, the lineage, the first txid and the digest before it.
  FrameAssembler(const FrameSeal& start, bool fix_txids)
      : seal_(start), fix_txids_(fix_txids), renumbering_(start.first.previous()) {}

  // Precondition: the frame before it is sealed.
  Result<void> begin_frame(const Element& entry);
  Result<void> add_transaction(const Element& entry);
  // nullptr: the frame has no transaction, and is left out.
  FramePtr seal();

  const Renumbering& renumbering() const { return renumbering_; }

 private:
  struct Transaction {
    std::string bytes;
    std::optional<SubmissionId> id;
  };
  Result<std::string> control_bytes(const Element& entry);

  FrameSeal seal_;  // of the frame that is being filled
  const bool fix_txids_;
  Renumbering renumbering_;
  ImportSchema schema_;
  std::vector<Transaction> transactions_;
  std::uint64_t body_bytes_ = 0;
};

}  // namespace varve
