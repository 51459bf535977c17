// Sets options by their names, as Options.java has listed them. The library checks the values.
#pragma once

#include <string_view>

#include "varve/client.h"
#include "varve/service.h"

namespace varve::java {

// They begin with the file that `fields` names, or else with the defaults.
// kInvalidArgument: a name is unknown, or its value has another type or does not fit.
Result<ServiceOptions> service_options_of(std::string_view fields);
Result<ClientOptions> client_options_of(std::string_view fields);

}  // namespace varve::java
