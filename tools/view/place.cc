#include "tools/view/place.h"

#include "base/result.h"
#include "journal/journal_url.h"

namespace varve {

Result<std::string> path_of_place(std::string place) {
  if (is_quorum(place))
    return fail(
        ErrorCode::kInvalidArgument,
        place +
            " is not on this machine; name a directory, or a copy that `varve journal fetch` made");
  if (is_address(place)) {
    ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(place));
    place = url.path;
  }
  while (place.size() > 1 && place.ends_with('/')) place.pop_back();
  return place;
}

}  // namespace varve
