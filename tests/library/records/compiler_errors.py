#!/usr/bin/env python3
"""An ordinary mistake with a map gives a short message, whose first error says what to write.

compiler_errors.py COMPILER [FLAG]...
"""

import subprocess
import sys
import tempfile
from pathlib import Path

LINES_MAX = 15
HEADERS = """#include "tests_records/warehouse.capnp.h"
#include "varve/record_index.h"
#include "varve/record_state.h"
#include "varve/record_value.h"
"""
PROGRAM = """using varve::warehouse::Item;
auto both(Item::Reader item) { return std::pair(item.getId(), item.getName()); }
const char* pointer(Item::Reader item) { return item.getName().cStr(); }
struct State : varve::RecordState<Item> {
  varve::RecordMap<Item, &Item::Reader::getId> items{*this, "items"};
  varve::RecordMap<Item, both> pairs{*this, "pairs"};
  varve::RecordIndex<decltype(items), &Item::Reader::getName> by_name{items};
  varve::RecordValue<Item> value{*this, "value"};
  void run(Item::Reader item) {
    %s;
  }
};
"""
MISTAKES = {
    'varve::RecordMap<Item, pointer> map(*this, "map")': "give it a std::string",
    "by_name.all().after(item.getId())": "after({key_in_index, key_in_map})",
    "by_name.all().after(item.getName())": "after({key_in_index, key_in_map})",
    "items.change(7, [](Item::Builder& one) { one.setId(1); })": "Builder by value",
    'pairs.change({7, "a"}, [](auto& one) { one.setId(1); })': "Builder by value",
    "items.put(item, [](Item::Builder& one) { one.setId(1); })": "Builder by value",
    "value.change([](Item::Builder& one) { one.setId(1); })": "Builder by value",
    "items.all().after(7).reversed()": "reversed().after(key)",
    "by_name.equal_to(7)": "a text for a text",
    'items.equal_to("7")': "a number for a number",
    'pairs.equal_to(7, "a", 1)': "no more than the key has",
    'by_name.equal_to("a", 7)': "no more than the key has",
    "pairs.starting_with(7)": "must end with a text",
    "varve::Transient<Item*> cache{*this}; *cache": "declare the pointer const",
}


def main():
    failed = False
    with tempfile.TemporaryDirectory() as work:
        source, headers = Path(work, "mistake.cc"), Path(work, "headers.h")
        compiler = [*sys.argv[1:], "-std=gnu++23"]
        headers.write_text(HEADERS, encoding="utf-8")
        subprocess.run([*compiler, "-x", "c++-header", str(headers)], check=True)  # precompiles
        for mistake, advice in MISTAKES.items():
            source.write_text(PROGRAM % mistake, encoding="utf-8")
            command = [*compiler, "-include", str(headers), "-fsyntax-only", str(source)]
            said = subprocess.run(command, capture_output=True, text=True, check=False).stderr
            lines = said.splitlines()
            first = next((line for line in lines if ": error: " in line), "")
            print(f"{len(lines):3} lines: {mistake}")
            if len(lines) > LINES_MAX or advice not in first:
                failed = True
                print(said)
    sys.exit(failed)


if __name__ == "__main__":
    main()
