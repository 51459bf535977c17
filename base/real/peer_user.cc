#include "base/real/peer_user.h"

#include <fmt/format.h>
#include <kj/io.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>

#include "base/real/eintr.h"
#include "base/result.h"

namespace varve {
namespace {

// One end of a connection. The address and the port have the byte order of the network.
struct SocketEnd {
  int family = AF_UNSPEC;
  std::array<std::uint32_t, 4> address{};
  std::uint16_t port = 0;
};

// What the kernel knows of the peer's socket.
struct SocketEntry {
  uid_t user = 0;
  std::uint64_t inode = 0;  // 0: no process has the socket any more
};

std::optional<SocketEnd> socket_end(int socket, decltype(&::getpeername) ask) {
  sockaddr_in6 six{};
  socklen_t length = sizeof six;
  if (ask(socket, reinterpret_cast<sockaddr*>(&six), &length) != 0) return std::nullopt;
  SocketEnd end{.family = six.sin6_family, .port = six.sin6_port};
  if (end.family == AF_INET6) {
    std::memcpy(end.address.data(), &six.sin6_addr, sizeof six.sin6_addr);
  } else {
    sockaddr_in four{};
    std::memcpy(&four, &six, sizeof four);
    end.address[0] = four.sin_addr.s_addr;
  }
  return end;
}

std::unexpected<Error> unreadable_table(const char* table, int error_number) {
  return fail(ErrorCode::kIo,
              fmt::format("{}: {}", table, std::generic_category().message(error_number)));
}

std::unexpected<Error> no_such_socket() {
  return fail(ErrorCode::kNotFound, "the peer's socket is not on this machine");
}

Result<SocketEntry> entry_by_netlink(const SocketEnd& peer, const SocketEnd& own) {
  const kj::AutoCloseFd link(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (link.get() < 0) return unreadable_table("netlink", errno);
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } request{};
  request.head.nlmsg_len = sizeof request;
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = static_cast<std::uint8_t>(peer.family);
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = peer.port;
  id.idiag_dport = own.port;
  std::memcpy(&id.idiag_src, peer.address.data(), sizeof id.idiag_src);
  std::memcpy(&id.idiag_dst, own.address.data(), sizeof id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } answer{};
  // The kernel has queued its answer when send() returns.
  if (retry_eintr([&] { return ::send(link.get(), &request, sizeof request, 0); }) < 0 ||
      retry_eintr([&] { return ::recv(link.get(), &answer, sizeof answer, MSG_DONTWAIT); }) < 0)
    return unreadable_table("netlink", errno);
  // Without such a connection the kernel describes a socket that listens at the peer's port.
  if (answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY || answer.body.id.idiag_dport != own.port)
    return no_such_socket();
  return SocketEntry{answer.body.idiag_uid, answer.body.idiag_inode};
}

// As the table of this family prints the end. A socket of IPv6, as Java has it, can be connected to
// an address of IPv4.
std::string text_in_proc(SocketEnd end, int family) {
  if (family != end.family) end.address = {0, 0, htonl(0xffffU), end.address[0]};
  std::string text;
  for (std::size_t i = 0; i < (family == AF_INET ? 1 : end.address.size()); ++i)
    text += fmt::format("{:08X}", end.address.at(i));
  return fmt::format("{}:{:04X}", text, ntohs(end.port));
}

Result<SocketEntry> entry_in_proc(const SocketEnd& peer, const SocketEnd& own) {
  for (const int family : {AF_INET, AF_INET6}) {
    if (family == AF_INET && peer.family == AF_INET6) continue;
    const char* path = family == AF_INET ? "/proc/net/tcp" : "/proc/net/tcp6";
    std::ifstream table(path);
    // A kernel without IPv6 lacks the second table.
    if (!table && (family == peer.family || errno != ENOENT)) return unreadable_table(path, errno);
    const std::string ends =
        fmt::format(": {} {} ", text_in_proc(peer, family), text_in_proc(own, family));
    for (std::string line; std::getline(table, line);) {
      const std::size_t found = line.find(ends);
      if (found == std::string::npos) continue;
      std::istringstream columns(line.substr(found + ends.size()));
      SocketEntry entry;
      std::string other;
      if (columns >> other >> other >> other >> other >> entry.user >> other >> entry.inode)
        return entry;
    }
  }
  return no_such_socket();
}

// The kernel shows this number for each user that the namespace of this process does not map.
uid_t overflow_user() {
  constexpr uid_t kUsual = 65'534;
  static const uid_t user = [] {
    uid_t set = 0;
    return std::ifstream("/proc/sys/kernel/overflowuid") >> set ? set : kUsual;
  }();
  return user;
}

// kPermission: the number may stand for any user outside this process's namespace.
Result<void> require_one_user_behind(uid_t user) {
  if (user != overflow_user()) return ok();
  constexpr const char* kMap = "/proc/self/uid_map";
  std::ifstream map(kMap);
  if (!map && errno == ENOENT) return ok();  // this kernel has no user namespaces
  // A lack of descriptors passes, so the peer shall try again.
  if (!map)
    return fail(ErrorCode::kBusy,
                fmt::format("{}: {}", kMap, std::generic_category().message(errno)));
  std::uint64_t mapped = 0;
  for (std::uint64_t inner = 0, outer = 0, count = 0; map >> inner >> outer >> count;)
    mapped += count;
  if (mapped == UINT32_MAX) return ok();
  return fail(ErrorCode::kPermission,
              fmt::format("without TLS this port serves only its own user and root, and its user "
                          "namespace shows each outside user as uid {}; run the server under "
                          "another uid, use TLS, or set allow_insecure at the server",
                          user));
}

Result<void> require_own_user_or_root(kj::AsyncIoStream& stream) {
  if (stream.getFd() == nullptr) return ok();  // a stream without a socket stays in this process
  const auto is_unknown = [](const Result<uid_t>& user) {
    return !user && user.error().code() != ErrorCode::kClosed;
  };
  Result<uid_t> user = user_of_peer(stream, SocketTable::kNetlink);
  // A listing of /proc can skip a line while other sockets come and go.
  constexpr int kListingsMax = 3;
  for (int i = 0; i < kListingsMax && is_unknown(user); ++i)
    user = user_of_peer(stream, SocketTable::kProc);
  if (user && (*user == 0 || *user == ::geteuid())) return require_one_user_behind(*user);
  if (!user && !is_unknown(user)) return fail(user.error());
  // A lack of descriptors passes, so the peer shall try again.
  const bool may_pass = !user && user.error().code() == ErrorCode::kIo;
  return fail(may_pass ? ErrorCode::kBusy : ErrorCode::kPermission,
              fmt::format("without TLS this port serves only its own user (uid {}) and root, and "
                          "the peer's user is {}; connect as that user, use TLS, or set "
                          "allow_insecure at the server",
                          ::geteuid(),
                          user ? fmt::format("uid {}", *user)
                               : fmt::format("unknown ({})", user.error().text())));
}

}  // namespace

Result<uid_t> user_of_peer(kj::AsyncIoStream& stream, SocketTable table) {
  const int socket = stream.getFd().orDefault(-1);
  const auto closed = [] { return fail(ErrorCode::kClosed, "the peer has closed its socket"); };
  const std::optional<SocketEnd> peer = socket_end(socket, ::getpeername);
  const std::optional<SocketEnd> own = socket_end(socket, ::getsockname);
  if (!peer || !own) return closed();
  const Result<SocketEntry> entry =
      table == SocketTable::kNetlink ? entry_by_netlink(*peer, *own) : entry_in_proc(*peer, *own);
  // The kernel shows root as the user of a closed socket, whose last request may still be unread.
  // After a reset the entry may be that of a new socket with the same port.
  if ((entry && entry->inode == 0) || !socket_end(socket, ::getpeername)) return closed();
  if (!entry) return fail(entry.error());
  return entry->user;
}

UserCheck user_check_of_port(bool has_tls, bool allow_insecure) {
  return has_tls || allow_insecure ? nullptr : require_own_user_or_root;
}

}  // namespace varve
