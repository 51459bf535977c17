#include "tests/simulation/simulate/file_trials.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <vector>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/kinds/journal_kind.h"
#include "tests/simulation/rotten_sector.h"
#include "tests/simulation/simulate/faults.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

// Empty: no older image could stand in for it. Precondition: the host runs.
std::string newest_of_two_images(const Host& host) {
  std::vector<TxId> images;
  for (const std::string& name : host.disk().list(host.images()))
    if (const auto txid = parse_image_name(name)) images.push_back(*txid);
  std::ranges::sort(images, std::greater());
  const Status status = host.status();
  if (images.size() < 2 || status.checkpoint.running || images[1].next() < status.first_in_log)
    return "";
  return host.images() + "/" + image_name(images[0]);
}

Task<Result<void>> read_whole_log(Stage& stage) {
  const JournalUrl url = stage.site->url();
  UnheardWork watcher;
  CO_ASSIGN_OR_RETURN(kj::Own<JournalSource> source,
                      co_await kind_of(url).describe(stage.workstation().seams(), url, watcher));
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader,
                      co_await source->read_after(source->start().position));
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
    if (frames.empty()) break;
    for (const FrameView& frame : frames) report_frame(stage, "an outsider", frame);
  }
  stage.count("whole logs that an outsider has read");
  co_return ok();
}

Task<void> keep_reading_whole_log(Stage& stage) {
  while (true) {
    const Result<void> read = co_await read_whole_log(stage);
    if (!read) stage.workstation().met(read.error());
    co_await stage.workstation().machine().clock().after(stage.up_to(stage.busy_time()));
  }
}

}  // namespace

bool rot_a_file(Stage& stage) {
  Host& host = stage.host(0);
  SimDisk& disk = host.disk();
  const std::string image = stage.random().percent(40) ? newest_of_two_images(host) : "";
  const std::string folder = image.empty() ? stage.site->folder() + "/journal" : host.images();
  stage.stop_programs();
  disk.settle();
  const std::string path = image.empty() ? stage.one_of(files_in(disk, folder)) : image;
  // Most of a segment in progress is unwritten.
  const std::uint64_t reach = stage.random().percent(50) ? 16U << 10 : UINT64_MAX;
  RottenSector rotten(disk, path, stage.random().below(std::min(disk.size_of(path), reach)));
  stage.say(fmt::format("a bit flips at offset {} of {}", rotten.offset(), path));
  stage.judge.excuse(Rule::kNoFalseAlarm);
  host.last_alarm.clear();
  stage.start_programs();
  const auto names_the_file = [&] { return host.last_alarm.find(path) != std::string::npos; };
  stage.await("a start neither succeeds nor names " + path,
              [&] { return host.leads() || (image.empty() && names_the_file()); });
  stage.count(!image.empty() ? "rotten images that are passed over"
              : host.leads() ? "rotten bits that are harmless"
                             : "rotten bits that stop a start");
  stage.stop_programs();
  disk.settle();
  rotten.put_right(folder);
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
  stage.start_programs();
  stage.settle();
  return true;
}

bool wait_out_a_shortage(Stage& stage) {
  Host& host = stage.host(0);
  const std::uint64_t reigns = stage.history.reigns();
  if (stage.random().percent(50)) {
    fill_disk(stage, host);
  } else {
    stage.say(host.name() + " runs out of descriptors");
    host.disk().inject({.op = stage.one_of<SimOp>({SimOp::kOpen, SimOp::kCreate}),
                        .times = 1 + stage.random().below(5),
                        .error = EMFILE});
    stage.until_healed([&host] { host.disk().clear_faults(); });
  }
  for (int round = 0; round < 12; ++round) {
    stage.work();
    stage.pass(stage.up_to(100ms + stage.busy_time()));
  }
  stage.settle();
  demand(stage.history.reigns() == reigns, "a shortage that passes ends a term");
  return true;
}

bool let_writers_depose_each_other(Stage& stage) {
  stage.workstation().start();
  stage.workstation().call(keep_reading_whole_log(stage));
  for (auto left = 10 + stage.random().below(20); left > 0; --left) {
    if (Host* next = stage.one_of(stage.hosts()); next->is_awake()) next->lead();
    stage.work();
    if (stage.random().percent(15)) stage.strike();
    if (stage.random().percent(20)) stage.heal();
    stage.pass(stage.up_to(stage.random().percent(50) ? 4ms : 50ms + 2 * stage.busy_time()));
  }
  stage.workstation().kill();
  stage.settle();
  return true;
}

}  // namespace varve::sim
