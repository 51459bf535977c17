#include <fmt/format.h>

#include "base/result.h"
#include "fsimage/own_sections.h"
#include "tools/console/count_text.h"
#include "tools/image/commands.h"
#include "tools/image/section_printer.h"
#include "tools/view/filter_check.h"
#include "tools/view/image_view.h"

namespace varve {

namespace {

Task<Result<void>> cat(Viewer& viewer, std::string path) {
  CO_ASSIGN_OR_RETURN(auto image, co_await open_newest_image(viewer, path));
  CO_TRY(check_image_filter(viewer.options().where, *image, viewer.options().secrets));
  SectionPrinter printer(viewer, *image);
  SectionReader reader(viewer, *image);
  for (const SectionEntry& section : image->toc().sections) {
    if (is_replay_section(section.info().name)) continue;
    printer.begin(section);
    if (!viewer.options().json)
      viewer.out().write(
          fmt::format("{}: {}\n", section.info().name, count_text(section.records, "record")));
    CO_TRY(co_await reader.read(section, [&](Bytes record) {
      if (printer.fits(record)) printer.print(record, "  ");
    }));
  }
  printer.finish();
  co_return ok();
}

}  // namespace

Task<void> image_cat(Viewer& viewer) {
  for (const std::string& path : viewer.options().paths) {
    const Result<void> done = co_await cat(viewer, path);
    if (!done) viewer.problem(done.error());
  }
}

}  // namespace varve
