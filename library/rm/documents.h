// Documents: the parts of a resource manager's state that are always stored whole. Only the jar for
// Hadoop writes them. They are no alternative of rm::Operation, because a new alternative would
// break each program that visits that variant.
#pragma once

#include <string>
#include <string_view>

#include "library/rm/tables.h"

namespace varve {

// The bytes of a transaction that stores the document.
std::string document_transaction(std::string_view name, std::string_view summary,
                                 std::string_view original);

// Empty when the view has no document of that name.
std::string original_of_document(const RmView& view, const std::string& name);

}  // namespace varve
