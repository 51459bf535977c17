#include "bench/cluster/connection_owner.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/filesystem.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <optional>
#include <string>

namespace varve {
namespace {

struct SocketQuestion {
  nlmsghdr header{};
  inet_diag_req_v2 asked{};
};
struct SocketAnswer {
  nlmsghdr header{};
  inet_diag_msg found{};
};

// Asks the kernel for one socket. /proc/net/tcp lists all of the machine, which takes long when
// many connections have just ended. nullopt: this kernel does not answer such questions.
std::optional<std::uint64_t> ask_for_inode(std::uint16_t port, std::uint16_t peer_port) {
  const kj::AutoCloseFd kernel(
      socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  SocketQuestion question;
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.asked.sdiag_family = AF_INET;
  question.asked.sdiag_protocol = IPPROTO_TCP;
  question.asked.idiag_states = ~0u;
  inet_diag_sockid& id = question.asked.id;
  id.idiag_sport = htons(port);
  id.idiag_dport = htons(peer_port);
  id.idiag_src[0] = id.idiag_dst[0] = htonl(INADDR_LOOPBACK);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (send(kernel, &question, sizeof question, 0) < 0) return std::nullopt;
  alignas(SocketAnswer) std::array<char, 4096> bytes{};
  const ssize_t received = recv(kernel, bytes.data(), bytes.size(), 0);
  if (received < static_cast<ssize_t>(sizeof(nlmsghdr))) return std::nullopt;
  SocketAnswer answer;
  std::memcpy(&answer, bytes.data(), std::min(sizeof answer, static_cast<std::size_t>(received)));
  if (answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY) return answer.found.idiag_inode;
  nlmsgerr error{};
  std::memcpy(&error, bytes.data() + sizeof(nlmsghdr), sizeof error);
  if (answer.header.nlmsg_type == NLMSG_ERROR && error.error == -ENOENT) return 0;
  return std::nullopt;
}

// As a descriptor of that socket reads in /proc: "socket:[4711]"; empty: there is no such socket.
std::string name_of_socket(std::uint16_t port, std::uint16_t peer_port) {
  if (const auto asked = ask_for_inode(port, peer_port))
    return *asked == 0 ? std::string() : fmt::format("socket:[{}]", *asked);
  std::ifstream sockets("/proc/net/tcp");
  for (std::string line; std::getline(sockets, line);) {
    unsigned local = 0;
    unsigned remote = 0;
    unsigned long inode = 0;
    const int fields =
        std::sscanf(line.c_str(), " %*d: %*8x:%x %*8x:%x %*x %*x:%*x %*x:%*x %*x %*d %*d %lu",
                    &local, &remote, &inode);
    if (fields == 3 && local == port && remote == peer_port && inode != 0)
      return fmt::format("socket:[{}]", inode);
  }
  return {};
}

bool has_descriptor(pid_t process, const std::string& name) {
  boost::system::error_code error;
  boost::filesystem::directory_iterator entry(fmt::format("/proc/{}/fd", process), error);
  for (; !error && entry != boost::filesystem::directory_iterator(); entry.increment(error)) {
    boost::system::error_code gone;
    if (boost::filesystem::read_symlink(entry->path(), gone) == name) return true;
  }
  return false;
}

}  // namespace

std::size_t owner_of_connection(std::uint16_t port, std::uint16_t peer_port,
                                const std::vector<pid_t>& processes) {
  const std::string name = name_of_socket(port, peer_port);
  const auto owner = std::ranges::find_if(
      processes, [&](pid_t process) { return !name.empty() && has_descriptor(process, name); });
  return static_cast<std::size_t>(owner - processes.begin());
}

}  // namespace varve
