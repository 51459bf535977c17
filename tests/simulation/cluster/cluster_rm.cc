#include "tests/simulation/cluster/cluster_rm.h"

#include <fmt/format.h>

#include <functional>

#include "base/result.h"
#include "tests/support/forged_frames.h"

namespace varve {

ClusterRm::ClusterRm(SimWorld& world, SimMachine& machine, std::string name,
                     std::vector<std::string> addresses, QuorumOptions options,
                     ClusterHistory& history, ClusterRmCounts& counts)
    : world_(world),
      seams_(machine.seams()),
      name_(std::move(name)),
      addresses_(std::move(addresses)),
      options_(options),
      history_(history),
      counts_(counts) {}

ClusterRm::~ClusterRm() noexcept {
  reign_tasks_.clear();
  tasks_.clear();
  appends_.clear();
}

JournalUrl ClusterRm::url() const {
  JournalUrl url;
  url.kind = JournalUrl::Kind::kQuorum;
  url.name = "rm";
  url.hosts = addresses_;
  return url;
}

void ClusterRm::note(const std::function<void()>& said) {
  try {
    said();
  } catch (const Violation& violation) {
    if (broken_.empty()) broken_ = violation.text;
  }
}

void ClusterRm::stand(bool force) {
  if (standing_ || reigns()) return;
  standing_ = true;
  tasks_.add(live(force));
}

Task<void> ClusterRm::live(bool force) {
  while (true) {
    auto reigned = co_await reign(force);
    if (reigned) break;
    if (reigned.error().code() == ErrorCode::kBusy) {
      ++counts_.refused_for_a_living_writer;
      break;
    }
    ++counts_.failed_candidacies;
    last_error_ = reigned.error().text();
    co_await seams_.clock.after(std::chrono::milliseconds(50 + seams_.random.below(1000)));
  }
  standing_ = false;
}

Task<Result<void>> ClusterRm::reign(bool force) {
  reign_tasks_.clear();
  writer_ = nullptr;
  journal_ = nullptr;
  CO_ASSIGN_OR_RETURN(journal_, co_await QuorumJournal::open(seams_, url(), options_));
  const TxId before = history_.highest_committed();
  WriterClaim claim{name_, name_, SchemaInfo(), force};
  CO_ASSIGN_OR_RETURN(kj::Own<JournalWriter> writer,
                      co_await journal_->become_writer(std::move(claim)));
  ++counts_.reigns;
  if (submitted_ > 0 || pending_ > 0) ++counts_.reigns_under_load;
  over_ = false;
  writer_ = kj::mv(writer);
  // Or else the nodes would rarely have segments to purge.
  if (seams_.random.below(2) == 0) writer_->roll();
  // The writer's first frame stands behind everything that was committed when it began to stand.
  note([&] {
    if (writer_->committed().txid < before)
      throw Violation{fmt::format("{} reigns from txid {} on, but txid {} was committed before",
                                  name_, writer_->committed().txid.value, before.value)};
    history_.committed(writer_->committed(), name_);
  });
  if (options_.writer.replication.sign_interval.count() > 0) reign_tasks_.add(watch_holds());
  reign_tasks_.add(writer_->when_over().then([this](Error&& error) {
    over_ = true;
    last_error_ = error.text();
  }));
  co_return ok();
}

// The reign before may hold for a while.
Task<void> ClusterRm::watch_holds() {
  history_.holds().add(fmt::format("epoch {} of {}", writer_->epoch().value, name_),
                       writer_->hold(), seams_.clock);
  const auto until = world_.clock().now() + std::chrono::seconds(2);
  while (world_.clock().now() < until) {
    note([this] { history_.holds().look(); });
    co_await world_.clock().after(std::chrono::milliseconds(5));
  }
}

void ClusterRm::submit(std::size_t bytes) {
  if (reigns()) append(std::string(bytes, 'x'));
}

void ClusterRm::submit_forged(std::size_t sectors) {
  if (reigns())
    append(forged_frames(transaction_of_sectors(sectors), journal_->namespace_id(),
                         journal_->lineage(), seams_.random));
}

void ClusterRm::append(std::string transaction) {
  const std::string payload = history_.submit(std::move(transaction));
  const std::uint64_t id = ClusterHistory::id_of(as_bytes(payload));
  FrameBuilder builder(transaction_space(payload.size()));
  builder.add(as_bytes(payload));
  ++pending_;
  ++submitted_;
  appends_.add(writer_->append(kj::mv(builder), RunOn::kDiskThread)
                   .then([this, id](Result<FramePtr>&& frame) {
                     --pending_;
                     note([&] {
                       if (frame) {
                         history_.committed((*frame)->header().position(), name_);
                         history_.acknowledge(id, (*frame)->header().last());
                       } else if (frame.error().ticket()) {
                         history_.leave_unknown(id, *frame.error().ticket());
                       } else {
                         history_.refuse(id);
                       }
                     });
                   }));
}

void ClusterRm::roll() {
  if (reigns()) writer_->roll();
}

void ClusterRm::follow() {
  if (following_) return;
  following_ = true;
  tasks_.add(read_on());
}

// Reads from the log's first transaction, or from an image, for ever. A reader that a purge has
// overtaken begins again with an image.
Task<void> ClusterRm::read_on() {
  while (true) {
    const auto following = std::make_shared<Following>();
    auto begun = co_await begin_reading(*following);
    if (!begun) {
      co_await seams_.clock.after(std::chrono::milliseconds(200));
      continue;
    }
    reading_ = following;
    co_await read_from(*following);
    ++counts_.overtaken_by_purge;
  }
}

Task<Result<void>> ClusterRm::begin_reading(Following& following) {
  CO_ASSIGN_OR_RETURN(following.journal, co_await QuorumJournal::open(seams_, url(), options_));
  CO_ASSIGN_OR_RETURN(following.images,
                      co_await StateImages::open(seams_, std::string(kDirectory) + "/images",
                                                 *following.journal, "rm"));
  if (following.journal->start().txid.value == 0) {
    applied_ = StateImage();
    applied_.position = following.journal->start();
    co_return ok();
  }
  CO_ASSIGN_OR_RETURN(applied_, co_await following.images->load());
  ++counts_.states_from_images;
  followed_ = std::max(followed_, applied_.position.txid);
  note([&] {
    history_.demand(5, applied_.state == history_.state_at(applied_.position.txid), [&] {
      return fmt::format("{}: the image of txid {} holds another state than the log gave", name_,
                         applied_.position.txid.value);
    });
  });
  co_return ok();
}

Task<void> ClusterRm::read_from(Following& following) {
  QuorumReader reader(following.journal->members(), applied_.position);
  Digest state = applied_.state;
  while (true) {
    const std::uint64_t moved = reader.changes_of_member();
    auto frames = co_await reader.follow();
    counts_.followers_moved += reader.changes_of_member() - moved;
    if (!frames && frames.error().code() == ErrorCode::kNotFound) co_return;
    if (!frames) {
      if (frames.error().code() == ErrorCode::kDamaged)
        damage_ = fmt::format("{} follows: {}", name_, frames.error().text());
      co_await seams_.clock.after(std::chrono::milliseconds(100));
      continue;
    }
    note([&] {
      for (const FrameView& frame : *frames) {
        ++counts_.frames_followed;
        history_.committed(frame.header->position(), fmt::format("the reader on {}", name_));
        followed_ = frame.header->last();
        const bool is_data = frame.header->frame_kind() == FrameKind::kData;
        for (TransactionCursor c = frame.transactions(); is_data && c.next();) {
          history_.saw(c.txid(), c.bytes(), name_);
          state = history_.fold(state, c.txid(), c.bytes(), name_);
        }
        applied_ = {frame.header->position(), state};
      }
    });
  }
}

void ClusterRm::change(wire::ChangeRequest request) {
  if (reigns()) reign_tasks_.add(change_members(std::move(request)));
}

Task<void> ClusterRm::change_members(wire::ChangeRequest request) {
  QuorumWriter* writer = quorum();
  if (writer == nullptr) co_return;
  ++changes_under_way_;
  KJ_DEFER(--changes_under_way_);
  const auto* removal = std::get_if<wire::RemoveMember>(&request.change);
  const std::optional<Uuid> disk = removal != nullptr ? std::optional(removal->disk) : std::nullopt;
  if (disk) leaving_.insert(*disk);
  KJ_DEFER(if (disk) leaving_.erase(leaving_.find(*disk)));
  auto changed = co_await writer->change(std::move(request));
  if (changed)
    ++counts_.members_changed;
  else
    ++counts_.changes_refused;
}

Configuration ClusterRm::after_removals(Configuration configuration) const {
  std::erase_if(configuration.members,
                [this](const Member& member) { return leaving_.contains(member.disk); });
  return configuration;
}

void ClusterRm::purge_below(TxId txid) {
  history_.may_purge(txid);
  if (reigns()) reign_tasks_.add(purge(txid));
}

void ClusterRm::purge_at_once(TxId txid) {
  history_.may_purge(txid);
  if (reigns()) reign_tasks_.add(journal_->purge(txid).ignoreResult());
}

void ClusterRm::checkpoint() {
  tasks_.add(save_image());
}

Task<void> ClusterRm::save_image() {
  const std::shared_ptr<Following> reading = reading_;
  if (reading == nullptr) co_return;
  const StateImage image = applied_;
  history_.may_purge(image.position.txid);
  const Result<void> saved = co_await reading->images->save(image);
  if (saved) ++counts_.images_saved;
  // Mostly until the nodes have the image.
  co_await seams_.clock.after(std::chrono::milliseconds(seams_.random.below(1000)));
}

Task<void> ClusterRm::purge(TxId txid) {
  co_await save_image();
  auto purged = co_await journal_->purge(txid);
  (void)purged;
}

void ClusterRm::ask_outcomes() {
  if (reigns()) reign_tasks_.add(ask());
}

Task<void> ClusterRm::ask() {
  const std::size_t count = history_.submissions().size();
  for (std::size_t id = 0; id < count; ++id) {
    const auto ticket = history_.submissions()[id].ticket;
    if (!ticket) continue;
    auto outcome = co_await journal_->outcome(*ticket);
    if (!outcome || *outcome == Outcome::kUnknownYet) continue;
    ++counts_.outcomes;
    const auto& now = history_.submissions()[id];
    if (*outcome == Outcome::kNever && now.in_log && broken_.empty())
      broken_ =
          fmt::format("the outcome of transaction {} is never, but a reader saw it at txid {}", id,
                      now.seen_at.value);
  }
}

}  // namespace varve
