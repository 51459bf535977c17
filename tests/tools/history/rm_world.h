// A simulated machine on which a resource manager writes /data, and the commands that read it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/support/sim/sim_world.h"
#include "tests/tools/printed.h"
#include "tools/history/kept_history.h"
#include "varve/rm_types.h"

namespace varve::testing {

inline rm::Application application_of(std::uint32_t id, std::string user) {
  return {.id = {7, id}, .user = std::move(user)};
}

class RmWorld {
 public:
  // The log before the oldest image is purged when `purges` says so.
  explicit RmWorld(SimWorld& world, bool purges = false);
  ~RmWorld() noexcept;

  // Ends the writer that runs, and starts one.
  Result<void> start(std::string name = "rm1", TxId skip = {});
  void stop();
  // Submits all at once, so that they share frames. Returns their txids.
  std::vector<TxId> write_all(const std::vector<rm::Transaction>& transactions,
                              const SubmissionId* id = nullptr);
  TxId write(rm::Operation operation) { return write_all({{std::move(operation)}}).front(); }
  // The writer's apply() throws at this transaction, and the next writer skips it. The state
  // machine of the commands would take it.
  void write_skipped(const rm::Transaction& transaction);
  TxId checkpoint();
  // Waits for the record of checksums that follows a write.
  TxId end_of_log();
  // Stops the writer for good. Then it appends each kind of control record, and a client stores
  // application 2. Version 2 of the program renames the user of application 1 to "migrated".
  // Returns the txid of that upgrade.
  TxId end_with_each_kind_of_record(TxId skipped);

  Printed explain(const std::vector<std::string>& keys, ViewOptions options = {},
                  const std::string& to = "end");
  Printed replay(const std::string& to, const std::string& directory);
  Printed with_history(const ViewOptions& options,
                       const std::function<Task<Result<void>>(KeptHistory&)>& work);
  Printed view(Task<void> (*what)(Viewer&), std::vector<std::string> paths);

  std::string place = "/data";  // that the commands read

 private:
  struct Writer;

  SimWorld& world_;
  const bool purges_;
  std::unique_ptr<Writer> writer_;
};

}  // namespace varve::testing
