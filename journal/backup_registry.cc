#include "journal/backup_registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/deadline.h"
#include "base/digest.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/removal_mark.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"
#include "store/store.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRegistryTimeout{10};
constexpr std::size_t kEntryTextBytesMax = 1500;
constexpr std::array<std::string_view, 3> kRequestWords = {"none", "purge", "close"};

bool is_entry_key(std::string_view key) {
  return key == kReplicasBackup || uuid_from_hex(key).has_value();
}

// Messages repeat these texts, and a line feed would end the field.
std::string printable_field(std::string_view text) {
  std::string line(text.substr(0, kEntryTextBytesMax));
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return line;
}

std::string encode_entry(const BackupEntry& entry) {
  return seal_lines(fmt::format(
      "varve backup entry 1\nkey {}\nversion {}\ntarget {}\nhost {}\nbackup {}\ntxid {}\n"
      "request {}\ncopying {:d}\nforgotten {:d}\nwaited_s {}\n",
      entry.key, entry.version, printable_field(entry.target), printable_field(entry.host),
      to_hex(entry.backup_id), entry.txid.value,
      kRequestWords.at(static_cast<std::size_t>(entry.request)), entry.is_copying,
      entry.is_forgotten, entry.waited.count()));
}

std::optional<BackupEntry> decode_entry(std::string_view text) {
  std::string_view lines = sealed_lines(text).value_or("");
  const auto field = [&lines](std::string_view key) { return take_line(lines, key).value_or(""); };
  if (field("varve backup entry ") != "1") return std::nullopt;
  BackupEntry entry{.key = std::string(field("key "))};
  const auto version = parse_decimal<std::uint64_t>(field("version "));
  entry.target = printable_field(field("target "));
  entry.host = printable_field(field("host "));
  const std::optional<Uuid> backup_id = uuid_from_hex(field("backup "));
  const auto txid = parse_decimal<std::uint64_t>(field("txid "));
  const auto* const request = std::ranges::find(kRequestWords, field("request "));
  entry.is_copying = field("copying ") == "1";
  entry.is_forgotten = field("forgotten ") == "1";
  const auto waited = parse_decimal<std::uint32_t>(field("waited_s "));
  if (!is_entry_key(entry.key) || !version || !backup_id || !txid ||
      request == kRequestWords.end() || !waited)
    return std::nullopt;
  entry.version = *version;
  entry.backup_id = *backup_id;
  entry.txid = TxId{*txid};
  entry.request = static_cast<BackupEntry::Request>(request - kRequestWords.begin());
  entry.waited = std::chrono::seconds(*waited);
  return entry;
}

class StoreRegistry final : public BackupRegistry {
 public:
  StoreRegistry(Seams seams, StoreAddress address, AsyncStore* store)
      : seams_(seams), address_(std::move(address)), store_(store) {}

  Task<Result<BackupEntries>> all() override {
    CO_TRY(co_await open());
    CO_ASSIGN_OR_RETURN(const StoreNames keys, co_await in_time(store_->list(kBackupsFolder, "")));
    BackupEntries entries;
    for (const std::string& key : keys) {
      if (!is_entry_key(key)) continue;
      CO_ASSIGN_OR_RETURN(const std::optional<BackupEntry> entry, co_await find(key));
      // A store may hide an object while it replaces that object.
      entries.push_back(entry.value_or(BackupEntry{.key = key}));
    }
    co_return entries;
  }

  Task<Result<std::optional<BackupEntry>>> find(std::string key) override {
    CO_TRY(co_await open());
    const Result<StoreBytes> bytes = co_await in_time(store_->get(name_of(key), StoreRead::kAny));
    if (!bytes && bytes.error().code() == ErrorCode::kNotFound) {
      existing_.erase(key);
      co_return std::optional<BackupEntry>();
    }
    if (!bytes && bytes.error().code() != ErrorCode::kDamaged) co_return fail(bytes.error());
    existing_.insert(key);
    std::optional<BackupEntry> entry = bytes ? decode_entry(as_text(*bytes)) : std::nullopt;
    // A blank entry keeps the whole log until its backup writes the entry again.
    if (!entry || entry->key != key) entry = BackupEntry{.key = key};
    co_return entry;
  }

  Task<Result<void>> store(BackupEntry entry) override {
    CO_TRY(co_await open());
    const std::string name = name_of(entry.key);
    const std::string text = encode_entry(entry);
    if (!existing_.contains(entry.key)) {
      CO_TRY(co_await require_journal());
      const Result<void> created = co_await in_time(store_->create(name, as_bytes(text)));
      if (!created && created.error().code() != ErrorCode::kExists) co_return created;
      existing_.insert(entry.key);
      if (created) co_return ok();
    }
    const Result<void> written = co_await in_time(store_->overwrite(name, as_bytes(text)));
    if (written || written.error().code() != ErrorCode::kNoSpace || address_.scheme != "file")
      co_return written;
    co_return co_await write_in_place(entry.key, text);
  }

 private:
  static std::string name_of(const std::string& key) { return kBackupsFolder + ("/" + key); }

  template <typename T>
  kj::Promise<Result<T>> in_time(kj::Promise<Result<T>> request) {
    return within<T>(seams_.clock, kRegistryTimeout, kj::mv(request), store_->address());
  }

  Task<Result<void>> open() {
    if (store_ != nullptr) co_return ok();
    CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> opened, co_await open_store(seams_, address_));
    if (store_ != nullptr) co_return ok();  // another call was quicker
    owned_ = kj::mv(opened);
    store_ = owned_.get();
    co_return ok();
  }

  // A write would put files into an empty mount point, or into a journal that was removed.
  Task<Result<void>> require_journal() {
    const std::string name(kVersionFile);
    CO_ASSIGN_OR_RETURN(const StoreBytes version,
                        co_await in_time(store_->get(name, StoreRead::kAny)));
    if (!as_text(version).starts_with(kRemovalMark)) co_return ok();
    co_return fail(ErrorCode::kNotFound, store_->address() + " holds no journal any more");
  }

  // A full disk needs the request and its answer most. An entry fits into the block that its file
  // has already.
  Task<Result<void>> write_in_place(std::string key, std::string text) {
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                        co_await seams_.disk.open_directory(address_.path + "/" + kBackupsFolder));
    const OpenMode mode{.write = true};
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder->open(key, mode));
    const std::vector<Bytes> pieces(1, as_bytes(text));
    CO_TRY(co_await file->write(0, pieces));
    co_return co_await file->truncate(text.size());
  }

  Seams seams_;
  const StoreAddress address_;
  kj::Own<AsyncStore> owned_;
  AsyncStore* store_;  // null until the first call
  std::set<std::string> existing_;
};

}  // namespace

std::string follower_key(const std::string& host, const std::string& target) {
  return to_hex(digest_of(as_bytes(host + " " + target)));
}

std::string target_of(const BackupEntry& entry) {
  constexpr std::string_view kOfDirectory = "file://";
  if (entry.target.empty()) return entry.key;
  return entry.target.substr(entry.target.starts_with(kOfDirectory) ? kOfDirectory.size() : 0);
}

std::string title_of(const BackupEntry& entry) {
  if (entry.key == kReplicasBackup) return "the replicas' backup " + target_of(entry);
  return fmt::format("the backup {}{}{}", target_of(entry), entry.host.empty() ? "" : " of ",
                     entry.host);
}

std::string encode_backup_entries(const BackupEntries& entries) {
  std::string text;
  for (const BackupEntry& entry : entries) text += encode_entry(entry);
  return text;
}

std::optional<BackupEntries> decode_backup_entries(std::string_view text) {
  BackupEntries entries;
  while (!text.empty()) {
    const std::optional<std::string_view> sealed = take_sealed(text);
    if (!sealed || entries.size() == kBackupEntriesMax) return std::nullopt;
    std::optional<BackupEntry> entry = decode_entry(*sealed);
    if (!entry) return std::nullopt;
    entries.push_back(*std::move(entry));
  }
  return entries;
}

bool merge_backup_entry(BackupEntries& entries, const BackupEntry& entry) {
  auto place = std::ranges::find(entries, entry.key, &BackupEntry::key);
  if (place != entries.end()) {
    // Two processes may write the same version. The text then decides, so that all nodes agree.
    const bool is_newer = entry.version != place->version
                              ? entry.version > place->version
                              : encode_entry(entry) > encode_entry(*place);
    if (!is_newer) return false;
  } else if (entries.size() < kBackupEntriesMax) {
    place = entries.emplace(entries.end());
  } else {
    place = std::ranges::find(entries, true, &BackupEntry::is_forgotten);
    if (place == entries.end() || entry.is_forgotten) return false;
  }
  *place = entry;
  return true;
}

Task<Result<std::optional<BackupEntry>>> BackupRegistry::find(std::string key) {
  CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await all());
  const auto found = std::ranges::find(entries, key, &BackupEntry::key);
  co_return found == entries.end() ? std::nullopt : std::optional(*found);
}

Task<Result<void>> BackupRegistry::update(BackupEntry entry) {
  ++entry.version;
  return store(std::move(entry));
}

kj::Own<BackupRegistry> registry_in_store(Seams seams, StoreAddress address) {
  return kj::heap<StoreRegistry>(seams, std::move(address), nullptr);
}

kj::Own<BackupRegistry> registry_in_store(Seams seams, AsyncStore& store) {
  return kj::heap<StoreRegistry>(seams, StoreAddress(), &store);
}

}  // namespace varve
