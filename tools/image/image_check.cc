#include <fmt/format.h>

#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "tools/console/count_text.h"
#include "tools/image/commands.h"
#include "tools/image/key_table.h"
#include "tools/view/filter_check.h"

namespace varve {

namespace {

class SectionCheck {
 public:
  SectionCheck(Viewer& viewer, ImageReader& image, ImageSection& section)
      : viewer_(viewer), image_(image), section_(section) {}

  Task<Result<void>> run() {
    choose_nevers();
    const auto look = [this](Bytes record, RecordPlace place) {
      check_record(record, place);
      check_order(record, place);
      return ok();
    };
    CO_TRY(co_await section_.each(look));
    if (section_.rules().has_key && !keys_ascend_) CO_TRY(co_await check_keys());
    for (const auto& reference : section_.rules().references) CO_TRY(co_await follow(reference));
    co_return ok();
  }
  std::uint64_t findings() const { return findings_; }
  std::uint64_t wrong_rules() const { return section_.rules().nevers.size() - nevers_.size(); }

 private:
  Secrets secrets_for(const SectionRules::Never& never) const {
    return never.is_typed ? viewer_.options().secrets : Secrets::kShow;
  }

  // A wrong rule may stand in the schema of a stored image, so the other rules are still checked.
  void choose_nevers() {
    for (const SectionRules::Never& never : section_.rules().nevers) {
      FilterCheck check(never.filter);
      check.add_image(image_, secrets_for(never), section_.name());
      if (const Result<void> good = check.result(); good) {
        nevers_.push_back(&never);
      } else {
        viewer_.problem(good.error().within(
            fmt::format("section {}: the rule {:?}", section_.name(), "never " + never.text)));
      }
    }
  }

  void check_record(Bytes record, RecordPlace place) {
    if (section_.printer().records() == nullptr) return;
    JsonWriter json;
    const Result<void> sound = section_.printer().records()->print(record, json);
    if (!sound) return tell("malformed", record, place, sound.error().text());
    for (const SectionRules::Never* never : nevers_) {
      if (section_.printer().fits(record, never->filter, secrets_for(*never)))
        tell("impossible", record, place, never->text);
    }
  }

  // Keys that ascend are all different, and need no table.
  void check_order(Bytes record, RecordPlace place) {
    if (!keys_ascend_ || !section_.rules().has_key) return;
    const KeyFields& fields = section_.rules().key;
    Result<std::string> key = fields.key_of(record);
    const bool is_first = place == RecordPlace{.chunk = section_.entry().first_chunk};
    keys_ascend_ = key && (is_first || fields.is_below(last_key_, *key));
    if (key) last_key_ = std::move(*key);
  }

  Task<Result<void>> check_keys() {
    KeyTable keys(section_.entry().records, viewer_.options().key_bytes_max);
    while (keys.next_share()) {
      CO_TRY(co_await keys.fill(section_, &section_.rules().key));
      keys.take_each_key();
      for (const KeyTable::Entry& again : keys.rest()) {
        CO_TRY(co_await section_.reader().load(again.place.chunk));
        tell("duplicate", section_.reader().records().record(again.place.index), again.place,
             "an earlier record has the same key");
      }
    }
    co_return ok();
  }

  Task<Result<void>> follow(const SectionRules::Reference& reference) {
    CO_ASSIGN_OR_RETURN(const auto target, ImageSection::open(viewer_, image_, reference.section));
    if (target->rules().key.fields.size() != reference.from.fields.size())
      co_return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("{0} refers to {1}, which has no key of {2}; add --rule '{1}: key FIELD...'",
                      section_.name(), target->name(),
                      count_text(reference.from.fields.size(), "field")));
    const KeyFields& shown_as = reference.from.is_hidden() ? reference.from : target->rules().key;
    KeyTable keys(target->entry().records, viewer_.options().key_bytes_max);
    const auto look = [&](Bytes record, RecordPlace place) {
      const auto wanted = reference.from.keys_in(record);
      if (!wanted) return ok();  // check_record() has told it
      for (const std::string& key : *wanted) {
        const Digest digest = digest_of(as_bytes(key));
        if (keys.is_in_share(digest) && !keys.contains(digest))
          tell("dangling", record, place,
               fmt::format("{}/{} is not there", reference.section, shown_as.for_people(key)));
      }
      return ok();
    };
    while (keys.next_share()) {
      CO_TRY(co_await keys.fill(*target, &target->rules().key));
      CO_TRY(co_await section_.each(look));
    }
    co_return ok();
  }

  void tell(std::string_view finding, Bytes record, RecordPlace place, std::string_view text) {
    if (!section_.printer().fits(record)) return;
    ++findings_;
    std::string name = section_.name_of(record);
    if (viewer_.options().json)
      return section_.printer().print(record, "",
                                      {{"finding", finding}, {"key", name}, {"text", text}});
    if (name.empty())
      name = fmt::format("{}, record {} of chunk {}", section_.name(), place.index, place.chunk);
    viewer_.out().write(fmt::format("{}\t{}\t{}\n", finding, escaped(name), escaped(text)));
  }

  Viewer& viewer_;
  ImageReader& image_;
  ImageSection& section_;
  std::vector<const SectionRules::Never*> nevers_;  // those that fit the schema
  std::uint64_t findings_ = 0;
  bool keys_ascend_ = true;
  std::string last_key_;
};

}  // namespace

Task<Result<void>> image_check(Viewer& viewer) {
  CO_ASSIGN_OR_RETURN(auto image,
                      co_await open_newest_image(viewer, viewer.options().paths.front()));
  CO_TRY(check_typed_rules(viewer.options(), *image));
  CO_TRY(check_image_filter(viewer.options().where, *image, viewer.options().secrets));
  std::uint64_t records = 0;
  std::uint64_t rules = 0;
  std::uint64_t wrong_rules = 0;
  std::uint64_t findings = 0;
  for (const SectionEntry& entry : image->toc().sections) {
    CO_ASSIGN_OR_RETURN(const auto section, ImageSection::open(viewer, *image, entry));
    SectionCheck check(viewer, *image, *section);
    CO_TRY(co_await check.run());
    const SectionRules& known = section->rules();
    records += entry.records;
    rules += (known.has_key ? 1 : 0) + known.references.size() + known.nevers.size();
    wrong_rules += check.wrong_rules();
    findings += check.findings();
  }
  if (wrong_rules > 0)
    co_return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("{}: {} could not be checked", image->path(), count_text(wrong_rules, "rule")));
  if (rules == 0)
    viewer.note("the schema has no rules, so only the form of the records was checked; see --rule");
  const std::string summary =
      fmt::format("{}: {}, {}, {}", image->path(), count_text(records, "record"),
                  count_text(rules, "rule"), count_text(findings, "finding"));
  if (findings > 0) co_return fail(ErrorCode::kDamaged, summary);
  if (!viewer.options().json) viewer.out().write(summary + "\n");
  co_return ok();
}

}  // namespace varve
