// One replica of tests/library/books.h leads, its log is purged, and the balance is 20.
#pragma once

#include "tests/library/books_replicas.h"

namespace varve {

class PurgedBooks : public BooksReplicas {
 protected:
  void SetUp() override {
    BooksReplicas::SetUp();
    a().options.extra_transactions_kept = 0;
    a().options.segment_transactions_max = 3;
    start(a(), {});
    lead(a());
    for (int round = 0; round < 4; ++round) {
      for (int i = 0; i < 5; ++i) commit(a(), books::deposit(1));
      ASSERT_TRUE(a().checkpoint());
      rest();
    }
    ASSERT_GT(a().core().status().first_in_log, TxId{1});
  }

  using Spoiling = std::function<void(std::vector<std::byte>& image)>;
  // On all disks, and in the store.
  void spoil_all_images(const Spoiling& spoil) {
    spoil_below(world().disk(), "/rm", spoil);
    for (auto& [name, bytes] : stores_.at("store://a/rm").objects)
      if (is_image(name, bytes)) spoil(bytes);
    if (GetParam() != "quorum") return;
    for (unsigned node = 1; node <= 3; ++node)
      spoil_below(cluster_.machine(node).disk(), "/journal", spoil);
  }
  void empty_all_images() {
    spoil_all_images([](std::vector<std::byte>& image) { image.clear(); });
  }
  Seams seams_of_operator() {
    stores_.attach(world().machine("rm4"));
    const Seams own = world().machine("rm4").seams();
    return {own.clock, world().disk(), own.network, own.random, own.workers, own.log, own.stores};
  }

 private:
  static bool is_image(const std::string& name, Bytes bytes) {
    return name.find("image") != std::string::npos && bytes.size() > 4200;
  }
  void spoil_below(SimDisk& disk, const std::string& folder, const Spoiling& spoil) {
    for (const std::string& name : disk.list(folder)) {
      const std::string path = fmt::format("{}/{}", folder, name);
      if (world().wait(disk.open_directory(path))) {
        spoil_below(disk, path, spoil);
      } else if (!disk.exists(path)) {
        continue;  // time has passed, and a replica has replaced its heartbeat
      } else if (std::vector<std::byte> bytes = disk.read_all(path); is_image(name, bytes)) {
        spoil(bytes);
        disk.write_all(path, bytes);
      }
    }
  }
};

}  // namespace varve
