// The back end for zk://. An object is a persistent node, so the end of a session loses nothing.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "base/text_parts.h"
#include "base/whole_file.h"
#include "store/back_end.h"
#include "store/zk/zk_sessions.h"
#include "store/zk/zookeeper_names.h"
#include "varve/error.h"

namespace varve {
namespace {

// The login for ZooKeeper, from VARVE_ZK_AUTH or from the file that VARVE_ZK_AUTH_FILE names.

struct ZkLogin {
  std::string digest;   // USER:PASSWORD; empty: none is set
  std::string problem;  // empty: none
  std::string advice;   // for an error that says that the login lacks a right
};

constexpr std::size_t kZkLoginFileBytesMax = std::size_t{64} << 10;
constexpr std::string_view kZkLoginFile = "the file that VARVE_ZK_AUTH_FILE names";

Result<std::string> checked_digest(std::string login, std::string_view source) {
  // Hadoop's files of this kind name the scheme.
  if (login.starts_with("digest:") && std::ranges::count(login, ':') > 1) login.erase(0, 7);
  if (login.find(':') != std::string::npos && login.find('\0') == std::string::npos) return login;
  return fail(ErrorCode::kPermission,
              fmt::format("{} does not hold USER:PASSWORD in UTF-8", source));
}

Result<std::string> read_login_file(const std::string& path) {
  Result<std::string> text = read_whole_file(path, kZkLoginFileBytesMax);
  if (!text)
    return fail(ErrorCode::kPermission,
                fmt::format("reading {}: {}; expected one line with USER:PASSWORD", kZkLoginFile,
                            text.error().text()));
  return std::string(without_byte_order_mark(*text));
}

// Every byte of the line belongs to the login, and an existing journal depends on that.
bool has_more_than_a_login(std::string_view line) {
  const std::string_view user = line.substr(0, line.find(':'));
  return user.empty() || user.find_first_of(" \t\"'=;") != user.npos || user.starts_with("//") ||
         std::ranges::any_of(std::array{"\r", ": ", ":\t", " #", "\t#", ",digest:", ", digest:"},
                             [&](const char* sign) { return line.find(sign) != line.npos; });
}

// Errors: kPermission. No text holds any part of the file.
Result<ZkLogin> read_zk_login() {
  ZkLogin login{
      .digest = environment_or("VARVE_ZK_AUTH"),
      .advice = "check the login in VARVE_ZK_AUTH or VARVE_ZK_AUTH_FILE, and the node's ACL"};
  if (!login.digest.empty()) {
    ASSIGN_OR_RETURN(login.digest, checked_digest(login.digest, "VARVE_ZK_AUTH"));
    return login;
  }
  const std::string path = environment_or("VARVE_ZK_AUTH_FILE");
  if (path.empty()) return login;
  ASSIGN_OR_RETURN(const std::string text, read_login_file(path));
  std::istringstream lines(text);
  int number = 0;
  for (std::string line; login.problem.empty() && std::getline(lines, line);) {
    ++number;
    line.erase(line.find_last_not_of(" \t\r") + 1);
    if (line.empty() || line[line.find_first_not_of(" \t\r")] == '#') continue;
    if (login.digest.empty()) {
      login.digest = line;
      if (has_more_than_a_login(line))
        login.problem = fmt::format(
            "line {} of {} has blanks, quotes or other text around USER:PASSWORD, and all of it "
            "counts as the login; remove that, or keep the login of an existing journal in "
            "VARVE_ZK_AUTH",
            number, kZkLoginFile);
    } else {
      login.problem = fmt::format(
          "{} has several logins, and only the first one can read the journal; remove line {} and "
          "those after it, or begin them with #",
          kZkLoginFile, number);
    }
  }
  ASSIGN_OR_RETURN(login.digest, checked_digest(login.digest, kZkLoginFile));
  return login;
}

constexpr std::size_t kNodeBytesMax = kZooKeeperTraits.object_bytes_max;

std::string zk_servers_of(const StoreAddress& address) {
  std::string servers;
  for (const std::string& host : address.hosts)
    servers += (servers.empty() ? "" : ",") + with_default_port(host, 2181);
  return servers;
}

template <typename T>
bool failed_with(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

class ZkStore final : public Store {
 public:
  ZkStore(StoreAddress address, ZkLogin login, std::string certificates)
      : address_(std::move(address)),
        login_(std::move(login)),
        sessions_({.servers = zk_servers_of(address_),
                   .root = address_.path,
                   .login = login_.digest,
                   .certificates = std::move(certificates)}) {}

  StoreTraits traits() const override {
    StoreTraits traits = kZooKeeperTraits;
    traits.has_ordered_reads = true;  // a server answers the requests of a session in their order
    return traits;
  }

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
    return children(folder, after, StoreRead::kFresh);
  }
  Result<std::vector<std::string>> list_any(const std::string& folder) override {
    return children(folder, "", StoreRead::kAny);
  }

  Result<void> remove(const std::string& name) override {
    return call<void>([&](ZooKeeperSession& session) {
      const Result<void> done = session.remove(path_of(name));
      return failed_with(done, ErrorCode::kNotFound) ? ok() : done;
    });
  }

  void watch(const std::string& name, const std::function<void()>& wake) override {
    sessions_.watch(path_of(name), wake);
  }
  void cancel() override { sessions_.cancel(); }
  std::uint64_t reconnects() const override { return sessions_.reconnects(); }
  void reroute() override { sessions_.reroute(); }

  std::vector<std::string> problems() const override {
    if (login_.problem.empty()) return {};
    return {login_.problem};
  }

  Result<std::vector<std::string>> stall_risks() override {
    const Result<StoreBytes> config = call<StoreBytes>(
        [](ZooKeeperSession& session) { return session.get("/zookeeper/config", kNodeBytesMax); });
    if (failed_with(config, ErrorCode::kNotFound)) return std::vector<std::string>();
    TRY(config);
    int voters = 0;  // a server without an ensemble lists none
    std::istringstream lines{std::string(as_text(*config))};
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with("server.") && line.find(":observer") == std::string::npos) ++voters;
    std::vector<std::string> risks;
    if (voters < 3)
      risks.emplace_back(
          "ZooKeeper has fewer than three voting servers, so one silent server stops commits; run "
          "three");
    else if (sessions_.known_servers() == 1)
      risks.emplace_back(
          "the address leads to only one server of ZooKeeper, so Varve cannot leave it when it is "
          "silent; name all servers");
    return risks;
  }

 private:
  std::string path_of(const std::string& name) const { return address_.path + "/" + name; }

  Result<std::vector<std::string>> children(const std::string& folder, const std::string& after,
                                            StoreRead read) {
    using Names = std::vector<std::string>;
    return call<Names>([&](ZooKeeperSession& session) -> Result<Names> {
      if (read == StoreRead::kFresh) TRY(session.catch_up(address_.path));
      Result<Names> names = session.children(path_of(folder));
      if (!names) return failed_with(names, ErrorCode::kNotFound) ? Names() : names;
      std::erase_if(*names, [&](const std::string& name) { return name <= after; });
      std::ranges::sort(*names);
      return names;
    });
  }

  Result<void> may_write(Bytes bytes) const {
    if (login_.digest.empty() && !address_.open) {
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

  // All requests of `work` use one session. So a read after catch_up() is fresh, whichever sessions
  // the calls before it have used. Other reads may be stale, as StoreRead allows.
  template <typename T, typename Work>
  Result<T> call(const Work& work) {
    std::optional<Result<T>> result;
    const Result<void> done = sessions_.use([&](ZooKeeperSession& session) -> Result<void> {
      const Result<T>& answer = result.emplace(work(session));
      if (!answer) return fail(answer.error());
      return ok();
    });
    if (done || failed_with(done, ErrorCode::kNotFound) || failed_with(done, ErrorCode::kExists))
      has_logged_in_ = true;
    if (done && result) return std::move(*result);
    const Error error = done.error().within(to_string(address_));
    if (error.code() == ErrorCode::kBusy || error.code() == ErrorCode::kClosed)
      return fail(ErrorCode::kIo, error.text());
    // A login that has worked may work at the next server, or when this one is mended.
    if (error.code() == ErrorCode::kExpired)
      return fail(has_logged_in_ ? ErrorCode::kIo : ErrorCode::kPermission, error.text());
    if (error.code() != ErrorCode::kPermission) return fail(error);
    return fail(error.code(), error.text() + "; " + login_.advice);
  }

  const StoreAddress address_;
  const ZkLogin login_;
  std::atomic<bool> has_logged_in_{false};
  ZkSessions sessions_;
};

// A store has no log. The library writes to stderr too, at each connection with TLS.
void warn_of_unchecked_names() {
  static std::once_flag once;
  std::call_once(once, [] {
    std::fputs(
        "varve: warning: with tls=yes the name of ZooKeeper's server is not checked, so each "
        "certificate of your CAs passes for it; docs/operating/stores.md has a proxy that "
        "checks it\n",
        stderr);
  });
}

// The timeout of a session ends each call within seconds, so no call needs to be cancelled.
Result<std::shared_ptr<Store>> open_zk_store(const StoreAddress& address,
                                             AbandonedCheck /*is_abandoned*/) {
  if (!address.tls && !address.open && !ZooKeeperNames(zk_servers_of(address)).are_on_loopback()) {
    return fail(ErrorCode::kInvalidArgument,
                "without TLS others can read the login and the objects; use a local TLS proxy, as "
                "docs/operating/stores.md shows, or add open=yes to the address");
  }
  ASSIGN_OR_RETURN(ZkLogin login, read_zk_login());
  std::string certificates = address.tls ? environment_or("VARVE_ZK_TLS") : "";
  if (address.tls && !ZooKeeperSession::has_tls()) {
    return fail(ErrorCode::kInvalidArgument,
                "this machine's libzookeeper_mt was built without TLS; use a local TLS proxy, as "
                "docs/operating/stores.md shows");
  }
  if (address.tls && std::ranges::count(certificates, ',') != 3) {
    return fail(ErrorCode::kInvalidArgument,
                "for TLS set VARVE_ZK_TLS to AUTHORITIES,CERTIFICATE,KEY,PASSWORD");
  }
  if (address.tls) warn_of_unchecked_names();
  std::shared_ptr<Store> store;
  TRY(start_thread([&] {
    store = std::make_shared<ZkStore>(address, std::move(login), std::move(certificates));
  }));
  return store;
}

}  // namespace

const BackEndOpener varve_store_opener = open_zk_store;

}  // namespace varve
