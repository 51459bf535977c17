// tl::expected with [[nodiscard]], which that library has only from its version 1.2 on.
#pragma once

// The attribute counts only before the definition.
#ifndef TL_EXPECTED_HPP
namespace tl {
template <class T, class E>
class [[nodiscard]] expected;  // NOLINT(*-identifier-naming)
}  // namespace tl
#endif

#include <tl/expected.hpp>
