#include "store/zk/zookeeper_session.h"

#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <future>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

// Null where ZooKeeper's client was built without TLS, as Debian's is.
extern "C" [[gnu::weak]] zhandle_t* zookeeper_init_ssl(const char*, const char*, watcher_fn, int,
                                                       const clientid_t*, void*, int);

namespace varve {
namespace {

constexpr int kPathBytesMax = 1024;
// Not each version of the C client has names for these.
constexpr int kLoginRequired = -124;
constexpr int kQuotaExceeded = -125;
constexpr int kThrottled = -127;

const char* chars_of(Bytes data) {
  return data.empty() ? "" : reinterpret_cast<const char*>(data.data());
}

Error error_of(int code, const std::string& doing) {
  if (code == kQuotaExceeded)
    return Error(ErrorCode::kNoSpace, "ZooKeeper: " + doing + ": the quota is used up");
  if (code == kLoginRequired)
    return Error(ErrorCode::kExpired,
                 "ZooKeeper: " + doing +
                     ": the server demands a login (its enforce.auth.schemes or "
                     "sessionRequireClientSASLAuth). For a digest login set VARVE_ZK_AUTH or "
                     "VARVE_ZK_AUTH_FILE, or ZooKeeperOptions::digest of an elector. Only the jar "
                     "for YARN has SASL, such as Kerberos");
  if (code == kThrottled)
    return Error(ErrorCode::kIo,
                 "ZooKeeper: " + doing + ": the server is overloaded, and has dropped the request");
  ErrorCode known = ErrorCode::kIo;
  if (code == ZCONNECTIONLOSS || code == ZOPERATIONTIMEOUT || code == ZSESSIONMOVED)
    known = ErrorCode::kBusy;
  else if (code == ZSESSIONEXPIRED || code == ZINVALIDSTATE || code == ZCLOSING)
    known = ErrorCode::kClosed;
  else if (code == ZNONODE)
    known = ErrorCode::kNotFound;
  else if (code == ZNODEEXISTS)
    known = ErrorCode::kExists;
  else if (code == ZNOAUTH)
    known = ErrorCode::kPermission;
  else if (code == ZAUTHFAILED)
    known = ErrorCode::kExpired;
  return Error(known, "ZooKeeper: " + doing + ": " + zerror(code));
}

Result<void> result_of(int code, const std::string& doing) {
  if (code == ZOK) return {};
  return fail(error_of(code, doing));
}

}  // namespace

Result<std::unique_ptr<ZooKeeperSession>> ZooKeeperSession::open(const std::string& servers,
                                                                 std::chrono::milliseconds session,
                                                                 const std::string& digest,
                                                                 std::function<void()> changed,
                                                                 const std::string& certificates) {
  std::unique_ptr<ZooKeeperSession> opened(
      new ZooKeeperSession(std::move(changed), !digest.empty()));
  const log_callback_fn drop = [](const char*) {};  // it would write to the program's stderr
  const auto time = static_cast<int>(session.count());
  opened->handle_ =
      certificates.empty()
          ? zookeeper_init2(servers.c_str(), on_event, time, nullptr, opened.get(), 0, drop)
          : zookeeper_init_ssl(servers.c_str(), certificates.c_str(), on_event, time, nullptr,
                               opened.get(), 0);
  if (opened->handle_ == nullptr)
    return fail(ErrorCode::kIo,
                "ZooKeeper: opening a session with " + servers + ": " + std::strerror(errno));
  if (!certificates.empty()) zoo_set_log_callback(opened->handle_, drop);
  // Else the client looks the names up before each poll, and does no I/O when that fails.
  zoo_set_servers_resolution_delay(opened->handle_, -1);
  if (!digest.empty()) {
    const int code = zoo_add_auth(opened->handle_, "digest", digest.data(),
                                  static_cast<int>(digest.size()), nullptr, nullptr);
    if (code != ZOK) return fail(error_of(code, "naming the user"));
  }
  return opened;
}

bool ZooKeeperSession::has_tls() {
  return zookeeper_init_ssl != nullptr;
}

ZooKeeperSession::~ZooKeeperSession() {
  if (handle_ != nullptr) zookeeper_close(handle_);
}

void ZooKeeperSession::on_event(_zhandle*, int type, int state, const char*, void* session) {
  auto& self = *static_cast<ZooKeeperSession*>(session);
  if (type == ZOO_SESSION_EVENT &&
      (state == ZOO_EXPIRED_SESSION_STATE || state == ZOO_AUTH_FAILED_STATE))
    self.over_ = true;
  if (type == ZOO_SESSION_EVENT && state != ZOO_CONNECTED_STATE) self.has_broken_ = true;
  self.changed_();
}

bool ZooKeeperSession::connected() const {
  return zoo_state(handle_) == ZOO_CONNECTED_STATE;
}

Result<void> ZooKeeperSession::make_path(const std::string& path) {
  // Other programs may put their nodes beside the last one.
  std::array<ACL, 2> rights{ACL{ZOO_PERM_READ | ZOO_PERM_CREATE, ZOO_ANYONE_ID_UNSAFE},
                            ACL{ZOO_PERM_ALL, ZOO_AUTH_IDS}};
  const ACL_vector shared{static_cast<int>(rights.size()), rights.data()};
  for (std::size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string part = path.substr(0, end);
    const bool is_last = end == std::string::npos;
    // A create is refused for want of rights also when the node is there.
    int code = zoo_exists(handle_, part.c_str(), 0, nullptr);
    if (code == ZNONODE) {
      const ACL_vector* const secure = is_last ? &ZOO_CREATOR_ALL_ACL : &shared;
      code = zoo_create(handle_, part.c_str(), nullptr, -1,
                        secured_ ? secure : &ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT, nullptr, 0);
    } else if (code == ZNOAUTH) {
      code = ZOK;  // it is there, and may not be read
    }
    if (code != ZOK && code != ZNODEEXISTS) return fail(error_of(code, "creating " + part));
    if (is_last) return {};
  }
}

Result<bool> ZooKeeperSession::is_open_to_all(const std::string& path) {
  ACL_vector rights{};
  Stat ignored{};
  const int code = zoo_get_acl(handle_, path.c_str(), &rights, &ignored);
  if (code != ZOK) return fail(error_of(code, "reading the permissions of " + path));
  const bool is_open = std::ranges::any_of(
      std::span(rights.data, static_cast<std::size_t>(rights.count)), [](const ACL& one) {
        return std::string_view(one.id.scheme) == "world" && (one.perms & ZOO_PERM_CREATE) != 0;
      });
  deallocate_ACL_vector(&rights);
  return is_open;
}

Result<std::string> ZooKeeperSession::create_numbered(const std::string& prefix) {
  std::array<char, kPathBytesMax> created{};
  const int code = zoo_create(handle_, prefix.c_str(), nullptr, -1,
                              secured_ ? &ZOO_CREATOR_ALL_ACL : &ZOO_OPEN_ACL_UNSAFE,
                              ZOO_EPHEMERAL_SEQUENTIAL, created.data(), created.size());
  if (code != ZOK) return fail(error_of(code, "creating " + prefix));
  const std::string path = created.data();
  return path.substr(path.rfind('/') + 1);
}

Result<std::vector<std::string>> ZooKeeperSession::children(const std::string& path) {
  String_vector names{};
  const int code = zoo_get_children(handle_, path.c_str(), 0, &names);
  if (code != ZOK) return fail(error_of(code, "listing " + path));
  std::vector<std::string> children(names.data, names.data + names.count);
  deallocate_String_vector(&names);
  return children;
}

Result<bool> ZooKeeperSession::watch(const std::string& path) {
  const int code = zoo_wexists(handle_, path.c_str(), on_event, this, nullptr);
  if (code == ZOK || code == ZNONODE) return code == ZOK;
  return fail(error_of(code, "watching " + path));
}

Result<void> ZooKeeperSession::remove(const std::string& path) {
  return result_of(zoo_delete(handle_, path.c_str(), -1), "removing " + path);
}

Result<void> ZooKeeperSession::create(const std::string& path, Bytes data) {
  return result_of(zoo_create(handle_, path.c_str(), chars_of(data), static_cast<int>(data.size()),
                              secured_ ? &ZOO_CREATOR_ALL_ACL : &ZOO_OPEN_ACL_UNSAFE,
                              ZOO_PERSISTENT, nullptr, 0),
                   "creating " + path);
}

Result<void> ZooKeeperSession::set(const std::string& path, Bytes data) {
  return result_of(
      zoo_set(handle_, path.c_str(), chars_of(data), static_cast<int>(data.size()), -1),
      "writing " + path);
}

Result<std::vector<std::byte>> ZooKeeperSession::get(const std::string& path,
                                                     std::size_t bytes_max) {
  const auto buffer = std::make_unique_for_overwrite<std::byte[]>(bytes_max);
  int size = static_cast<int>(bytes_max);
  Stat node{};
  const int code =
      zoo_get(handle_, path.c_str(), 0, reinterpret_cast<char*>(buffer.get()), &size, &node);
  if (code != ZOK) return fail(error_of(code, "reading " + path));
  size = std::max(size, 0);  // -1: the node has no data
  if (node.dataLength > size)
    return fail(ErrorCode::kDamaged, "ZooKeeper: " + path + " is larger than any node of Varve");
  return std::vector<std::byte>(buffer.get(), buffer.get() + size);
}

// A multi needs a majority. A sync does not: a leader that has lost its majority still answers it.
// zoo_multi() ends the process when the server refuses the whole request.
int ZooKeeperSession::start_check(const std::string& path, std::function<void(int)> done) {
  struct Pending {
    zoo_op_result_t result;
    std::function<void(int)> done;
  };
  zoo_op_t check{};
  zoo_check_op_init(&check, path.c_str(), -1);
  const void_completion_t tell = [](int code, const void* given) {
    const std::unique_ptr<const Pending> own(static_cast<const Pending*>(given));
    own->done(code);
  };
  auto pending = std::make_unique<Pending>(Pending{{}, std::move(done)});
  const int code = zoo_amulti(handle_, 1, &check, &pending->result, tell, pending.get());
  if (code == ZOK) std::ignore = pending.release();  // `tell` owns it
  return code;
}

bool ZooKeeperSession::probe(const std::string& path, std::function<void(bool)> done) {
  return ZOK == start_check(path, [done = std::move(done)](int code) {
           done(code == ZOK || code == ZNONODE || code == ZNOAUTH);
         });
}

Result<void> ZooKeeperSession::catch_up(const std::string& path) {
  const auto answer = std::make_shared<std::promise<int>>();  // this call may return before `done`
  std::future<int> answered = answer->get_future();
  int code = start_check(path, [answer](int given) { answer->set_value(given); });
  if (code == ZOK) code = answered.get();
  if (code == ZNONODE && path != "/") return catch_up("/");
  return result_of(code, "checking " + path);
}

void ZooKeeperSession::expect(const std::string& path) {
  const stat_completion_t answered = [](int code, const Stat*, const void* session) {
    if (code != ZNONODE) static_cast<const ZooKeeperSession*>(session)->changed_();
  };
  zoo_awexists(handle_, path.c_str(), on_event, this, answered, this);
}

}  // namespace varve
