#include "journal/backup/copy/image_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_verifier.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "journal/wire/state_votes.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kImageVotesWaitMax{2};

using Votes = std::vector<wire::ReplicaInfo>;

struct OfferedImage {
  TxId txid;
  Directory* directory = nullptr;
};

// Returns what the running replicas say of their states. Waits briefly while the state at `txid` is
// undecided.
Task<Votes> ask_for_votes(Seams seams, JournalUrl url, TxId txid) {
  const KindTraits traits = kind_of(url).traits();
  if (traits.own_directory) co_return Votes();
  // The replicas of a shared directory may elect although the operator's address does not say so.
  url.elects = traits.has_files;
  // Nodes list only connected replicas. A note in a store outlasts its replica.
  const SurveyProof proof = traits.has_nodes ? SurveyProof::kNotNeeded : SurveyProof::kNeeded;
  kj::Own<ReplicaSurvey> survey = survey_replicas(seams, std::move(url), proof);
  const std::chrono::nanoseconds until = seams.clock.now() + kImageVotesWaitMax;
  while (true) {
    Votes votes;
    for (FoundReplica& replica : survey->findings().replicas)
      votes.push_back(std::move(replica.info));
    const bool waits = is_undecided(txid, votes) && seams.clock.now() < until;
    if (survey->has_heard_all() && !waits) co_return votes;
    co_await survey->when_changed();
  }
}

// A replica tells only its newest vote.
bool are_votes_replaced(TxId txid, const Votes& votes) {
  return std::ranges::any_of(votes, [txid](const auto& one) { return one.checked.txid > txid; });
}

wire::HeldImage as_held(const SourceImage& image) {
  return {image.position(), image.reader->file_bytes(), image.reader->point().state};
}

// A purge removes the name of an image before its parts. So an image that lacks a part, and still
// has its name, is corrupt.
Task<Error> why_unreadable(Directory& directory, TxId txid, Error failure) {
  if (failure.code() != ErrorCode::kNotFound) co_return failure;
  const OpenMode mode;
  const Result<kj::Own<File>> again = co_await directory.open(image_name(txid), mode);
  co_return again ? Error(ErrorCode::kDamaged, failure.text()) : again.error();
}

Task<Result<SourceImage>> open_if_good(Seams seams, Directory& directory, TxId txid,
                                       JournalSource& source) {
  const OpenMode mode;
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.open(image_name(txid), mode));
  SourceImage image;
  image.file = file.get();
  Result<kj::Own<ImageReader>> reader = co_await ImageReader::open(kj::mv(file));
  if (!reader) co_return fail(co_await why_unreadable(directory, txid, reader.error()));
  image.reader = kj::mv(*reader);
  const ImagePoint point = image.reader->point();
  if (point.namespace_id != source.namespace_id() || point.lineage != source.lineage() ||
      point.position.txid != txid)
    co_return fail(ErrorCode::kNotFound, image.file->path() + " is another image");
  if (txid <= source.end().txid) {
    const Result<void> in_log = co_await check_in_source(source, point.position);
    if (!in_log) co_return fail(in_log.error().within(image.file->path()));
  }
  const Result<void> verified = co_await verify_image(*image.reader, seams.workers);
  if (!verified) co_return fail(co_await why_unreadable(directory, txid, verified.error()));
  co_return kj::mv(image);
}

TxId highest_fitting(const JournalSource& source, const ImageSearch& search) {
  return search.before_fence ? source.highest_txid() : source.end().txid;
}

// The txid of the oldest image at or above `least`; 0: there is none.
TxId oldest_from(TxId least, const FoundFiles& found) {
  for (const std::string& name : found.names)
    if (const auto txid = parse_image_name(name); txid && *txid >= least) return *txid;
  return {};
}

// The cause kPurged says that checkpoints may have replaced the images.
Task<Result<SourceImage>> search_once(Seams seams, JournalSource& source, ImageSearch search) {
  const TxId least = std::max(search.least, source.start().position.txid);
  const TxId most = highest_fitting(source, search);
  Error problem(ErrorCode::kNotFound,
                fmt::format("there is none{}{}: name the folder with the journal's images",
                            search.folder.empty() ? "" : " in ", search.folder));
  const auto note = [&problem](const Error& error) {
    if (problem.code() == ErrorCode::kNotFound && error.code() != ErrorCode::kNotFound)
      problem = error;
  };
  Result<FoundFiles> in_folder;
  if (!search.folder.empty()) in_folder = co_await find_image_files(seams.disk, search.folder);
  // A viewer of nodes warns about the end of their log, but the caller knows more about that end.
  static const LogSink kNoLog = [](LogLevel, std::string_view) {};
  const JournalKind& kind = kind_of(search.url);
  const LogSink& log = kind.traits().has_nodes ? kNoLog : seams.log;
  const Seams viewer{seams.clock,   seams.disk, seams.network, seams.random,
                     seams.workers, log,        seams.stores};
  Result<FoundFiles> in_journal = co_await kind.find_images(viewer, search.url);

  std::vector<OfferedImage> offers;
  bool has_only_later = false;  // the folder or the journal has no image up to the end any more
  const auto add = [&](Result<FoundFiles>& found) {
    if (!found) return note(found.error());
    has_only_later = has_only_later || oldest_from(source.start().position.txid, *found) > most;
    for (const std::string& name : found->names) {
      const std::optional<TxId> txid = parse_image_name(name);
      if (!txid || *txid < least || *txid > most) continue;
      offers.insert(offers.end(), found->copies, {*txid, found->directory.get()});
    }
  };
  add(in_folder);
  add(in_journal);
  // A checkpoint may also be the reason why no offer is taken: it removes an image, purges the
  // frame that proves the image's history, and replaces the votes on the image.
  const bool is_overtaken = has_only_later || !offers.empty();
  const auto none = [&]() -> Error {
    if (!is_overtaken || search.is_needed || problem.code() != ErrorCode::kNotFound) return problem;
    return {ErrorCode::kNotFound, problem.text(), ErrorCause::kPurged};
  };
  if (offers.empty()) co_return fail(none());
  std::ranges::stable_sort(offers, std::ranges::greater(), &OfferedImage::txid);

  // Ask before the download, which may last until the next checkpoint replaces the votes.
  const Votes votes = co_await ask_for_votes(seams, search.url, offers.front().txid);
  // A journal keeps no image that earlier votes have refuted. The folder of its maker may keep it.
  const auto is_decided = [&](OfferedImage offer) {
    const bool is_in_journal =
        in_journal && std::ranges::count(in_journal->names, image_name(offer.txid)) > 0;
    return !is_undecided(offer.txid, votes) &&
           (is_in_journal || !are_votes_replaced(offer.txid, votes));
  };
  const auto undecided = std::ranges::stable_partition(offers, is_decided);
  if (!search.is_needed) offers.erase(undecided.begin(), undecided.end());
  for (const OfferedImage& offer : offers) {
    Result<SourceImage> image = co_await open_if_good(seams, *offer.directory, offer.txid, source);
    if (image && is_contested(as_held(*image), votes)) {
      const std::string why = image->file->path() + " is not of the state that the replicas have";
      if (problem.code() == ErrorCode::kNotFound) problem = Error(ErrorCode::kNotFound, why);
      continue;
    }
    if (image && !is_decided(offer))
      seams.log(LogLevel::kWarning,
                image->file->path() + " is the only image, and the replicas have not confirmed it");
    if (image && problem.code() != ErrorCode::kNotFound)
      seams.log(LogLevel::kWarning, problem.within("an image is passed over").text());
    if (image) co_return kj::mv(image);
    note(image.error());
  }
  co_return fail(none());
}

}  // namespace

// A second look at the journal tells replaced images from none (B16).
Task<Result<SourceImage>> newest_good_image(Seams seams, JournalSource& source,
                                            ImageSearch search) {
  Result<SourceImage> image = co_await search_once(seams, source, search);
  if (image || search.is_needed || image.error().cause() != ErrorCause::kPurged)
    co_return kj::mv(image);
  const Error none(ErrorCode::kNotFound, image.error().text());
  search.least = highest_fitting(source, search).next();
  UnheardWork unheard;
  CO_ASSIGN_OR_RETURN(kj::Own<JournalSource> now,
                      co_await kind_of(search.url).describe(seams, search.url, unheard));
  if (highest_fitting(*now, search) < search.least) co_return fail(none);
  const Result<SourceImage> later = co_await search_once(seams, *now, search);
  if (!later && later.error().code() != ErrorCode::kNotFound) co_return fail(later.error());
  if (!later && later.error().cause() != ErrorCause::kPurged) co_return fail(none);
  co_return fail(Error(ErrorCode::kNotFound,
                       "checkpoints have replaced the images that fit the copied log: try again",
                       ErrorCause::kPurged));
}

Error needs_image(const Error& why, TxId start) {
  return why.within(
      fmt::format("the log begins after txid {}, so the backup needs an image from there or later",
                  start.value));
}

}  // namespace varve
