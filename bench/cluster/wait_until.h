// Waits for something that another process does.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "varve/error.h"

namespace varve {

// Looks every millisecond. After `patience` it fails, and names `logs`: files that may say why.
Result<void> wait_until(const std::string& what, const std::function<bool()>& condition,
                        std::chrono::seconds patience, const std::string& logs);

}  // namespace varve
