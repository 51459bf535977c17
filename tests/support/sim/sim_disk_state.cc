#include "tests/support/sim/sim_disk_state.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace varve {

std::vector<std::string> SimDiskState::list(const std::string& directory) const {
  std::vector<std::string> found;
  for (const auto& [name, inode] : directories_.at(directory).seen()) found.push_back(name);
  std::string prefix = directory + "/";
  for (const auto& [path, names] : directories_)
    if (path.size() > prefix.size() && path.starts_with(prefix) &&
        path.find('/', prefix.size()) == std::string::npos)
      found.push_back(path.substr(prefix.size()));
  std::sort(found.begin(), found.end());
  return found;
}

void SimDiskState::rename_directory(const std::string& from, const std::string& to) {
  std::vector<std::string> moved;
  for (const auto& [path, names] : directories_)
    if (path == from || path.starts_with(from + "/")) moved.push_back(path);
  for (const std::string& path : moved) {
    auto node = directories_.extract(path);
    node.key() = to + path.substr(from.size());
    directories_.insert(std::move(node));
  }
}

SimNames* SimDiskState::names(const std::string& directory) {
  auto found = directories_.find(directory);
  return found == directories_.end() ? nullptr : &found->second;
}

SimInode& SimDiskState::inode(SimInodeNumber number) {
  auto found = inodes_.find(file_of(number));
  CHECK(found != inodes_.end(), number);
  return found->second;
}

SimInodeNumber SimDiskState::file_of(SimInodeNumber number) const {
  const auto link = links_.find(number);
  return link == links_.end() ? number : link->second;
}

SimInodeNumber SimDiskState::file_at(std::string_view path) const {
  std::size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return 0;
  auto directory = directories_.find(path.substr(0, slash));
  if (directory == directories_.end()) return 0;
  return file_of(directory->second.find(path.substr(slash + 1)));
}

const SimInode* SimDiskState::find(std::string_view path) const {
  const SimInodeNumber number = file_at(path);
  return number == 0 ? nullptr : &inodes_.at(number);
}

SimInode* SimDiskState::find(std::string_view path) {
  return const_cast<SimInode*>(std::as_const(*this).find(path));
}

SimInodeNumber SimDiskState::create(const std::string& directory, const std::string& name) {
  SimInodeNumber number = next_inode_++;
  inodes_.emplace(number, SimInode(directory + "/" + name));
  directories_.at(directory).create(name, number, next_unit_);
  return number;
}

void SimDiskState::link(std::string_view from, const std::string& directory,
                        const std::string& name) {
  links_[next_inode_] = file_at(from);
  directories_.at(directory).create(name, next_inode_++, next_unit_);
}

std::size_t SimDiskState::names_of_file(std::string_view path) const {
  const SimInodeNumber file = file_at(path);
  std::size_t count = 0;
  for (const auto& [directory, names] : directories_)
    for (const auto& [name, inode] : names.seen()) count += file_of(inode) == file;
  return count;
}

std::uint64_t SimDiskState::used_bytes() const {
  std::uint64_t used = 0;
  std::set<SimInodeNumber> counted;
  for (const auto& [path, names] : directories_)
    for (const auto& [name, inode] : names.seen())
      if (links_.empty() || counted.insert(file_of(inode)).second)
        used += inodes_.at(file_of(inode)).reserved_bytes();
  return used;
}

std::set<SimInodeNumber> SimDiskState::reachable() const {
  std::set<SimInodeNumber> inodes;
  for (const auto& [path, names] : directories_) names.collect_inodes(inodes);
  for (const auto& [link, file] : links_)
    if (inodes.erase(link) > 0) inodes.insert(file);
  return inodes;
}

void SimDiskState::drop_unreachable() {
  std::set<SimInodeNumber> keep = reachable();
  std::erase_if(inodes_, [&](const auto& entry) { return !keep.contains(entry.first); });
}

std::map<std::uint64_t, UnsyncedUnit> SimDiskState::units() const {
  std::map<std::uint64_t, UnsyncedUnit> units;
  for (const auto& [path, names] : directories_) names.collect_units(path, units);
  for (SimInodeNumber inode : reachable()) inodes_.at(inode).collect_units(units);
  return units;
}

std::vector<UnsyncedUnit> SimDiskState::unsynced() const {
  std::vector<UnsyncedUnit> result;
  for (auto& [number, unit] : units()) result.push_back(unit);
  return result;
}

void SimDiskState::crash(const CrashOutcome& outcome) {
  drop_unreachable();
  UnitFates fates;
  auto units = this->units();
  CHECK(units.size() == outcome.fates.size(), units.size(), outcome.fates.size());
  std::size_t index = 0;
  for (const auto& [number, unit] : units) fates.emplace(number, outcome.fates[index++]);
  for (auto& [path, names] : directories_) names.crash(fates);
  for (auto& [number, inode] : inodes_) inode.crash(fates, outcome.garbage_seed);
  drop_unreachable();
}

void SimDiskState::settle() {
  for (auto& [path, names] : directories_) names.settle();
  for (auto& [number, inode] : inodes_) inode.settle();
}

}  // namespace varve
