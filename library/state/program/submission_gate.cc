#include "library/state/program/submission_gate.h"

#include <fmt/format.h>

#include <string>

#include "base/bytes.h"
#include "library/records/canonical_form.h"

namespace varve {
namespace {

// Whether the first word could be the segment table that capnp::messageToFlatArray() writes for a
// message of one segment.
bool could_be_segment_table(Bytes bytes) {
  return load_as<std::uint64_t>(bytes) == (bytes.size() / 8 - 1) << 32;
}

}  // namespace

std::optional<Error> SubmissionGate::refusal_of(Bytes transaction) const {
  if (needs_messages_ && !is_plainly_canonical(transaction)) {
    const std::string defect = defect_of_form(transaction);
    if (!defect.empty() && (!is_readable(transaction) || own_->fit_of(transaction) > allowed_))
      return Error(ErrorCode::kRefused,
                   fmt::format("submitting a transaction of {} bytes: it is no message as "
                               "varve::MessageBytes gives it: {}",
                               transaction.size(), defect));
  }
  const bool begins_with_struct =
      transaction.size() >= 8 && (load_as<std::uint64_t>(transaction) & 3) == 0;
  if (!begins_with_struct) return std::nullopt;
  const Fit fit = own_->fit_of(transaction);
  if (fit == Fit::kMalformed) return std::nullopt;
  if (fit > allowed_) {
    if (!needs_messages_ && could_be_segment_table(transaction) &&
        own_->fit_of(transaction.subspan(8)) <= allowed_)
      return std::nullopt;
    return Error(
        ErrorCode::kRefused,
        fmt::format("submitting a transaction of {} bytes: {}; is it of a newer schema, or {}",
                    transaction.size(), own_->misfit_of(transaction),
                    fit <= Fit::kResidueInGroup
                        ? "has its builder switched a union? Then build that struct anew"
                        : "of another program?"));
  }
  if (in_force_ == nullptr || in_force_->fit_of(transaction) <= fit) return std::nullopt;
  return Error(ErrorCode::kRefused,
               fmt::format("submitting a transaction of {} bytes: by the active schema, {}; the "
                           "program's upgrade is not finished: see `varve ha status`",
                           transaction.size(), in_force_->misfit_of(transaction)));
}

// A program that keeps unknown fields may have stored a newer field that neither schema knows.
Result<kj::Array<capnp::word>> SubmissionGate::without_residue(Bytes transaction,
                                                               ResidueNote note) const {
  if (note == ResidueNote::kNone || allowed_ != Fit::kFits) return kj::Array<capnp::word>();
  Result<kj::Array<capnp::word>> cleared = without_noted_residue(transaction, note, *own_);
  if (cleared) return cleared;
  return fail(cleared.error().within(
      fmt::format("submitting a transaction of {} bytes", transaction.size())));
}

std::optional<Error> SubmissionGate::refusal_to_forward(Bytes transaction) const {
  const Fit fit = in_force_ == nullptr ? Fit::kFits : in_force_->fit_of(transaction);
  if (fit != Fit::kResidue && fit != Fit::kResidueInGroup) return std::nullopt;
  return refusal_of(transaction);
}

}  // namespace varve
