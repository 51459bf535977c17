#!/usr/bin/env python3
"""Writes key_ways.cc: each shape of a key, crossed with each way to write it, at each function.

    key_ways.py INCLUDE_OF_0.6.0 INCLUDE_OF_0.7.0 [FLAG]... >key_ways.cc

It keeps the calls that one of the two releases compiles. The flags must find tests/promise/ and the
generated header of files.capnp.
"""

import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

NUMBERS = ["7", "7U", "7.0", "seven", "wide", "kSeven", "bits.seven", "counter", "kLooseSeven"]
TEXTS = [
    *('"b"', "text", 'std::string("b")', "view", "pointer", "letters", "kText", '{"bx", 1}'),
    *("{text.begin(), text.end()}", "ConvertsTo<std::string>{text}"),
]
WITH_ZERO = "file_of(kWithZero).getName()"
WHOLE = [
    *(("kB", way) for way in ("s.key", "std::move(s.copy)", "{s.key}", "std::cref(s.key)")),
    ("kB", "ConvertsTo<Key>{s.key}"),
    ("kB", "ConvertsToAny<Key>{s.key}"),
]
LOWEST = [("kLowest", "{}")]
OF_NUMBER = [("kB", number) for number in NUMBERS] + [("kB", "{7}")] + LOWEST
OF_TEXT = [("kB", text) for text in TEXTS] + [
    ("kWithZero", way) for way in (WITH_ZERO, f"{{{WITH_ZERO}}}", f"kj::StringPtr({WITH_ZERO})")
]
OF_BOTH = [
    *(("kB", way) for way in ('{7, "b"}', "{kSeven, kText}", "{bits.seven, text}", 'Key{7, "b"}')),
    *(("kB", way) for way in ('{.folder = 7, .name = "b"}', 'std::pair(7, "b")', '{{7}, {"b"}}')),
    ("kB", "std::tuple(7, text)"),
    ("kLowest", "{{}, {}}"),
    ("kLowest", "{0, {}}"),
    *LOWEST,
]
# Only a plain struct, a pair and a tuple keep a zero byte within braces.
WITH_WHOLE_TEXT = [("kWithZero", f"{{7, {WITH_ZERO}}}")]
OF_EACH_PART = [
    *(("kB", f"{{{number}, text}}") for number in NUMBERS),
    *(("kB", f"{{7, {text}}}") for text in TEXTS),
    *WITH_WHOLE_TEXT,
]
BOTH = "{folder_of(file), name_in(file)}"
SHAPES = {
    "number": ("file.getFolder()", OF_NUMBER),
    "small_number": ("static_cast<std::int8_t>(file.getFolder())", OF_NUMBER),
    "real_number": ("static_cast<double>(file.getFolder())", OF_NUMBER),
    "enum": ("static_cast<Colour>(file.getFolder())", [("kB", "Colour::kSeven"), *LOWEST]),
    "text": ("file.getName()", OF_TEXT + LOWEST),
    "optional": ("std::optional(name_in(file))", OF_TEXT),
    "vector": ("std::vector{name_in(file)}", [(to, f"{{{way}}}") for to, way in OF_TEXT[:7]]),
    "array": (
        "std::array{name_in(file), name_in(file)}",
        [(to, f"{{{way}, {way}}}") for to, way in OF_TEXT[:8]] + [("kLowest", "{{}, {}}")],
    ),
    "numbers": (
        "std::pair(folder_of(file), file.getFolder())",
        [("kB", f"{{{number}, {number}}}") for number in NUMBERS] + [("kLowest", "{{}, {}}")],
    ),
    "pair": (
        "std::pair(file.getFolder(), file.getName())",
        [*OF_BOTH, *OF_EACH_PART, ("kWithZero", f"std::pair(wide, {WITH_ZERO})")],
    ),
    "tuple": ("std::tuple(folder_of(file), name_in(file))", OF_BOTH + OF_EACH_PART),
    "nested": (
        "std::pair(true, std::pair(file.getFolder(), file.getName()))",
        [(to, f"{{true, {way}}}") for to, way in OF_BOTH + WITH_WHOLE_TEXT],
    ),
    "pair_with_enum": (
        "std::pair(static_cast<Colour>(file.getFolder()), file.getName())",
        [(to, f"{{Colour::kSeven, {way}}}") for to, way in OF_TEXT] + [("kLowest", "{{}, {}}")],
    ),
    "struct": (f"Entry{BOTH}", OF_BOTH + OF_EACH_PART),
    "struct_with_a_default": (f"WithDefault{BOTH}", OF_BOTH),
    "struct_with_bits": (f"WithBits{BOTH}", OF_BOTH),
    "struct_with_a_base": (f"WithBase{BOTH}", OF_BOTH),
    "struct_in_a_struct": (
        f"WithInner{BOTH}",
        [*OF_BOTH, ("kWithZero", f"{{{{7}}, {WITH_ZERO}}}")],
    ),
    "class": (f"Built{BOTH}", OF_BOTH),
    "anonymous_struct": ("WithAnonymous{folder_of(file)}", [("kB", "{7}"), *LOWEST]),
    "text_and_anonymous_struct": (f"TextWithAnonymous{BOTH}", OF_BOTH),
    "anonymous_union": (f"WithUnion{BOTH}", OF_BOTH),
}
# Clang has taken these in neither release.
ONLY_IN_GCC = {
    *(("struct", way) for way in ("{7.0, text}", "{seven, text}", "{wide, text}", "{7, view}")),
    ("struct_in_a_struct", '{.folder = 7, .name = "b"}'),
}
IN_MAP = ("CONTAINS", "FIND", "FROM", "CHANGE", "ERASE")
FUNCTIONS = (*IN_MAP, "AFTER", "IN_INDEX")

HEAD = """// Written by key_ways.py. This file never changes.
// NOLINTBEGIN
// clang-format off
#include "tests/promise/0.7.0/key_shapes.h"

namespace odd {
"""
TAIL = "\n}  // namespace odd\n// NOLINTEND\n"


class Call(NamedTuple):
    shape: str
    named: str
    way: str
    function: str


def ways_of(shape: str) -> list[tuple[str, str]]:
    # An optional would make its text of a value that converts to anything.
    whole = WHOLE[:-1] if shape == "optional" else WHOLE
    return list(dict.fromkeys(whole + SHAPES[shape][1]))


def test_of(shape: str, lines: list[str]) -> list[str]:
    return [
        "",
        f"inline auto key_as_{shape}(File::Reader file) {{ return {SHAPES[shape][0]}; }}",
        f"TEST(KeyWays, of_{shape}) {{",
        "  [[maybe_unused]] constexpr unsigned kSeven = 7;",
        '  [[maybe_unused]] constexpr const char* kText = "b";',
        f"  Shape<key_as_{shape}> s;",
        "  using Key [[maybe_unused]] = decltype(s)::Key;",
        *(f"  {line}" for line in lines),
        "}",
    ]


def failing(calls: set[Call], flags: list[str]) -> set[Call]:
    lines, at_line = HEAD.splitlines(), {}
    for shape in SHAPES:
        own = sorted(call for call in calls if call.shape == shape)
        if not own:
            continue
        lines += test_of(shape, [f"{call.function}({call.named}, {call.way})" for call in own])
        at_line |= {len(lines) - len(own) + at: call for at, call in enumerate(own)}
    command = ["g++", "-std=gnu++20", "-fsyntax-only", "-fno-diagnostics-show-caret", "-xc++", "-"]
    source = "\n".join(lines) + TAIL
    said = subprocess.run(
        command + flags, input=source, text=True, capture_output=True, check=False
    )
    named = {int(line) for line in re.findall(r"^<stdin>:(\d+):", said.stderr, re.MULTILINE)}
    found = {at_line[line] for line in named if line in at_line}
    if said.returncode != 0 and not found:
        sys.exit(said.stderr[:5000])
    return found


def compiled_by(include: str, flags: list[str]) -> set[Call]:
    calls = {
        Call(shape, named, way, function)
        for shape in SHAPES
        for named, way in ways_of(shape)
        for function in FUNCTIONS
    }
    calls -= failing(calls, [f"-I{include}", *flags])
    # The compiler names an error within a template only at its first call.
    while hidden := failing(calls, [f"-I{include}", *flags]):
        ways = {(call.shape, call.way) for call in hidden}
        calls = {call for call in calls if (call.shape, call.way) not in ways}
        whole = {call.shape for call in hidden if call.way == "s.key"}
        calls = {call for call in calls if call.shape not in whole}
    return calls


def lines_of(shape: str, of_6: set[Call], of_7: set[Call]) -> list[str]:
    lines = []
    for named, way in ways_of(shape):
        in_6, in_7 = (
            {one for one in FUNCTIONS if Call(shape, named, way, one) in compiled}
            for compiled in (of_6, of_7)
        )
        # Release 0.6.0 has cut such a text at its zero byte.
        in_6 = set() if named == "kWithZero" and way != WITH_ZERO else in_6
        marks = {"{}": in_6 & in_7, "OF_6({})": in_6 - in_7, "OF_7({})": in_7 - in_6}
        for mark, taken in marks.items():
            names = [one for one in FUNCTIONS if one in taken]
            if len(names) == len(FUNCTIONS):
                names = ["EVERYWHERE"]
            elif taken.issuperset(IN_MAP):
                names = ["IN_MAP", *names[len(IN_MAP) :]]
            calls = [mark.format(f"{name}({named}, {way})") for name in names]
            lines += [f"IN_GCC({call})" if (shape, way) in ONLY_IN_GCC else call for call in calls]
    return lines


def main() -> None:
    with ThreadPoolExecutor() as pool:
        of_6, of_7 = pool.map(lambda include: compiled_by(include, sys.argv[3:]), sys.argv[1:3])
    lines = [line for shape in SHAPES for line in test_of(shape, lines_of(shape, of_6, of_7))]
    print(HEAD + "\n".join(lines), end="\n" + TAIL)


if __name__ == "__main__":
    main()
