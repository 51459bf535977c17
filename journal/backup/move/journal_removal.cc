#include "journal/backup/move/journal_removal.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/frame_parser.h"
#include "editlog/format/removal_mark.h"
#include "journal/backup_registry.h"
#include "journal/heartbeats/heartbeat_object.h"
#include "journal/journal_files.h"
#include "journal/kinds/journal_kind.h"
#include "journal/stored/stored_objects.h"
#include "journal/wire/copy_removal.h"
#include "journal/wire/node_connection.h"
#include "store/store_address.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRemovalStoreTimeout{10};
constexpr std::chrono::seconds kRemovalNodeTimeout{120};

std::string fences_text(const std::string& what) {
  return what +
         ", which keep a frozen leader out; delete them when no replica of this journal runs";
}

FilesOf files_of(const KindTraits& traits) {
  return traits.own_directory ? FilesOf::kDirectory : FilesOf::kShared;
}

// --- Stores ---

bool begins_with_removal_mark(const StoreBytes& version) {
  return as_text(Bytes(version)).starts_with(kRemovalMark);
}

// What a journal has in its store and in its archive.
class StoredRemoval {
 public:
  StoredRemoval(Seams seams, JournalUrl url) : seams_(seams), url_(std::move(url)) {}
  ~StoredRemoval() noexcept(false) {}  // NOLINT(modernize-use-equals-default): it may throw

  // kNotFound: the store has no VERSION.
  Task<Result<bool>> has_mark() {
    CO_ASSIGN_OR_RETURN(store_, co_await open(url_.store));
    CO_ASSIGN_OR_RETURN(std::optional<StoreBytes> bytes, co_await store_->get(kVersionObject));
    if (!bytes)
      co_return fail(ErrorCode::kNotFound, store_->store().address() + " holds no journal");
    version_bytes_ = std::move(*bytes);
    co_return begins_with_removal_mark(version_bytes_);
  }

  Task<Result<RemovalPlan>> plan() {
    CO_TRY(co_await list());
    RemovalPlan plan;
    const std::string& address = store_->store().address();
    if (!objects_.empty() || !begins_with_removal_mark(version_bytes_))
      plan.removed.push_back(fmt::format("its objects in {} ({})", address, objects_.size()));
    if (!archived_.empty())
      plan.removed.push_back(fmt::format("its objects in the archive {} ({})",
                                         archive_->store().address(), archived_.size()));
    plan.kept.push_back(fences_text("small objects without data in " + address));
    co_return plan;
  }

  Task<Result<void>> run() {
    CO_TRY(co_await list());
    if (!begins_with_removal_mark(version_bytes_)) {
      // The old record stays behind the mark, because it names the archive for a later run.
      const std::string mark = std::string(kRemovalMark).append(as_text(Bytes(version_bytes_)));
      CO_TRY(co_await store_->store().overwrite(kVersionObject, as_bytes(mark)));
    }
    if (archive_.get() != nullptr) CO_TRY(co_await archive_->remove(archived_));
    co_return co_await store_->remove(objects_);
  }

 private:
  Task<Result<kj::Own<StoredObjects>>> open(StoreAddress address) {
    CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams_, address));
    co_return kj::heap<StoredObjects>(seams_, kj::mv(store), kRemovalStoreTimeout);
  }

  Task<Result<void>> list() {
    CO_ASSIGN_OR_RETURN(const bool is_marked, co_await has_mark());
    const Bytes record = Bytes(version_bytes_).subspan(is_marked ? kRemovalMark.size() : 0);
    CO_ASSIGN_OR_RETURN(version_, decode_stored_version(record, store_->where(kVersionObject)));
    const StoreNames folders{kSegmentsFolder, kStoredImagesFolder, kPartsFolder, kTailFolder,
                             kNotesFolder,    kBackupsFolder,      "probe"};
    for (const std::string& folder : folders) {
      CO_ASSIGN_OR_RETURN(const StoreNames names, co_await store_->list(folder));
      for (const std::string& name : names) {
        const std::string object = object_in(folder, name);
        bool goes = is_file_of_journal(FilesOf::kStore, object);
        if (goes && folder == kTailFolder) {
          CO_ASSIGN_OR_RETURN(goes, co_await has_data(object));
        }
        if (goes) objects_.push_back(object);
      }
    }
    if (version_.archive.empty()) co_return ok();
    co_return co_await list_archive();
  }

  // Several journals may share an archive. The names of each have the id of its store.
  Task<Result<void>> list_archive() {
    CO_ASSIGN_OR_RETURN(const StoreAddress noted, parse_recorded_store_address(version_.archive));
    CO_ASSIGN_OR_RETURN(archive_, co_await open(url_.archive.value_or(noted)));
    const std::string id = to_hex(version_.store_id);
    const StoreNames folders{kPartsFolder, "journals"};
    for (const std::string& folder : folders) {
      CO_ASSIGN_OR_RETURN(const StoreNames names, co_await archive_->list(folder));
      for (const std::string& name : names)
        if (name == id || name.starts_with(id + ".")) archived_.push_back(object_in(folder, name));
    }
    co_return ok();
  }

  // A corrupt commit stays, because it may be a fence.
  Task<Result<bool>> has_data(std::string object) {
    CO_ASSIGN_OR_RETURN(const std::optional<StoreBytes> bytes, co_await store_->get(object));
    if (!bytes || bytes->empty()) co_return false;
    if (is_object_head(*bytes)) co_return true;
    const auto block = std::make_shared<AlignedBuffer>(bytes->size());
    std::memcpy(block->data(), bytes->data(), bytes->size());
    const auto frames = parse_frames(block->span(0, bytes->size()), block, version_.namespace_id,
                                     version_.lineage, object);
    const auto is_data = [](const FramePtr& frame) {
      return frame->header().frame_kind() == FrameKind::kData;
    };
    co_return frames.has_value() && std::ranges::any_of(*frames, is_data);
  }

  Seams seams_;
  const JournalUrl url_;
  kj::Own<StoredObjects> store_;
  kj::Own<StoredObjects> archive_;  // null: the journal has none
  StoreBytes version_bytes_;
  StoredVersion version_;
  StoreNames objects_;
  StoreNames archived_;
};

// --- Nodes ---

// A node may have another journal of that name, or may be no member any more.
bool is_copy_of_member(const NodeFinding& node) {
  return node.member && node.state && node.member->disk == node.state->disk;
}

RemovalPlan plan_for_nodes(const QuorumFindings& found) {
  RemovalPlan plan;
  for (const NodeFinding& node : found.nodes) {
    if (is_copy_of_member(node))
      plan.removed.push_back(fmt::format("the copy on {}: its log up to txid {}, and its images",
                                         node.address, node.state->end().txid.value));
    else if (!node.has_none)
      plan.kept.push_back(fmt::format("what is on {}: {}", node.address,
                                      node.problem.empty() ? "it is no member" : node.problem));
  }
  return plan;
}

Task<Result<void>> remove_at_node(Seams seams, const NodeFinding& node) {
  if (!is_copy_of_member(node)) co_return fail(ErrorCode::kIo, node.problem);
  const wire::Open the_node;
  CO_ASSIGN_OR_RETURN(auto connection, co_await NodeConnection::open(seams, node.address, the_node,
                                                                     kRemovalNodeTimeout));
  const Result<wire::Answer> answer =
      co_await connection->ask(wire::removal_of_copy(node.state->disk));
  if (answer) co_return ok();
  if (answer.error().code() != ErrorCode::kNotFound) co_return fail(answer.error());
  co_return fail(ErrorCode::kNotFound, "it has lost the copy meanwhile");
}

Task<std::vector<std::string>> remove_at_nodes(Seams seams, const QuorumFindings& found,
                                               WorkWatcher& watcher) {
  std::vector<std::string> left;
  for (const NodeFinding& node : found.nodes) {
    if (!node.member || node.has_none) continue;
    const Result<void> removed = co_await remove_at_node(seams, node);
    if (removed)
      watcher.step("removed the copy on " + node.address);
    else
      left.push_back(fmt::format("{}: {}", node.address, removed.error().text()));
  }
  co_return left;
}

}  // namespace

Task<Result<bool>> removal_has_begun(Seams seams, JournalUrl url) {
  if (kind_of(url).traits().has_files) co_return co_await has_removal_mark(seams.disk, url.path);
  StoredRemoval removal(seams, url);
  co_return co_await removal.has_mark();
}

Task<Result<RemovalPlan>> plan_removal(Seams seams, JournalUrl url, JournalEnding ending) {
  const KindTraits traits = kind_of(url).traits();
  if (traits.has_nodes) co_return plan_for_nodes(ending.quorum);
  if (!traits.has_files) {
    StoredRemoval removal(seams, url);
    co_return co_await removal.plan();
  }
  CO_ASSIGN_OR_RETURN(const JournalFiles files,
                      co_await list_journal_files(seams.disk, url.path, files_of(traits)));
  RemovalPlan plan;
  if (!files.own.empty() || ending.state != JournalEnding::State::kRemoving)
    plan.removed.push_back(fmt::format("its files in {} ({})", url.path, files.own.size()));
  std::vector<std::string> others = files.others;
  if (!traits.own_directory) {
    std::erase_if(others, [](const auto& name) { return name == "VERSION" || name == "epochs"; });
    plan.kept.push_back(fences_text("VERSION and epochs in " + url.path));
  }
  for (const std::string& other : others) plan.kept.push_back(url.path + "/" + other);
  co_return plan;
}

Task<Result<std::vector<std::string>>> remove_journal(Seams seams, JournalUrl url,
                                                      JournalEnding ending, WorkWatcher& watcher) {
  using State = JournalEnding::State;
  if (ending.state != State::kClosed && ending.state != State::kRemoving)
    co_return fail(ErrorCode::kRefused, "nothing was removed: the journal is not closed");
  const KindTraits traits = kind_of(url).traits();
  if (traits.has_nodes) co_return co_await remove_at_nodes(seams, ending.quorum, watcher);
  if (traits.has_files) {
    CO_TRY(co_await remove_journal_files(seams.disk, url.path, files_of(traits)));
  } else {
    StoredRemoval removal(seams, url);
    CO_TRY(co_await removal.run());
  }
  co_return std::vector<std::string>();
}

}  // namespace varve
