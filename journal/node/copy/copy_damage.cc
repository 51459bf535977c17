#include "journal/node/copy/copy_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/result.h"

namespace varve {
namespace {

constexpr std::size_t kUnreadableMax = 64;

}  // namespace

CopyDamage::CopyDamage(Seams seams, std::string journal, ReopeningLog& log, CopyImages& images,
                       CopyCounts& counts)
    : seams_(seams), journal_(std::move(journal)), log_(log), images_(images), counts_(counts) {}

bool CopyDamage::has_hole() const {
  const std::vector<DamagedSegment> damaged = log_->damaged();
  return !damaged.empty() && damaged.back().last.txid >= log_->end().txid;
}

void CopyDamage::meet(TxId txid) {
  if (!log_.usable()) return;
  const std::string reason = "frames that must be compared with the writer's are corrupt";
  const std::vector<DamagedSegment> damaged = log_->damaged();
  const auto known = std::ranges::find_if(damaged, [txid](const DamagedSegment& segment) {
    return segment.first <= txid && txid <= segment.last.txid;
  });
  if (known == damaged.end()) {
    log_.reopen(reason);
    return;
  }
  const bool newest = known->last.txid == log_->end().txid;
  const bool committed = known->last.txid <= log_->committed().txid && !newest;
  if (known->in_progress && !committed && unmendable_.contains(known->first))
    log_.reopen_without_hole(reason);
}

void CopyDamage::note_unreadable(TxId txid, const std::string& what) {
  if (log_.failure() || unreadable_.size() >= kUnreadableMax || !unreadable_.insert(txid).second)
    return;
  seams_.log(LogLevel::kError,
             fmt::format("journal {}: a reader found corruption: {}", journal_, what));
}

Task<Result<void>> CopyDamage::mend(TxId first, kj::Own<FrameReader> good) {
  const Turns::Turn maintenance = co_await log_.maintenance().take();
  if (!log_.usable()) co_return fail(ErrorCode::kClosed, "the log is not open");
  auto mended = co_await log_->mend(first, kj::mv(good));
  if (mended) {
    ++counts_.mends;
    unmendable_.erase(first);
  }
  co_return mended;
}

void CopyDamage::note_unmended(TxId first, bool none_has_it) {
  if (none_has_it)
    unmendable_.insert(first);
  else
    unmendable_.erase(first);
}

Task<Result<void>> CopyDamage::purge(TxId last, TxId upto) {
  const Turns::Turn maintenance = co_await log_.maintenance().take();
  CO_TRY(co_await images_.refresh());
  if (!log_.usable()) co_return fail(ErrorCode::kClosed, "the log is not open");
  const TxId limit = std::min({upto, log_->committed().txid, images_.newest()});
  auto purged = co_await log_->purge(limit);
  if (!purged) co_return fail(purged.error());
  if (log_->start().position.txid < last)
    co_return fail(ErrorCode::kRefused, "the corrupt part is not committed here, or the newest");
  co_return ok();
}

bool CopyDamage::give_up_hole(TxId first) {
  if (!log_.usable() || !has_hole()) return false;
  const DamagedSegment newest = log_->damaged().back();
  if (newest.first != first || !newest.in_progress) return false;
  log_.reopen_without_hole("frames that nobody has any more are corrupt");
  return true;
}

}  // namespace varve
