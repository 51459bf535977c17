// The keys by which people name the records of a resource manager.
#pragma once

#include <string_view>

#include "library/rm/rm_state.h"
#include "varve/record_finder.h"

namespace varve {

inline constexpr char kRmKeyForms[] =
    "application_TIME_ID, appattempt_TIME_ID_NUMBER, delegation_tokens/NUMBER, delegation_keys/ID, "
    "reservations/PLAN/TIME/ID, documents/NAME, the id of a job or a container, or meta";

// The keys are YARN's names, or SECTION/KEY:
//
//   application_1700000000000_0007         applications/1700000000000/7
//   appattempt_1700000000000_0007_000001   attempts/1700000000000/7/1
//   delegation_tokens/12   delegation_keys/3   reservations/PLAN/1700000000000/5   meta
//
// `state` outlives the result.
Result<RecordLookup> find_rm_record(RmState& state, std::string_view key);

}  // namespace varve
