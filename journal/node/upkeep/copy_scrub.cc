#include "journal/node/upkeep/copy_scrub.h"

#include <algorithm>

#include <chrono>
#include <memory>
#include <vector>
#include "fsimage/give_way.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kRecordInterval = std::chrono::minutes(10);

}  // namespace

CopyScrub::CopyScrub(Seams seams, JournalCopy& copy, RepairOptions options)
    : seams_(seams), copy_(copy), options_(options) {
  if (options_.scrub_bytes_per_second > 0) tasks_.add(keep_scrubbing());
}

CopyScrub::~CopyScrub() noexcept(false) {}

Task<void> CopyScrub::keep_scrubbing() {
  auto found = co_await read_scrub_record(seams_.disk, copy_.directory());
  if (found) record_ = *found;
  while (true) {
    if (record_.next.value == 0) co_await wait_for_next_pass();
    const bool done = co_await finish_pass();
    if (!done) {
      co_await seams_.clock.after(options_.retry);
      continue;
    }
    co_await scrub_images();
    record_ = ScrubRecord();
    co_await write_record();
  }
}

Task<void> CopyScrub::wait_for_next_pass() {
  const auto interval = std::chrono::ceil<std::chrono::milliseconds>(options_.scrub_interval);
  while (record_.waited < interval) {
    const std::chrono::milliseconds piece = std::min(interval - record_.waited, kRecordInterval);
    co_await seams_.clock.after(piece);
    record_.waited += piece;
    if (record_.waited < interval) co_await write_record();
  }
}

Task<void> CopyScrub::scrub_images() {
  const std::chrono::nanoseconds rest =
      std::chrono::nanoseconds(std::chrono::seconds(kGiveWayBytes)) /
      options_.scrub_bytes_per_second;
  Pace pace = [rest] { return rest; };
  co_await copy_.images().scrub(std::move(pace));
}

// Goes on where the record says. False: the log has failed, and is opened again.
Task<bool> CopyScrub::finish_pass() {
  const std::shared_ptr<LocalLog> log = copy_.log();
  const std::vector<SegmentInfo> segments = log->segments();
  auto written = seams_.clock.now();
  for (const SegmentInfo& segment : segments) {
    if (!segment.name.last || *segment.name.last < record_.next) continue;
    if (copy_.failure() || copy_.log() != log) co_return false;
    auto scrubbed = co_await log->scrub(segment.name.first, options_.scrub_bytes_per_second);
    (void)scrubbed;  // the log notes the damage that it finds
    record_.next = segment.name.last->next();
    if (seams_.clock.now() - written < kRecordInterval) continue;
    co_await write_record();
    written = seams_.clock.now();
  }
  co_return true;
}

// When the disk does not take the record, the scrub goes on in memory.
Task<void> CopyScrub::write_record() {
  auto written = co_await write_scrub_record(seams_.disk, copy_.directory(), record_);
  (void)written;
}

}  // namespace varve
