// Adds mapped files to a simulated disk. They are only memory: no other call sees them.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/disk.h"

namespace varve {

class DiskWithPages final : public Disk {
 public:
  explicit DiskWithPages(Disk& disk) : disk_(disk) {}

  kj::Promise<Result<kj::Own<Directory>>> open_directory(std::string path) override {
    return disk_.open_directory(std::move(path));
  }
  kj::Promise<Result<kj::Own<Directory>>> create_directory(std::string path) override {
    return disk_.create_directory(std::move(path));
  }
  Result<kj::Own<MappedFile>> map(const std::string& path, std::size_t bytes) override {
    std::shared_ptr<Words>& words = files_[path];
    if (words.use_count() > 1)
      return fail(ErrorCode::kLocked, "mapping " + path + ": it is in use");
    if (words == nullptr) words = std::make_shared<Words>(bytes / 8);
    return kj::Own<MappedFile>(kj::heap<Mapping>(words));
  }

  // The process ends at this moment. What it stores from now on reaches no file.
  void end_process() {
    for (auto& [path, words] : files_) words = std::make_shared<Words>(*words);
  }
  // As a power loss may, since nothing syncs them.
  void lose_all() { files_.clear(); }

 private:
  using Words = std::vector<std::uint64_t>;
  class Mapping final : public MappedFile {
   public:
    explicit Mapping(std::shared_ptr<Words> words) : words_(std::move(words)) {}
    MutableBytes bytes() override { return std::as_writable_bytes(std::span(*words_)); }

   private:
    const std::shared_ptr<Words> words_;
  };

  Disk& disk_;
  std::map<std::string, std::shared_ptr<Words>> files_;
};

}  // namespace varve
