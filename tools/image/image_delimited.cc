#include <algorithm>
#include <utility>

#include "base/result.h"
#include "base/text/plain_text.h"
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

// Joins the values of each column with commas. Precondition: there is one cell for each column.
Result<void> read_cells(const RecordPrinter& records, const std::vector<FieldPath>& columns,
                        Bytes record, std::vector<std::string>& cells) {
  std::size_t next = 0;
  bool is_first_value = true;
  const FieldPath::ValueUse append = [&](std::string_view value) {
    if (!std::exchange(is_first_value, false)) cells[next] += ',';
    cells[next] += value;
  };
  const auto read_rest = [&](capnp::DynamicStruct::Reader value) {
    for (const PlanReader root(value); next < columns.size(); ++next) {
      cells[next].clear();
      is_first_value = true;
      columns[next].each_value(record, root, append);
    }
  };
  // The limit on the words of a read is for each column. So a column that fails behind others gets
  // a read of its own.
  while (next < columns.size()) {
    const std::size_t first = next;
    Result<void> read = records.read(record, std::cref(read_rest));
    if (!read && next == first) return read;
  }
  return ok();
}

bool is_formula(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\n\"");
  return first != text.npos && text.substr(first, 1).find_first_of("=+-@") == 0 &&
         !number_from_text<double>(text);
}

// A spreadsheet takes a cell behind an apostrophe as text, and no longer as a formula. It may split
// the rows at another character than the delimiter, and then ignores the quotes around a cell. So
// a cell can also begin behind each usual separator.
void make_harmless(std::string& cell) {
  constexpr std::string_view kSeparators = ",;|\t\n";
  if (!is_plain_text(cell)) cell = escaped(cell, "\t\n");
  const std::string_view text = cell;
  if (text.find_first_of("=+-@") == text.npos) return;
  std::string harmless = is_formula(text) ? "'" : "";
  for (std::size_t at = 0; at < text.size(); ++at) {
    harmless += text[at];
    if (kSeparators.find(text[at]) == text.npos) continue;
    const std::string_view rest = text.substr(at + 1);
    if (is_formula(rest.substr(0, rest.find(text[at])))) harmless += '\'';
  }
  cell = std::move(harmless);
}

void append_cell(std::string_view cell, std::string_view delimiter, std::string& row) {
  if ((is_plain_text(cell) || cell.find_first_of("\"\r\n") == cell.npos) &&
      cell.find(delimiter) == cell.npos) {
    row += cell;
    return;
  }
  row += '"';
  for (const char c : cell) row.append(c == '"' ? 2 : 1, c);
  row += '"';
}

// `row` is room for the text, which the caller keeps from row to row.
void print_row(const std::vector<std::string>& cells, std::string_view delimiter, std::string& row,
               TextSink& out) {
  row.clear();
  for (const std::string& cell : cells) {
    if (&cell != &cells.front()) row += delimiter;
    append_cell(cell, delimiter, row);
  }
  out.write(row += '\n');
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
  std::vector<std::string> cells(columns.size());
  std::string row;
  if (!options.no_header && !viewer.options().json)
    print_row(names, options.delimiter, row, viewer.out());
  const auto print = [&](Bytes record, RecordPlace) -> Result<void> {
    if (!section->printer().fits(record)) return ok();
    TRY(read_cells(*section->printer().records(), columns, record, cells));
    if (viewer.options().json) {
      print_row_as_json(names, cells, viewer.out());
    } else {
      for (std::size_t i = 0; i < cells.size(); ++i) {
        if (!options.raw && !columns[i].is_number()) make_harmless(cells[i]);
      }
      print_row(cells, options.delimiter, row, viewer.out());
    }
    return ok();
  };
  co_return co_await section->each(print);
}

}  // namespace varve
