#include "tools/view/image_diff.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/check.h"
#include "base/digest.h"
#include "base/result.h"
#include "tools/console/count_text.h"
#include "tools/view/image_view.h"
#include "tools/view/section_printer.h"

namespace varve {
namespace {

using Digests = std::vector<Digest>;

constexpr auto kByValue = [](const Digest& a, const Digest& b) {
  return std::pair(a.high, a.low) < std::pair(b.high, b.low);
};

// One of the two images.
class Side {
 public:
  Side(Viewer& viewer, kj::Own<ImageReader> image, std::string_view sign)
      : image_(kj::mv(image)), printer_(viewer, *image_), reader_(viewer, *image_), sign_(sign) {}

  const std::string& path() const { return image_->path(); }
  const TableOfContents& toc() const { return image_->toc(); }
  std::uint64_t alone() const { return alone_; }

  // nullptr: it has no such section.
  const SectionEntry* section(std::uint32_t id) const {
    const auto found = std::ranges::find(toc().sections, id, &SectionEntry::id);
    return found == toc().sections.end() ? nullptr : &*found;
  }
  // Of the records that --where wants, in order of their values.
  Task<Result<Digests>> digests(const SectionEntry* section);
  // Prints one record for each of these digests.
  Task<Result<void>> print(const SectionEntry* section, Digests alone);
  void finish() { printer_.finish(); }

 private:
  kj::Own<ImageReader> image_;
  SectionPrinter printer_;
  SectionReader reader_;
  std::string_view sign_;
  std::uint64_t alone_ = 0;
};

Task<Result<Digests>> Side::digests(const SectionEntry* section) {
  Digests all;
  if (section == nullptr) co_return all;
  printer_.begin(*section);
  CO_TRY(co_await reader_.read(*section, [&](Bytes record) {
    if (printer_.fits(record)) all.push_back(digest_of(record));
  }));
  std::ranges::sort(all, kByValue);
  co_return all;
}

Task<Result<void>> Side::print(const SectionEntry* section, Digests alone) {
  alone_ += alone.size();
  if (alone.empty()) co_return ok();
  std::vector<bool> printed(alone.size());
  co_return co_await reader_.read(*section, [&](Bytes record) {
    const Digest digest = digest_of(record);
    const auto [begin, end] = std::ranges::equal_range(alone, digest, kByValue);
    for (auto one = begin; one != end; ++one) {
      const auto index = static_cast<std::size_t>(one - alone.begin());
      if (printed[index]) continue;
      printed[index] = true;
      return printer_.print(record, sign_, {{"only_in", path()}});
    }
  });
}

Digests only_in(const Digests& own, const Digests& other) {
  Digests alone;
  std::ranges::set_difference(own, other, std::back_inserter(alone), kByValue);
  return alone;
}

Task<Result<void>> compare_section(Viewer& viewer, Side& a, Side& b, std::uint32_t id) {
  const SectionEntry* in_a = a.section(id);
  const SectionEntry* in_b = b.section(id);
  CO_ASSIGN_OR_RETURN(const Digests all_a, co_await a.digests(in_a));
  CO_ASSIGN_OR_RETURN(const Digests all_b, co_await b.digests(in_b));
  Digests alone_a = only_in(all_a, all_b);
  Digests alone_b = only_in(all_b, all_a);
  if (alone_a.empty() && alone_b.empty()) co_return ok();
  if (!viewer.options().json)
    viewer.out().write((in_a != nullptr ? in_a : in_b)->info().name + ":\n");
  CO_TRY(co_await a.print(in_a, std::move(alone_a)));
  co_return co_await b.print(in_b, std::move(alone_b));
}

Task<Result<void>> diff_images(Viewer& viewer, std::string path_a, std::string path_b) {
  CO_ASSIGN_OR_RETURN(auto image_a, co_await open_newest_image(viewer, std::move(path_a)));
  CO_ASSIGN_OR_RETURN(auto image_b, co_await open_newest_image(viewer, std::move(path_b)));
  Side a(viewer, kj::mv(image_a), "- ");
  Side b(viewer, kj::mv(image_b), "+ ");
  for (const SectionEntry& section : a.toc().sections)
    CO_TRY(co_await compare_section(viewer, a, b, section.id));
  for (const SectionEntry& section : b.toc().sections)
    if (a.section(section.id) == nullptr)
      CO_TRY(co_await compare_section(viewer, a, b, section.id));
  a.finish();
  b.finish();
  if (a.alone() + b.alone() > 0)
    viewer.problem(fmt::format("they differ: {} only in {}, {} only in {}",
                               count_text(a.alone(), "record"), a.path(),
                               count_text(b.alone(), "record"), b.path()));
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
