#include "journal/wire/address_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/host_port.h"
#include "base/known_addresses.h"
#include "base/result.h"
#include "editlog/format/sealed_text.h"

namespace varve {
namespace {

constexpr const char* kAddressFile = ".addresses";  // cannot collide with a journal's name
constexpr std::uint32_t kAddressFileLayout = 1;
constexpr std::size_t kAddressFileBytesMax = 1u << 20;
constexpr std::chrono::nanoseconds kNotingPauseMin = std::chrono::milliseconds(50);
constexpr std::chrono::nanoseconds kNotingPauseMax = std::chrono::seconds(10);

std::string address_lines(const KnownAddresses& known) {
  std::string lines;
  for (const auto& [name, addresses] : known.all())
    if (plain_host_name(name) != "localhost")
      lines += fmt::format("host {} {}\n", name, fmt::join(addresses, " "));
  return lines;
}

void recall_address_line(KnownAddresses& known, std::string_view line) {
  std::istringstream words{std::string(line)};
  std::string name;
  words >> name;
  KnownAddresses::Addresses addresses;
  for (std::string address; words >> address;) addresses.push_back(address);
  known.recall(name, std::move(addresses));
}

Task<Result<void>> read_address_file(Disk& disk, std::string directory, KnownAddresses& known) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(directory)));
  CO_ASSIGN_OR_RETURN(const std::string text,
                      co_await read_text(*home, kAddressFile, kAddressFileBytesMax));
  std::string_view rest = sealed_lines(text).value_or("");
  const bool ours = take_line(rest, "varve addresses").has_value();
  const auto layout = parse_decimal<std::uint32_t>(take_line(rest, "layout ").value_or(""));
  if (ours && layout > kAddressFileLayout)
    co_return fail(ErrorCode::kNewerLayout,
                   fmt::format("reading {}/{}: it has layout {}, and this version reads layout {}",
                               home->path(), kAddressFile, *layout, kAddressFileLayout));
  std::vector<std::string_view> hosts;
  while (const auto line = take_line(rest, "host ")) hosts.push_back(*line);
  if (!ours || layout != kAddressFileLayout || !rest.empty())
    co_return fail(
        ErrorCode::kDamaged,
        fmt::format("reading {}/{}: its lines or their checksum are not what was written",
                    home->path(), kAddressFile));
  for (const std::string_view line : hosts) recall_address_line(known, line);
  co_return ok();
}

Task<Result<void>> write_address_file(Disk& disk, std::string directory, std::string lines) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(directory)));
  std::string temporary = fmt::format("{}.tmp", kAddressFile);
  std::string text =
      seal_lines(fmt::format("varve addresses\nlayout {}\n{}", kAddressFileLayout, lines));
  co_return co_await replace_text(*home, kAddressFile, std::move(temporary), std::move(text));
}

}  // namespace

Task<void> recall_addresses(Seams seams, std::string directory) {
  KnownAddresses* known = KnownAddresses::of(seams.network);
  if (known == nullptr) co_return;
  const Result<void> read = co_await read_address_file(seams.disk, std::move(directory), *known);
  if (!read && read.error().code() != ErrorCode::kNotFound)
    seams.log(LogLevel::kWarning, read.error().within("recalling the addresses of hosts").text());
}

Task<void> keep_noting_addresses(Seams seams, std::string directory) {
  KnownAddresses* known = KnownAddresses::of(seams.network);
  if (known == nullptr) co_return;
  std::string noted;
  bool warned = false;
  Backoff pauses(seams.random, kNotingPauseMin, kNotingPauseMax);
  while (true) {
    std::string lines = address_lines(*known);
    if (lines == noted) {
      co_await known->changed();
      continue;
    }
    const Result<void> written = co_await write_address_file(seams.disk, directory, lines);
    if (written) {
      noted = std::move(lines);
      warned = false;
      pauses.reset();
      continue;
    }
    // kNotFound gets no warning, because the directory may not have been created yet.
    if (written.error().code() != ErrorCode::kNotFound && !std::exchange(warned, true))
      seams.log(LogLevel::kWarning, written.error().within("noting the addresses of hosts").text());
    co_await seams.clock.after(pauses.next());
  }
}

}  // namespace varve
