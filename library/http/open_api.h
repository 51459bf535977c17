// Describes the HTTP interface in OpenAPI 3.1, with the program's own types.
#pragma once

#include <array>
#include <string>

#include "library/http/api_codec.h"

namespace varve {

std::string open_api_document(const std::string& program, const std::array<ApiTypes, 3>& routes);

}  // namespace varve
