#include "editlog/verify/log_verifier.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "base/digest.h"
#include "base/disk.h"
#include "base/result.h"
#include "base/task.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/unwritten_space.h"
#include "editlog/format/version_file.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/recovery/sector_sweep.h"
#include "editlog/recovery/segment_scan.h"
#include "editlog/recovery/superseded_segment.h"
#include "editlog/verify/log_findings.h"
#include "editlog/verify/segment_verifier.h"
#include "varve/types.h"

namespace varve {
namespace {

// Verifies the files of a log's directory that hold no acknowledged frames: the reserve, and
// segments prepared ahead.

std::uint64_t first_not_zero(Bytes bytes) {
  return static_cast<std::uint64_t>(
      std::ranges::find_if(bytes, [](std::byte b) { return b != std::byte{0}; }) - bytes.begin());
}

// Zeros but for one byte: no frame leaves that in a sector, rot does.
bool is_nearly_zero(Bytes sector) {
  return std::ranges::count(sector, std::byte{0}) + 1 == static_cast<std::ptrdiff_t>(sector.size());
}

class PreparedVerifier {
 public:
  PreparedVerifier(File& file, std::string name, Uuid namespace_id, LogFindings& findings)
      : file_(file), name_(std::move(name)), namespace_id_(namespace_id), findings_(findings) {}

  Task<Result<void>> run() {
    AlignedBuffer head(kFramesOffset);
    CO_ASSIGN_OR_RETURN(const std::size_t got, co_await file_.read(0, head.span(0, kFramesOffset)));
    // After the head: a running log gives the file its size first, and then its record.
    CO_ASSIGN_OR_RETURN(size_, co_await file_.size());
    const Bytes bytes = std::as_const(head).span(0, got);
    if (got < kFramesOffset ||
        all_zero(bytes.subspan(kPreallocationOffset, sizeof(PreallocationRecord))))
      co_return co_await check_unrecorded(bytes);
    record_ = load_as<PreallocationRecord>(bytes.subspan(kPreallocationOffset));
    if (auto wrong = check_preallocation_record(record_, namespace_id_, file_.path())) {
      findings_.damage(name_, kPreallocationOffset, wrong->text());
      co_return ok();
    }
    if (record_.total_bytes() != size_)
      findings_.damage(name_, size_,
                       fmt::format("prepared with {} bytes, has {}", record_.total_bytes(), size_));
    check_zeros(bytes);
    CO_ASSIGN_OR_RETURN(old_sectors_, co_await read_old_sectors(file_, record_, size_));
    if (all_zero(bytes.first(kSectorBytes))) co_return co_await check_space(kFramesOffset);
    co_return co_await check_opened(bytes);
  }

 private:
  // The record is not on the disk yet: zeros, or unwritten space of a salt that nobody knows. The
  // head is not read again, since a running log may write it meanwhile.
  Task<Result<void>> check_unrecorded(Bytes head) {
    if (!all_zero(head))
      findings_.damage(name_, first_not_zero(head), "not zero, in the head of a segment");
    auto look = [this](std::uint64_t offset, Bytes sector) {
      if (!is_one_word(sector)) findings_.damage(name_, offset, "neither zero nor unwritten");
    };
    co_return co_await sweep_sectors(file_, kFramesOffset, size_, look);
  }

  void check_zeros(Bytes head) {
    const Bytes zeros = head.subspan(kPreallocationOffset + sizeof(PreallocationRecord));
    if (!all_zero(zeros))
      findings_.damage(name_, kFramesOffset - zeros.size() + first_not_zero(zeros),
                       "not zero, in the head of a segment");
  }

  // The crash came between the first frames and the file's name.
  Task<Result<void>> check_opened(Bytes head) {
    const auto header = load_as<SegmentHeader>(head);
    if (auto wrong = check_segment_header(header, namespace_id_, file_.path())) {
      findings_.damage(name_, 0, wrong->text());
      co_return ok();
    }
    note_opened();
    const SegmentHead segment{.header = header,
                              .preallocation = record_,
                              .file_bytes = size_,
                              .old_sectors = old_sectors_};
    CO_ASSIGN_OR_RETURN(const SegmentScan scan, co_await scan_segment(file_, segment));
    co_return co_await check_space(scan.stop.offset);
  }

  void note_opened() {
    findings_.note(name_, 0,
                   "opened, but it never got its name: its frames were not acknowledged; the next "
                   "open removes it");
  }

  Task<Result<void>> check_space(std::uint64_t from) {
    bool written = false;
    const UnwrittenSpace unwritten(namespace_id_, record_.salt, old_sectors_);
    auto look = [&](std::uint64_t offset, Bytes sector) {
      if (unwritten.holds(offset, sector)) return;
      if (all_zero(sector)) return;  // not filled yet
      if (auto rot = rot_in_unwritten(namespace_id_, record_.salt, offset, sector)) {
        findings_.damage(name_, *rot, "unwritten space is not as it was prepared");
      } else if (sector.size() < kSectorBytes || is_nearly_zero(sector)) {
        findings_.damage(name_, offset + first_not_zero(sector), "neither unwritten nor zero");
      } else {
        written = true;
      }
    };
    CO_TRY(co_await sweep_sectors(file_, from, size_, look));
    if (written && from == kFramesOffset) note_opened();
    co_return ok();
  }

  File& file_;
  std::string name_;
  Uuid namespace_id_;
  LogFindings& findings_;
  PreallocationRecord record_;
  std::shared_ptr<OldSectors> old_sectors_;
  std::uint64_t size_ = 0;
};

// All zeros. `findings` outlives the task, here and below.
Task<Result<void>> verify_zeros(File& file, std::string name, LogFindings& findings) {
  CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await file.size());
  auto look = [&](std::uint64_t offset, Bytes sector) {
    if (!all_zero(sector)) findings.damage(name, offset + first_not_zero(sector), "not zero");
  };
  co_return co_await sweep_sectors(file, 0, size, look);
}

// A prepared segment: its record, and unwritten space. It need not be filled to its end: a log
// fills its stock slowly, and a close does not wait for that. First frames that never got their
// name make a note.
Task<Result<void>> verify_prepared(File& file, std::string name, Uuid namespace_id,
                                   LogFindings& findings) {
  PreparedVerifier verifier(file, std::move(name), namespace_id, findings);
  co_return co_await verifier.run();
}

// Each on a thread of its own.
constexpr std::size_t kSegmentsAtOnce = 3;

struct CheckedSegment {
  SegmentVerdict verdict;
  LogFindings findings;

  Task<Result<void>> read(File& file, SegmentPlace place) {
    CO_ASSIGN_OR_RETURN(verdict, co_await verify_segment(file, place, findings));
    co_return ok();
  }
};

bool about_bytes(const Error& error) {
  return error.code() == ErrorCode::kDamaged || error.code() == ErrorCode::kForeign ||
         error.code() == ErrorCode::kNewerLayout || error.code() == ErrorCode::kNotFound;
}

class LogVerifier {
 public:
  LogVerifier(Directory& directory, VerifyProgress progress)
      : directory_(directory), progress_(std::move(progress)) {}

  Task<Result<LogVerification>> run() {
    CO_ASSIGN_OR_RETURN(const auto names, co_await directory_.list());
    found_ = survey(names);
    if (!found_.version && !found_.slots && found_.segments.empty())
      co_return fail(
          ErrorCode::kNotFound,
          fmt::format("verifying {}: no VERSION, superblock or segments: it holds no log",
                      directory_.path()));
    CO_TRY(co_await check_slots());
    CO_TRY(co_await check_version());
    drop_taken_back();
    CO_TRY(co_await drop_superseded());
    kj::Promise<Result<LogFindings>> beside = check_spare_files();
    CO_TRY(co_await check_segments());
    check_end();
    CO_ASSIGN_OR_RETURN(const LogFindings of_spare_files, co_await kj::mv(beside));
    findings().add(of_spare_files);
    for (const std::string& name : found_.foreign)
      findings().note(name, 0, "a foreign name; left alone");
    co_return std::move(result_);
  }

 private:
  LogFindings& findings() { return result_.findings; }

  Task<Result<kj::Own<File>>> open(std::string name) {
    auto file = co_await directory_.open(name, {});
    if (!file) co_return fail(file.error());
    CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await (*file)->size());
    if (progress_) progress_(name, size);
    result_.bytes += size;
    co_return kj::mv(*file);
  }

  Task<Result<void>> check_slots() {
    const std::string name(kSlotsFile);
    if (!found_.slots) {
      findings().damage(name, 0, "missing");
      co_return ok();
    }
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open(name));
    CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await file->size());
    if (size != kSlotsFileBytes)
      findings().damage(name, std::min(size, kSlotsFileBytes),
                        fmt::format("expected {} bytes, found {}", kSlotsFileBytes, size));
    AlignedBuffer buffer(kSlotsFileBytes);
    CO_ASSIGN_OR_RETURN(const std::size_t got,
                        co_await file->read(0, buffer.span(0, kSlotsFileBytes)));
    const Bytes bytes = std::as_const(buffer).span(0, got);
    const Bytes first = bytes.first(std::min(got, kSlotBytes));
    take_slots(decode_slot(first), decode_slot(bytes.subspan(first.size())));
    co_return ok();
  }

  void take_slots(const Result<DecodedSlot>& first, const Result<DecodedSlot>& second) {
    const std::string name(kSlotsFile);
    if (!first) findings().damage(name, 0, first.error().text());
    if (!second) findings().damage(name, kSlotBytes, second.error().text());
    if (!first && !second) return;
    const DecodedSlot& better =
        !first || (second && second->sequence > first->sequence) ? *second : *first;
    if (first && second && first->sequence != second->sequence)
      findings().note(
          name, 0,
          fmt::format("the copies of the superblock are {} and {}: a change was not finished",
                      first->sequence, second->sequence));
    result_.state = better.state;
    end_ = better.state.start.position;
    result_.last = end_->txid;
    if (better.state.tail_unknown)
      findings().unknown_tail(
          name, "the log's end is in doubt: frames after it may be lost that other copies have");
    if (better.state.restarting) findings().note(name, 0, "a reset is not finished");
    if (better.state.cut)
      findings().note(
          name, 0,
          fmt::format("a truncation at txid {} is not finished", better.state.cut->txid.value));
  }

  Task<Result<void>> check_version() {
    const std::string name(kVersionFile);
    auto version = co_await read_version(directory_);
    if (!version && !about_bytes(version.error())) co_return fail(version.error());
    if (!version)
      findings().damage(name, 0, found_.version ? version.error().text() : "missing");
    else if (result_.state && *version != version_of(*result_.state))
      findings().damage(name, 0, "it names another namespace, disk or lineage than the superblock");
    if (version) namespace_id_ = version->namespace_id;
    if (version) lineage_ = version->lineage;
    if (result_.state) namespace_id_ = result_.state->namespace_id;
    if (result_.state) lineage_ = result_.state->lineage;
    co_return ok();
  }

  // What a cut or a restart that was not finished takes away is not part of the log any more.
  void drop_taken_back() {
    if (!result_.state) return;
    const auto& cut = result_.state->cut;
    while (!found_.segments.empty() &&
           (result_.state->restarting || (cut && found_.segments.back().first > cut->txid))) {
      findings().note(
          file_name(found_.segments.back()), 0,
          "taken back by a truncation or a reset that was not finished; the next open removes it");
      found_.segments.pop_back();
    }
  }

  Task<Result<void>> drop_superseded() {
    for (std::size_t i = 1; i < found_.segments.size();) {
      const SegmentName name = found_.segments[i];
      CO_ASSIGN_OR_RETURN(
          const bool superseded,
          co_await is_superseded(directory_, name, found_.segments[i - 1], namespace_id_));
      if (!superseded) {
        ++i;
        continue;
      }
      findings().note(
          file_name(name), 0,
          "the finalized segment before it holds its transactions; the next open sets it aside");
      found_.segments.erase(found_.segments.begin() + static_cast<std::ptrdiff_t>(i));
    }
    co_return ok();
  }

  Task<Result<void>> check_segments() {
    std::deque<kj::Promise<Result<CheckedSegment>>> under_way;
    std::size_t begun = 0;
    for (const SegmentName& name : found_.segments) {
      while (begun < found_.segments.size() && under_way.size() < kSegmentsAtOnce)
        under_way.push_back(check_segment(begun++));
      CO_ASSIGN_OR_RETURN(const CheckedSegment checked, co_await kj::mv(under_way.front()));
      under_way.pop_front();
      findings().add(checked.findings);
      take_verdict(name, checked.verdict);
    }
    co_return ok();
  }

  Task<Result<CheckedSegment>> check_segment(std::size_t i) {
    const SegmentName name = found_.segments[i];
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open(file_name(name)));
    SegmentPlace place{.name = name, .namespace_id = namespace_id_, .lineage = lineage_};
    if (i + 1 < found_.segments.size()) place.next = found_.segments[i + 1].first;
    if (result_.state) place.mark = result_.state->mark.txid;
    if (result_.state && result_.state->cut) place.cut = result_.state->cut->txid;
    CheckedSegment checked;
    const File::Reading work = [&](File& aside) { return checked.read(aside, place); };
    CO_TRY(co_await file->read_aside(work));
    co_return checked;
  }

  void take_verdict(const SegmentName& name, const SegmentVerdict& verdict) {
    ++result_.segments;
    result_.frames += verdict.frames;
    result_.transactions += verdict.transactions;
    if (result_.state && name.last && *name.last <= result_.state->start.position.txid) {
      findings().note(file_name(name), 0, "below the start of the log: a purge was not finished");
      return;
    }
    check_link(name, verdict);
    end_ = verdict.last;
    if (verdict.last) result_.last = verdict.last->txid;
  }

  void check_link(SegmentName name, const SegmentVerdict& verdict) {
    if (!end_ || !verdict.header) return;  // what is wrong is said already
    const SegmentHeader& header = *verdict.header;
    if (header.first() != end_->txid.next())
      findings().damage(file_name(name), 0,
                        fmt::format("begins at txid {}, the log before it ends at {}",
                                    header.first_txid, end_->txid.value));
    else if (header.previous != end_->digest)
      findings().damage(file_name(name), 0,
                        fmt::format("does not chain: expected checksum {} before it, found {}",
                                    to_hex(end_->digest), to_hex(header.previous)));
    else if (verdict.last && verdict.last->epoch < end_->epoch)
      findings().damage(
          file_name(name), 0,
          fmt::format("ends in epoch {}, below {}", verdict.last->epoch.value, end_->epoch.value));
  }

  void check_end() {
    if (!result_.state || !end_ || result_.state->mark.txid <= end_->txid) return;
    findings().damage(std::string(kSlotsFile), 0,
                      fmt::format("txid {} is marked as durable, the log ends at {}: its newest "
                                  "file is missing or corrupt",
                                  result_.state->mark.txid.value, end_->txid.value));
  }

  Task<Result<LogFindings>> check_spare_files() {
    LogFindings found;
    if (found_.reserve) {
      const std::string name(kReserveFile);
      CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open(name));
      const File::Reading work = [&](File& aside) { return verify_zeros(aside, name, found); };
      CO_TRY(co_await file->read_aside(work));
    }
    for (const std::string& name : found_.leftovers) {
      if (!is_prepared_name(name)) {
        found.note(name, 0, "left over by a step that was not finished; the next open removes it");
        continue;
      }
      auto opened = co_await open(name);
      if (!opened && opened.error().code() == ErrorCode::kNotFound) continue;  // a roll took it
      CO_ASSIGN_OR_RETURN(kj::Own<File> file, kj::mv(opened));
      const File::Reading work = [&](File& aside) {
        return verify_prepared(aside, name, namespace_id_, found);
      };
      CO_TRY(co_await file->read_aside(work));
    }
    co_return found;
  }

  Directory& directory_;
  VerifyProgress progress_;
  DirectorySurvey found_;
  LogVerification result_;
  Uuid namespace_id_;
  std::uint64_t lineage_ = 0;
  std::optional<LogPosition> end_;  // of what was verified so far, when that is known
};

}  // namespace

bool LogVerification::damaged() const {
  return std::ranges::any_of(findings.all(), [](const LogFinding& finding) {
    return finding.kind == LogFinding::Kind::kDamage;
  });
}

Task<Result<LogVerification>> verify_log(Directory& directory, VerifyProgress progress) {
  LogVerifier verifier(directory, std::move(progress));
  co_return co_await verifier.run();
}

}  // namespace varve
