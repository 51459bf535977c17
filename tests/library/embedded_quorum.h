// Three real journal nodes in the process of the test, with a journal on them.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "base/real/real_seams.h"
#include "journal/admin/quorum_format.h"
#include "journal/journal_url.h"
#include "tests/support/temp_directory.h"
#include "varve/embedded_node.h"

namespace varve {

class EmbeddedQuorum {
 public:
  void start(const TempDirectory& directory) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      EmbeddedNodeOptions options;
      options.directory = directory.path("node" + std::to_string(i));
      options.listen = "localhost:0";
      options.segment_bytes_max = 1u << 20;
      options.disk_reserve_bytes = 1u << 20;
      auto node = EmbeddedNode::start(options);
      ASSERT_TRUE(node) << node.error().text();
      nodes_[i] = std::move(*node);
      url_ += (i == 0 ? "quorum://localhost:" : ",localhost:") + std::to_string(nodes_[i]->port());
    }
    url_ += "/rm";
    RealSeams real;
    kj::Promise<Result<Configuration>> formatting =
        format_quorum(real.seams(), *parse_journal_url(url_), {}, std::chrono::seconds(10));
    auto formatted = real.mailbox().run_until(kj::mv(formatting));
    ASSERT_TRUE(formatted) << formatted.error().text();
  }
  const std::string& url() const { return url_; }

 private:
  std::array<std::unique_ptr<EmbeddedNode>, 3> nodes_;
  std::string url_;
};

}  // namespace varve
