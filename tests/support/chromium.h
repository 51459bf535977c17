// Shows a page in headless Chromium.
#pragma once

#include <fmt/format.h>

#include <string>

#include "tests/process/child_process.h"
#include "tests/support/temp_directory.h"

namespace varve {

// The browser prints the document after this many seconds of its virtual time, and ends.
inline Launch chromium_launch(const TempDirectory& home, const std::string& url, unsigned seconds) {
  return {.command = {find_program("chromium"), "--headless", "--no-sandbox", "--disable-gpu",
                      "--log-level=3", "--user-data-dir=" + home.path("profile"),
                      fmt::format("--virtual-time-budget={}000", seconds), "--dump-dom", url},
          .environment = {"HOME=" + home.path()}};
}

}  // namespace varve
