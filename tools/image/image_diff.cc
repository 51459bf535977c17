#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "fsimage/own_sections.h"
#include "library/json/json_element.h"
#include "library/json/record_printer.h"
#include "tools/console/count_text.h"
#include "tools/image/commands.h"
#include "tools/image/key_table.h"
#include "tools/image/section_pairing.h"
#include "tools/view/filter_check.h"

namespace varve {
namespace {

// Says in which fields two forms of a record differ.

// By the path of a field: its old and its new value. Empty: it is not set.
using BothValues = std::map<std::string, std::array<std::string, 2>>;

void note_leaves(const Element& value, const std::string& path, std::size_t side, BothValues& all) {
  if (value.child_count == 0) {
    const bool is_number = number_from_text<double>(value.text).has_value();
    all[path][side] = is_number ? std::string(value.text) : fmt::format("{:?}", value.text);
  }
  std::size_t index = 0;
  for (const Element& child : value.children()) {
    const std::string step = child.name == kItemName
                                 ? fmt::format("[{}]", index)
                                 : fmt::format("{}{}", path.empty() ? "" : ".", child.name);
    ++index;
    note_leaves(child, path + step, side, all);
  }
}

bool note_record(const RecordPrinter& schema, Bytes record, std::size_t side, BothValues& all) {
  JsonWriter json;
  if (!schema.print(record, json)) return false;
  const Result<Document> fields = parse_json(json.whole());
  if (fields) note_leaves(fields->root(), "", side, all);
  return fields.has_value();
}

// `state: "running" -> "failed", context.tags[1]: none -> "etl"`. Each form has its own schema.
std::string changed_fields(const RecordPrinter& old_schema, Bytes old_record,
                           const RecordPrinter& new_schema, Bytes new_record) {
  BothValues all;
  if (!note_record(old_schema, old_record, 0, all) || !note_record(new_schema, new_record, 1, all))
    return "the record does not fit the schema, or is nested too deeply to name the fields";
  std::string text;
  for (const auto& [path, values] : all) {
    if (values[0] == values[1]) continue;
    text +=
        fmt::format("{}{}: {} -> {}", text.empty() ? "" : ", ", path,
                    values[0].empty() ? "none" : values[0], values[1].empty() ? "none" : values[1]);
  }
  return text.empty() ? "only in secrets, or in bytes that no field shows" : text;
}

}  // namespace

namespace {

struct Differences {
  std::uint64_t removed = 0;
  std::uint64_t added = 0;
  std::uint64_t changed = 0;
};

class SectionComparison {
 public:
  SectionComparison(Viewer& viewer, ImageSection& a, ImageSection& b, Differences& found)
      : viewer_(viewer),
        a_(a),
        b_(b),
        found_(found),
        by_key_(a.rules().has_key && b.rules().has_key &&
                a.rules().key.names() == b.rules().key.names()) {}

  Task<Result<void>> run() {
    PairingOptions options{key_of(a_), key_of(b_), viewer_.options().key_bytes_max, {}};
    options.on_change = [this](Bytes before, Bytes after) {
      print_change(before, after);
      return !viewer_.done();
    };
    CO_ASSIGN_OR_RETURN(const UnpairedRecords left, co_await pair_records(a_, b_, options));
    CO_TRY(co_await compare(left));
    a_.printer().finish();
    b_.printer().finish();
    co_return ok();
  }

 private:
  const KeyFields* key_of(const ImageSection& side) const {
    return by_key_ ? &side.rules().key : nullptr;
  }

  // A record that has moved is left on both sides, so a table of the keys has the last word.
  Task<Result<void>> compare(const UnpairedRecords& left) {
    const auto added = [this](Bytes record, RecordPlace) {
      print_only_in(b_, record);
      return ok();
    };
    const auto removed = [this](Bytes record, RecordPlace) {
      print_only_in(a_, record);
      return ok();
    };
    if (left.in_a.size() == 0) co_return co_await b_.each(added, &left.in_b);
    if (left.in_b.size() == 0) co_return co_await a_.each(removed, &left.in_a);
    KeyTable in_a(left.in_a.size(), viewer_.options().key_bytes_max);
    while (in_a.next_share() && !viewer_.done()) {
      CO_TRY(co_await in_a.fill(a_, key_of(a_), &left.in_a));
      for (std::uint32_t i = 0; i < b_.entry().chunks && !viewer_.done(); ++i)
        CO_TRY(co_await compare_chunk(in_a, b_.entry().first_chunk + i, left.in_b));
      for (const KeyTable::Entry& gone : in_a.rest()) {
        CO_TRY(co_await a_.reader().load(gone.place.chunk));
        print_only_in(a_, a_.reader().records().record(gone.place.index));
      }
    }
    co_return ok();
  }

  Task<Result<void>> compare_chunk(KeyTable& in_a, std::uint32_t chunk, const RecordSet& only) {
    const std::vector<bool>* const wanted = only.in_chunk(chunk);
    if (wanted == nullptr) co_return ok();
    CO_TRY(co_await b_.reader().load(chunk));
    for (std::size_t i = 0; i < wanted->size(); ++i) {
      if (!(*wanted)[i]) continue;
      const Bytes record = b_.reader().records().record(i);
      const Digest key = KeyTable::digest_of_key(key_of(b_), record);
      if (!in_a.is_in_share(key)) continue;
      const KeyTable::Entry* const old = in_a.take(key);
      if (old == nullptr) {
        print_only_in(b_, record);
      } else if (old->record != digest_of(record)) {
        CO_TRY(co_await a_.reader().load(old->place.chunk));
        print_change(a_.reader().records().record(old->place.index), record);
      }
    }
    co_return ok();
  }

  void print_only_in(ImageSection& side, Bytes record) {
    if (!side.printer().fits(record)) return;
    const bool is_added = &side == &b_;
    ++(is_added ? found_.added : found_.removed);
    print(side, record, is_added ? "+ " : "- ", is_added ? "added" : "removed");
  }
  void print_change(Bytes before, Bytes after) {
    if (!a_.printer().fits(before) && !b_.printer().fits(after)) return;
    ++found_.changed;
    if (viewer_.options().json) {
      print(a_, before, "", "changed");
      print(b_, after, "", "changed");
      return;
    }
    print_title();
    viewer_.out().write(
        fmt::format("~ {}: {}\n", escaped(b_.name_of(after)),
                    escaped(changed_fields(**a_.schema(), before, **b_.schema(), after))));
  }
  void print(ImageSection& side, Bytes record, std::string_view sign, std::string_view change) {
    print_title();
    const std::string key = side.name_of(record);
    side.printer().print(record, sign,
                         {{"change", change}, {"key", key}, {"only_in", side.path()}});
  }
  void print_title() {
    if (!viewer_.options().json && !std::exchange(titled_, true))
      viewer_.out().write(a_.name() + ":\n");
  }

  Viewer& viewer_;
  ImageSection& a_;
  ImageSection& b_;
  Differences& found_;
  const bool by_key_;
  bool titled_ = false;
};

struct SectionPair {
  SectionEntry a;
  SectionEntry b;
};

// A section that only one image has is compared with an empty one.
std::vector<SectionPair> pair_sections(const TableOfContents& a, const TableOfContents& b) {
  std::vector<SectionPair> pairs;
  for (const SectionEntry& entry : a.sections)
    if (!is_replay_section(entry.info().name)) pairs.push_back({entry, {.name = entry.name}});
  for (const SectionEntry& entry : b.sections) {
    if (is_replay_section(entry.info().name)) continue;
    const auto same =
        std::ranges::find(pairs, entry.id, [](const SectionPair& p) { return p.a.id; });
    if (same == pairs.end()) {
      pairs.push_back({{.name = entry.name}, entry});
    } else {
      same->b = entry;
    }
  }
  return pairs;
}

Task<Result<void>> diff_images(Viewer& viewer, std::string place_a, std::string place_b) {
  CO_ASSIGN_OR_RETURN(auto a, co_await open_newest_image(viewer, std::move(place_a)));
  CO_ASSIGN_OR_RETURN(auto b, co_await open_newest_image(viewer, std::move(place_b)));
  if (!check_typed_rules(viewer.options(), *a)) CO_TRY(check_typed_rules(viewer.options(), *b));
  FilterCheck filter(viewer.options().where);
  filter.add_image(*a, viewer.options().secrets);
  filter.add_image(*b, viewer.options().secrets);
  CO_TRY(filter.result());
  Differences found;
  const std::vector<SectionPair> pairs = pair_sections(a->toc(), b->toc());
  for (const SectionPair& pair : pairs) {
    CO_ASSIGN_OR_RETURN(const auto in_a, ImageSection::open(viewer, *a, pair.a));
    CO_ASSIGN_OR_RETURN(const auto in_b, ImageSection::open(viewer, *b, pair.b));
    SectionComparison comparison(viewer, *in_a, *in_b, found);
    CO_TRY(co_await comparison.run());
  }
  if (found.removed + found.added + found.changed > 0)
    viewer.problem(fmt::format("they differ: {} only in {}, {} only in {}, {} changed",
                               count_text(found.removed, "record"), a->path(),
                               count_text(found.added, "record"), b->path(), found.changed));
  else if (!viewer.options().json)
    viewer.out().write("the same records are in both\n");
  co_return ok();
}

}  // namespace

Task<void> image_diff(Viewer& viewer) {
  const std::vector<std::string>& paths = viewer.options().paths;
  CHECK(paths.size() == 2);
  const Result<void> done = co_await diff_images(viewer, paths[0], paths[1]);
  if (!done) viewer.problem(done.error());
}

}  // namespace varve
