// The shapes of keys, and what key_ways.cc needs to try each way to write a key at each function.
// This file never changes.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "tests_promise/0.6.0/files.capnp.h"
#include "varve/record_index.h"
#include "varve/record_state.h"

// NOLINTBEGIN: these are the odd ways of programs
#pragma GCC diagnostic ignored "-Wpedantic"
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wfloat-conversion"
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
#pragma GCC diagnostic ignored "-Wmissing-braces"
#pragma GCC diagnostic error "-Wnarrowing"

namespace odd {

inline std::string name_in(File::Reader file) {
  return {file.getName().begin(), file.getName().size()};
}
inline unsigned folder_of(File::Reader file) {
  return static_cast<unsigned>(file.getFolder());
}

enum class Colour : std::uint8_t { kNone, kSeven = 7 };
enum Loose { kLooseSeven = 7 };

struct Entry {
  unsigned folder;
  std::string name;
  auto operator<=>(const Entry&) const = default;
};
struct WithDefault {
  unsigned folder = 0;
  std::string name{};
  int version = 3;
  auto operator<=>(const WithDefault&) const = default;
};
struct WithBits {
  unsigned folder : 28;
  std::string name;
  bool operator<(const WithBits& other) const {
    return std::pair(+folder, name) < std::pair(+other.folder, other.name);
  }
};
struct Folder {
  unsigned folder;
  auto operator<=>(const Folder&) const = default;
};
struct WithBase : Folder {
  std::string name;
  auto operator<=>(const WithBase&) const = default;
};
struct WithInner {
  Folder folder;
  std::string name;
  auto operator<=>(const WithInner&) const = default;
};
class Built {
 public:
  Built() = default;
  Built(unsigned folder, std::string name) : entry_{folder, std::move(name)} {}
  auto operator<=>(const Built&) const = default;

 private:
  Entry entry_{};
};
struct WithAnonymous {
  unsigned folder;
  struct {
    short row, slot;
  };
  bool operator<(const WithAnonymous& other) const { return folder < other.folder; }
};
struct TextWithAnonymous {
  unsigned folder;
  std::string name;
  struct {
    short row, slot;
  };
  bool operator<(const TextWithAnonymous& other) const {
    return std::tie(folder, name) < std::tie(other.folder, other.name);
  }
};
struct WithUnion {
  unsigned folder;
  std::string name;
  union {
    int row;
    char slot;
  };
  bool operator<(const WithUnion& other) const {
    return std::tie(folder, name) < std::tie(other.folder, other.name);
  }
};

template <typename Key>
struct ConvertsTo {
  operator Key() const { return key; }
  Key key;
};
template <typename Key>
struct ConvertsToAny {
  template <typename T>
  operator T() const {
    return key;
  }
  Key key;
};

struct Bits {
  unsigned seven : 28, flags : 4;
};
inline int seven = 7;
inline std::uint64_t wide = 7;
inline Bits bits{7, 0};
inline std::atomic<unsigned> counter = 7;
inline std::string text = "b";
inline std::string_view view = "b";
inline const char* pointer = "b";
inline char letters[4] = "b";

// A way names one of these records.
enum Named : std::uint8_t { kLowest, kB, kWithZero };

inline File::Reader file_of(unsigned number) {
  using std::string_literals::operator""s;
  static const std::vector<varve::MessageBytes> all = [] {
    std::vector<varve::MessageBytes> made;
    for (const auto& one : {std::pair(0, ""s), {7, "b"}, {7, "b\0x"s}, {9, "c"}})
      made.push_back(varve::make_message<File>([&](File::Builder file) {
        file.setFolder(one.first);
        file.setName({one.second.c_str(), one.second.size()});
        file.setSize(made.size());
      }));
    return made;
  }();
  return all.at(number).root<File>();
}

// Each function gets the result of a call, and compares it with that of the call with an exact Key.
template <auto key_of>
struct Shape : varve::RecordState<File> {
  using Map = varve::RecordMap<File, key_of>;
  using Key = typename Map::Key;
  struct Keys : varve::Records<File, key_of> {
    using varve::Records<File, key_of>::key;
  };
  static int constant(File::Reader /*file*/) { return 1; }

  varve::Reply apply(varve::TxId /*txid*/, File::Reader /*file*/) override { return {}; }
  void begin(Named named) {
    for (unsigned number = 0; number < 4; ++number) map.put(file_of(number));
    key = copy = Keys::key(file_of(named));
    size = map.find(key)->getSize();
    changed = UINT64_MAX;
  }

  bool is_found(const std::optional<File::Reader>& file) { return file && file->getSize() == size; }
  bool is_first(const typename Map::Range& from) { return is_found(*from.begin()); }
  bool is_rest(std::size_t count) { return count == map.all().after(key).size(); }
  bool is_changed(bool was_there) { return was_there && changed == size; }
  bool is_erased(bool was_there) { return was_there && !map.contains(key); }

  Map map{*this, "map"};
  varve::RecordIndex<Map, &Shape::constant> index{map};
  Key key{};
  Key copy{};
  std::uint64_t size = 0;
  std::uint64_t changed = 0;
  std::function<void(File::Builder)> note = [this](File::Builder file) {
    changed = file.getSize();
  };
};

inline void expect_at(int line, bool is_right) {
  if (!is_right) ADD_FAILURE() << "another result in line " << line;
}

}  // namespace odd

// The lambda captures no local constant.
#define AT(named, call) (s.begin(named), [&s] { expect_at(__LINE__, call); }());
#define CONTAINS(named, ...) AT(named, s.map.contains(__VA_ARGS__))
#define FIND(named, ...) AT(named, s.is_found(s.map.find(__VA_ARGS__)))
#define FROM(named, ...) AT(named, s.is_first(s.map.from(__VA_ARGS__)))
#define AFTER(named, ...) AT(named, s.is_rest(s.map.all().after(__VA_ARGS__).size()))
#define IN_INDEX(named, ...) AT(named, s.is_rest(s.index.all().after({1, __VA_ARGS__}).size()))
#define CHANGE(named, ...) AT(named, s.is_changed(s.map.change(__VA_ARGS__, s.note)))
#define ERASE(named, ...) AT(named, s.is_erased(s.map.erase(__VA_ARGS__)))
#define IN_MAP(...) \
  CONTAINS(__VA_ARGS__) FIND(__VA_ARGS__) FROM(__VA_ARGS__) CHANGE(__VA_ARGS__) ERASE(__VA_ARGS__)
#define EVERYWHERE(...) IN_MAP(__VA_ARGS__) AFTER(__VA_ARGS__) IN_INDEX(__VA_ARGS__)

#ifdef __clang__
#pragma clang diagnostic ignored "-Wbraced-scalar-init"
#define IN_GCC(...)
#else
#define IN_GCC(...) __VA_ARGS__
#endif

// ONLY_RELEASE=6 or 7 leaves out what only the other release takes.
#if defined(ONLY_RELEASE) && ONLY_RELEASE == 7
#define OF_6(...)
#else
#define OF_6(...) __VA_ARGS__
#endif
#if defined(ONLY_RELEASE) && ONLY_RELEASE == 6
#define OF_7(...)
#else
#define OF_7(...) __VA_ARGS__
#endif
// NOLINTEND
