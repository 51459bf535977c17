// Written by key_ways.py. This file never changes.
// NOLINTBEGIN
// clang-format off
#include "tests/promise/0.7.0/key_shapes.h"

namespace odd {

inline auto key_as_number(File::Reader file) { return file.getFolder(); }
TEST(KeyWays, of_number) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_number> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, 7)
  EVERYWHERE(kB, 7U)
  EVERYWHERE(kB, 7.0)
  EVERYWHERE(kB, seven)
  EVERYWHERE(kB, wide)
  IN_MAP(kB, kSeven)
  AFTER(kB, kSeven)
  IN_MAP(kB, bits.seven)
  AFTER(kB, bits.seven)
  EVERYWHERE(kB, counter)
  EVERYWHERE(kB, kLooseSeven)
  EVERYWHERE(kB, {7})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_small_number(File::Reader file) { return static_cast<std::int8_t>(file.getFolder()); }
TEST(KeyWays, of_small_number) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_small_number> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, 7)
  EVERYWHERE(kB, 7U)
  EVERYWHERE(kB, 7.0)
  EVERYWHERE(kB, seven)
  EVERYWHERE(kB, wide)
  IN_MAP(kB, kSeven)
  AFTER(kB, kSeven)
  IN_MAP(kB, bits.seven)
  AFTER(kB, bits.seven)
  EVERYWHERE(kB, counter)
  EVERYWHERE(kB, kLooseSeven)
  EVERYWHERE(kB, {7})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_real_number(File::Reader file) { return static_cast<double>(file.getFolder()); }
TEST(KeyWays, of_real_number) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_real_number> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, 7)
  EVERYWHERE(kB, 7U)
  EVERYWHERE(kB, 7.0)
  EVERYWHERE(kB, seven)
  EVERYWHERE(kB, wide)
  IN_MAP(kB, kSeven)
  AFTER(kB, kSeven)
  IN_MAP(kB, bits.seven)
  AFTER(kB, bits.seven)
  EVERYWHERE(kB, counter)
  EVERYWHERE(kB, kLooseSeven)
  EVERYWHERE(kB, {7})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_enum(File::Reader file) { return static_cast<Colour>(file.getFolder()); }
TEST(KeyWays, of_enum) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_enum> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, Colour::kSeven)
  EVERYWHERE(kLowest, {})
}

inline auto key_as_text(File::Reader file) { return file.getName(); }
TEST(KeyWays, of_text) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_text> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, "b")
  EVERYWHERE(kB, text)
  EVERYWHERE(kB, std::string("b"))
  IN_MAP(kB, view)
  OF_7(AFTER(kB, view))
  OF_7(IN_INDEX(kB, view))
  EVERYWHERE(kB, pointer)
  EVERYWHERE(kB, letters)
  OF_6(IN_MAP(kB, kText))
  OF_6(AFTER(kB, kText))
  EVERYWHERE(kB, {"bx", 1})
  EVERYWHERE(kB, {text.begin(), text.end()})
  EVERYWHERE(kB, ConvertsTo<std::string>{text})
  EVERYWHERE(kWithZero, file_of(kWithZero).getName())
  OF_7(EVERYWHERE(kWithZero, {file_of(kWithZero).getName()}))
  OF_7(EVERYWHERE(kWithZero, kj::StringPtr(file_of(kWithZero).getName())))
  EVERYWHERE(kLowest, {})
}

inline auto key_as_optional(File::Reader file) { return std::optional(name_in(file)); }
TEST(KeyWays, of_optional) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_optional> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, "b")
  EVERYWHERE(kB, text)
  EVERYWHERE(kB, std::string("b"))
  OF_7(EVERYWHERE(kB, view))
  EVERYWHERE(kB, pointer)
  EVERYWHERE(kB, letters)
  EVERYWHERE(kB, ConvertsTo<std::string>{text})
  EVERYWHERE(kWithZero, file_of(kWithZero).getName())
  OF_7(EVERYWHERE(kWithZero, {file_of(kWithZero).getName()}))
  OF_7(EVERYWHERE(kWithZero, kj::StringPtr(file_of(kWithZero).getName())))
}

inline auto key_as_vector(File::Reader file) { return std::vector{name_in(file)}; }
TEST(KeyWays, of_vector) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_vector> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {"b"})
  EVERYWHERE(kB, {text})
  EVERYWHERE(kB, {std::string("b")})
  OF_7(EVERYWHERE(kB, {view}))
  EVERYWHERE(kB, {pointer})
  EVERYWHERE(kB, {letters})
  OF_6(EVERYWHERE(kB, {kText}))
}

inline auto key_as_array(File::Reader file) { return std::array{name_in(file), name_in(file)}; }
TEST(KeyWays, of_array) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_array> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {"b", "b"})
  EVERYWHERE(kB, {text, text})
  EVERYWHERE(kB, {std::string("b"), std::string("b")})
  OF_7(EVERYWHERE(kB, {view, view}))
  EVERYWHERE(kB, {pointer, pointer})
  EVERYWHERE(kB, {letters, letters})
  OF_6(EVERYWHERE(kB, {kText, kText}))
  OF_7(EVERYWHERE(kB, {{"bx", 1}, {"bx", 1}}))
}

inline auto key_as_numbers(File::Reader file) { return std::pair(folder_of(file), file.getFolder()); }
TEST(KeyWays, of_numbers) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_numbers> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, 7})
  EVERYWHERE(kB, {7U, 7U})
  EVERYWHERE(kB, {7.0, 7.0})
  EVERYWHERE(kB, {seven, seven})
  EVERYWHERE(kB, {wide, wide})
  EVERYWHERE(kB, {counter, counter})
  EVERYWHERE(kB, {kLooseSeven, kLooseSeven})
  EVERYWHERE(kLowest, {{}, {}})
}

inline auto key_as_pair(File::Reader file) { return std::pair(file.getFolder(), file.getName()); }
TEST(KeyWays, of_pair) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_pair> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, std::pair(7, "b"))
  EVERYWHERE(kB, {{7}, {"b"}})
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
  EVERYWHERE(kB, {7, text})
  EVERYWHERE(kB, {7U, text})
  EVERYWHERE(kB, {7.0, text})
  EVERYWHERE(kB, {seven, text})
  EVERYWHERE(kB, {wide, text})
  EVERYWHERE(kB, {counter, text})
  EVERYWHERE(kB, {kLooseSeven, text})
  EVERYWHERE(kB, {7, std::string("b")})
  OF_7(EVERYWHERE(kB, {7, view}))
  EVERYWHERE(kB, {7, pointer})
  EVERYWHERE(kB, {7, letters})
  EVERYWHERE(kB, {7, {"bx", 1}})
  EVERYWHERE(kB, {7, {text.begin(), text.end()}})
  EVERYWHERE(kB, {7, ConvertsTo<std::string>{text}})
  OF_7(EVERYWHERE(kWithZero, {7, file_of(kWithZero).getName()}))
  OF_7(EVERYWHERE(kWithZero, std::pair(wide, file_of(kWithZero).getName())))
}

inline auto key_as_tuple(File::Reader file) { return std::tuple(folder_of(file), name_in(file)); }
TEST(KeyWays, of_tuple) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_tuple> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, std::pair(7, "b"))
  EVERYWHERE(kB, {{7}, {"b"}})
  EVERYWHERE(kB, std::tuple(7, text))
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
  EVERYWHERE(kB, {7, text})
  EVERYWHERE(kB, {7U, text})
  EVERYWHERE(kB, {7.0, text})
  EVERYWHERE(kB, {seven, text})
  EVERYWHERE(kB, {wide, text})
  EVERYWHERE(kB, {counter, text})
  EVERYWHERE(kB, {kLooseSeven, text})
  EVERYWHERE(kB, {7, std::string("b")})
  OF_7(EVERYWHERE(kB, {7, view}))
  EVERYWHERE(kB, {7, pointer})
  EVERYWHERE(kB, {7, letters})
  EVERYWHERE(kB, {7, {"bx", 1}})
  EVERYWHERE(kB, {7, {text.begin(), text.end()}})
  EVERYWHERE(kB, {7, ConvertsTo<std::string>{text}})
  OF_7(EVERYWHERE(kWithZero, {7, file_of(kWithZero).getName()}))
}

inline auto key_as_nested(File::Reader file) { return std::pair(true, std::pair(file.getFolder(), file.getName())); }
TEST(KeyWays, of_nested) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_nested> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {true, {7, "b"}})
  EVERYWHERE(kB, {true, std::pair(7, "b")})
  EVERYWHERE(kB, {true, {{7}, {"b"}}})
  OF_6(EVERYWHERE(kLowest, {true, {{}, {}}}))
  EVERYWHERE(kLowest, {true, {0, {}}})
  EVERYWHERE(kLowest, {true, {}})
  OF_7(EVERYWHERE(kWithZero, {true, {7, file_of(kWithZero).getName()}}))
}

inline auto key_as_pair_with_enum(File::Reader file) { return std::pair(static_cast<Colour>(file.getFolder()), file.getName()); }
TEST(KeyWays, of_pair_with_enum) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_pair_with_enum> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {Colour::kSeven, "b"})
  EVERYWHERE(kB, {Colour::kSeven, text})
  EVERYWHERE(kB, {Colour::kSeven, std::string("b")})
  OF_7(EVERYWHERE(kB, {Colour::kSeven, view}))
  EVERYWHERE(kB, {Colour::kSeven, pointer})
  EVERYWHERE(kB, {Colour::kSeven, letters})
  EVERYWHERE(kB, {Colour::kSeven, {"bx", 1}})
  EVERYWHERE(kB, {Colour::kSeven, {text.begin(), text.end()}})
  EVERYWHERE(kB, {Colour::kSeven, ConvertsTo<std::string>{text}})
  OF_7(EVERYWHERE(kWithZero, {Colour::kSeven, file_of(kWithZero).getName()}))
  OF_7(EVERYWHERE(kWithZero, {Colour::kSeven, {file_of(kWithZero).getName()}}))
  OF_7(EVERYWHERE(kWithZero, {Colour::kSeven, kj::StringPtr(file_of(kWithZero).getName())}))
  EVERYWHERE(kLowest, {{}, {}})
}

inline auto key_as_struct(File::Reader file) { return Entry{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_struct) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_struct> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  OF_6(EVERYWHERE(kB, {kSeven, kText}))
  OF_6(EVERYWHERE(kB, {bits.seven, text}))
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, {.folder = 7, .name = "b"})
  EVERYWHERE(kB, {{7}, {"b"}})
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
  EVERYWHERE(kB, {7, text})
  EVERYWHERE(kB, {7U, text})
  IN_GCC(OF_7(EVERYWHERE(kB, {7.0, text})))
  IN_GCC(OF_7(EVERYWHERE(kB, {seven, text})))
  IN_GCC(OF_7(EVERYWHERE(kB, {wide, text})))
  OF_6(EVERYWHERE(kB, {kSeven, text}))
  EVERYWHERE(kB, {counter, text})
  EVERYWHERE(kB, {kLooseSeven, text})
  EVERYWHERE(kB, {7, std::string("b")})
  IN_GCC(OF_7(EVERYWHERE(kB, {7, view})))
  EVERYWHERE(kB, {7, pointer})
  EVERYWHERE(kB, {7, letters})
  OF_6(EVERYWHERE(kB, {7, kText}))
  EVERYWHERE(kB, {7, {"bx", 1}})
  EVERYWHERE(kB, {7, {text.begin(), text.end()}})
  EVERYWHERE(kB, {7, ConvertsTo<std::string>{text}})
  OF_7(EVERYWHERE(kWithZero, {7, file_of(kWithZero).getName()}))
}

inline auto key_as_struct_with_a_default(File::Reader file) { return WithDefault{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_struct_with_a_default) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_struct_with_a_default> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, {kSeven, kText})
  EVERYWHERE(kB, {bits.seven, text})
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, {.folder = 7, .name = "b"})
  EVERYWHERE(kB, {{7}, {"b"}})
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_struct_with_bits(File::Reader file) { return WithBits{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_struct_with_bits) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_struct_with_bits> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  OF_6(EVERYWHERE(kB, {kSeven, kText}))
  OF_6(EVERYWHERE(kB, {bits.seven, text}))
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, {.folder = 7, .name = "b"})
  EVERYWHERE(kB, {{7}, {"b"}})
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_struct_with_a_base(File::Reader file) { return WithBase{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_struct_with_a_base) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_struct_with_a_base> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, {kSeven, kText})
  EVERYWHERE(kB, {bits.seven, text})
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, {{7}, {"b"}})
  EVERYWHERE(kLowest, {{}, {}})
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_struct_in_a_struct(File::Reader file) { return WithInner{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_struct_in_a_struct) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_struct_in_a_struct> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, {kSeven, kText})
  EVERYWHERE(kB, {bits.seven, text})
  EVERYWHERE(kB, Key{7, "b"})
  IN_GCC(EVERYWHERE(kB, {.folder = 7, .name = "b"}))
  EVERYWHERE(kB, {{7}, {"b"}})
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
  OF_7(EVERYWHERE(kWithZero, {{7}, file_of(kWithZero).getName()}))
}

inline auto key_as_class(File::Reader file) { return Built{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_class) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_class> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, {kSeven, kText})
  EVERYWHERE(kB, {bits.seven, text})
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, {{7}, {"b"}})
  EVERYWHERE(kLowest, {{}, {}})
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
}

inline auto key_as_anonymous_struct(File::Reader file) { return WithAnonymous{folder_of(file)}; }
TEST(KeyWays, of_anonymous_struct) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_anonymous_struct> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  OF_6(EVERYWHERE(kB, s.key))
  OF_6(EVERYWHERE(kB, std::move(s.copy)))
  OF_6(EVERYWHERE(kB, {s.key}))
  OF_6(EVERYWHERE(kB, std::cref(s.key)))
  OF_6(EVERYWHERE(kB, ConvertsTo<Key>{s.key}))
  OF_6(EVERYWHERE(kB, ConvertsToAny<Key>{s.key}))
  OF_6(EVERYWHERE(kB, {7}))
  OF_6(EVERYWHERE(kLowest, {}))
}

inline auto key_as_text_and_anonymous_struct(File::Reader file) { return TextWithAnonymous{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_text_and_anonymous_struct) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_text_and_anonymous_struct> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  OF_6(EVERYWHERE(kB, s.key))
  OF_6(EVERYWHERE(kB, std::move(s.copy)))
  OF_6(EVERYWHERE(kB, {s.key}))
  OF_6(EVERYWHERE(kB, std::cref(s.key)))
  OF_6(EVERYWHERE(kB, ConvertsTo<Key>{s.key}))
  OF_6(EVERYWHERE(kB, ConvertsToAny<Key>{s.key}))
  OF_6(EVERYWHERE(kB, {7, "b"}))
  OF_6(EVERYWHERE(kB, {kSeven, kText}))
  OF_6(EVERYWHERE(kB, {bits.seven, text}))
  OF_6(EVERYWHERE(kB, Key{7, "b"}))
  OF_6(EVERYWHERE(kB, {.folder = 7, .name = "b"}))
  OF_6(EVERYWHERE(kB, {{7}, {"b"}}))
  OF_6(EVERYWHERE(kLowest, {{}, {}}))
  OF_6(EVERYWHERE(kLowest, {0, {}}))
  OF_6(EVERYWHERE(kLowest, {}))
}

inline auto key_as_anonymous_union(File::Reader file) { return WithUnion{folder_of(file), name_in(file)}; }
TEST(KeyWays, of_anonymous_union) {
  [[maybe_unused]] constexpr unsigned kSeven = 7;
  [[maybe_unused]] constexpr const char* kText = "b";
  Shape<key_as_anonymous_union> s;
  using Key [[maybe_unused]] = decltype(s)::Key;
  EVERYWHERE(kB, s.key)
  EVERYWHERE(kB, std::move(s.copy))
  EVERYWHERE(kB, {s.key})
  EVERYWHERE(kB, std::cref(s.key))
  EVERYWHERE(kB, ConvertsTo<Key>{s.key})
  EVERYWHERE(kB, ConvertsToAny<Key>{s.key})
  EVERYWHERE(kB, {7, "b"})
  EVERYWHERE(kB, {kSeven, kText})
  EVERYWHERE(kB, {bits.seven, text})
  EVERYWHERE(kB, Key{7, "b"})
  EVERYWHERE(kB, {.folder = 7, .name = "b"})
  EVERYWHERE(kB, {{7}, {"b"}})
  EVERYWHERE(kLowest, {{}, {}})
  EVERYWHERE(kLowest, {0, {}})
  EVERYWHERE(kLowest, {})
}

}  // namespace odd
// NOLINTEND
