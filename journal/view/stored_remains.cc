#include "journal/view/stored_remains.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/result.h"
#include "base/turns.h"
#include "base/uuid.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"
#include "editlog/verify/segment_sweep.h"
#include "fsimage/image_names.h"
#include "fsimage/image_reader.h"
#include "journal/stored/backup_note.h"
#include "journal/view/read_only_files.h"
#include "store/store_address.h"

namespace varve {
namespace {

constexpr const char* kArchivedJournalsFolder = "journals";
constexpr std::chrono::seconds kRemainsTimeout{10};
constexpr std::size_t kCommitsAtOnce = 8;
constexpr std::size_t kLoadedObjectsMax = 256;
constexpr std::uint64_t kLoadedBytesMax = (kCommitsAtOnce + 2) * kPartBytesMax;

Task<Result<std::shared_ptr<StoredObjects>>> objects_to_read(Seams seams, StoreAddress address) {
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams, address));
  const auto objects = std::make_shared<StoredObjects>(seams, kj::mv(store), kRemainsTimeout);
  objects->allow_weak_reads();
  co_return objects;
}

// nullopt: the object is missing or corrupt.
Task<Result<std::optional<StoredVersion>>> version_in(StoredObjects& objects, std::string name) {
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await objects.get(name));
  if (!bytes) co_return std::optional<StoredVersion>();
  const Result<StoredVersion> version = decode_stored_version(*bytes, objects.where(name));
  if (version) co_return std::optional(*version);
  if (version.error().code() == ErrorCode::kNewerLayout) co_return fail(version.error());
  objects.seams().log(LogLevel::kWarning, version.error().text());
  co_return std::optional<StoredVersion>();
}

// Returns the txid of a part that is named "<prefix><txid>.<id>.<number>".
std::optional<TxId> txid_of_part(std::string_view name, const std::string& prefix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  const auto txid = parse_stored_number(name.substr(0, name.find('.')));
  return txid ? std::optional(TxId{*txid}) : std::nullopt;
}

}  // namespace

// Reads a commit, or an object in parts, as a file. Missing bytes of a part read as zeros.
class StoredRemains::ObjectFile final : public ReadOnlyFile {
 public:
  struct Layout {
    std::string name;
    bool in_parts = false;
    std::uint64_t bytes = 0;
    std::uint64_t part_bytes = 0;
  };
  ObjectFile(std::shared_ptr<StoredRemains> remains, StoredObjects& home, Layout layout)
      : ReadOnlyFile(home.where(layout.name) + (layout.in_parts ? "*" : "")),
        remains_(std::move(remains)),
        home_(home),
        layout_(std::move(layout)) {}

  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override {
    return fill(offset, out);
  }
  kj::Promise<Result<std::uint64_t>> size() override {
    return Result<std::uint64_t>(layout_.bytes);
  }

 private:
  Task<Result<std::size_t>> fill(std::uint64_t offset, MutableBytes out) {
    const Turns::Turn turn = co_await reading_.take();
    std::size_t filled = 0;
    while (filled < out.size() && offset < layout_.bytes) {
      const std::string number = std::to_string(offset / layout_.part_bytes);
      const StoreNames name(1, layout_.name + (layout_.in_parts ? number : ""));
      CO_ASSIGN_OR_RETURN(const Loaded part, co_await remains_->load(home_, name));
      const std::uint64_t within = offset % layout_.part_bytes;
      const MutableBytes piece = out.subspan(
          filled,
          std::min({out.size() - filled, layout_.part_bytes - within, layout_.bytes - offset}));
      const Bytes rest = Bytes(*part).subspan(std::min(within, part->size()));
      const Bytes found = rest.first(std::min(rest.size(), piece.size()));
      std::ranges::copy(found, piece.begin());
      std::ranges::fill(piece.subspan(found.size()), std::byte{0});
      filled += piece.size();
      offset += piece.size();
    }
    co_return filled;
  }

  const std::shared_ptr<StoredRemains> remains_;
  StoredObjects& home_;
  const Layout layout_;
  Turns reading_;
};

class StoredRemains::ImageFolder final : public ReadOnlyDirectory {
 public:
  ImageFolder(std::shared_ptr<StoredRemains> remains, std::map<TxId, Object> images)
      : remains_(std::move(remains)), images_(std::move(images)) {}

  const std::string& path() const override { return remains_->address(); }
  Opened open(std::string name, OpenMode /*mode*/) override {
    const auto image = images_.find(parse_image_name(name).value_or(TxId()));
    if (image != images_.end()) return remains_->open_object(image->first, image->second);
    return Result<kj::Own<File>>(fail(ErrorCode::kNotFound, path() + " has no " + name));
  }
  kj::Promise<Result<StoreNames>> list() override { return Result<StoreNames>(names()); }

  StoreNames names() const {
    StoreNames all;
    all.reserve(images_.size());
    for (const auto& [txid, image] : images_) all.push_back(image_name(txid));
    return all;
  }

 private:
  const std::shared_ptr<StoredRemains> remains_;
  const std::map<TxId, Object> images_;
};

class StoredRemains::Reader final : public FrameReader {
 public:
  Reader(std::shared_ptr<StoredRemains> remains, TxId after)
      : remains_(std::move(remains)), at_(after) {}
  ~Reader() noexcept(false) override = default;

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    std::vector<FrameView> views;
    while (views.empty()) {
      if (!sweep_) CO_TRY(co_await enter());
      if (!sweep_) break;
      CO_ASSIGN_OR_RETURN(const std::vector<SweptFrame> frames, co_await sweep_->next());
      if (frames.empty()) object_->last = seen_;
      if (frames.empty() || !take(frames, views)) sweep_.reset();
    }
    co_return views;
  }

  // Appends the frames that continue at_ to `views`. False: this object has lost the next frame.
  bool take(const std::vector<SweptFrame>& frames, std::vector<FrameView>& views) {
    const JournalIdentity& journal = remains_->journal_;
    for (const SweptFrame& found : frames) {
      const FrameHeader& header = found.header;
      if (header.namespace_id != journal.namespace_id || header.lineage != journal.lineage)
        continue;
      remains_->named_ = std::max(remains_->named_, header.last());
      if (!found.frame) continue;
      seen_ = std::max(seen_, header.last());
      if (header.last() <= at_) continue;
      if (header.first() != at_.next()) {
        remains_->behind_losses_.insert(header.first().previous());
        return false;
      }
      views.push_back({&found.frame->header(), found.frame->body(), found.frame});
      at_ = header.last();
      tried_ = {object_};
    }
    return true;
  }

  // Finds an untried object that may hold the frame after at_. Segments come first, because a tail
  // object at a txid that is already packed may be a stale fence.
  std::optional<std::pair<TxId, Object*>> next_holder() {
    for (Objects* all : {&remains_->segments_, &remains_->commits_}) {
      const auto above = all->upper_bound(at_.next());
      if (above == all->begin()) continue;
      for (auto& [name, object] : std::prev(above)->second)
        if (object.last.value_or(at_.next()) > at_ && !tried_.contains(&object))
          return std::pair(std::prev(above)->first, &object);
    }
    return std::nullopt;
  }

  Task<Result<void>> enter() {
    auto holder = next_holder();
    if (!holder && std::exchange(remains_->has_vanished_, false)) {
      CO_TRY(co_await remains_->list_parts());
      holder = next_holder();
    }
    if (!holder) co_return ok();
    object_ = holder->second;
    tried_.insert(object_);
    seen_ = TxId();
    CO_ASSIGN_OR_RETURN(file_, co_await remains_->open_object(holder->first, *object_));
    sweep_.emplace(*file_, 0);
    co_return ok();
  }

  const std::shared_ptr<StoredRemains> remains_;
  TxId at_;
  std::set<const Object*> tried_;  // the objects already searched for the frame after at_
  Object* object_ = nullptr;
  TxId seen_;  // the end of the last valid frame read from object_
  kj::Own<File> file_;
  std::optional<SegmentSweep> sweep_;
};

// --- Opening ---

Task<Result<std::shared_ptr<StoredRemains>>> StoredRemains::open(Seams seams, JournalUrl url,
                                                                 std::string store_id) {
  const auto remains = std::make_shared<StoredRemains>();
  CO_ASSIGN_OR_RETURN(remains->store_, co_await objects_to_read(seams, url.store));
  CO_TRY(co_await remains->find_version(url, store_id));
  CO_TRY(co_await remains->list_all());
  CO_TRY(co_await remains->find_identity());
  co_return remains;
}

Task<Result<void>> StoredRemains::find_version(const JournalUrl& url, const std::string& store_id) {
  CO_ASSIGN_OR_RETURN(version_, co_await version_in(*store_, kVersionObject));
  std::optional<StoreAddress> archive = url.archive;
  if (!archive && version_ && !version_->archive.empty()) {
    CO_ASSIGN_OR_RETURN(archive, parse_recorded_store_address(version_->archive));
  }
  if (archive) {
    CO_ASSIGN_OR_RETURN(archive_, co_await objects_to_read(store_->seams(), *archive));
  }
  if (version_) {
    if (archive_) owner_ = to_hex(version_->store_id) + ".";
    co_return ok();
  }
  CO_ASSIGN_OR_RETURN(const StoreNames journals,
                      co_await home_of_parts().list(kArchivedJournalsFolder));
  if (journals.empty()) co_return ok();
  co_return co_await choose_in_archive(journals, store_id);
}

Task<Result<void>> StoredRemains::choose_in_archive(const StoreNames& journals,
                                                    const std::string& store_id) {
  CO_ASSIGN_OR_RETURN(const StoreNames parts, co_await home_of_parts().list(kPartsFolder));
  std::size_t candidates = 0;
  std::string choices;
  for (const std::string& id : journals) {
    const auto own = std::ranges::lower_bound(parts, id + ".");
    if (own == parts.end() || !own->starts_with(id + ".")) continue;
    const std::string mark = object_in(kArchivedJournalsFolder, id);
    CO_ASSIGN_OR_RETURN(const auto version, co_await version_in(home_of_parts(), mark));
    choices += fmt::format(" {} (namespace {});", id,
                           version ? to_hex(version->namespace_id) : "not known");
    if (!store_id.empty() && id != store_id) continue;
    ++candidates;
    version_ = version;
    owner_ = id + ".";
  }
  if (candidates == 1 || choices.empty()) co_return ok();
  co_return fail(ErrorCode::kRefused,
                 fmt::format("the archive {} has these journals:{} choose one with `varve restore "
                             "--archived ID`",
                             home_of_parts().store().address(), choices));
}

// The store may grow meanwhile, and a listing may miss an object that is created while it runs. So
// everything that raises named_ is read first, beginning with the note. The second listing of the
// tail and the listing of the parts follow, and then cannot miss an object up to named_.
Task<Result<void>> StoredRemains::list_all() {
  CO_ASSIGN_OR_RETURN(const std::optional<BackupNote> note, co_await read_backup_note(*store_));
  if (note) named_ = note->txid;
  CO_ASSIGN_OR_RETURN(const StoreNames segments, co_await store_->list(kSegmentsFolder));
  for (const std::string& name : segments) {
    const SegmentName segment = parse_segment_name(name).value_or(SegmentName());
    named_ =
        std::max({named_, segment.last.value_or(TxId()), parse_purge_mark(name).value_or(TxId())});
  }
  CO_ASSIGN_OR_RETURN(const StoreNames images, co_await store_->list(kStoredImagesFolder));
  for (const std::string& name : images)
    named_ = std::max(named_, parse_image_name(name).value_or(TxId()));
  CO_ASSIGN_OR_RETURN(const StoreNames first, co_await store_->list(kTailFolder));
  for (const std::string& name : first)
    named_ = std::max(named_, TxId{parse_stored_number(name).value_or(0)});
  CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await store_->list(kTailFolder));
  for (const std::string& name : tail) {
    const TxId txid{parse_stored_number(name).value_or(0)};
    if (txid > TxId() && txid <= named_) commits_[txid][name].name = tail_object(txid);
  }
  archive_alone_ = !owner_.empty() && named_ == TxId();
  co_return co_await list_parts();
}

Task<Result<void>> StoredRemains::list_parts() {
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await home_of_parts().list(kPartsFolder, owner_));
  for (const std::string& name : names) {
    const auto segment = txid_of_part(name, owner_ + kSegmentsFolder + ".");
    const auto image = txid_of_part(name, owner_ + kStoredImagesFolder + ".");
    const std::size_t dot = name.rfind('.');
    const auto number = parse_decimal<std::uint32_t>(std::string_view(name).substr(dot + 1));
    // Skip an image above named_, because its head has not been created yet.
    if (!number || (!segment && (!image || (*image > named_ && !archive_alone_)))) continue;
    const std::string stem = object_in(kPartsFolder, name.substr(0, dot + 1));
    Objects& all = segment ? segments_ : images_;
    Object& object = all[segment ? *segment : *image][stem];
    object.lowest = object.parts == 0 ? *number : std::min<std::uint64_t>(object.lowest, *number);
    object.parts = std::max(object.parts, std::uint64_t{*number} + 1);
    object.name = stem;
  }
  co_return ok();
}

// Without VERSION, the namespace and the lineage come from the newest readable object.
Task<Result<void>> StoredRemains::find_identity() {
  if (version_) {
    journal_ = {"", version_->namespace_id, version_->lineage};
    co_return ok();
  }
  for (const Objects* all : {&commits_, &segments_, &images_}) {
    for (auto at = all->rbegin(); at != all->rend(); ++at) {
      CO_ASSIGN_OR_RETURN(auto file, co_await open_object(at->first, at->second.begin()->second));
      if (all == &images_) {
        const Result<ImageHeader> header = co_await read_image_header(*file);
        if (header) journal_ = {"", header->namespace_id, header->lineage};
      } else {
        SegmentSweep sweep(*file, 0);
        CO_ASSIGN_OR_RETURN(const std::vector<SweptFrame> frames, co_await sweep.next());
        if (!frames.empty())
          journal_ = {"", frames[0].header.namespace_id, frames[0].header.lineage};
      }
      if (!journal_.namespace_id.is_nil()) co_return ok();
    }
  }
  co_return fail(ErrorCode::kNotFound, address() + " holds no journal");
}

// --- Reading ---

std::set<TxId> StoredRemains::entries() const {
  std::set<TxId> all = behind_losses_;
  for (const Objects* frames : {&commits_, &segments_})
    for (const auto& [first, objects] : *frames)
      if (first > TxId()) all.insert(first.previous());
  for (const auto& [txid, objects] : images_) all.insert(txid);
  return all;
}

kj::Own<FrameReader> StoredRemains::read_after(TxId after) {
  return kj::heap<Reader>(shared_from_this(), after);
}

FoundFiles StoredRemains::images(std::size_t rank) {
  std::map<TxId, Object> chosen;
  for (const auto& [txid, uploads] : images_)
    if (rank < uploads.size())
      chosen[txid] = std::next(uploads.begin(), static_cast<std::ptrdiff_t>(rank))->second;
  auto folder = kj::heap<ImageFolder>(shared_from_this(), std::move(chosen));
  StoreNames names = folder->names();
  return {kj::mv(folder), std::move(names), true};
}

Task<Result<kj::Own<File>>> StoredRemains::open_object(TxId txid, Object object) {
  StoredObjects& home = object.parts == 0 ? *store_ : home_of_parts();
  ObjectFile::Layout layout{object.name, object.parts > 0};
  if (layout.in_parts) {
    const StoreNames ends{object.name + std::to_string(object.lowest),
                          object.name + std::to_string(object.parts - 1)};
    CO_ASSIGN_OR_RETURN(const Loaded first, co_await load(home, ends));
    const StoreNames end(1, ends.back());
    CO_ASSIGN_OR_RETURN(const Loaded last, co_await load(home, end));
    layout.part_bytes = std::max(first->size(), last->size());
    layout.bytes = (object.parts - 1) * layout.part_bytes + last->size();
  } else {
    StoreNames ahead;
    for (auto at = commits_.find(txid); at != commits_.end() && ahead.size() < kCommitsAtOnce; ++at)
      ahead.push_back(tail_object(at->first));
    CO_ASSIGN_OR_RETURN(const Loaded bytes, co_await load(home, ahead));
    layout.bytes = layout.part_bytes = bytes->size();
    // The parts of a large commit are found only through its head, because only the head commits
    // them.
    if (const Result<ObjectHead> head = decode_object_head(*bytes, object.name))
      layout = {object_in(kPartsFolder, head->parts + "."), true, head->bytes, head->part_bytes};
  }
  co_return kj::Own<File>(kj::heap<ObjectFile>(shared_from_this(), home, std::move(layout)));
}

// Returns the bytes of the first object in `names`. On a cache miss, fetches all the objects
// concurrently, as a read-ahead.
Task<Result<StoredRemains::Loaded>> StoredRemains::load(StoredObjects& from, StoreNames names) {
  const auto held =
      std::ranges::find(loaded_, names.front(), &std::pair<std::string, Loaded>::first);
  if (held != loaded_.end()) co_return held->second;
  names.erase(std::unique(names.begin(), names.end()), names.end());
  std::deque<Task<Result<std::optional<StoreBytes>>>> asked;
  for (const std::string& name : names) asked.push_back(from.get(name));
  Loaded wanted;
  for (const std::string& name : names) {
    Result<std::optional<StoreBytes>> bytes = co_await std::move(asked.front());
    asked.pop_front();
    // Report kBusy, because the readers of files would take kIo for a bad sector.
    if (!bytes && bytes.error().code() == ErrorCode::kIo)
      co_return fail(ErrorCode::kBusy, bytes.error().text());
    if (!bytes && !is_lost_object(bytes.error())) co_return fail(bytes.error());
    std::optional<StoreBytes> found = std::move(bytes).value_or(std::nullopt);
    has_vanished_ = has_vanished_ || !found;
    const Loaded kept = std::make_shared<const StoreBytes>(std::move(found).value_or(StoreBytes()));
    if (!wanted) wanted = kept;
    loaded_.emplace_back(name, kept);
    loaded_bytes_ += kept->size();
    for (; loaded_bytes_ > kLoadedBytesMax || loaded_.size() > kLoadedObjectsMax;
         loaded_.pop_front())
      loaded_bytes_ -= loaded_.front().second->size();
  }
  co_return wanted;
}

}  // namespace varve
