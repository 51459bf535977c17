// A directory /d on a simulated disk, with functions for the steps of a test.
#pragma once

#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "tests/support/sim/sim_disk.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

class SimDiskTest : public testing::Test {
 protected:
  ~SimDiskTest() noexcept override {}  // kj::Own may throw
  SimDiskTest() { directory_ = must(disk_.create_directory("/d")); }

  template <typename T>
  T must(kj::Promise<Result<T>> promise) {
    Result<T> result = world_.wait(kj::mv(promise));
    if (!result) throw std::runtime_error(result.error().text());
    if constexpr (!std::is_void_v<T>) return kj::mv(*result);
  }
  template <typename T>
  Error error_of(kj::Promise<Result<T>> promise) {
    Result<T> result = world_.wait(kj::mv(promise));
    if (result) throw std::runtime_error("it succeeded");
    return result.error();
  }

  static std::vector<Bytes> one(Bytes bytes) { return {bytes}; }
  static std::string sectors(std::string_view letters) {
    std::string text;
    for (char letter : letters) text += std::string(kSectorBytes, letter);
    return text;
  }

  kj::Own<File> create(const std::string& name) {
    return must(directory_->create(name, {.write = true}));
  }
  kj::Own<File> create_durably(const std::string& name, const std::string& contents) {
    kj::Own<File> file = create(name);
    write(*file, 0, contents);
    must(file->sync());
    must(directory_->sync());
    return file;
  }
  void write(File& file, std::uint64_t offset, const std::string& text) {
    must(file.write(offset, one(as_bytes(text)), RunOn::kInline));
  }
  void crash(std::vector<UnitFate> fates) { disk_.crash({std::move(fates), {}}); }
  void crash_and_lose_everything() {
    crash(std::vector<UnitFate>(disk_.unsynced().size(), UnitFate::lost()));
  }
  std::string contents(const std::string& name) {
    std::vector<std::byte> bytes = disk_.read_all("/d/" + name);
    return std::string(as_text(bytes));
  }
  // The first letter of each sector; '0' for a zero.
  std::string letters(const std::string& name) {
    std::string all = contents(name);
    std::string result;
    for (std::size_t at = 0; at < all.size(); at += kSectorBytes)
      result += all[at] == '\0' ? '0' : all[at];
    return result;
  }
  std::vector<std::string> names() { return disk_.list("/d"); }

  SimWorld world_;
  SimDisk& disk_ = world_.disk();
  kj::Own<Directory> directory_;
};

}  // namespace varve
