#include "tools/view/import.h"

#include <fmt/format.h>

#include <tuple>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "journal/heartbeats/heartbeat_object.h"
#include "journal/kinds/place.h"
#include "tools/view/entry_fields.h"
#include "tools/view/progress.h"

namespace varve {
namespace {

std::string temporary_name(std::size_t index) {
  return fmt::format("import_{}.tmp", index);
}

Result<NumberedEntry> next_entry(EntryReader& entries) {
  ASSIGN_OR_RETURN(auto entry, entries.next());
  if (entry) return std::move(*entry);
  return fail(ErrorCode::kInvalidArgument,
              "the input ends before the entry \"end\"; it is not a whole export");
}

Result<void> at_line(const NumberedEntry& entry, const Result<void>& result) {
  if (result) return ok();
  return fail(result.error().within(fmt::format("line {}", entry.line)));
}

Result<void> check_export_head(const NumberedEntry& head, const std::string& kind) {
  EntryFields fields(head.document.root());
  fields.expect(fields.has("export") && fields.text("export") == kind, "export",
                fmt::format("the output of `varve {} export`", kind));
  fields.expect(fields.number("version") == kExportVersion, "version",
                fmt::format("{}; use a newer Varve", kExportVersion));
  return at_line(head, fields.result());
}

Result<Digest> exported_digest(const NumberedEntry& end, EntryReader& entries) {
  EntryFields fields(end.document.root());
  fields.expect_only({"end"});
  const Digest digest = fields.digest("end");
  ASSIGN_OR_RETURN(const auto more, entries.next());
  fields.expect(!more, "end", "no entry after it");
  TRY(at_line(end, fields.result()));
  return digest;
}

// Returns true when the files have the digest of the exported ones.
Task<Result<bool>> write_entries(Workers& workers, EntryReader& entries, NewFiles& files,
                                 const ImportOptions& options, MakeImporter make_importer) {
  auto importer = make_importer(files, options);
  CO_ASSIGN_OR_RETURN(NumberedEntry entry, next_entry(entries));
  CO_TRY(check_export_head(entry, options.kind));
  Result<void> taken = co_await importer->begin(entry.document.root());
  while (taken) {
    CO_ASSIGN_OR_RETURN(entry, next_entry(entries));
    if (entry.document.root().find("end") != nullptr) break;
    taken = co_await importer->take(entry.document.root());
  }
  CO_TRY(at_line(entry, taken));
  CO_ASSIGN_OR_RETURN(const Digest exported, exported_digest(entry, entries));
  CO_ASSIGN_OR_RETURN(const Digest written, co_await importer->finish());
  CO_TRY(co_await importer->check(workers));
  co_return written == exported;
}

void print_imported(Viewer& viewer, const ImportOptions& options, bool same) {
  viewer.progress("");
  if (!viewer.options().json)
    return viewer.out().write(fmt::format("{}: the {} is written, and {} the exported one\n",
                                          options.directory, options.kind,
                                          same ? "has the same checksum as" : "differs from"));
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("directory", options.directory);
  json.flag("same", same);
  json.end_object();
  json.end_line();
}

}  // namespace

kj::Promise<Result<void>> write_piece(File& file, std::uint64_t offset, Bytes bytes) {
  return file.write(offset, {bytes});
}

kj::Promise<Result<kj::Own<File>>> NewFiles::create() {
  names_.emplace_back();
  return directory_.create(temporary_name(names_.size() - 1));
}

Task<Result<void>> NewFiles::add(std::string name, std::string content) {
  CO_ASSIGN_OR_RETURN(auto file, co_await create());
  name_last(std::move(name));
  CO_TRY(co_await write_piece(*file, 0, as_bytes(content)));
  co_return co_await file->sync();
}

Task<Result<void>> NewFiles::publish() {
  for (std::size_t i = 0; i < names_.size(); ++i) {
    CO_TRY(co_await directory_.rename(temporary_name(i), names_[i]));
    CO_TRY(co_await directory_.sync());
  }
  co_return ok();
}

Task<void> NewFiles::discard() {
  for (std::size_t i = 0; i < names_.size(); ++i)
    std::ignore = co_await directory_.remove(temporary_name(i));
}

Task<Result<void>> import_files(Viewer& viewer, TextSource source, ImportOptions options,
                                MakeImporter make_importer) {
  CO_ASSIGN_OR_RETURN(const std::string path, path_of_place(options.directory));
  CO_ASSIGN_OR_RETURN(auto directory, co_await viewer.seams().disk.create_directory(path));
  CO_ASSIGN_OR_RETURN(const auto lock, co_await directory->lock());
  CO_ASSIGN_OR_RETURN(auto names, co_await directory->list());
  // A script that deletes the files of a file:// journal leaves the folder of its heartbeats.
  std::erase(names, kNotesFolder);
  if (!names.empty())
    co_return fail(
        ErrorCode::kExists,
        fmt::format("{} holds {}; name a missing or an empty directory", path, names.front()));
  Progress progress(viewer, "importing", 0);
  std::uint64_t bytes = 0;
  EntryReader entries(
      [&] {
        Result<std::string> piece = source();
        if (piece) progress.reached(bytes += piece->size());
        return piece;
      },
      options.limit);
  NewFiles files(*directory);
  options.wall_us = viewer.seams().clock.wall_us();
  const Result<bool> same =
      co_await write_entries(viewer.seams().workers, entries, files, options, make_importer);
  if (!same) {
    co_await files.discard();
    co_return fail(same.error().within("nothing was imported"));
  }
  CO_TRY(co_await files.publish());
  print_imported(viewer, options, *same);
  co_return ok();
}

}  // namespace varve
