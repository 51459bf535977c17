// The journal and the images that a user's options name.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "ha/journal_access.h"
#include "ha/leader.h"
#include "journal/journal_url.h"
#include "varve/engine.h"

namespace varve {

class ConfiguredJournal final : public JournalAccess {
 public:
  // `options` outlive it.
  ConfiguredJournal(Seams seams, const Options& options, JournalUrl url, std::string image_path)
      : seams_(seams),
        options_(options),
        url_(std::move(url)),
        image_path_(std::move(image_path)) {}
  ~ConfiguredJournal() noexcept(false) override {}

  // A local or shared journal is made when it does not exist.
  Task<Result<OpenedJournal>> open() override;
  Task<Result<kj::Own<FrameReader>>> follow(Journal& journal, LogPosition after,
                                            MembersAhead ahead) override;
  JournalMembers members(const Journal& journal) const override;

  // Of whoever writes to it.
  LeaderConfig leader_config() const;

 private:
  bool is_quorum() const { return url_.kind == JournalUrl::Kind::kQuorum; }
  Task<Result<kj::Own<Journal>>> open_in_directory();
  Task<Result<OpenedJournal>> open_quorum();
  Task<Result<kj::Own<ImageDirectory>>> open_images(Uuid namespace_id);

  Seams seams_;
  const Options& options_;
  const JournalUrl url_;
  const std::string image_path_;
};

}  // namespace varve
