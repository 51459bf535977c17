#include "ha/api/configured_journal.h"

#include <chrono>
#include <utility>

#include "base/real/host_name.h"
#include "base/result.h"
#include "ha/api/options.h"
#include "ha/image_check.h"
#include "ha/member_images.h"
#include "ha/polling_reader.h"
#include "ha/quorum_tail.h"
#include "journal/local/local_journal.h"
#include "journal/quorum/quorum_journal.h"
#include "journal/shared/shared_journal.h"

namespace varve {
namespace {

// How often a standby looks for new frames in a directory.
constexpr std::chrono::nanoseconds kLookAgain = std::chrono::milliseconds(50);

}  // namespace

Task<Result<OpenedJournal>> ConfiguredJournal::open() {
  if (is_quorum()) co_return co_await open_quorum();
  // A quorum is formatted by an administrator; the others are made when they are opened, unless
  // there are images of another one.
  CO_TRY(co_await check_images(seams_.disk, url_.path, image_path_));
  OpenedJournal opened;
  CO_ASSIGN_OR_RETURN(opened.journal, co_await open_in_directory());
  CO_ASSIGN_OR_RETURN(opened.images, co_await open_images(opened.journal->namespace_id()));
  co_return kj::mv(opened);
}

Task<Result<kj::Own<ImageDirectory>>> ConfiguredJournal::open_images(Uuid namespace_id) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory,
                      co_await seams_.disk.create_directory(image_path_));
  co_return co_await ImageDirectory::open(seams_, kj::mv(directory), namespace_id);
}

Task<Result<kj::Own<Journal>>> ConfiguredJournal::open_in_directory() {
  if (url_.kind == JournalUrl::Kind::kShared) {
    CO_ASSIGN_OR_RETURN(auto shared,
                        co_await SharedJournal::open(seams_, url_.path, log_options(options_),
                                                     roll_policy(options_)));
    co_return kj::Own<Journal>(kj::mv(shared));
  }
  LocalLogOptions log = log_options(options_);
  log.prepared_segments = options_.prepared_segments;
  CO_ASSIGN_OR_RETURN(auto local,
                      co_await LocalJournal::open(seams_, url_.path, log, roll_policy(options_)));
  co_return kj::Own<Journal>(kj::mv(local));
}

// When the images name the journal, their directory is synced while the nodes answer.
Task<Result<OpenedJournal>> ConfiguredJournal::open_quorum() {
  QuorumOptions options = quorum_options(options_);
  options.members_directory = image_path_;
  kj::Promise<Result<kj::Own<ImageDirectory>>> opening = nullptr;
  const auto named = co_await journal_of_images(seams_.disk, image_path_);
  if (named) {
    options.namespace_id = named->namespace_id;
    options.lineage = named->lineage;
    opening = open_images(named->namespace_id);
  }
  OpenedJournal opened;
  CO_ASSIGN_OR_RETURN(opened.journal,
                      co_await QuorumJournal::open(seams_, url_, std::move(options)));
  if (!named) opening = open_images(opened.journal->namespace_id());
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> own, co_await kj::mv(opening));
  opened.images = kj::heap<MemberImages>(seams_, kj::mv(own), *opened.journal, url_.name);
  co_return kj::mv(opened);
}

Task<Result<kj::Own<FrameReader>>> ConfiguredJournal::follow(Journal& journal, LogPosition after,
                                                             MembersAhead ahead) {
  if (is_quorum()) {
    auto& quorum = static_cast<QuorumJournal&>(journal);
    co_return kj::Own<FrameReader>(kj::heap<QuorumTail>(quorum, after, std::move(ahead)));
  }
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await journal.read_after(after));
  co_return kj::Own<FrameReader>(kj::heap<PollingReader>(seams_.clock, kj::mv(reader), kLookAgain));
}

JournalMembers ConfiguredJournal::members(const Journal& journal) const {
  if (!is_quorum()) return {};
  const MemberDirectory& members = static_cast<const QuorumJournal&>(journal).members();
  return {members.journal(), members.addresses()};
}

LeaderConfig ConfiguredJournal::leader_config() const {
  LeaderConfig config;
  config.host = host_name();
  config.writer_name = options_.writer_name.empty() ? config.host : options_.writer_name;
  config.checkpoint = checkpoint_policy(options_);
  config.image_chunk_bytes = options_.image_chunk_bytes;
  config.skip = options_.skip_transaction;
  if (is_quorum()) {
    // While one frame is under way, its bytes and syncs cost less than the round trip of a second
    // small one.
    config.ahead_bytes = 64u << 10;
    config.apply.soon_transactions = SIZE_MAX;
    config.apply.soon_for = std::chrono::microseconds(200);
  }
  return config;
}

}  // namespace varve
