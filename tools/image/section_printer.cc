#include "tools/image/section_printer.h"

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "library/state/apply/timer_set.h"
#include "tools/console/count_text.h"
#include "tools/view/record_field.h"
#include "tools/view/record_values.h"

namespace varve {

SectionPrinter::SectionPrinter(Viewer& viewer, const ImageReader& image)
    : viewer_(viewer), image_(image) {
  const std::string& compiled = image_.toc().schema.compiled;
  // A program without a schema can still have timers, whose type is Varve's own.
  auto schema = CompiledSchema::load(
      as_bytes(compiled.empty() ? schema_of<schema::Timer>().compiled : compiled));
  if (schema)
    schema_ = std::move(*schema);
  else
    viewer_.problem(schema.error().within(image_.path()));
}

void SectionPrinter::begin(const SectionEntry& section) {
  section_ = section.info().name;
  opaque_ = section.record_type == 0;
  printer_.reset();
  other_printer_.reset();
  if (opaque_ || schema_ == nullptr) return;
  if (image_.toc().schema.compiled.empty() && !detail::TimerSet::has_timers(section.info())) return;
  const auto type = schema_->struct_type(section.record_type);
  if (!type) {
    viewer_.problem(type.error().within(fmt::format("{}: section {}", image_.path(), section_)));
    return;
  }
  const Secrets secrets = viewer_.options().secrets;
  printer_.emplace(schema_.get(), *type, secrets);
  other_printer_.emplace(schema_.get(), *type,
                         secrets == Secrets::kShow ? Secrets::kHide : Secrets::kShow);
}

bool SectionPrinter::fits(Bytes record) const {
  return fits(record, viewer_.options().where, viewer_.options().secrets);
}

bool SectionPrinter::fits(Bytes record, const Filter& where, Secrets secrets) const {
  if (where.empty()) return true;
  FilterSubject subject;
  subject.fields.reserve(8);
  subject.add("section", section_);
  subject.add("txid", FilterNumber{image_.header().txid});
  subject.add("epoch", FilterNumber{image_.header().epoch});
  const auto& records = secrets == viewer_.options().secrets ? printer_ : other_printer_;
  if (records && !add_values(*records, record, where, subject)) subject.fields.resize(3);
  return where.matches(subject);
}

void SectionPrinter::print(Bytes record, std::string_view sign, const std::vector<Label>& labels) {
  const bool as_json = viewer_.options().json;
  JsonWriter json(viewer_.out());
  if (as_json) {
    json.begin_object();
    json.field("section", section_);
    for (const auto& [name, value] : labels) {
      if (!value.empty()) json.field(name, value);
    }
    json.key("record");
  } else {
    viewer_.out().write(sign);
  }
  if (opaque_ && !as_json)
    print_readable_bytes(record, json);
  else if (!print_record_field(printer_ ? &*printer_ : nullptr, opaque_, viewer_.options().secrets,
                               record, json))
    ++undecoded_;
  if (as_json) json.end_object();
  json.end_line();
}

void SectionPrinter::finish() {
  if (undecoded_ == 0) return;
  viewer_.problem(
      fmt::format("{}: the schema in the image cannot decode {}, so the output has the bytes",
                  image_.path(), count_text(undecoded_, "record")));
}

}  // namespace varve
