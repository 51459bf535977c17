#include "store/zk/zk_login.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "base/result.h"
#include "base/whole_file.h"
#include "store/back_end.h"

namespace varve {
namespace {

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
  if (text->starts_with("\xEF\xBB\xBF")) text->erase(0, 3);
  return text;
}

// Every byte of the line belongs to the login, and an existing journal depends on that.
bool has_more_than_a_login(std::string_view line) {
  const std::string_view user = line.substr(0, line.find(':'));
  return user.empty() || user.find_first_of(" \t\"'=;") != user.npos || user.starts_with("//") ||
         std::ranges::any_of(std::array{"\r", ": ", ":\t", " #", "\t#", ",digest:", ", digest:"},
                             [&](const char* sign) { return line.find(sign) != line.npos; });
}

}  // namespace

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
    if (line.empty()) continue;
    if (line[line.find_first_not_of(" \t\r")] == '#') {
      if (number == 1 && line.find(':') != std::string::npos)
        login.advice +=
            ". Varve up to 0.3.0 took the comment in the file's first line as the login";
    } else if (login.digest.empty()) {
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

}  // namespace varve
