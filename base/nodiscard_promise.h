// Makes the compiler warn of a dropped kj::Promise, which would cancel its work in silence.
// The attribute counts only before KJ defines the class, so this is the first precompiled header.
#pragma once

namespace kj {
template <typename T>
class [[nodiscard]] Promise;
}  // namespace kj
