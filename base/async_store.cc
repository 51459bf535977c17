#include "base/async_store.h"

#include <algorithm>

#include "base/result.h"

namespace varve {

Result<void> check_folder_name(std::string_view folder) {
  constexpr std::size_t kNameBytesMax = 255;
  const auto is_unfit = [](char c) { return c == '/' || static_cast<unsigned char>(c) < ' '; };
  if (!folder.empty() && folder.size() <= kNameBytesMax && folder != "." && folder != ".." &&
      std::ranges::none_of(folder, is_unfit))
    return ok();
  std::string shown(folder.substr(0, kNameBytesMax));
  std::ranges::replace_if(shown, is_unfit, '?');
  return fail(ErrorCode::kInvalidArgument, "no store has a name with the part \"" + shown + "\"");
}

Result<void> check_object_name(std::string_view name) {
  const std::size_t slash = name.find('/');
  if (slash == std::string_view::npos) return check_folder_name(name);
  TRY(check_folder_name(name.substr(0, slash)));
  return check_folder_name(name.substr(slash + 1));
}

}  // namespace varve
