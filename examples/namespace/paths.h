// From a path such as /home/anna to the key of its inode.
#pragma once

#include <capnp/blob.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "files.capnp.h"
#include "varve/record_map.h"

using Key = std::pair<std::uint64_t, std::string>;
inline Key key_of(Inode::Reader inode) {
  return {inode.getParent(), varve::string_of(inode.getName())};
}

// The inodes of the live state, or those of a view.
using Inodes = varve::Records<Inode, &key_of>;

// True for an absolute path below the root, without an empty name or a zero byte.
inline bool is_path(capnp::Text::Reader text) {
  const std::string path = varve::string_of(text);
  return path.find('\0') == std::string::npos && path.starts_with('/') && !path.ends_with('/') &&
         path.find("//") == std::string::npos;
}

// The id of the directory at this path. The empty path is the root.
inline std::optional<std::uint64_t> find_directory(const Inodes& inodes, std::string_view path) {
  std::uint64_t id = 0;
  while (!path.empty() && path != "/") {
    if (!path.starts_with('/')) return std::nullopt;
    const std::string name(path.substr(1, path.find('/', 1) - 1));
    const auto inode = inodes.find({id, name});
    if (!inode || !inode->getIsDirectory()) return std::nullopt;
    id = inode->getId();
    path.remove_prefix(1 + name.size());
  }
  return id;
}

// The key that an inode at this path has, or would have. Empty: its directory does not exist.
// Precondition: is_path(text).
inline std::optional<Key> locate(const Inodes& inodes, capnp::Text::Reader text) {
  const std::string path = varve::string_of(text);
  const std::size_t slash = path.rfind('/');
  const auto parent = find_directory(inodes, path.substr(0, slash));
  if (!parent) return std::nullopt;
  return Key(*parent, path.substr(slash + 1));
}
