// A namespace of directories and files. docs/programming/guide.md explains it.
#pragma once

#include <capnp/blob.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "files.capnp.h"
#include "paths.h"
#include "varve/capnp.h"
#include "varve/record_state.h"

// The codes of the replies.
enum Code : std::uint8_t { kOk, kMissing, kExists, kNotEmpty };

class Namespace : public varve::RecordState<Edit, ListDirectory, Listing> {
 public:
  varve::RecordMap<Inode, &key_of> inodes{*this, "inodes"};

  varve::Reply apply(varve::TxId txid, Edit::Reader edit) override {
    switch (edit.which()) {
      case Edit::MKDIR:
        return add(txid, edit.getMkdir(), true, 0);
      case Edit::CREATE:
        return add(txid, edit.getCreate().getPath(), false, edit.getCreate().getSize());
      case Edit::RENAME:
        return rename(edit.getRename());
      case Edit::REMOVE:
        return remove(edit.getRemove());
    }
    return {};
  }

  varve::Result<void> validate(Edit::Reader edit) const override {
    if (has_good_paths(edit)) return {};
    return varve::fail(varve::ErrorCode::kRefused, "a path is malformed, or moves into itself");
  }

  varve::Reply query(const varve::StateView& view, ListDirectory::Reader list) const override {
    const Inodes& frozen = inodes.in(view);
    const auto id = find_directory(frozen, varve::string_of(list.getPath()));
    if (!id) return {kMissing, "no such directory"};
    std::vector<Inode::Reader> entries;
    for (const Inode::Reader inode : frozen.from({*id, ""})) {
      if (inode.getParent() != *id) break;
      entries.push_back(inode);
    }
    return {kOk, listing_of(entries)};
  }

 private:
  varve::Reply add(varve::TxId txid, capnp::Text::Reader path, bool directory, std::uint64_t size) {
    const auto key = locate(inodes, path);
    if (!key) return {kMissing, "no such directory"};
    if (inodes.contains(*key)) return {kExists, "it exists"};
    inodes.put({}, [&](Inode::Builder inode) {
      inode.setParent(key->first);
      inode.setName(varve::reader_of(key->second));
      inode.setId(txid.value);
      inode.setIsDirectory(directory);
      inode.setSize(size);
    });
    return {};
  }

  varve::Reply rename(Rename::Reader paths) {
    const auto from = locate(inodes, paths.getFrom());
    const auto to = locate(inodes, paths.getTo());
    if (!from || !to || !inodes.contains(*from)) return {kMissing, "no such file or directory"};
    if (inodes.contains(*to)) return {kExists, "it exists"};
    inodes.change(*from, [&](Inode::Builder inode) {
      inode.setParent(to->first);
      inode.setName(varve::reader_of(to->second));
    });
    return {};
  }

  varve::Reply remove(capnp::Text::Reader path) {
    const auto key = locate(inodes, path);
    const auto inode = key ? inodes.find(*key) : std::nullopt;
    if (!key || !inode) return {kMissing, "no such file or directory"};
    const auto next = inodes.from({inode->getId(), ""}).begin();
    if (next != inodes.end() && (*next).getParent() == inode->getId())
      return {kNotEmpty, "it is not empty"};
    inodes.erase(*key);
    return {};
  }

  static bool has_good_paths(Edit::Reader edit) {
    if (edit.isMkdir()) return is_path(edit.getMkdir());
    if (edit.isCreate()) return is_path(edit.getCreate().getPath());
    if (edit.isRemove()) return is_path(edit.getRemove());
    const capnp::Text::Reader from = edit.getRename().getFrom();
    const capnp::Text::Reader to = edit.getRename().getTo();
    return is_path(from) && is_path(to) && !to.startsWith(kj::str(from, "/"));
  }

  static std::string listing_of(const std::vector<Inode::Reader>& entries) {
    return varve::make_message<Listing>([&](Listing::Builder made) {
      varve::copy_to_list(entries, made, &Listing::Builder::initEntries);
    });
  }
};
