// The back end for hdfs://, through WebHDFS.
//
// A new file has its name before its content. So an object is written as a draft in tmp/, and then
// renamed. A NameNode shows a rename before its edit log has it, and answers reads when another one
// has taken over. So a read that must be durable or fresh first writes to that log, by SETTIMES.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "store/http/hdfs_layout.h"
#include "store/http/name_node_client.h"

namespace varve {
namespace {

// Calls that write the same bytes under the same name at the same time: a slow call, and those that
// Varve makes beside it. One of them can wait for another, and take its outcome.
//
// Threads: any.
class TwinWrites {
 public:
  enum class Stage : std::uint8_t { kUploading, kRenaming, kDecided };
  using Twins = std::shared_ptr<Stage>;

  // Joins only calls that have not begun to rename. So their effect comes after this call's start.
  Twins join(const std::string& object);
  void advance(const Twins& twins, Stage stage);
  // Returns when one of them has an outcome, or after `patience`, or at cancel().
  Stage await(const Twins& twins, std::chrono::seconds patience);
  void cancel();

 private:
  std::mutex mutex_;  // for all below, and for each Stage
  std::condition_variable changed_;
  std::map<std::string, std::weak_ptr<Stage>> under_way_;
  bool cancelled_ = false;
};

TwinWrites::Twins TwinWrites::join(const std::string& object) {
  const std::lock_guard lock(mutex_);
  std::erase_if(under_way_, [](const auto& entry) { return entry.second.expired(); });
  Twins twins = under_way_[object].lock();
  if (twins == nullptr || *twins != Stage::kUploading)
    under_way_[object] = twins = std::make_shared<Stage>(Stage::kUploading);
  return twins;
}

void TwinWrites::advance(const Twins& twins, Stage stage) {
  const std::lock_guard lock(mutex_);
  *twins = std::max(*twins, stage);
  changed_.notify_all();
}

TwinWrites::Stage TwinWrites::await(const Twins& twins, std::chrono::seconds patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, patience, [&] { return cancelled_ || *twins == Stage::kDecided; });
  return *twins;
}

void TwinWrites::cancel() {
  const std::lock_guard lock(mutex_);
  cancelled_ = true;
  changed_.notify_all();
}

// The writer of an older draft is taken for dead. If it lives, its call ends with kIo.
constexpr std::chrono::seconds kDraftAgeMax = std::chrono::minutes(15);
constexpr std::chrono::seconds kTwinTimeout{3};
constexpr std::string_view kAddressHint =
    "; name the NameNode's HTTP port, with tls=yes for HTTPS, or set HADOOP_CONF_DIR";

class HdfsStore final : public Store {
 public:
  using Names = std::vector<std::string>;

  HdfsStore(StoreAddress address, const std::vector<NameNodeAddress>& nodes,
            AbandonedCheck is_abandoned)
      : address_(std::move(address)), http_("", ask_name_service, is_abandoned) {
    for (const NameNodeAddress& node : nodes) {
      nodes_.push_back(std::make_unique<NameNodeClient>(http_, node, address_.open));
      if (!node.warning.empty())
        conf_warning_ = "Varve may miss a NameNode, because it skips " + node.warning;
    }
  }

  StoreTraits traits() const override { return kHdfsTraits; }

  Result<void> create(const std::string& name, Bytes bytes) override {
    return call<void>("creating", name,
                      [&](NameNodeClient& node) { return put(node, name, bytes, "NONE"); });
  }
  Result<void> overwrite(const std::string& name, Bytes bytes) override {
    return call<void>("writing", name,
                      [&](NameNodeClient& node) { return put(node, name, bytes, "OVERWRITE"); });
  }
  Result<StoreBytes> get(const std::string& name, StoreRead read) override {
    return call<StoreBytes>("reading", name,
                            [&](NameNodeClient& node) { return fetch(node, path_of(name), read); });
  }
  Result<Names> list(const std::string& folder, const std::string& after) override {
    return call<Names>("listing", folder, [&](NameNodeClient& node) {
      HdfsResult<Names> names =
          prove_active(node).and_then([&] { return list_pages(node, folder, after); });
      return has_code(names, ErrorCode::kNotFound) ? Names() : names;
    });
  }
  Result<void> remove(const std::string& name) override {
    return call<void>("removing", name, [&](NameNodeClient& node) { return erase(node, name); });
  }
  void cancel() override {
    http_.cancel();
    twin_writes_.cancel();
  }
  // Connections to DataNodes come and go, so only a NameNode that fails counts.
  std::uint64_t reconnects() const override { return reconnects_; }
  void reroute() override {
    http_.reroute();
    for (const std::unique_ptr<NameNodeClient>& node : nodes_) node->reroute();
  }
  Result<Names> stall_risks() override {
    ASSIGN_OR_RETURN(Names risks, call<Names>("asking for", "the DataNodes", find_stall_risks));
    if (nodes_.size() == 1)
      risks.emplace_back(
          "the address names one NameNode, and commits stop while that is unreachable; name an "
          "active one and a standby");
    if (!conf_warning_.empty()) risks.push_back(conf_warning_);
    return risks;
  }

 private:
  using Cause = HdfsError::Cause;
  using Stage = TwinWrites::Stage;
  using Steady = std::chrono::steady_clock;

  std::string path_of(const std::string& name) const { return address_.path + "/" + name; }

  // --- The choice of a NameNode ---

  std::vector<std::size_t> order_of_asking() const {
    std::vector<std::size_t> order;
    std::vector<std::size_t> silent;
    const std::size_t first = active_;
    for (std::size_t step = 0; step < nodes_.size(); ++step) {
      const std::size_t number = (first + step) % nodes_.size();
      (nodes_[number]->is_silent() ? silent : order).push_back(number);
    }
    order.insert(order.end(), silent.begin(), silent.end());
    return order;
  }

  // A call that waits for a silent NameNode would not notice that another one has taken over.
  HdfsResult<void> reach(NameNodeClient& node) const {
    return nodes_.size() == 1 ? HdfsResult<void>() : node.check_silence();
  }

  // All requests of `work` go to one NameNode. The next one is asked only if `work` had no effect.
  template <typename T, typename Work>
  Result<T> call(const char* doing, const std::string& name, const Work& work) {
    std::string reasons;
    std::size_t untrusted = 0;
    for (std::size_t number : order_of_asking()) {
      NameNodeClient& node = *nodes_[number];
      HdfsResult<T> result = reach(node).and_then([&] { return work(node); });
      const bool is_untrusted = has_cause(result, Cause::kUntrusted);
      const bool passed_over = has_code(result, ErrorCode::kBusy) || is_untrusted;
      const bool failed = has_code(result, ErrorCode::kIo) || has_code(result, ErrorCode::kExpired);
      if ((!passed_over && !failed) || has_cause(result, Cause::kDataNode) ||
          has_cause(result, Cause::kSafeMode)) {
        if (active_.exchange(number) != number) ++reconnects_;
        has_answered_ = true;
        const auto plain = [](HdfsError&& why) { return std::move(why.error); };
        return in_store<T>(address_, doing, name, std::move(result).transform_error(plain));
      }
      // A late failure of a NameNode that was left changes nothing.
      if (active_.compare_exchange_strong(number, (number + 1) % nodes_.size())) ++reconnects_;
      untrusted += is_untrusted ? 1 : 0;
      reasons += (reasons.empty() ? "" : "; ") + result.error().error.text();
      if (!passed_over) break;
    }
    if (untrusted == nodes_.size())
      return in_store<T>(address_, doing, name, fail(ErrorCode::kPermission, reasons));
    if (!has_answered_) reasons += kAddressHint;
    if (!has_answered_ && !conf_warning_.empty()) reasons += "; " + conf_warning_;
    return in_store<T>(address_, doing, name, fail(ErrorCode::kIo, reasons));
  }

  // --- Reading ---

  static HdfsResult<void> set_time(NameNodeClient& node, const std::string& path) {
    const std::string now_ms = std::to_string(std::time(nullptr) * 1000);
    TRY_HDFS(node.ask("PUT", path, {{"op", "SETTIMES"}, {"modificationtime", now_ms}}));
    return {};
  }

  static HdfsResult<void> look_at(NameNodeClient& node, const std::string& path) {
    TRY_HDFS(node.ask("GET", path, {{"op", "GETFILESTATUS"}}));
    return {};
  }

  // In safe mode a NameNode does not write to its edit log, and so would not notice a successor.
  HdfsResult<void> prove_others_standby(const NameNodeClient& node) {
    for (const std::unique_ptr<NameNodeClient>& other : nodes_) {
      if (other.get() == &node) continue;
      const HdfsResult<void> seen = reach(*other).and_then([&] { return look_at(*other, "/"); });
      if (has_code(seen, ErrorCode::kBusy) && has_cause(seen, Cause::kNameNode)) continue;
      return fail(ErrorCode::kBusy, "the NameNode is in safe mode, and another one may be active");
    }
    return {};
  }

  HdfsResult<void> prove_active(NameNodeClient& node) {
    const bool had_root = has_root_;
    HdfsResult<void> proved = set_time(node, address_.path);
    if (has_cause(proved, Cause::kSafeMode))
      proved = prove_others_standby(node).and_then([&] { return look_at(node, address_.path); });
    if (proved) has_root_ = true;
    if (had_root && has_code(proved, ErrorCode::kNotFound))
      return fail(ErrorCode::kIo, "the directory was removed, or this NameNode is out of date");
    return proved;
  }

  HdfsResult<StoreBytes> fetch(NameNodeClient& node, const std::string& path, StoreRead read) {
    if (read == StoreRead::kFresh) TRY_HDFS(prove_active(node));
    HdfsResult<void> synced = read == StoreRead::kAny ? HdfsResult<void>() : set_time(node, path);
    // A NameNode syncs its edit log when it enters safe mode.
    const bool in_safe_mode = has_cause(synced, Cause::kSafeMode);
    if (!in_safe_mode) TRY_HDFS(synced);
    HdfsResult<HttpAnswer> answer = node.download(path);
    // The DataNode may have asked another NameNode.
    if (read == StoreRead::kFresh && has_code(answer, ErrorCode::kNotFound) &&
        (!in_safe_mode || has_cause(answer, Cause::kDataNode)))
      return fail(ErrorCode::kIo, "the file went away while it was read");
    TRY_HDFS(answer);
    if (in_safe_mode) synced = set_time(node, path);  // it may have left safe mode before the read
    if (!has_cause(synced, Cause::kSafeMode)) TRY_HDFS(synced);
    return std::move(answer->body);
  }

  HdfsResult<Names> list_pages(NameNodeClient& node, const std::string& folder,
                               std::string after) const {
    const Error broken(ErrorCode::kIo, "the answer is not a whole listing of WebHDFS");
    Names names;
    while (true) {
      HttpFields query = {{"op", "LISTSTATUS_BATCH"}};
      if (!after.empty()) query["startAfter"] = after;
      const HdfsResult<HttpAnswer> answer = node.ask("GET", path_of(folder), query);
      TRY_HDFS(answer);
      const HdfsJson page = parse_answer(answer->body);
      const HdfsJson& files =
          member_at(page, "/DirectoryListing/partialListing/FileStatuses/FileStatus");
      if (!files.is_array()) return fail(broken);
      for (const HdfsJson& file : files) {
        names.push_back(text_at(file, "/pathSuffix"));
        if (names.back() <= after) return fail(broken);
        after = names.back();
      }
      if (member_at(page, "/DirectoryListing/remainingEntries") == 0) return names;
      if (files.empty()) return fail(broken);
    }
  }

  // --- Writing ---

  HdfsResult<void> erase(NameNodeClient& node, const std::string& name) const {
    TRY_HDFS(node.ask("DELETE", path_of(name), {{"op", "DELETE"}}));
    return {};
  }

  // A directory that HDFS makes by itself is open to all.
  HdfsResult<void> make_directory(NameNodeClient& node, const std::string& path) {
    std::unique_lock lock(mutex_);
    if (made_.contains(path)) return {};
    lock.unlock();
    const HdfsResult<HttpAnswer> made =
        node.ask("PUT", path, {{"op", "MKDIRS"}, {"permission", "700"}});
    if (has_code(made, ErrorCode::kExists))
      return fail(ErrorCode::kInvalidArgument, path + " is a file");
    TRY_HDFS(made);
    has_root_ = true;
    lock.lock();
    made_.insert(path);
    return {};
  }

  HdfsResult<void> remove_old_drafts(NameNodeClient& node) {
    const Steady::time_point now = Steady::now();
    if (now < next_sweep_.load()) return {};
    next_sweep_ = now + kDraftAgeMax;
    const HdfsResult<Names> drafts = list_pages(node, "tmp", "");
    TRY_HDFS(drafts);
    const std::string oldest = draft_prefix(std::time(nullptr) - kDraftAgeMax.count());
    for (const std::string& draft : *drafts)
      if (draft.starts_with("draft-") && draft < oldest) TRY_HDFS(erase(node, "tmp/" + draft));
    return {};
  }

  static std::string draft_prefix(std::time_t made) { return fmt::format("draft-{:012}-", made); }
  static std::string new_draft() {
    return "tmp/" + draft_prefix(std::time(nullptr)) + random_object_name();
  }

  // A replica gives up on a heartbeat after an election timeout, and sends the next one. These
  // would pile up in the DataNodes, and leave no thread for a commit.
  static bool follows_a_stalled_overwrite(NameNodeClient& node, const std::string& path) {
    const std::optional<DataNodes::Upload> last = node.accepted_upload(path + " OVERWRITE ");
    return last && last->is_slow && is_held_up_like_any(node, *last);
  }

  // Each upload that waits blocks a thread of a healthy DataNode. So a call does not upload while
  // its twin waits for a silent DataNode that each upload needs. It does not fail either while its
  // twin goes on, because Varve would begin anew.
  // False: a twin has written the object, or has found its name taken.
  HdfsResult<bool> write_draft(NameNodeClient& node, std::string& draft, Bytes bytes,
                               const std::string& path, const std::string& object,
                               const TwinWrites::Twins& twins) {
    std::optional<HdfsError> failure;
    for (int tries = 0;;) {
      const std::optional<DataNodes::Upload> twin = node.accepted_upload(object);
      const bool waits = twin && (failure || !twin->is_slow || is_held_up_like_any(node, *twin));
      Stage stage = twin_writes_.await(twins, waits ? kTwinTimeout : std::chrono::seconds(0));
      if (stage == Stage::kRenaming) stage = twin_writes_.await(twins, kTwinTimeout);
      if (stage == Stage::kDecided) return false;
      if (waits && http_.is_abandoned())
        return fail(Cause::kDataNode, ErrorCode::kIo, "nobody waits for this write any more");
      if (waits) continue;
      if (failure) return std::unexpected(*failure);
      if (follows_a_stalled_overwrite(node, path)) {
        twin_writes_.await(twins, std::chrono::seconds(1));  // the caller tries again at once
        return fail(Cause::kDataNode, ErrorCode::kIo, "its last write waits for a silent DataNode");
      }
      // The races of a probe would take all threads of the DataNodes for many minutes.
      std::unique_lock probing(probing_, std::defer_lock);
      if (object.starts_with(path_of("probe/")) && !probing.try_lock() &&
          node.has_stalled_uploads())
        return fail(Cause::kDataNode, ErrorCode::kIo, "writes stall now, so probes take turns");
      // Without sync_block a DataNode does not sync the file.
      const HdfsResult<HttpAnswer> written =
          node.upload(path_of(draft), {{"createflag", "create,sync_block"}, {"permission", "600"}},
                      bytes, object, tries++);
      if (written) return true;
      if (has_cause(written, Cause::kLeft)) {
        draft = new_draft();  // the request that was left may still make its file
        continue;
      }
      if (has_code(written, ErrorCode::kExists))
        return fail(Cause::kDataNode, ErrorCode::kIo, "the request for a draft arrived twice");
      if (!has_code(written, ErrorCode::kIo)) TRY_HDFS(written);
      failure = written.error();
    }
  }

  HdfsResult<void> write_and_rename(NameNodeClient& node, std::string& draft,
                                    const std::string& path, Bytes bytes,
                                    std::string_view rename_option) {
    TRY_HDFS(remove_old_drafts(node));
    const std::string object =
        fmt::format("{} {} {}", path, rename_option, to_hex(digest_of(bytes)));
    const TwinWrites::Twins twins = twin_writes_.join(object);
    const HdfsResult<bool> has_draft = write_draft(node, draft, bytes, path, object, twins);
    TRY_HDFS(has_draft);
    if (!*has_draft && rename_option == "OVERWRITE") return {};
    if (!*has_draft) return fail(ErrorCode::kExists, "the file exists");
    twin_writes_.advance(twins, Stage::kRenaming);
    HdfsResult<void> renamed = rename(node, draft, path, std::string(rename_option));
    if (renamed || (has_code(renamed, ErrorCode::kExists) && rename_option != "OVERWRITE"))
      twin_writes_.advance(twins, Stage::kDecided);
    return renamed;
  }

  HdfsResult<void> rename(NameNodeClient& node, const std::string& draft, const std::string& path,
                          const std::string& rename_option) const {
    const HdfsResult<HttpAnswer> renamed =
        node.ask("PUT", path_of(draft),
                 {{"op", "RENAME"}, {"destination", path}, {"renameoptions", rename_option}});
    TRY_HDFS(renamed);
    // A server that ignores the option answers {"boolean":false} to each failure.
    if (renamed->body.empty()) return {};
    return fail(ErrorCode::kInvalidArgument, "the server ignores renameoptions; name a NameNode");
  }

  HdfsResult<void> put(NameNodeClient& node, const std::string& name, Bytes bytes,
                       const char* rename_option) {
    const std::string path = path_of(name);
    for (const std::string& directory :
         {address_.path, path_of("tmp"), path.substr(0, path.rfind('/'))})
      TRY_HDFS(make_directory(node, directory));
    std::string draft = new_draft();
    HdfsResult<void> done = write_and_rename(node, draft, path, bytes, rename_option);
    if (done || has_code(done, ErrorCode::kIo) || has_code(done, ErrorCode::kBusy)) return done;
    // A draft that stays here goes with remove_old_drafts().
    [[maybe_unused]] const HdfsResult<void> erased = erase(node, draft);
    if (!has_code(done, ErrorCode::kNotFound)) return done;
    const std::lock_guard lock(mutex_);
    made_.clear();
    return fail(ErrorCode::kIo, "the draft or a directory went away");
  }

  const StoreAddress address_;
  std::string conf_warning_;
  CurlClient http_;
  TwinWrites twin_writes_;
  std::vector<std::unique_ptr<NameNodeClient>> nodes_;
  std::atomic<std::size_t> active_{0};  // the NameNode to ask first
  std::atomic<std::uint64_t> reconnects_{0};
  std::atomic<bool> has_answered_{false};
  std::atomic<bool> has_root_{false};  // the journal's directory was seen
  std::atomic<Steady::time_point> next_sweep_{Steady::time_point::min()};
  std::mutex probing_;
  std::mutex mutex_;
  std::set<std::string> made_;  // under mutex_; directories
};

}  // namespace

Result<std::shared_ptr<Store>> open_hdfs_store(const StoreAddress& address,
                                               AbandonedCheck is_abandoned) {
  ASSIGN_OR_RETURN(const std::vector<NameNodeAddress> nodes, find_name_nodes(address));
  for (const NameNodeAddress& node : nodes) {
    if (!node.tls && !address.open && !is_loopback_url("http://" + node.web))
      return fail(
          ErrorCode::kInvalidArgument,
          "over http:// others can read the objects; add tls=yes or open=yes to the address");
  }
  return std::make_shared<HdfsStore>(address, nodes, is_abandoned);
}

}  // namespace varve
