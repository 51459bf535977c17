// What can happen to the place of a journal while it runs, for each kind of place.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "journal/stored/stored_layout.h"
#include "store/store.h"
#include "tests/journal/sim_cluster.h"

namespace varve {

// Reaches the files or objects of a place by their names.
class Accidents {
 public:
  using Contents = std::map<std::string, std::vector<std::byte>>;

  virtual ~Accidents() noexcept(false) = default;

  virtual Contents contents() = 0;
  // As from a copy. With no contents the place is emptied.
  virtual void put_back(const Contents& contents) = 0;
  virtual void remove(const std::string& name) = 0;
};

class DirectoryAccidents final : public Accidents {
 public:
  DirectoryAccidents(SimDisk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  Contents contents() override {
    Contents files;
    add_files(path_, files);
    return files;
  }
  void put_back(const Contents& files) override {
    for (const auto& [path, bytes] : contents()) remove(path);
    for (const auto& [path, bytes] : files) disk_.write_all(path, bytes);
  }
  void remove(const std::string& name) override { disk_.remove_file(name); }

 private:
  void add_files(const std::string& folder, Contents& files) const {
    for (const std::string& name : disk_.list(folder)) {
      const std::string path = object_in(folder, name);
      if (disk_.exists(path))
        files[path] = disk_.read_all(path);
      else
        add_files(path, files);
    }
  }

  SimDisk& disk_;
  const std::string path_;
};

// All three nodes are stopped to be put back. A name is "<node>/<path>".
class NodeAccidents final : public Accidents {
 public:
  explicit NodeAccidents(SimCluster& cluster) : cluster_(cluster) {}

  Contents contents() override {
    Contents all;
    for (unsigned node = 1; node <= 3; ++node)
      for (auto& [path, bytes] : disk_of(node).contents())
        all[std::to_string(node) + path] = std::move(bytes);
    return all;
  }
  void put_back(const Contents& all) override {
    for (unsigned node = 1; node <= 3; ++node) cluster_.kill(node);
    for (unsigned node = 1; node <= 3; ++node) {
      Contents files;
      for (const auto& [name, bytes] : all)
        if (name.starts_with(std::to_string(node))) files[name.substr(1)] = bytes;
      disk_of(node).put_back(files);
    }
    cluster_.start_all();
  }
  void remove(const std::string& name) override {
    disk_of(static_cast<unsigned>(name.front() - '0')).remove(name.substr(1));
  }

 private:
  DirectoryAccidents disk_of(unsigned node) {
    return {cluster_.machine(node).disk(), "/journal/" + std::string(SimCluster::kJournal)};
  }

  SimCluster& cluster_;
};

// Uses only the calls of a store, so it serves real ones too. A name is "<0 or 1>/<object>", where
// 1 is the archive.
class StoreAccidents final : public Accidents {
 public:
  using Wait = std::function<void(kj::Promise<void>)>;

  StoreAccidents(std::vector<kj::Own<AsyncStore>> stores, Wait wait)
      : stores_(std::move(stores)), wait_(std::move(wait)) {}

  Contents contents() override {
    Contents all;
    for (std::size_t i = 0; i < stores_.size(); ++i) {
      StoreNames names = {kVersionObject};
      for (const char* folder :
           {kEpochsFolder, kTailFolder, kSegmentsFolder, kStoredImagesFolder, kPartsFolder}) {
        const StoreNames listed = answer(stores_[i]->list(folder, "")).value();
        for (const std::string& name : listed) names.push_back(object_in(folder, name));
      }
      for (const std::string& name : names)
        if (auto bytes = answer(stores_[i]->get(name, StoreRead::kFresh)))
          all[object_in(std::to_string(i), name)] = std::move(*bytes);
    }
    return all;
  }
  void put_back(const Contents& all) override {
    const Contents now = contents();
    for (const auto& [name, bytes] : now)
      if (!all.contains(name)) remove(name);
    for (const auto& [name, bytes] : all)
      if (!now.contains(name))
        CHECK(answer(store_of(name).overwrite(name.substr(2), bytes)).has_value(), name);
  }
  void remove(const std::string& name) override {
    CHECK(answer(store_of(name).remove(name.substr(2))).has_value(), name);
  }

 private:
  AsyncStore& store_of(const std::string& name) { return *stores_.at(name.front() == '1' ? 1 : 0); }
  template <typename T>
  Result<T> answer(kj::Promise<Result<T>> request) {
    Result<T> result;
    wait_(request.then([&result](Result<T>&& given) { result = std::move(given); }));
    return result;
  }

  std::vector<kj::Own<AsyncStore>> stores_;
  const Wait wait_;
};

}  // namespace varve
