// Options of the public library, checked and handed to those whom they concern.
#pragma once

#include <functional>
#include <string>

#include "checkpointer/checkpoint_policy.h"
#include "journal/kinds/journal_kind.h"
#include "library/state/submit/submit_queue.h"
#include "varve/engine.h"

namespace varve {

struct LeaderConfig;

// kInvalidArgument with the option's name, its value and the legal range.
Result<void> check_options(const Options& options);

// The directory of the images: image_directory, or "images" beside the directory of a file:
// journal.
Result<std::string> image_path(const Options& options);

// For a sink that several threads share. Precondition: it is not empty.
LogSink one_line_at_a_time(LogSink log);

// Tells how the backup of Options::backup is. Empty: it has not begun.
using BackupStatus = std::function<Status::Backup()>;

LeaderConfig leader_config(const Options& options, const JournalUrl& url, BackupStatus backup = {});
CheckpointPolicy checkpoint_policy(const Options& options);
SubmitQueueOptions queue_options(const Options& options);

}  // namespace varve
