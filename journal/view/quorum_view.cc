#include "journal/view/quorum_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "base/result.h"
#include "base/uuid.h"
#include "fsimage/image_names.h"
#include "journal/admin/quorum_survey.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/quorum/rules/log_choice.h"
#include "journal/view/read_only_files.h"
#include "journal/wire/frame_stream.h"
#include "journal/wire/image_client.h"
#include "journal/wire/node_problems.h"

namespace varve {

namespace {

// How long a viewer waits for a silent node.
constexpr std::chrono::seconds kViewTimeout{5};
// A follower waits less, because the answer only spares it old frames.
constexpr std::chrono::seconds kSegmentTimeout{1};
// A live leader confirms its newest frames within this time.
constexpr std::chrono::milliseconds kConfirmationTimeout{500};
constexpr std::chrono::milliseconds kConfirmationPause{10};

// A fetched file, under the name that it has on the nodes.
class FetchedFile final : public ReadOnlyFile {
 public:
  FetchedFile(kj::Own<File> file, std::string path)
      : ReadOnlyFile(std::move(path)), file_(kj::mv(file)) {}

  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override {
    return file_->read(offset, out);
  }
  kj::Promise<Result<std::uint64_t>> size() override { return file_->size(); }

 private:
  kj::Own<File> file_;
};

Task<Result<kj::Own<File>>> nameless_file(Seams seams) {
  const char* const chosen = std::getenv("TMPDIR");
  const std::string path = chosen != nullptr && *chosen != '\0' ? chosen : "/tmp";
  const std::string name = "varve-" + to_hex(seams.random.uuid());
  CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.open_directory(path));
  CO_ASSIGN_OR_RETURN(auto file, co_await directory->create(name));
  CO_TRY(co_await directory->remove(name));
  co_return kj::mv(file);
}

class QuorumDirectory final : public ReadOnlyDirectory {
 public:
  QuorumDirectory(Seams seams, RemoteLog place) : seams_(seams), place_(std::move(place)) {}

  const std::string& path() const override { return place_.address; }
  Opened open(std::string name, OpenMode) override { return fetch(std::move(name), false); }
  Opened open_ends(std::string name) { return fetch(std::move(name), true); }
  kj::Promise<Result<std::vector<std::string>>> list() override { return ask_for_names(); }

 private:
  Task<Result<std::vector<std::string>>> ask_for_names() {
    std::set<std::string> names;
    std::optional<Error> failure;
    for (const RemoteLog::Copy& copy : place_.copies) {
      const auto held =
          co_await ask_for_images(seams_, copy.node, place_.journal, TxId(), kViewTimeout);
      if (held) {
        for (const wire::HeldImage& image : *held) names.insert(image_name(image.position.txid));
      } else {
        failure = held.error();
      }
    }
    if (failure && names.empty()) co_return fail(ErrorCode::kIo, failure->text());
    co_return std::vector<std::string>(names.begin(), names.end());
  }

  Task<Result<kj::Own<File>>> fetch(std::string name, bool only_ends) {
    const std::string whole_name = path() + "/" + name;
    const std::optional<TxId> txid = parse_image_name(name);
    if (!txid)
      co_return fail(ErrorCode::kNotFound, whole_name + ": nodes send no files but images");
    std::string refusals;
    const std::size_t first = opened_[name]++;
    for (std::size_t i = 0; i < place_.copies.size(); ++i) {
      const RemoteLog::Copy& copy = place_.copies[(first + i) % place_.copies.size()];
      Result<kj::Own<File>> made = co_await nameless_file(seams_);
      // A caller would take kNotFound for a missing image.
      if (!made)
        co_return fail(ErrorCode::kIo,
                       fmt::format("fetching {}: {}; set TMPDIR to a writable directory",
                                   whole_name, made.error().text()));
      kj::Own<File>& file = *made;
      const Result<void> fetched = co_await download(copy.node, *txid, *file, only_ends);
      if (fetched) co_return kj::Own<File>(kj::heap<FetchedFile>(kj::mv(file), whole_name));
      refusals += (refusals.empty() ? ": " : "; ") + fetched.error().text();
    }
    co_return fail(ErrorCode::kIo, "fetching " + whole_name + refusals);
  }

  Task<Result<void>> download(const std::string& node, TxId txid, File& file, bool only_ends) {
    CO_ASSIGN_OR_RETURN(auto image, co_await ImageDownload::open(seams_, node, place_.journal, txid,
                                                                 kViewTimeout, only_ends));
    const ImagePieces next_piece = image->pieces();
    for (std::uint64_t offset = 0; offset < image->image().bytes;) {
      CO_ASSIGN_OR_RETURN(const ImagePiece piece, co_await next_piece());
      if (piece.bytes.empty()) co_return fail(ErrorCode::kDamaged, node + " has sent too little");
      const std::vector<Bytes> pieces(1, piece.bytes);
      CO_TRY(co_await file.write(offset, pieces));
      offset += piece.bytes.size();
      if (image->image().only_ends && offset == kImageEndBytes)
        offset = image->image().bytes - kImageEndBytes;
    }
    co_return ok();
  }

  Seams seams_;
  const RemoteLog place_;
  std::map<std::string, std::size_t> opened_;  // opens per name; picks the first copy to ask
};

// Reads frames from the given copies only, and fails when each of them has failed once in a row.
// QuorumReader does not suit a viewer: it needs a majority to open, and waits for unreachable
// nodes.
class QuorumFrames final : public FrameReader {
 public:
  QuorumFrames(Seams seams, RemoteLog place, TxId first)
      : seams_(seams), place_(std::move(place)), first_(first), at_(place_.start()) {}
  ~QuorumFrames() noexcept(false) override {}

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    std::vector<FrameView> frames;
    std::vector<std::string> refusals;
    while (frames.empty() && at_.txid < place_.committed().txid) {
      const bool was_open = stream_.get() != nullptr;
      const Result<void> taken = co_await take(place_.copies[copy_], frames);
      if (taken) {
        refusals.clear();
        continue;
      }
      stream_ = nullptr;
      // A node drops a reader that pauses, for example behind a pager. So ask the same node again.
      if (was_open && taken.error().code() != ErrorCode::kDamaged) continue;
      refusals.push_back(taken.error().text());
      if (refusals.size() == place_.copies.size())
        co_return fail(taken.error().code(),
                       fmt::format("reading {} after txid {}: {}", place_.address, at_.txid.value,
                                   fmt::join(refusals, "; ")));
      copy_ = (copy_ + 1) % place_.copies.size();
    }
    co_return frames;
  }

  Task<Result<void>> take(const RemoteLog::Copy& copy, std::vector<FrameView>& frames) {
    if (stream_.get() == nullptr) {
      // Ask the node to skip the frames before `first_`.
      std::vector<LogPosition> after(1, at_);
      if (first_ > at_.txid.next()) after.push_back(any_frame_at(TxId{first_.value - 1}));
      const LogPosition only_committed;
      CO_ASSIGN_OR_RETURN(stream_, co_await FrameStream::open(seams_, copy.node, place_.journal,
                                                              after, only_committed, kViewTimeout));
    }
    CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> sent, co_await stream_->next());
    if (sent.empty()) co_return fail(ErrorCode::kIo, copy.node + " has no more frames");
    const TxId end = place_.committed().txid;
    for (const FramePtr& frame : sent) {
      if (frame->header().first() >= first_ && frame->header().last() <= end)
        frames.push_back({&frame->header(), frame->body(), frame});
    }
    at_ = stream_->position();
    co_return ok();
  }

  Seams seams_;
  const RemoteLog place_;
  const TxId first_;
  LogPosition at_;
  std::size_t copy_ = 0;
  kj::Own<FrameStream> stream_;
};

// Two logs with frames of one epoch are equal up to the lower of these frames (Lemma A).
bool holds_frame(const wire::CopyState& copy, const LogPosition& frame) {
  return copy.end() == frame || std::ranges::any_of(copy.branches, [&](const LogPosition& last) {
           return last.epoch == frame.epoch && last.txid >= frame.txid;
         });
}

// The writer's own rule (R18): a majority has stored the frame before it promised a later epoch.
bool has_majority_in_its_term(const std::vector<PromiseAnswer>& answers,
                              const Configuration& configuration, const LogPosition& frame) {
  std::vector<Acknowledgement> stored;
  for (const Member& member : configuration.members) {
    const auto answer = std::ranges::find(answers, member.address, &PromiseAnswer::address);
    if (answer != answers.end() && answer->state.disk == member.disk &&
        answer->state.promised == frame.epoch && holds_frame(answer->state, frame))
      stored.push_back({member.role, frame.txid});
  }
  return acknowledged_by_majority(configuration, stored) == frame.txid;
}

// A candidate has got promises and has written nothing. If all members have the same log and the
// same promise, no candidate can choose another log, and no older writer can change one.
bool is_the_only_log(const QuorumFindings& findings, const wire::CopyState& copy) {
  return copy.configuration.txid <= findings.committed.txid &&
         std::ranges::all_of(findings.nodes, [&](const NodeFinding& node) {
           return !node.member ||
                  (node.state && node.problem.empty() && node.state->end() == copy.end() &&
                   node.state->promised == copy.promised);
         });
}

Task<bool> is_confirmed_soon(Seams seams, JournalIdentity journal, QuorumTail tail) {
  const std::chrono::nanoseconds until = seams.clock.now() + kConfirmationTimeout;
  kj::Own<NodeConnection> connection;
  while (true) {
    const Result<wire::CopyState> state =
        co_await ask_for_state(seams, tail.holders.front(), journal, connection, kViewTimeout);
    if (state && state->committed.txid >= tail.end.txid) co_return true;
    if (!state || state->writer_alive.empty() || seams.clock.now() >= until) co_return false;
    co_await seams.clock.after(kConfirmationPause);
  }
}

Result<RemoteLog> place_from(Seams seams, const QuorumFindings& findings,
                             const std::string& address) {
  ASSIGN_OR_RETURN(RemoteLog place, log_of_copies(seams, findings, address));
  if (place.copies.size() <= place.missing.size())
    seams.log(LogLevel::kWarning,
              fmt::format("only {} of {} nodes can be read; the journal may continue after txid {}",
                          place.copies.size(), place.copies.size() + place.missing.size(),
                          place.committed().txid.value));
  return place;
}

}  // namespace

// Each majority gives a bound, and the one with the oldest logs gives the lowest.
std::optional<QuorumTail> tail_of(const QuorumFindings& findings) {
  std::vector<PromiseAnswer> answers;
  for (const NodeFinding& node : findings.nodes)
    if (node.state && node.problem.empty()) answers.push_back({node.address, *node.state});
  std::ranges::stable_sort(answers, [](const PromiseAnswer& a, const PromiseAnswer& b) {
    return is_better_log(b.state.end(), a.state.end());
  });
  std::vector<PromiseAnswer> oldest;
  for (const PromiseAnswer& answer : answers) {
    oldest.push_back(answer);
    const std::optional<LogChoice> choice = choose_log(oldest).value_or(std::nullopt);
    if (!choice) continue;
    const wire::CopyState& chosen = oldest[choice->best].state;
    QuorumTail tail{.end = chosen.end()};
    for (const PromiseAnswer& one : answers)
      if (holds_frame(one.state, tail.end)) tail.holders.push_back(one.address);
    tail.stays = has_majority_in_its_term(answers, choice->configuration, tail.end) ||
                 is_the_only_log(findings, chosen);
    return tail;
  }
  return std::nullopt;
}

Result<RemoteLog> log_of_copies(Seams seams, const QuorumFindings& findings,
                                const std::string& address) {
  RemoteLog place{.address = address};
  for (const NodeFinding& node : findings.nodes) {
    if (node.state && node.state->lineage >= place.journal.lineage)
      place.journal = {findings.journal, node.state->namespace_id, node.state->lineage};
  }
  NodeProblems problems;
  for (const NodeFinding& node : findings.nodes) {
    if (!node.state || node.state->removed) {
      if (!node.member && !findings.configuration.members.empty()) continue;  // a former member
      place.missing.push_back(with_address(node.address, node.problem));
      problems.add(node.address, node.problem);
    } else if (node.state->lineage != place.journal.lineage) {
      place.missing.push_back(node.address + ": its copy is of an older lineage");
    } else {
      place.copies.push_back(
          {node.address, node.state->start.position, node.state->committed, node.segments});
    }
  }
  if (place.copies.empty())
    return fail(ErrorCode::kIo,
                fmt::format("no node of {} can be read: {}", address, problems.text()));
  place.read = [seams](RemoteLog copies, TxId first) -> kj::Own<FrameReader> {
    return kj::heap<QuorumFrames>(seams, std::move(copies), first);
  };
  return place;
}

kj::Promise<Result<kj::Own<File>>> open_image_ends(Directory& directory, std::string name) {
  auto* const nodes = dynamic_cast<QuorumDirectory*>(&directory);
  return nodes != nullptr ? nodes->open_ends(std::move(name)) : directory.open(std::move(name), {});
}

Task<Result<FoundLog>> view_quorum(Seams seams, JournalUrl url) {
  const std::string address = fmt::format("quorum://{}/{}", fmt::join(url.hosts, ","), url.name);
  const QuorumFindings findings = co_await survey_quorum(seams, url, kViewTimeout);
  CO_ASSIGN_OR_RETURN(RemoteLog place, place_from(seams, findings, address));
  const TxId committed = place.committed().txid;
  if (const auto tail = tail_of(findings); tail && tail->end.txid > committed) {
    const bool is_confirmed = co_await is_confirmed_soon(seams, place.journal, *tail);
    if (!is_confirmed)
      seams.log(LogLevel::kWarning,
                fmt::format("txids {} to {} may be acknowledged, and are not shown: no leader has "
                            "confirmed them to the nodes",
                            committed.next().value, tail->end.txid.value));
  }
  FoundLog log;
  log.parts.emplace_back().files.directory = kj::heap<QuorumDirectory>(seams, place);
  log.remote = std::move(place);
  co_return kj::mv(log);
}

Task<std::optional<LogPosition>> before_segment_of(Seams seams, JournalUrl url, TxId txid) {
  const QuorumFindings findings = co_await survey_quorum(seams, url, kSegmentTimeout);
  const Result<RemoteLog> place = place_from(seams, findings, url.name);
  if (!place) co_return std::nullopt;
  const RemoteLog& remote = *place;
  TxId before;
  for (const SegmentInfo& segment : remote.segments())
    if (segment.name.first <= txid) before = segment.name.first.previous();
  if (before <= remote.start().txid) co_return std::nullopt;
  const std::vector<LogPosition> after(1, any_frame_at(before));
  const LogPosition only_committed;
  for (const RemoteLog::Copy& copy : remote.copies) {
    if (copy.committed.txid < before) continue;
    const auto stream = co_await FrameStream::open(seams, copy.node, remote.journal, after,
                                                   only_committed, kSegmentTimeout);
    if (stream) co_return (*stream)->position();
  }
  co_return std::nullopt;
}

}  // namespace varve
