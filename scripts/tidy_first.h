// scripts/tidy reads this before each file. Cap'n Proto 0.9 expects the compiler to derive this
// operator, and a newer clang does not.
#pragma once

namespace kj {
class StringPtr;
bool operator==(const char* left, const StringPtr& right);
}  // namespace kj
