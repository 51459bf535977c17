#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <string>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "journal/kinds/journal_folders.h"
#include "tools/console/count_text.h"
#include "tools/image/commands.h"
#include "tools/view/image_view.h"
#include "tools/view/load_checks.h"

namespace varve {

namespace {

struct Summary {
  std::uint64_t images = 0;
  std::uint64_t bytes = 0;  // in good images
  std::uint64_t damaged = 0;
  std::set<std::string> not_checked;
};

void report(Viewer& viewer, const std::string& path, const Result<std::uint64_t>& bytes) {
  if (!viewer.options().json) {
    if (bytes) viewer.out().write(fmt::format("{}: good, {} bytes\n", path, *bytes));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("file", path);
  json.flag("good", bytes.has_value());
  if (bytes) {
    json.field("bytes", *bytes);
  } else {
    json.field("found", bytes.error().text());
  }
  json.end_object();
  json.end_line();
}

Task<Result<std::uint64_t>> verify_one(Viewer& viewer, Directory& directory, std::string name,
                                       Summary& summary) {
  CO_ASSIGN_OR_RETURN(auto image, co_await open_image(directory, name));
  viewer.progress(fmt::format("{}: verifying {} MiB", image->path(), image->file_bytes() >> 20));
  CO_ASSIGN_OR_RETURN(const std::string rest,
                      co_await check_loadable(viewer.seams().workers, *image));
  if (!rest.empty()) summary.not_checked.insert(rest);
  viewer.progress("");
  co_return image->file_bytes();
}

Task<void> verify_found(Viewer& viewer, FoundFiles& found, Summary& summary) {
  for (const std::string& name : found.names) {
    const auto bytes = co_await verify_one(viewer, *found.directory, name, summary);
    ++summary.images;
    if (bytes) {
      summary.bytes += *bytes;
    } else {
      ++summary.damaged;
      viewer.problem(bytes.error());
    }
    report(viewer, found.directory->path() + "/" + name, bytes);
  }
}

Task<Result<void>> verify(Viewer& viewer, std::string path, Summary& summary) {
  CO_ASSIGN_OR_RETURN(FoundFiles found, co_await find_images(viewer.seams(), path));
  CO_TRY(keep_wanted(found, viewer.options()));
  co_await verify_found(viewer, found, summary);
  co_return ok();
}

// A backup keeps the images of its old layout in a folder of their own (R138).
Task<void> verify_earlier_images(Viewer& viewer, std::string place, Summary& summary) {
  const Result<std::string> directory = path_of_place(std::move(place));
  if (!directory) co_return;
  const std::string folder = FilePath{*directory, kEarlierImagesFolder}.text();
  Result<FoundFiles> found = co_await find_image_files(viewer.seams().disk, folder);
  if (!found && found.error().code() != ErrorCode::kNotFound) viewer.problem(found.error());
  if (found && found->whole_directory && keep_wanted(*found, viewer.options()))
    co_await verify_found(viewer, *found, summary);
}

void print(Viewer& viewer, const Summary& summary) {
  const std::string rest = fmt::to_string(fmt::join(summary.not_checked, "; "));
  if (!viewer.options().json) {
    if (!rest.empty())
      viewer.out().write("not checked, because only the program can: " + rest + "\n");
    viewer.out().write(fmt::format("{}, {} good, {} corrupt\n", count_text(summary.images, "image"),
                                   count_text(summary.bytes, "byte"), summary.damaged));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("images", summary.images);
  json.field("bytes", summary.bytes);
  json.field("damaged", summary.damaged);
  if (!rest.empty()) json.field("not_checked", rest);
  json.end_object();
  json.end_line();
}

}  // namespace

Task<void> image_verify(Viewer& viewer) {
  Summary summary;
  for (const std::string& path : viewer.options().paths) {
    const Result<void> done = co_await verify(viewer, path, summary);
    if (!done) viewer.problem(done.error());
    co_await verify_earlier_images(viewer, path, summary);
  }
  print(viewer, summary);
}

}  // namespace varve
