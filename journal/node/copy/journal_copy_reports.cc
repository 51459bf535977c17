// What a copy says about itself: to writers, and to people.
#include "editlog/format/control.h"
#include "editlog/format/log_level.h"
#include "journal/node/copy/journal_copy.h"

namespace varve {

wire::CopyState JournalCopy::state() const {
  wire::CopyState state;
  state.namespace_id = namespace_id();
  state.lineage = lineage();
  state.disk = log_->disk_id();
  state.boot = options_.boot;
  state.promised = fence_.epoch();
  state.promised_to = fence_.writer();
  state.start = log_->start();
  state.committed = log_->committed();
  state.branches = log_->branches();
  // A message takes only so many: the committed one, and the newest. A pull begins below the gap
  // that they leave.
  if (state.branches.size() > wire::kPositionsMax)
    state.branches.erase(state.branches.begin() + 1,
                         state.branches.end() - (wire::kPositionsMax - 1));
  state.tail_certain = log_->tail_certain() && !restored_.wait();
  state.configuration = log_->configuration();
  state.removed = removed();
  state.holed = damage_.has_hole();
  state.node_name = options_.node_name;
  state.level = newest_level();
  state.incoming = intake_.reached();
  state.image = images_.incoming();
  return state;
}

wire::CopyState JournalCopy::vote() const {
  wire::CopyState vote = state();
  if (const std::optional<LogPosition> end = restored_.end_to_reach(log_->end())) {
    vote.holed = true;
    vote.branches = {vote.committed, *end};
  }
  return vote;
}

JournalCopyStatus JournalCopy::status() {
  JournalCopyStatus status;
  status.name = options_.name;
  status.directory = options_.directory;
  status.namespace_id = namespace_id();
  status.lineage = lineage();
  status.disk = log_->disk_id();
  if (const auto configuration = decode_configuration(as_bytes(log_->configuration().bytes)))
    status.configuration = *configuration;
  for (const Member& member : status.configuration.members) {
    if (member.disk != status.disk) continue;
    status.member = true;
    status.role = member.role;
  }
  status.removed = removed();
  status.promised = fence_.epoch();
  status.first = log_->start().position.txid.next();
  status.end = log_->end();
  status.committed = log_->committed();
  status.tail_certain = log_->tail_certain();
  for (const DamagedSegment& damaged : log_->damaged()) {
    status.damage.push_back(damaged.what);
    if (damaged.in_progress && status.newest_damage.empty()) status.newest_damage = damaged.what;
  }
  if (const auto& why = failure()) status.failure = why->text();
  status.is_full = log_.usable() && log_->is_full();
  status.segments = log_->segments().size();
  status.disk_bytes = log_->disk_bytes();
  status.followers = recent_.followers();
  status.image = images_.newest();
  status.images = images_.all().size();
  activity_.fill(status);
  return status;
}

}  // namespace varve
