// An open directory of the simulated disk.
#pragma once

#include <memory>

#include "base/file_identity.h"
#include "base/open_names.h"
#include "tests/support/sim/sim_disk.h"

namespace varve {

class SimDirectory final : public Directory, public IdentifyingDirectory {
 public:
  SimDirectory(SimDisk& disk, std::string path);

  const std::string& path() const override { return path_; }
  kj::Promise<Result<kj::Own<File>>> open(std::string name, OpenMode mode) override;
  kj::Promise<Result<kj::Own<File>>> create(std::string name, OpenMode mode) override;
  kj::Promise<Result<void>> rename(std::string from, std::string to) override;
  kj::Promise<Result<void>> rename_to_new(std::string from, std::string to) override;
  kj::Promise<Result<void>> link(std::string from, std::string to) override;
  kj::Promise<bool> may_have_other_names(std::string name) override;
  kj::Promise<Result<FileIdentity>> identity_of(std::string name) override;
  kj::Promise<Result<void>> remove(std::string name) override;
  kj::Promise<Result<std::vector<std::string>>> list() override;
  kj::Promise<Result<void>> sync() override;
  kj::Promise<Result<kj::Own<DirectoryLock>>> lock() override;
  kj::Promise<Result<std::uint64_t>> free_bytes() override;
  kj::Promise<std::optional<MountEntry>> mount() override { return kj::cp(disk_.mount_); }

 private:
  kj::Promise<Result<kj::Own<File>>> open_once(const std::string& name, OpenMode mode);
  kj::Promise<Result<void>> move(const std::string& from, const std::string& to, bool replace);
  SimNames& names();
  std::string path_of(const std::string& name) const;
  Error error(const SimDisk::Verdict& verdict, const SimOperation& operation) const;
  kj::Promise<Result<kj::Own<File>>> opened(const SimDisk::Verdict& verdict,
                                            const std::string& name, OpenMode mode);

  SimDisk& disk_;
  std::string path_;
  std::uint64_t generation_;
  std::shared_ptr<OpenNames> open_names_ = std::make_shared<OpenNames>();
};

}  // namespace varve
