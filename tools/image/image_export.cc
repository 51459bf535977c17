#include "base/result.h"
#include "tools/image/commands.h"
#include "tools/image/section_printer.h"
#include "tools/view/entry_fields.h"
#include "tools/view/filter_check.h"
#include "tools/view/image_view.h"
#include "tools/view/record_exchange.h"

namespace varve {

namespace {

void export_sections(const TableOfContents& toc, JsonWriter& json) {
  json.begin_array();
  for (const SectionEntry& section : toc.sections) {
    json.begin_object();
    json.field("id", section.id);
    json.field("name", section.info().name);
    json.field("record_type", section.record_type);
    json.field("flags", section.flags);
    json.end_object();
  }
  json.end_array();
}

void export_image_head(const ImageReader& image, JsonWriter& json) {
  const ImagePoint point = image.point();
  json.begin_object();
  json.field("export", "image");
  json.field("version", kExportVersion);
  json.field("namespace", to_hex(point.namespace_id));
  json.field("lineage", point.lineage);
  json.field("txid", point.position.txid.value);
  json.field("epoch", point.position.epoch.value);
  json.field("log_digest", to_hex(point.position.digest));
  json.field("state", to_hex(image.trailer().state));
  json.field("chunk_bytes", image.header().chunk_bytes);
  json.key("configuration");
  json.hex(as_bytes(point.configuration));
  json.key("sections");
  export_sections(image.toc(), json);
  json.field("schema_name", point.schema.name);
  json.field("transaction_type", point.schema.transaction_type);
  json.key("schema");
  json.hex(as_bytes(point.schema.compiled));
  json.end_object();
  json.end_line();
}

void export_chunk(const SectionEntry& section, const SectionPrinter& schema,
                  const ChunkRecords& records, TextSink& out) {
  JsonWriter json(out);
  json.begin_object();
  json.field("chunk", section.id);
  json.field("section", section.info().name);
  json.end_object();
  json.end_line();
  for (std::size_t i = 0; i < records.count(); ++i) {
    if (!schema.fits(records.record(i))) continue;
    json.begin_object();
    export_record(schema.records(), records.record(i), json);
    json.end_object();
    json.end_line();
  }
}

}  // namespace

Task<Result<void>> image_export(Viewer& viewer) {
  CO_ASSIGN_OR_RETURN(auto image,
                      co_await open_newest_image(viewer, viewer.options().paths.front()));
  SectionPrinter schema(viewer, *image);
  const bool schema_is_unreadable = viewer.exit_status() != kExitFine;
  CO_TRY(allow_export(schema.has_secrets() || schema_is_unreadable, viewer.options().secrets));
  CO_TRY(check_image_filter(viewer.options().where, *image, viewer.options().secrets));
  SectionReader reader(viewer, *image);
  JsonWriter json(viewer.out());
  export_image_head(*image, json);
  for (const SectionEntry& section : image->toc().sections) {
    schema.begin(section);
    for (std::size_t i = 0; i < section.chunks && !viewer.done(); ++i) {
      CO_TRY(co_await reader.load(section.first_chunk + i));
      export_chunk(section, schema, reader.records(), viewer.out());
    }
  }
  json.begin_object();
  json.field("end", to_hex(image->trailer().whole));
  json.end_object();
  json.end_line();
  co_return ok();
}

}  // namespace varve
