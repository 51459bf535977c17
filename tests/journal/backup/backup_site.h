// A StoreSite whose program runs, with a backup that runs by itself.
#pragma once

#include <chrono>
#include <memory>

#include "journal/backup/running_backup.h"
#include "tests/journal/backup/store_site.h"

namespace varve {

MATCHER(Works, "") {
  if (!arg) *result_listener << arg.error().text();
  return arg.has_value();
}
MATCHER_P(EndsWith, text, "") {
  if (!arg) *result_listener << arg.error().text();
  return !arg && arg.error().text().find(text) != std::string::npos;
}

struct BackupSite : StoreSite {
  explicit BackupSite(const std::string& first_kind = "file", std::uint64_t seed = 1)
      : StoreSite(first_kind, seed) {
    start();
    backup = new_process();
  }

  std::unique_ptr<RunningBackup> new_process(std::uint32_t images_kept = 2,
                                             const std::string& target = kVault) {
    const BackupPlan plan{url(),
                          "",
                          parse_backup_address(target).value(),
                          std::chrono::seconds(2),
                          images_kept,
                          std::chrono::seconds(0)};
    return std::make_unique<RunningBackup>(seams(), plan, nullptr);
  }
  Result<void> round() { return world.wait(backup->round()); }
  // The backup has the log before the journal purges it. Returns the txid of the image.
  TxId add_image() {
    add(30);
    EXPECT_THAT(round(), Works());
    checkpoint();
    EXPECT_THAT(round(), Works());
    return backup->status().txid;
  }
  Numbers restored_after_stop() {
    stop();
    return restored();
  }
  void refuse_creates_of(const std::string& prefix, ErrorCode code) {
    vault().before = [=](const SimStoreCall& call) -> Result<void> {
      if (call.verb != SimStoreCall::kCreate || !call.name.starts_with(prefix)) return ok();
      return fail(code, "refused by the test");
    };
  }
  // The journal is put back to an earlier copy of its directory, and goes on in another way.
  void go_back_to(const SimDiskState& earlier) {
    stop();
    disk().restore(earlier);
    start();
  }

  std::unique_ptr<RunningBackup> backup;
};

}  // namespace varve
