// Reads the body of a request for the maps, the records or the changes: docs/reference/http.md.
#pragma once

#include <string_view>

#include "library/http/api_codec.h"
#include "library/wire/state_wire.h"

namespace varve {

// Precondition: reads_state(route). kInvalidArgument names the field.
Result<state_wire::Question> state_question_of(ApiRoute route, std::string_view body);

}  // namespace varve
