#include "editlog/segment/frame_reader.h"

#include <fmt/format.h>

namespace varve {

Error log_purged(std::string_view log, TxId after, TxId start) {
  return {ErrorCode::kNotFound,
          fmt::format("reading {} after txid {}: purged, it starts after txid {}; load an image "
                      "first",
                      log, after.value, start.value),
          ErrorCause::kPurged};
}

}  // namespace varve
