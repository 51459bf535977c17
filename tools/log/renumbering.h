// Knows the new txid of each old one, while an import closes gaps or takes in new transactions.
// Memory: one entry for each place where the distance between the two changes.
#pragma once

#include <map>
#include <string>

#include "editlog/format/frame.h"
#include "varve/error.h"

namespace varve {

class Renumbering {
 public:
  // Txids up to here keep their numbers.
  explicit Renumbering(TxId before_first) : runs_{{TxId{}, {before_first, TxId{}}}} {}

  // A transaction whose old txid does not rise is a new one: nothing refers to it.
  void note(TxId old_txid, TxId new_txid);
  // Of a transaction that is gone or has not come yet: that of the last one before it.
  TxId at_or_before(TxId old_txid) const;
  // Changes the txids inside a control transaction.
  // Errors: the transaction is malformed, or skips one that is gone.
  Result<void> apply(FrameKind kind, std::string& transaction) const;

 private:
  struct Run {
    TxId old_last;
    TxId new_first;
  };
  std::map<TxId, Run> runs_;  // by the first old txid
};

}  // namespace varve
