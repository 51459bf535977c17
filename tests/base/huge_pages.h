// What the kernel says about huge pages in this process.
#pragma once

#include <cinttypes>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "base/huge_page_buffer.h"

namespace varve {

inline bool kernel_has_huge_pages() {
  return std::filesystem::exists("/sys/kernel/mm/transparent_hugepage");
}

inline std::uintptr_t address_of_first(Bytes bytes) {
  return reinterpret_cast<std::uintptr_t>(bytes.data());
}

// Whether the whole huge page around this address is mapped, and asks the kernel for huge pages.
inline bool asks_for_a_huge_page(std::uintptr_t address) {
  const std::uintptr_t page = round_down(address, kHugePageBytes);
  std::ifstream maps("/proc/self/smaps");
  bool inside = false;
  for (std::string line; std::getline(maps, line);) {
    std::uintptr_t from = 0;
    std::uintptr_t to = 0;
    if (std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR, &from, &to) == 2)
      inside = from <= page && page + kHugePageBytes <= to;
    if (inside && line.starts_with("VmFlags:")) return line.find(" hg") != std::string::npos;
  }
  return false;
}

}  // namespace varve
