// The place of a journal: its address, and the nodes, stores or directories behind it. A move or a
// restore replaces the site of a seed.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/journal_url.h"
#include "tests/simulation/simulate/parts.h"
#include "tests/simulation/simulate/process.h"

namespace varve {
class JournalCopy;
class JournalNode;
}  // namespace varve

namespace varve::sim {

class Node final : public Process {
 public:
  static constexpr const char* kJournal = "rm";
  static constexpr const char* kDirectory = "/journal";
  static constexpr const char* kCopy = "/journal/rm";
  static constexpr const char* kImages = "/journal/rm/images";

  Node(Stage& stage, const std::string& name);
  ~Node() noexcept override;

  std::string address() const { return name() + ":8485"; }
  // Null: it does not run, or has no open copy.
  JournalCopy* copy() const;
  // These two have that as their precondition.
  Configuration configuration() const;  // the newest in its log
  Uuid disk_id() const;
  // It is certain of its log, and knows that this txid is committed.
  bool has_committed(TxId txid) const;

  // The hosts whose new connections may only read.
  std::set<std::string> no_writers;

 private:
  Task<Result<void>> open() override;
  void drop() override;

  kj::Own<JournalNode> node_;
};

class Site {
 public:
  // It is empty. Its nodes start with the next tick.
  Site(Stage& stage, const Kind& kind);

  // Changes of members turn one kind of quorum into another.
  const Kind& kind() const;
  bool has(Traits needs) const;
  bool is_file() const { return first_kind_->scheme == "file"; }
  std::string address() const;
  JournalUrl url() const { return parse_journal_url(address()).value(); }
  // Of a journal in a directory: the folder around it.
  const std::string& folder() const { return folder_; }
  // Addresses; empty: it has none.
  const std::string& store() const { return store_; }
  const std::string& archive() const { return archive_; }
  const std::string& arbiter() const { return arbiter_; }

  // The node at an index shares a host with the replica at that index.
  std::vector<Node*> members;
  // Of file://. The program keeps an image directory that is not beside the journal.
  bool has_images_apart = false;
  // A restore or a move had to bring this image, so no start replays the log up to it.
  TxId brought_image;

 private:
  const Kind* first_kind_;
  std::string folder_;
  std::string store_;
  std::string archive_;
  std::string arbiter_;
};

}  // namespace varve::sim
