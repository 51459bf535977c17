#include "library/http/proxy_user.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/result.h"
#include "base/text/utf8.h"
#include "editlog/format/frame.h"

namespace varve {
namespace {

// A comma joins two headers into one. The other characters could make two names look alike.
bool is_login(std::string_view login) {
  return !login.empty() && login.find_first_of(" ,") == std::string_view::npos &&
         escaped(login) == login;
}

}  // namespace

Result<std::string> caller_of(const HttpHead& head, const PortPeer& peer, const PeerRoles& roles,
                              const std::vector<std::string>& origins) {
  const auto refuse = [](const std::string& why) { return fail(ErrorCode::kPermission, why); };
  const std::string& domain = peer.proxy_domain();
  // A browser names the page in each POST. It adds the user's certificate or login cookie to the
  // request of any page.
  if (head.origin && domain.empty()) return refuse("Origin: a web page may not send requests here");
  if (head.origin && !std::ranges::contains(origins, *head.origin))
    return refuse(
        fmt::format("Origin: {:?} is not in replica.origins", head.origin->substr(0, 100)));
  if (domain.empty()) {
    if (!head.user) return peer.rights().name;
    return refuse(
        "Varve-User: only a proxy may name a person; see `varve cluster client "
        "--proxy-for`");
  }
  if (!head.user) return refuse("Varve-User: a proxy must name the person of each request");
  // The login stays as it is, also its capitals, so two logins never become one name.
  std::string name = fmt::format("{}.{}", *head.user, domain);
  if (!is_login(*head.user) || name.size() > kSubmitterBytesMax)
    return refuse(
        fmt::format("Varve-User: expected one login of 1 to {} bytes, without a blank, a "
                    "comma or a control character",
                    kSubmitterBytesMax - domain.size() - 1));
  if (roles.is_of_another(name, domain))
    return refuse(
        fmt::format("Varve-User: {:?} is the name of a certificate, or is in the domain "
                    "of other clients",
                    name));
  return name;
}

}  // namespace varve
