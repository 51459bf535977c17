#include "hadoop/native/java_store.h"

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "hadoop/native/java_parts.h"
#include "store/back_end.h"

namespace varve::hadoop {
namespace {

// As in StoreService.java.
enum class StoreCall : std::uint8_t {
  kCreate,
  kOverwrite,
  kGet,
  kList,
  kRemove,
  kWatch,
  kReroute,
  kStallRisks
};

ErrorCode store_error_named(std::string_view name) {
  using enum ErrorCode;
  for (const ErrorCode code : {kNotFound, kExists, kPermission, kNoSpace, kInvalidArgument})
    if (name == to_string(code)) return code;
  return kIo;
}

class JavaStore final : public Store {
 public:
  JavaStore(std::shared_ptr<StoreLine> line, StoreAddress address)
      : line_(std::move(line)), address_(std::move(address)) {}

  StoreTraits traits() const override {
    StoreTraits traits = is_zookeeper() ? kZooKeeperTraits : kHdfsTraits;
    if (!line_->can_tell()) traits.watched_poll_interval = {};  // it sets no watch
    return traits;
  }

  Result<void> create(const std::string& name, Bytes bytes) override {
    TRY(call("creating", StoreCall::kCreate, name, as_text(bytes)));
    return ok();
  }
  Result<void> overwrite(const std::string& name, Bytes bytes) override {
    TRY(call("writing", StoreCall::kOverwrite, name, as_text(bytes)));
    return ok();
  }
  Result<StoreBytes> get(const std::string& name, StoreRead read) override {
    ASSIGN_OR_RETURN(const std::string found, call("reading", StoreCall::kGet, name, "", read));
    const Bytes bytes = as_bytes(found);
    return StoreBytes(bytes.begin(), bytes.end());
  }
  Result<std::vector<std::string>> list(const std::string& folder,
                                        const std::string& after) override {
    ASSIGN_OR_RETURN(const std::string found, call("listing", StoreCall::kList, folder, after));
    return FieldReader(found).texts();
  }
  Result<void> remove(const std::string& name) override {
    TRY(call("removing", StoreCall::kRemove, name, ""));
    return ok();
  }

  void watch(const std::string& name, const std::function<void()>& wake) override {
    if (!is_zookeeper() || !watches_->set(name, wake)) return;
    line_->tell(request(StoreCall::kWatch, name, "", StoreRead::kAny),
                [watches = watches_, name] { watches->fire(name); });
  }
  void cancel() override { cancelled_.request_stop(); }
  // Each answer brings the number. So a commit's own answer tells of a break before it (S23).
  std::uint64_t reconnects() const override { return reconnects_; }
  void reroute() override {
    line_->tell(request(StoreCall::kReroute, "", "", StoreRead::kAny), [] {});
  }
  std::vector<std::string> problems() const override {
    const std::lock_guard lock(mutex_);
    return problems_;
  }
  Result<std::vector<std::string>> stall_risks() override {
    ASSIGN_OR_RETURN(const std::string found,
                     call("examining", StoreCall::kStallRisks, "the servers", ""));
    return FieldReader(found).texts();
  }

 private:
  class Watches {
   public:
    // False: Java watches that name already.
    bool set(const std::string& name, const std::function<void()>& wake) {
      const std::lock_guard lock(mutex_);
      return wakes_.insert_or_assign(name, wake).second;
    }
    void fire(const std::string& name) {
      std::unique_lock lock(mutex_);
      const auto watch = wakes_.extract(name);
      lock.unlock();
      if (watch) watch.mapped()();
    }

   private:
    std::mutex mutex_;
    std::map<std::string, std::function<void()>> wakes_;
  };

  bool is_zookeeper() const { return address_.scheme == "zk"; }

  std::string request(StoreCall kind, const std::string& name, std::string_view bytes,
                      StoreRead read) const {
    FieldWriter out;
    out.number(kind).bytes(address_.scheme).number(address_.hosts.size());
    for (const std::string& host : address_.hosts) out.bytes(host);
    out.bytes(address_.path).number(address_.open);
    return out.bytes(name).bytes(bytes).number(read).take();
  }

  Result<std::string> call(const char* doing, StoreCall kind, const std::string& name,
                           std::string_view bytes, StoreRead read = StoreRead::kAny) {
    return in_store(address_, doing, name, answer_to(request(kind, name, bytes, read)));
  }

  Result<std::string> answer_to(std::string request) {
    // HDFS waits more than a minute for each silent DataNode.
    const std::chrono::seconds limit(is_zookeeper() ? 10 : 600);
    ASSIGN_OR_RETURN(const std::string answer,
                     line_->ask(std::move(request), limit, cancelled_.get_token()));
    FieldReader in(answer);
    const std::string_view code = in.bytes();
    std::string result(in.bytes());
    std::vector<std::string> problems = in.texts();
    const std::uint64_t breaks = in.number();
    if (!in.is_complete()) return fail(ErrorCode::kIo, "the answer of Java is truncated");
    // Answers may overtake each other.
    std::uint64_t known = reconnects_;
    while (known < breaks && !reconnects_.compare_exchange_weak(known, breaks)) continue;
    if (!code.empty()) return fail(store_error_named(code), std::move(result));
    const std::lock_guard lock(mutex_);
    problems_ = std::move(problems);
    return result;
  }

  const std::shared_ptr<StoreLine> line_;
  const StoreAddress address_;
  const std::shared_ptr<Watches> watches_ = std::make_shared<Watches>();
  std::stop_source cancelled_;
  std::atomic<std::uint64_t> reconnects_{0};
  mutable std::mutex mutex_;
  std::vector<std::string> problems_;  // under mutex_; as of the last success
};

}  // namespace

Result<std::shared_ptr<Store>> open_java_store(std::shared_ptr<StoreLine> line,
                                               const StoreAddress& address) {
  const auto refuse = [&](const char* why) {
    return fail(ErrorCode::kInvalidArgument, to_string(address) + ": " + why);
  };
  if (address.scheme != "zk" && address.scheme != "hdfs")
    return refuse("the jar has clients only for zk:// and hdfs://");
  if (address.scheme == "zk" && address.tls)
    return refuse("leave out tls=yes; in the jar Hadoop's own keys turn TLS on");
  return std::make_shared<JavaStore>(std::move(line), address);
}

}  // namespace varve::hadoop
