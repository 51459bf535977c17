// The back end for zk://. An object is a persistent node, so the end of a session loses nothing.
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <fstream>
#include <map>
#include <mutex>

#include "base/result.h"
#include "store/back_end.h"
#include "zookeeper/zookeeper_session.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kNodeBytesMax = kZooKeeperTraits.object_bytes_max;
// The client leaves a silent server after two thirds of this time.
constexpr auto kSessionTime = 4s;

// USER:PASSWORD; empty: none is set.
Result<std::string> read_login() {
  std::string login = environment_or("VARVE_ZK_AUTH");
  std::string source = "VARVE_ZK_AUTH";
  if (login.empty()) {
    const std::string path = environment_or("VARVE_ZK_AUTH_FILE");
    if (path.empty()) return "";
    source = "the file that VARVE_ZK_AUTH_FILE names";
    std::ifstream file(path);
    if (!std::getline(file, login))
      return fail(ErrorCode::kPermission, source + " is empty, or cannot be read");
    if (login.starts_with("\xEF\xBB\xBF")) login.erase(0, 3);
    login.erase(login.find_last_not_of(" \t\r") + 1);
  }
  // Hadoop's files of this kind name the scheme.
  if (login.starts_with("digest:") && std::ranges::count(login, ':') > 1) login.erase(0, 7);
  if (login.find(':') == std::string::npos || login.find('\0') != std::string::npos)
    return fail(ErrorCode::kPermission, source + " does not hold USER:PASSWORD in UTF-8");
  return login;
}

template <typename T>
bool failed_with(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

class ZkStore final : public Store {
 public:
  ZkStore(StoreAddress address, std::string login, std::string certificates)
      : address_(std::move(address)),
        login_(std::move(login)),
        certificates_(std::move(certificates)) {
    for (const std::string& host : address_.hosts)
      servers_ += (servers_.empty() ? "" : ",") + with_default_port(host, 2181);
  }

  StoreTraits traits() const override { return kZooKeeperTraits; }

  Result<void> create(const std::string& name, Bytes bytes) override {
    TRY(in_store(address_, "creating", name, may_write(bytes)));
    return call<void>([&](ZooKeeperSession& session) { return make_node(session, name, bytes); });
  }

  Result<void> overwrite(const std::string& name, Bytes bytes) override {
    TRY(in_store(address_, "writing", name, may_write(bytes)));
    return call<void>([&](ZooKeeperSession& session) {
      Result<void> done = session.set(path_of(name), bytes);
      if (failed_with(done, ErrorCode::kNotFound)) done = make_node(session, name, bytes);
      // Another call has made it meanwhile. That one counts as the later of the two.
      return failed_with(done, ErrorCode::kExists) ? ok() : done;
    });
  }

  Result<StoreBytes> get(const std::string& name, StoreRead read) override {
    return call<StoreBytes>([&](ZooKeeperSession& session) -> Result<StoreBytes> {
      if (read == StoreRead::kFresh) TRY(session.catch_up(address_.path));
      return session.get(path_of(name), kNodeBytesMax);
    });
  }

  Result<std::vector<std::string>> list(const std::string& folder,
                                        const std::string& after) override {
    using Names = std::vector<std::string>;
    return call<Names>([&](ZooKeeperSession& session) -> Result<Names> {
      TRY(session.catch_up(address_.path));
      Result<Names> names = session.children(path_of(folder));
      if (!names) return failed_with(names, ErrorCode::kNotFound) ? Names() : names;
      std::erase_if(*names, [&](const std::string& name) { return name <= after; });
      std::ranges::sort(*names);
      return names;
    });
  }

  Result<void> remove(const std::string& name) override {
    return call<void>([&](ZooKeeperSession& session) {
      const Result<void> done = session.remove(path_of(name));
      return failed_with(done, ErrorCode::kNotFound) ? ok() : done;
    });
  }

  void watch(const std::string& name, const std::function<void()>& wake) override {
    const std::lock_guard lock(mutex_);
    const bool is_new = watches_.insert_or_assign(name, wake).second;
    if (is_new && session_ && session_->connected()) session_->expect(path_of(name));
  }

  void cancel() override {
    const std::lock_guard lock(mutex_);
    cancelled_ = true;
    changed_.notify_all();
  }

  std::uint64_t reconnects() const override { return reconnects_; }

 private:
  std::string path_of(const std::string& name) const { return address_.path + "/" + name; }

  Result<void> may_write(Bytes bytes) const {
    if (login_.empty() && !address_.open) {
      return fail(ErrorCode::kPermission,
                  "without a login everybody could read it; set VARVE_ZK_AUTH or "
                  "VARVE_ZK_AUTH_FILE, or add open=yes to the address");
    }
    if (bytes.size() <= kNodeBytesMax) return ok();
    return fail(ErrorCode::kTooLarge,
                fmt::format("it has {} bytes; a node takes {}", bytes.size(), kNodeBytesMax));
  }

  Result<void> make_node(ZooKeeperSession& session, const std::string& name, Bytes bytes) const {
    const std::string path = path_of(name);
    Result<void> made = session.create(path, bytes);
    if (!failed_with(made, ErrorCode::kNotFound)) return made;
    // In two steps, because only the last node of a path is closed to others.
    TRY(session.make_path(address_.path));
    TRY(session.make_path(path.substr(0, path.rfind('/'))));
    return session.create(path, bytes);
  }

  // Any event ends all watches. So their owners set them again, also after each connect.
  void on_event() {
    std::map<std::string, std::function<void()>> watches;
    {
      const std::lock_guard lock(mutex_);
      if (session_ && !session_->connected()) ++reconnects_;
      watches.swap(watches_);
      changed_.notify_all();
    }
    for (const auto& [name, wake] : watches) wake();
  }

  // Sessions begin and end outside the lock: the one looks up names, the other waits for
  // on_event().
  Result<std::shared_ptr<ZooKeeperSession>> current_session() {
    const std::lock_guard one_at_a_time(opening_);
    {
      const std::lock_guard lock(mutex_);
      if (session_ && !session_->over()) return session_;
    }
    ASSIGN_OR_RETURN(std::shared_ptr<ZooKeeperSession> other,
                     ZooKeeperSession::open(
                         servers_, kSessionTime, login_, [this] { on_event(); }, certificates_));
    const std::lock_guard lock(mutex_);
    ++reconnects_;
    session_.swap(other);
    return session_;
  }

  Result<std::shared_ptr<ZooKeeperSession>> connect() {
    ASSIGN_OR_RETURN(std::shared_ptr<ZooKeeperSession> session, current_session());
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kSessionTime, [&] {
      return cancelled_ || session->connected() || session->over() || session != session_;
    });
    if (session->connected()) return session;
    if (session == session_) session_.reset();  // the next one looks the names up again
    return fail(ErrorCode::kIo, session->over() ? "the session with ZooKeeper has ended"
                                                : "no server of ZooKeeper answers");
  }

  // All requests of `work` use one session, which never sees an older state than it has seen.
  template <typename T, typename Work>
  Result<T> call(const Work& work) {
    const Result<std::shared_ptr<ZooKeeperSession>> session = connect();
    Result<T> result = session ? work(**session) : fail(session.error());
    if (result) return result;
    const Error error = result.error().within(to_string(address_));
    if (error.code() == ErrorCode::kBusy || error.code() == ErrorCode::kClosed)
      return fail(ErrorCode::kIo, error.text());
    if (error.code() != ErrorCode::kPermission) return fail(error);
    return fail(error.code(), error.text() +
                                  "; check the login in VARVE_ZK_AUTH or "
                                  "VARVE_ZK_AUTH_FILE, and the node's ACL");
  }

  const StoreAddress address_;
  const std::string login_;
  const std::string certificates_;
  std::string servers_;

  std::atomic<std::uint64_t> reconnects_{0};
  std::mutex opening_;
  std::mutex mutex_;  // for all below
  std::condition_variable changed_;
  bool cancelled_ = false;
  std::map<std::string, std::function<void()>> watches_;
  std::shared_ptr<ZooKeeperSession> session_;  // last: it calls on_event() until its end
};

Result<std::shared_ptr<Store>> open_zk_store(const StoreAddress& address) {
  ASSIGN_OR_RETURN(std::string login, read_login());
  std::string certificates = address.tls ? environment_or("VARVE_ZK_TLS") : "";
  if (address.tls && !ZooKeeperSession::has_tls())
    return fail(ErrorCode::kInvalidArgument,
                "this machine's libzookeeper_mt was built without TLS");
  if (address.tls && std::ranges::count(certificates, ',') != 3) {
    return fail(ErrorCode::kInvalidArgument,
                "for TLS set VARVE_ZK_TLS to AUTHORITIES,CERTIFICATE,KEY,PASSWORD");
  }
  return std::make_shared<ZkStore>(address, std::move(login), std::move(certificates));
}

}  // namespace

const BackEndOpener varve_store_opener = open_zk_store;

}  // namespace varve
