// Trials in which a store is emptied, is put back to an older copy, or loses one object.
#pragma once

#include "tests/simulation/simulate/tool.h"

namespace varve::sim {

class Host;
class Stage;

// As the manual does, this makes a backup without a log of the state that `host` has saved.
Restorable backup_of_saved_state(Stage& stage, const Host& host, TxId txid);

// Rules S21 to S26 of docs/internals/store-protocol.md. Both end with a restore.
bool lose_data_of_the_journal(Stage& stage);
bool lose_data_of_the_archive(Stage& stage);

// The store is gone with its replicas. The archive alone restores all up to its newest image.
bool keep_only_the_archive(Stage& stage);
// Rules B5 and B7 to B9 of docs/internals/backup-protocol.md.
bool lose_data_of_the_backup(Stage& stage);

}  // namespace varve::sim
