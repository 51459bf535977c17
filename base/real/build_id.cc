#include "base/real/build_id.h"

#include <link.h>

#include <bit>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "base/digest.h"

namespace varve {
namespace {

// The build id is one of the notes, and the others never change within a build.
int add_loaded_file(dl_phdr_info* file, std::size_t /*size*/, void* sum) {
  const std::span segments(file->dlpi_phdr, file->dlpi_phnum);
  std::uint64_t digest = keyed_digest_of(std::as_bytes(segments), 0);
  for (const auto& segment : segments) {
    if (segment.p_type != PT_NOTE) continue;
    const auto* notes = std::bit_cast<const std::byte*>(file->dlpi_addr + segment.p_vaddr);
    digest = keyed_digest_of({notes, segment.p_memsz}, digest);
  }
  // The kernel's own library has no path, and changes with the kernel.
  const std::string_view name = file->dlpi_name;
  if (name.empty() || name.find('/') != name.npos) *static_cast<std::uint64_t*>(sum) += digest;
  return 0;
}

}  // namespace

std::uint64_t build_id() {
  std::uint64_t sum = 0;
  ::dl_iterate_phdr(add_loaded_file, &sum);
  return sum;
}

}  // namespace varve
