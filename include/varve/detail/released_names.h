// Earlier releases of the headers for maps included these, so programs may use their names without
// an include of their own. The templates of Varve need few of them.
#pragma once

// IWYU pragma: begin_exports
#include <algorithm>
#include <array>
#include <atomic>
#include <deque>
#include <functional>
#include <iterator>
#include <list>
#include <memory>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>
// IWYU pragma: end_exports
