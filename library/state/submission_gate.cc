#include "library/state/submission_gate.h"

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

std::optional<Error> SubmissionGate::refusal_of(Bytes transaction, bool is_exact) const {
  if (needs_messages_ && !is_plainly_canonical(transaction)) {
    const std::string defect = defect_of_form(transaction);
    if (!defect.empty() &&
        (suspicions_->stops() || !is_readable(transaction) || own_->fit_of(transaction) > allowed_))
      return Error(ErrorCode::kRefused,
                   fmt::format("submitting a transaction of {} bytes: it is no message as "
                               "varve::MessageBytes gives it: {}",
                               transaction.size(), defect));
    if (!defect.empty())
      suspicions_->report(
          Suspicion::kNotCanonical,
          "a submitted transaction is not in canonical form, as varve::MessageBytes gives it");
  }
  const bool begins_with_struct =
      transaction.size() >= 8 && (load_as<std::uint64_t>(transaction) & 3) == 0;
  if (!begins_with_struct) return std::nullopt;
  const Fit fit = own_->fit_of(transaction);
  if (fit == Fit::kMalformed) return std::nullopt;
  const bool has_residue = fit > Fit::kFits && allowed_ == Fit::kResidueInGroup;
  if (fit > allowed_ || (has_residue && (is_exact || suspicions_->stops()))) {
    if (!needs_messages_ && could_be_segment_table(transaction) &&
        own_->fit_of(transaction.subspan(8)) <= allowed_)
      return std::nullopt;
    return Error(
        ErrorCode::kRefused,
        fmt::format("submitting a transaction of {} bytes: {}; is it of a newer schema, or "
                    "of another program?",
                    transaction.size(), own_->misfit_of(transaction)));
  }
  if (has_residue && !suspicions_->has(Suspicion::kResidue))
    suspicions_->report(
        Suspicion::kResidue,
        fmt::format(
            "in a submitted transaction, {}; if its client has a newer schema, that field is lost",
            own_->misfit_of(transaction)));
  if (in_force_ == nullptr) return std::nullopt;
  // Residue must not hide a new field, which the schema in force would take for more residue.
  const kj::Array<capnp::word> cleared =
      fit == Fit::kResidueInGroup ? own_->without_residue(transaction) : nullptr;
  if (cleared.size() > 0 && allowed_ == fit) return refusal_of(bytes_of_words(cleared));
  if (in_force_->fit_of(transaction) <= fit) return std::nullopt;
  return Error(ErrorCode::kRefused,
               fmt::format("submitting a transaction of {} bytes: by the active schema, {}; the "
                           "program's upgrade is not finished: see `varve ha status`",
                           transaction.size(), in_force_->misfit_of(transaction)));
}

std::optional<Error> SubmissionGate::refusal_to_forward(Bytes transaction) const {
  const Fit fit = in_force_ == nullptr ? Fit::kFits : in_force_->fit_of(transaction);
  if (fit != Fit::kResidue && fit != Fit::kResidueInGroup) return std::nullopt;
  return refusal_of(transaction);
}

}  // namespace varve
