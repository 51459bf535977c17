// A RepairSite with journals of all kinds: stores with small objects, and three journal nodes.
#pragma once

#include <fmt/format.h>

#include "journal/admin/quorum_format.h"
#include "journal/kinds/journal_folders.h"
#include "tests/journal/backup/repair_site.h"

namespace varve {

class StoreSite : public RepairSite {
 public:
  static constexpr const char* kVault = "store://vault/rm";

  // `first_kind`: as for address_of().
  explicit StoreSite(const std::string& first_kind = "file", std::uint64_t seed = 1)
      : RepairSite(Home::kFile, seed) {
    for (const char* address : {kVault, "store://store/rm", "store://archived/rm"})
      stores.at(address).traits.object_bytes_max = 4096;
    options.extra_transactions_kept = 0;
    options.images_kept = 1;
    go_to(address_of(first_kind));
    if (first_kind != "quorum") return;
    const FormatPlan plan{.lease = std::chrono::milliseconds(1500)};  // makes it a log of level 2
    EXPECT_TRUE(world.wait(format_quorum(seams(), url(), plan, std::chrono::seconds(5))));
  }

  // Prepares the place for "file", "shared", "quorum", "store" or "archived".
  std::string address_of(const std::string& name) {
    if (name == "store") return "store://store/rm";
    if (name == "archived") return "store://archived/rm?archive=store://archive/rm";
    if (name != "quorum") return name + "://" + new_directory() + "/journal";
    for (const int number : {1, 2, 3}) {
      world.add_machine(fmt::format("n{}", number));
      start_node(number);
    }
    return "quorum://n1:8485,n2:8485,n3:8485/rm";
  }
  // The program's next start is on a machine that has nothing but this address.
  void go_to(const std::string& address) {
    options.journal = address;
    options.create_if_missing = true;
    options.image_directory =
        address.starts_with("file") ? images_beside(url().path) : new_directory() + "/images";
  }
  JournalUrl url() const { return parse_journal_url(options.journal).value(); }
  SimStore& vault() { return stores.at(kVault); }

  // Goes on with the numbers, and waits until readers know that they are committed.
  void add(int count) {
    write(written + 1, written + count, 100);
    written += count;
    world.run_for(std::chrono::milliseconds(1500));
  }
  void add_and_purge() {
    add(30);
    checkpoint();
  }

  Printed restore_from(const std::string& backup, RestoreOptions asked = {}) {
    asked.backup = backup;
    if (asked.place.empty()) asked.place = address_of("file");
    asked.scratch = [this] { return new_directory(); };
    restored_to = asked.place;
    return restore(asked);
  }
  // The program must be stopped.
  Numbers restored(const std::string& backup = kVault, const RestoreOptions& asked = {}) {
    EXPECT_THAT(restore_from(backup, asked), Succeeds());
    return state_at(restored_to);
  }
  Numbers state_at(const std::string& address) {
    const Options before = options;
    go_to(address);
    Numbers all = state();
    options = before;
    return all;
  }

  int written = 0;
  std::string restored_to;

 private:
  std::string new_directory() {
    std::string path = fmt::format("/place{}", ++places_);
    disk().add_directory(path);
    return path;
  }

  int places_ = 0;
};

}  // namespace varve
