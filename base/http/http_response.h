// What the pages and the HTTP interface send.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace varve {

inline constexpr std::size_t kHttpBodyBytesMax = 1U << 20;  // of a request

struct HttpResponse {
  unsigned status = 200;
  std::string body;
  std::string_view type = "application/json";
  std::string headers{};                            // further ones, each with its line end
  std::shared_ptr<const std::string> large_body{};  // in place of `body`; responses may share it

  std::string_view content() const { return large_body ? *large_body : body; }
};

}  // namespace varve
