// All limits on the messages of a program: transactions, questions, records and answers. A level is
// a pointer, or a struct in a list. An element of size zero counts as a word that is read.
//
// A request is checked before it enters the log. A record has no limit, because apply() can grow it
// and cannot refuse it. So the loader has none, and neither have export and import.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace varve::detail {

// What a transaction, a question or a call may have.
inline constexpr int kRequestLevelsMax = 64;
constexpr std::uint64_t request_words_max(std::size_t bytes) {
  return std::max<std::uint64_t>(8U << 20, bytes);
}

// How far a reader follows the fields of a record or an answer. Cap'n Proto recurses once for each
// level, and these levels fit into a thread's stack.
inline constexpr int kRecordLevelsMax = 10'000;
constexpr std::uint64_t record_words_max(std::size_t bytes) {
  return 4 * request_words_max(bytes);
}

// The text of one record is held in memory. A foreign schema can make it as long as it likes.
constexpr std::uint64_t record_text_bytes_max(std::uint64_t bytes, std::uint64_t empty_elements) {
  return std::min((16U << 20) + (bytes << 14) + (empty_elements << 17), (1U << 30) + (64 * bytes));
}

// For Varve's own code that recurses. A deeper record keeps the residue in its unions. JSON is
// parsed half as deep, and an export has the bytes of a deeper record instead of its fields.
inline constexpr unsigned kRecursionLevelsMax = 1000;
// Groups within one struct.
inline constexpr unsigned kGroupLevelsMax = 64;

}  // namespace varve::detail
