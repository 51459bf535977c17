// What every kind of journal must do. The suite runs once for each row of the table of kinds.
// Under `with_store` it also runs on a real store, in real time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/real/real_seams.h"
#include "base/tasks.h"
#include "fsimage/image_names.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/store/real_store.h"
#include "tests/support/sim_store.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

// What a kind needs before an engine can open it.
struct KindFixture {
  std::string address;
  void (*prepare)(SimCluster&) = [](SimCluster&) {};
};

std::optional<KindFixture> fixture_of_kind(const std::string& scheme) {
  if (scheme == "file") return KindFixture{"file:///rm/journal"};
  if (scheme == "shared") return KindFixture{"shared:///rm/journal"};
  if (scheme == "store") return KindFixture{"store://a/rm"};
  if (scheme == "real_store") return KindFixture{new_real_store_address()};
  if (scheme == "quorum")
    return KindFixture{"quorum://n1:8485,n2:8485,n3:8485/rm", [](SimCluster& cluster) {
                         cluster.start_all();
                         cluster.format();
                       }};
  return std::nullopt;
}

std::vector<std::string> schemes_of_kinds() {
  std::vector<std::string> schemes;
  for (const KindRow& row : journal_kinds()) schemes.emplace_back(row.scheme);
  if (!new_real_store_address().empty()) schemes.emplace_back("real_store");
  return schemes;
}

class EveryKind : public ::testing::TestWithParam<std::string> {
 protected:
  ~EveryKind() noexcept override {}

  void SetUp() override {
    const std::optional<KindFixture> fixture = fixture_of_kind(GetParam());
    if (!fixture) FAIL() << "the kind " << GetParam() << " has no fixture";
    address_ = fixture->address;
    url_ = must(parse_journal_url(address_));
    options_.segment_bytes_max = 64u << 10;
    options_.disk_reserve_bytes = 0;
    if (GetParam() == "real_store") {
      directory_ = std::make_unique<TempDirectory>();
      real_ = std::make_unique<RealSeams>();
      return;
    }
    ASSERT_TRUE(address_.starts_with(GetParam() + "://"));
    cluster_ = std::make_unique<SimCluster>();
    stores_ = std::make_unique<SimStores>(cluster_->world());
    disk().add_directory("/rm");
    prepare_ = fixture->prepare;
  }

  template <typename T>
  static T must(Result<T> result) {
    CHECK(result.has_value(), result.error().text());
    return kj::mv(*result);
  }
  template <typename Work>
  auto wait(Work&& work) {
    using Value = decltype(cluster_->world().wait(kj::fwd<Work>(work)));
    kj::Promise<Value> promise = kj::fwd<Work>(work);
    return real_ ? promise.wait(real_->scope()) : cluster_->world().wait(kj::mv(promise));
  }
  const JournalKind& kind() const { return kind_of(url_); }
  Seams seams() { return real_ ? real_->seams() : cluster_->client(); }
  std::string local(const std::string& path) const {
    return real_ ? directory_->path(path.substr(path.rfind('/') + 1)) : path;
  }
  SimDisk& disk() { return cluster_->world().machine("rm1").disk(); }
  // Then the journal has noted all that is committed, and a follower has read it.
  void rest() {
    if (!real_) return cluster_->world().run_for(std::chrono::seconds(3));
    Clock& clock = seams().clock;
    const auto until = clock.now() + std::chrono::minutes(1);
    while (follows_ && !error_ && read_upto_ < written_upto_ && clock.now() < until)
      wait(clock.after(std::chrono::milliseconds(5)));
  }

  void reign() {
    if (prepare_ != nullptr) std::exchange(prepare_, nullptr)(*cluster_);
    writer_ = nullptr;
    opened_.images = nullptr;
    opened_.journal = nullptr;
    opened_ = must(wait(kind().open(seams(), url_, options_, local("/rm/images"))));
    writer_ = must(wait(opened_.journal->become_writer({"writer", "host", {}})));
  }
  Result<FramePtr> append(const std::string& text) {
    FrameBuilder builder(transaction_space(text.size()));
    builder.add(as_bytes(text));
    return wait(writer_->append(kj::mv(builder), RunOn::kDiskThread));
  }
  // Each text gets a segment of its own. Returns the position of the last one.
  LogPosition commit(const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      writer_->roll();
      written_upto_ = must(append(text))->header().last();
    }
    rest();
    return writer_->committed();
  }

  void keep(const std::vector<FrameView>& frames) {
    if (!frames.empty()) read_upto_ = frames.back().header->last();
    for (const FrameView& frame : frames)
      if (frame.header->frame_kind() == FrameKind::kData)
        for (TransactionCursor c = frame.transactions(); c.next();)
          read_.emplace_back(as_text(c.bytes()));
  }
  Task<void> read_on(kj::Own<FrameReader> reader) {
    follows_ = true;
    while (!error_) {
      const auto frames = co_await reader->next();
      if (frames)
        keep(*frames);
      else
        error_ = frames.error();
    }
  }
  // Goes on in the background.
  JournalStatus follow(const FollowFrom& from) {
    kj::Own<JournalFollower> follower = kind().follow(seams(), url_, from);
    const JournalStatus status = must(wait(follower->begin()));
    if (!from.txid) read_upto_ = status.last;
    reading_.add(read_on(kj::mv(follower)));
    rest();
    return status;
  }
  void read_to_the_end(kj::Own<FrameReader> reader) {
    for (auto frames = must(wait(reader->next())); !frames.empty();
         frames = must(wait(reader->next())))
      keep(frames);
  }

  // Either the first two, or the other two.
  std::unique_ptr<SimCluster> cluster_;
  std::unique_ptr<SimStores> stores_;
  std::unique_ptr<TempDirectory> directory_;
  std::unique_ptr<RealSeams> real_;

  void (*prepare_)(SimCluster&) = nullptr;
  std::string address_;
  JournalUrl url_;
  Options options_;
  NotingWatcher watcher_;
  OpenedJournal opened_;
  kj::Own<JournalWriter> writer_;
  std::vector<std::string> read_;
  std::optional<Error> error_;
  bool follows_ = false;
  TxId read_upto_;
  TxId written_upto_;
  Tasks reading_;
};
INSTANTIATE_TEST_SUITE_P(Kinds, EveryKind, ::testing::ValuesIn(schemes_of_kinds()),
                         [](const auto& scheme) { return scheme.param; });

TEST_P(EveryKind, is_described_and_read_while_its_writer_goes_on) {
  reign();
  const LogPosition first = commit({"a"});
  const LogPosition end = commit({"b", "c"});
  auto source = must(wait(kind().describe(seams(), url_, watcher_)));
  EXPECT_EQ(source->namespace_id(), opened_.journal->namespace_id());
  EXPECT_EQ(source->lineage(), opened_.journal->lineage());
  EXPECT_EQ(source->start().position, opened_.journal->start());
  EXPECT_EQ(source->end(), end);
  read_to_the_end(must(wait(source->read_after(source->start().position))));
  read_to_the_end(must(wait(source->read_after(first))));
  EXPECT_THAT(read_, ElementsAre("a", "b", "c", "b", "c"));
  EXPECT_TRUE(append("d"));
}

TEST_P(EveryKind, is_followed_from_its_start_across_writers) {
  reign();
  commit({"a", "b"});
  EXPECT_EQ(follow({}).first, TxId{1});
  commit({"c"});
  reign();
  commit({"d"});
  EXPECT_FALSE(error_);
  EXPECT_THAT(read_, ElementsAre("a", "b", "c", "d"));
}

TEST_P(EveryKind, is_followed_behind_a_position) {
  reign();
  const LogPosition first = commit({"a"});
  commit({"b"});
  follow({.namespace_id = opened_.journal->namespace_id(), .after = first});
  EXPECT_FALSE(error_);
  EXPECT_THAT(read_, ElementsAre("b"));
}

TEST_P(EveryKind, tells_a_follower_of_what_comes_where_the_log_ends) {
  reign();
  const LogPosition end = commit({"a", "b"});
  EXPECT_EQ(follow({.txid = std::nullopt}).last, end.txid);
  commit({"c"});
  ASSERT_FALSE(read_.empty());
  EXPECT_EQ(read_.back(), "c");
}

TEST_P(EveryKind, gives_nothing_to_a_follower_of_another_history) {
  reign();
  LogPosition other = commit({"a"});
  commit({"b"});
  other.digest.low ^= 1;
  follow({.namespace_id = opened_.journal->namespace_id(), .after = other});
  EXPECT_THAT(error_, ::testing::Optional(::testing::Property(&Error::code, ErrorCode::kDamaged)));
  EXPECT_THAT(read_, ElementsAre());
}

TEST_P(EveryKind, is_followed_by_the_engine_that_has_it_open) {
  reign();
  const LogPosition first = commit({"a"});
  commit({"b", "c"});
  const MembersAhead nobody = [](TxId) { return std::vector<std::string>(); };
  reading_.add(read_on(must(wait(opened_.follow(first, nobody)))));
  rest();
  EXPECT_FALSE(error_);
  EXPECT_THAT(read_, ElementsAre("b", "c"));
  EXPECT_EQ(opened_.meet == nullptr, !kind().traits().elects);
}

TEST_P(EveryKind, is_fenced_unless_a_lock_guards_it) {
  reign();
  const LogPosition end = commit({"a"});
  const auto fenced = wait(kind().fence(seams(), url_, "operator", "host"));
  if (kind().traits().own_directory) {
    ASSERT_FALSE(fenced);
    EXPECT_EQ(fenced.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_TRUE(append("b"));
    return;
  }
  ASSERT_TRUE(fenced) << fenced.error().text();
  EXPECT_EQ(fenced->highest, writer_->epoch());
  EXPECT_GT(fenced->epoch, writer_->epoch());
  EXPECT_EQ(fenced->end.txid, end.txid);
  EXPECT_FALSE(append("b"));
}

TEST_P(EveryKind, shows_the_viewers_its_segments) {
  reign();
  const LogPosition end = commit({"a", "b"});
  const bool has_files = kind().traits().has_files;
  const FoundLog log = must(wait(find_log(seams(), address_)));
  ASSERT_EQ(log.remote.has_value(), !has_files);
  const VerifiedJournal verified = must(wait(kind().verify(seams(), url_, nullptr)));
  ASSERT_FALSE(verified.copies.empty());
  for (const VerifiedCopy& copy : verified.copies) {
    EXPECT_FALSE(copy.log.damaged() || copy.unreadable) << copy.place;
    EXPECT_EQ(copy.log.last, end.txid) << copy.place;
  }
  if (log.remote) {
    EXPECT_EQ(log.remote->committed(), end);
    read_to_the_end(log.remote->read(*log.remote, TxId()));
    EXPECT_THAT(read_, ElementsAre("a", "b"));
    return;
  }
  EXPECT_EQ(log.parts.back().files.names.size(), opened_.journal->segments().size());
  for (const char* path : {"/rm/journal/", "/rm"})
    EXPECT_EQ(&kind_of(must(wait(locate_place(seams().disk, path)))), &kind()) << path;
}

TEST_P(EveryKind, leads_to_the_images_that_its_engine_saved) {
  reign();
  ImagePoint point;
  point.namespace_id = opened_.journal->namespace_id();
  point.lineage = opened_.journal->lineage();
  point.position = commit({"a"});
  must(wait(opened_.images->save(point, [](ImageSink&) {}, {})));
  rest();
  EXPECT_THAT(must(wait(find_images(seams(), address_))).names,
              ElementsAre(image_name(point.position.txid)));
}

TEST_P(EveryKind, is_fetched_into_a_directory) {
  reign();
  const LogPosition end = commit({"a", "b"});
  writer_ = nullptr;
  opened_.images = nullptr;
  opened_.journal = nullptr;
  const std::string copy = local("/copy");
  TransferOptions options;
  options.log = log_options(options_);
  EXPECT_EQ(must(wait(fetch_journal(seams(), url_, copy, options, watcher_))).end, end);
  url_ = must(parse_journal_url("file://" + copy));
  follow({});
  EXPECT_THAT(read_, ElementsAre("a", "b"));
}

TEST_P(EveryKind, is_not_made_by_a_look) {
  EXPECT_FALSE(wait(kind().describe(seams(), url_, watcher_)));
  EXPECT_FALSE(wait(kind().follow(seams(), url_, {})->begin()));
  // A path that does not exist may name one file, so these two need not fail yet.
  (void)wait(find_log(seams(), address_));
  (void)wait(find_images(seams(), address_));
  EXPECT_FALSE(wait(kind().fence(seams(), url_, "operator", "host")));
  if (real_) return;
  EXPECT_THAT(stores_->at("store://a/rm").names(""), ElementsAre());
  EXPECT_THAT(disk().list("/rm"), ElementsAre());
}

}  // namespace
}  // namespace varve
