#include "journal/view/stored_view.h"

#include <algorithm>
#include <deque>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/directory_member.h"
#include "journal/stored/stored_reader.h"
#include "journal/stored/stored_writer.h"
#include "journal/view/read_only_files.h"
#include "journal/view/stored_remains.h"

namespace varve {
namespace {

// Reads an image in parts as a file. The digest of the whole object is not checked, because an
// image has checksums of its own.
class FileOfParts final : public ReadOnlyFile {
 public:
  FileOfParts(std::shared_ptr<StoredObjects> objects, const std::string& name, ObjectHead head)
      : ReadOnlyFile(objects->where(name)), objects_(std::move(objects)), head_(std::move(head)) {}

  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override {
    return fill(offset, out);
  }
  kj::Promise<Result<std::uint64_t>> size() override { return Result<std::uint64_t>(head_.bytes); }

 private:
  static constexpr std::size_t kPartsKept = 3;
  using Part = std::pair<std::uint64_t, StoreBytes>;

  Task<Result<std::size_t>> fill(std::uint64_t offset, MutableBytes out) {
    const Turns::Turn turn = co_await reading_.take();
    std::size_t filled = 0;
    while (filled < out.size() && offset < head_.bytes) {
      CO_ASSIGN_OR_RETURN(const Bytes whole, co_await part(offset / head_.part_bytes));
      const Bytes rest = whole.subspan(offset % head_.part_bytes);
      const std::size_t count = std::min(rest.size(), out.size() - filled);
      std::ranges::copy(rest.first(count), out.subspan(filled).begin());
      filled += count;
      offset += count;
    }
    co_return filled;
  }

  Task<Result<Bytes>> part(std::uint64_t number) {
    const auto kept = std::ranges::find(parts_, number, &Part::first);
    if (kept != parts_.end()) co_return Bytes(kept->second);
    if (parts_.size() == kPartsKept) parts_.pop_front();
    CO_ASSIGN_OR_RETURN(StoreBytes bytes, co_await objects_->get_part(head_, number));
    co_return Bytes(parts_.emplace_back(number, std::move(bytes)).second);
  }

  std::shared_ptr<StoredObjects> objects_;
  const ObjectHead head_;
  std::deque<Part> parts_;
  Turns reading_;
};

class FolderOfImages final : public ReadOnlyDirectory {
 public:
  explicit FolderOfImages(std::shared_ptr<StoredObjects> objects) : objects_(std::move(objects)) {}

  const std::string& path() const override { return objects_->store().address(); }
  Opened open(std::string name, OpenMode /*mode*/) override {
    return open_object(object_in(kStoredImagesFolder, name));
  }
  kj::Promise<Result<StoreNames>> list() override { return objects_->list(kStoredImagesFolder); }

 private:
  Task<Result<kj::Own<File>>> open_object(std::string name) {
    CO_ASSIGN_OR_RETURN(ObjectHead head, co_await objects_->get_head(name));
    co_return kj::Own<File>(kj::heap<FileOfParts>(objects_, name, std::move(head)));
  }

  std::shared_ptr<StoredObjects> objects_;
};

// Does not read the log, whose tail may have many objects.
Task<Result<std::shared_ptr<StoredLog>>> open_for_its_images(Seams seams, const JournalUrl& url) {
  StoredPlace place = place_to_view(url);
  place.reading = StoredPlace::Reading::kNoLog;
  return open_to_view(seams, std::move(place));
}

std::shared_ptr<StoredObjects> objects_of(const std::shared_ptr<StoredLog>& log) {
  return {log, &log->objects()};
}

// Catches up, and returns false if the journal must be described again. A store that was emptied or
// rolled back shows no new object, just like an idle journal. So if nothing is new, this checks
// that the newest known commit is still there.
Task<Result<bool>> catch_up_if_unchanged(StoredLog& log) {
  const LogPosition known = log.tip();
  CO_TRY(co_await log.catch_up());
  if (log.tip() != known) co_return true;
  co_return co_await has_its_end(log);
}

}  // namespace

kj::Promise<Result<kj::Own<FrameReader>>> StoredSource::read_after(LogPosition after) {
  return read_stored_after(*log_, after, end().txid);
}

kj::Promise<Result<bool>> StoredSource::refresh() {
  return catch_up_if_unchanged(*log_).then([this](Result<bool>&& fresh) {
    take_snapshot();
    return std::move(fresh);
  });
}

void StoredSource::take_snapshot() {
  start_ = log_->start();
  end_ = log_->end();
  highest_txid_ = log_->tip().txid;
}

Configuration StoredSource::configuration() const {
  return decode_configuration(as_bytes(log_->configuration())).value_or(Configuration());
}

std::optional<Error> StoredSource::departure() const {
  if (log_->version().backup || is_closed(configuration())) return std::nullopt;
  const Result<void> home = check_stored_home(*log_);
  return home ? std::nullopt : std::optional(home.error());
}

StoredPlace place_to_view(const JournalUrl& url) {
  return {.store = url.store, .archive = url.archive, .viewer = true};
}

Task<Result<std::shared_ptr<StoredLog>>> open_to_view(Seams seams, StoredPlace place) {
  CO_ASSIGN_OR_RETURN(kj::Own<StoredLog> log, co_await StoredLog::open(seams, place));
  co_return shared_from(kj::mv(log));
}

bool names_store(const Configuration& configuration, const StoredLog& log) {
  return std::ranges::count(configuration.members, log.version().store_id, &Member::disk) > 0;
}

bool is_unfinished_copy(const StoredLog& log) {
  const Result<Configuration> newest = decode_configuration(as_bytes(log.tip_configuration()));
  return !log.version().backup && newest && !names_store(*newest, log);
}

Task<Result<kj::Own<JournalSource>>> describe_stored(Seams seams, JournalUrl url) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  co_return kj::Own<JournalSource>(kj::heap<StoredSource>(log));
}

Task<Result<bool>> has_its_end(StoredLog& log) {
  if (log.tail().empty()) co_return false;
  const LogPosition end = log.tail().rbegin()->second.last;
  const Result<TailObject> newest = co_await log.read_object(log.tail().rbegin()->first);
  if (!newest && !is_lost_object(newest.error())) co_return fail(newest.error());
  co_return newest && newest->last == end;
}

Task<Result<FoundFiles>> stored_image_files(std::shared_ptr<StoredObjects> objects) {
  FoundFiles found;
  found.directory = kj::heap<FolderOfImages>(std::move(objects));
  found.whole_directory = true;
  CO_ASSIGN_OR_RETURN(found.names, co_await found.directory->list());
  std::erase_if(found.names, [](const std::string& name) { return !parse_image_name(name); });
  co_return kj::mv(found);
}

Task<Result<FoundLog>> find_stored_log(Seams seams, JournalUrl url) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  CO_TRY(co_await log->measure());
  FoundLog found;
  found.parts.emplace_back().files.directory = kj::heap<FolderOfImages>(objects_of(log));
  RemoteLog& remote = found.remote.emplace();
  remote.address = log->address();
  remote.journal = {"", log->version().namespace_id, log->version().lineage};
  remote.copies.push_back({log->address(), log->start().position, log->end(), log->segments()});
  remote.read = [log](const RemoteLog& seen, TxId first) {
    const TxId after = std::max(first, seen.start().txid.next()).previous();
    return read_stored(*log, after, seen.committed().txid).attach(std::shared_ptr(log));
  };
  co_return kj::mv(found);
}

Task<Result<FoundFiles>> find_stored_images(Seams seams, JournalUrl url) {
  const auto log = co_await open_for_its_images(seams, url);
  FoundFiles found;
  if (log) {
    CO_ASSIGN_OR_RETURN(found, co_await stored_image_files(objects_of(*log)));
  } else if (log.error().code() == ErrorCode::kNotFound) {  // the store may be an archive
    CO_ASSIGN_OR_RETURN(const auto remains, co_await StoredRemains::open(seams, url, ""));
    found = remains->images(0);
  } else {
    co_return fail(log.error());
  }
  if (found.names.empty())
    co_return fail(ErrorCode::kNotFound, found.directory->path() + " holds no images");
  co_return kj::mv(found);
}

}  // namespace varve
