// A tree of files with the guide's key and an index by id, for bench/namenode.py. It uses only the
// public headers. bench/peers/namenode has the same steps for HDFS.
//
//   file_tree DIRECTORY fill   reads lines "d PATH" and "f PATH"; a file is created and closed
//   file_tree DIRECTORY save   replays the log, and makes an image
//   file_tree DIRECTORY load   starts from that image
//
// It prints each figure as a line "NAME NUMBER": times in ms, and memory in KiB.
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <future>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>

#include "file_tree.capnp.h"
#include "varve/engine.h"
#include "varve/record_index.h"
#include "varve/timers.h"

namespace {

using varve::file_tree::Edit;
using varve::file_tree::Inode;
using Place = std::pair<std::uint64_t, std::string>;

Place place_of(Inode::Reader inode) {
  return {inode.getParent(), inode.getName()};
}

class FileTree final : public varve::RecordState<Edit> {
 public:
  varve::Reply apply(varve::TxId txid, Edit::Reader edit) override {
    const Place place = resolve(edit.getPath().cStr());
    const std::uint64_t now_ms = transaction_time(*this).time_since_epoch().count() / 1000;
    if (edit.isClose()) {
      inodes_.change(place, [now_ms](Inode::Builder file) {
        file.disownWriter();
        file.setModified(now_ms);
      });
      return {};
    }
    if (inodes_.contains(place)) return {.code = 1};
    inodes_.put({}, [&](Inode::Builder inode) {
      inode.setParent(place.first);
      inode.setName(place.second);
      inode.setId(txid.value);
      inode.setIsDirectory(edit.isMkdir());
      inode.setOwner(1);
      inode.setGroup(1);
      inode.setMode(0644);
      inode.setModified(now_ms);
      inode.setAccessed(now_ms);
      if (edit.isMkdir()) return;
      inode.setReplication(3);
      inode.setBlockSize(128U << 20U);
      inode.setWriter(edit.getClient());
    });
    return {};
  }
  std::size_t size() const { return inodes_.size(); }

 private:
  Place resolve(std::string_view path) const {
    for (Place place;; place.first = inodes_.find(place).value().getId()) {
      place.second = path.substr(1, path.find('/', 1) - 1);
      path.remove_prefix(1 + place.second.size());
      if (path.empty()) return place;
    }
  }

  varve::RecordMap<Inode, &place_of> inodes_{*this, "inodes"};
  varve::RecordIndex<decltype(inodes_), &Inode::Reader::getId> by_id_{inodes_};
};

void fill(varve::Engine& engine) {
  std::future<varve::Result<varve::Committed>> last;
  for (std::string kind, path; std::cin >> kind >> path;) {
    const auto submit = [&](const auto& choose) {
      last = engine.submit(varve::make_message<Edit>([&](Edit::Builder edit) {
                             edit.setPath(path);
                             choose(edit);
                           }).bytes());
    };
    if (kind == "d") {
      submit([](Edit::Builder edit) { edit.setMkdir(); });
      continue;
    }
    submit([](Edit::Builder edit) {
      edit.setCreate();
      edit.setClient("DFSClient_NONMAPREDUCE_1234567_1");
    });
    submit([](Edit::Builder edit) { edit.setClose(); });
  }
  last.get().value();
}

std::string anonymous_kib() {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != "RssAnon:") {
  }
  status >> word;
  return word;
}

}  // namespace

int main(int count, char** arguments) try {
  if (count != 3) throw std::invalid_argument("usage: file_tree DIRECTORY fill|save|load");
  const std::string_view step = arguments[2];
  FileTree tree;
  varve::Options options{.journal = std::string("file://") + arguments[1] + "/journal"};
  options.create_if_missing = true;
  options.checkpoint_transactions = options.checkpoint_log_bytes = 0;
  auto began = std::chrono::steady_clock::now();
  const auto print_time = [&began](const char* name) {
    const auto now = std::chrono::steady_clock::now();
    std::cout << name << ' ' << (now - std::exchange(began, now)) / std::chrono::milliseconds(1)
              << '\n';
  };
  const auto engine = varve::Engine::open(options, tree).value();
  if (step == "fill") {
    fill(*engine);
  } else if (step == "save") {
    print_time("replay");
    std::cout << "replayed " << anonymous_kib() << '\n';
    engine->checkpoint().value();
    print_time("save");
  } else {
    print_time("load");
    std::cout << "memory " << anonymous_kib() << '\n';
    engine->inspect([&] { std::cout << "inodes " << tree.size() << '\n'; });
  }
  std::cout.flush();
  std::_Exit(0);  // as the NameNode halts
} catch (const std::exception& error) {
  std::cerr << "file_tree: " << error.what() << '\n';
  return 1;
}
