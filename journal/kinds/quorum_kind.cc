// quorum://: the journal on journal nodes, which keep its images too.
#include <algorithm>
#include <chrono>

#include "base/result.h"
#include "editlog/format/txid_limit.h"
#include "journal/admin/quorum_survey.h"
#include "journal/kinds/journal_kind.h"
#include "journal/open/image_check.h"
#include "journal/open/member_images.h"
#include "journal/open/own_node.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/election_links.h"
#include "journal/quorum/quorum_follower.h"
#include "journal/quorum/status/copy_audit.h"
#include "journal/quorum/status/replica_watch.h"
#include "journal/view/kind_status.h"
#include "journal/view/quorum_view.h"

namespace varve {
namespace {

Task<Result<kj::Own<FrameReader>>> follow_open_quorum(QuorumJournal& journal, LogPosition after,
                                                      MembersAhead ahead) {
  co_return kj::Own<FrameReader>(kj::heap<QuorumFollower>(journal, after, std::move(ahead)));
}

class QuorumKind final : public JournalKind {
 public:
  KindTraits traits() const override {
    return {.has_nodes = true, .elects = true, .far_away = true};
  }

  // If the images identify the journal, the image directory is opened and synced concurrently with
  // the requests to the nodes.
  Task<Result<OpenedJournal>> open_any(Seams seams, JournalUrl url, const Options& options,
                                       std::string images) const override {
    QuorumOptions quorum = quorum_options(options);
    const std::size_t images_kept = options.images_kept;
    quorum.members_directory = images;
    if (!options.arbiter.empty()) {
      CO_ASSIGN_OR_RETURN(quorum.arbiter, parse_arbiter_address(options.arbiter));
    }
    kj::Promise<Result<kj::Own<ImageDirectory>>> opening = nullptr;
    const auto named = co_await journal_of_images(seams.disk, images);
    if (named) {
      quorum.namespace_id = named->namespace_id;
      quorum.lineage = named->lineage;
      quorum.newest_image = named->txid;
      opening = open_own_images(seams, images, named->namespace_id);
    } else {
      // Expect the journal that `used_journal` names, so that the open does not record another one
      // in `members`.
      const UsedJournal used =
          (co_await read_used_journal(seams.disk, images)).value_or(UsedJournal());
      quorum.namespace_id = used.namespace_id;
      quorum.lineage = used.lineage;
    }
    auto reached = co_await QuorumJournal::open(seams, url, std::move(quorum));
    // Nodes refuse an open only while a move or a restore to them is unfinished.
    if (!reached && reached.error().code() == ErrorCode::kRefused)
      co_return fail(ErrorCode::kBusy, reached.error().text());
    CO_ASSIGN_OR_RETURN(auto owned, kj::mv(reached));
    QuorumJournal& journal = *owned;
    if (!named) opening = open_own_images(seams, images, journal.namespace_id());
    CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> own, co_await kj::mv(opening));
    OpenedJournal opened;
    opened.journal = kj::mv(owned);
    opened.images = kj::heap<HostImages>(seams, kj::mv(own), journal);
    share_with_own_node(seams, *opened.images, journal, {images, url.name, images_kept});
    opened.images->set_holders(members_as_holders(seams, journal, url.name));
    opened.follow = [&journal](LogPosition after, MembersAhead ahead) {
      return follow_open_quorum(journal, after, std::move(ahead));
    };
    opened.audit_nodes = [seams, identity = journal.members().journal()](std::string members) {
      return audit_copies(seams, identity, std::move(members));
    };
    opened.check_start = [seams, identity = journal.members().journal()](const ImagePoint& state) {
      return check_start_of_copies(seams, identity, state.configuration, state.position.txid);
    };
    opened.meet = [seams, &journal](ElectionCallbacks& voice) {
      const MemberDirectory& members = journal.members();
      return kj::heap<ElectionLinks>(seams, members.journal(), members.addresses(), voice,
                                     journal.arbiter());
    };
    co_return kj::mv(opened);
  }

  Task<Result<Fenced>> fence(Seams seams, JournalUrl url, std::string name,
                             std::string host) const override {
    const CandidacyOptions options;
    const QuorumFindings findings = co_await survey_quorum(seams, url, options.node_patience);
    // A candidate without a namespace would take the promise of any journal of that name.
    if (findings.best() == nullptr) co_return fail(findings.why_no_copy());
    Fenced fenced;
    fenced.effect = "a majority of the voters refuses all older writers from now on";
    for (const NodeFinding& node : findings.nodes)
      if (node.state) fenced.highest = std::max(fenced.highest, node.state->promised);
    Candidate candidate;
    candidate.journal = findings.identity();
    candidate.addresses = findings.addresses();
    candidate.claim.name = std::move(name);
    candidate.claim.host = std::move(host);
    CO_ASSIGN_OR_RETURN(const WonReign reign,
                        co_await win_reign(seams, std::move(candidate), options));
    fenced.epoch = reign.epoch;
    fenced.end = reign.end();
    co_return fenced;
  }

  Task<Result<kj::Own<JournalSource>>> describe(Seams seams, JournalUrl url,
                                                WorkWatcher& watcher) const override {
    return open_quorum_source(seams, std::move(url), QuorumOptions(), std::nullopt, watcher);
  }

  Task<Result<JournalFollower>> follow(Seams seams, JournalUrl url,
                                       FollowFrom from) const override {
    if (!from.namespace_id.is_nil()) url.namespace_id = from.namespace_id;
    if (!from.after && from.txid != TxId{1})
      from.after = co_await before_segment_of(seams, url, from.txid.value_or(TxId{kTxidMax}));
    auto frames = kj::heap<QuorumFollower>(seams, std::move(url), QuorumOptions(), from.after);
    CO_ASSIGN_OR_RETURN(const JournalStatus status, co_await frames->begin());
    JournalFollower follower{status, kj::mv(frames)};
    co_return kj::mv(follower);
  }

  Task<Result<FoundLog>> find_log(Seams seams, JournalUrl url) const override {
    return view_quorum(seams, std::move(url));
  }

  Task<Result<FoundFiles>> find_images(Seams seams, JournalUrl url) const override {
    CO_ASSIGN_OR_RETURN(FoundLog log, co_await view_quorum(seams, url));
    kj::Own<Directory>& directory = log.parts.front().files.directory;
    CO_ASSIGN_OR_RETURN(std::vector<std::string> names, co_await directory->list());
    if (names.empty()) co_return fail(ErrorCode::kNotFound, directory->path() + " holds no images");
    co_return FoundFiles{kj::mv(directory), std::move(names), true, log.remote->copies.size()};
  }

  Task<KindStatus> status(Seams seams, JournalUrl url) const override {
    ReplicaWatch watch(seams, url, WatchFor::kHealthAndSegments);
    while (!watch.has_heard_all()) co_await watch.when_changed();
    KindStatus status{url.name, watch.findings()};
    co_return status;
  }
};

}  // namespace

const JournalKind& quorum_kind() {
  static constexpr QuorumKind kKind;
  return kKind;
}

}  // namespace varve
