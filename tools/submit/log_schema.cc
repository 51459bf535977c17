#include "tools/submit/log_schema.h"

#include <cstddef>
#include <optional>

#include "base/result.h"
#include "editlog/format/control.h"
#include "tools/view/log_walk.h"

namespace varve {
namespace {

Task<Result<SegmentStart>> read_start_of_segment(LogWalk& walk, std::size_t index) {
  walk.seek(walk.segments()[index].header.first());
  CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await walk.next());
  if (!frame) co_return fail(ErrorCode::kNotFound, "the newest segment is still empty");
  TransactionCursor record = frame->transactions();
  if (frame->header->frame_kind() != FrameKind::kSegmentStart || !record.next())
    co_return fail(ErrorCode::kDamaged, "the newest segment does not begin with its schema");
  co_return decode_segment_start(record.bytes());
}

Task<Result<bool>> has_data_ahead(LogWalk& walk) {
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await walk.next());
    if (!frame) co_return false;
    if (frame->header->frame_kind() == FrameKind::kData) co_return true;
  }
}

}  // namespace

// A command that has fenced or closed the journal knew no schema, and has written no data.
Task<Result<void>> read_log_schema(Seams seams, std::string journal, RequestReader& reader) {
  CO_ASSIGN_OR_RETURN(kj::Own<LogWalk> walk, co_await LogWalk::open(seams, journal));
  for (std::size_t index = walk->segments().size() - 1;; --index) {
    CO_ASSIGN_OR_RETURN(const SegmentStart start, co_await read_start_of_segment(*walk, index));
    bool is_of_program = !start.schema.empty() || index == 0;
    if (!is_of_program) {
      CO_ASSIGN_OR_RETURN(is_of_program, co_await has_data_ahead(*walk));
    }
    if (is_of_program) co_return reader.use_schema(start.schema, start.transaction_type);
  }
}

}  // namespace varve
