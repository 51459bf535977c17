#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/result.h"
#include "base/text/utf8.h"
#include "library/json/any_bytes.h"
#include "library/json/element.h"
#include "tools/image/commands.h"
#include "tools/image/image_section.h"
#include "tools/view/filter_check.h"

namespace varve {

namespace {

Result<std::vector<FieldPath>> columns_of(const ImageSection& section,
                                          const std::vector<std::string>& names) {
  ASSIGN_OR_RETURN(const RecordPrinter* schema, section.schema());
  if (names.empty()) return FieldPath::of_root(*schema);
  std::vector<FieldPath> columns;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(FieldPath column, FieldPath::find(*schema, name));
    columns.push_back(std::move(column));
  }
  return columns;
}

// A spreadsheet takes a cell behind an apostrophe as text, and no longer as a formula.
std::string harmless_cell(std::string_view text) {
  const std::string_view first =
      text.substr(std::min(text.find_first_not_of(" \t\n"), text.size()), 1);
  const bool is_formula = first.find_first_of("=+-@") == 0 && !number_from_text<double>(text);
  return (is_formula ? "'" : "") + escaped(text, "\t\n");
}

void print_row(std::vector<std::string> cells, const std::string& delimiter, TextSink& out) {
  for (std::string& cell : cells) {
    if (cell.find_first_of("\"\r\n") == cell.npos && cell.find(delimiter) == cell.npos) continue;
    std::string quoted = "\"";
    for (const char c : cell) quoted.append(c == '"' ? 2 : 1, c);
    cell = quoted + '"';
  }
  out.write(fmt::format("{}\n", fmt::join(cells, delimiter)));
}

void print_row_as_json(const std::vector<std::string>& names, const std::vector<std::string>& cells,
                       TextSink& out) {
  JsonWriter json(out);
  json.begin_object();
  for (std::size_t i = 0; i < names.size(); ++i) {
    json.key(names[i]);
    write_any_text(cells[i], json);
  }
  json.end_object();
  json.end_line();
}

}  // namespace

Task<Result<void>> image_delimited(Viewer& viewer, DelimitedOptions options) {
  CO_ASSIGN_OR_RETURN(auto image,
                      co_await open_newest_image(viewer, viewer.options().paths.front()));
  CO_ASSIGN_OR_RETURN(const auto section, ImageSection::open(viewer, *image, options.section));
  CO_TRY(check_image_filter(viewer.options().where, *image, viewer.options().secrets,
                            options.section));
  CO_ASSIGN_OR_RETURN(const auto columns, columns_of(*section, options.columns));
  std::vector<std::string> names;
  for (const FieldPath& column : columns) names.push_back(escaped(column.name()));
  if (!options.no_header && !viewer.options().json)
    print_row(names, options.delimiter, viewer.out());
  const auto print = [&](Bytes record, RecordPlace) -> Result<void> {
    if (!section->printer().fits(record)) return ok();
    std::vector<std::string> cells;
    for (const FieldPath& column : columns) {
      ASSIGN_OR_RETURN(const auto values, column.values(record));
      cells.push_back(fmt::format("{}", fmt::join(values, ",")));
      if (!options.raw && !viewer.options().json && !column.is_number())
        cells.back() = harmless_cell(cells.back());
    }
    if (viewer.options().json) {
      print_row_as_json(names, cells, viewer.out());
    } else {
      print_row(std::move(cells), options.delimiter, viewer.out());
    }
    return ok();
  };
  co_return co_await section->each(print);
}

}  // namespace varve
