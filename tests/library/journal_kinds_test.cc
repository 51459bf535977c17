// What every kind of journal must do. The suite runs once for each row of the table of kinds.
// Under `with_store` it also runs on a real store, in real time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/deadline.h"
#include "base/real/real_seams.h"
#include "base/shell_word.h"
#include "base/tasks.h"
#include "fsimage/image_names.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "journal/lost_journal.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/accidents.h"
#include "tests/library/sim_replica.h"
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
  if (scheme == "archived") return KindFixture{"store://a/rm?archive=store://b/rm"};
  if (scheme == "real_store") return KindFixture{new_real_store_address()};
  if (scheme == "quorum")
    return KindFixture{"quorum://n1:8485,n2:8485,n3:8485/rm", [](SimCluster& cluster) {
                         cluster.start_all();
                         cluster.format();
                       }};
  return std::nullopt;
}

std::vector<std::string> simulated_schemes() {
  std::vector<std::string> schemes = {"archived"};
  for (const KindRow& row : journal_kinds()) schemes.emplace_back(row.scheme);
  return schemes;
}

std::vector<std::string> schemes_of_kinds() {
  std::vector<std::string> schemes = simulated_schemes();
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
    options_.journal = address_;
    options_.create_if_missing = true;
    if (GetParam() == "real_store") {
      directory_ = std::make_unique<TempDirectory>();
      real_ = std::make_unique<RealSeams>();
      return;
    }
    ASSERT_TRUE(url_.archive || address_.starts_with(GetParam() + "://"));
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
    while (((follows_ && !error_ && read_upto_ < written_upto_) || is_packing()) &&
           clock.now() < until)
      wait(clock.after(std::chrono::milliseconds(5)));
  }
  // A request to a real store goes on when its writer dies, and could arrive after an accident.
  bool is_packing() {
    if (writer_.get() == nullptr) return false;
    const std::vector<SegmentInfo> segments = opened_.journal->segments();
    if (segments.size() < 2) return false;
    const SegmentInfo& finished = segments[segments.size() - 2];
    kj::Own<AsyncStore> store = must(wait(open_store(seams(), url_.store)));
    return !wait(store->get(segment_object(finished.name.first, finished.last), StoreRead::kFresh));
  }

  Accidents& accidents() {
    if (accidents_) return *accidents_;
    if (kind().traits().has_nodes) {
      accidents_ = std::make_unique<NodeAccidents>(*cluster_);
    } else if (kind().traits().has_files) {
      accidents_ = std::make_unique<DirectoryAccidents>(disk(), url_.path);
    } else {
      std::vector<kj::Own<AsyncStore>> stores;
      stores.push_back(must(wait(open_store(seams(), url_.store))));
      if (url_.archive) stores.push_back(must(wait(open_store(seams(), *url_.archive))));
      accidents_ = std::make_unique<StoreAccidents>(
          std::move(stores), [this](kj::Promise<void> done) { wait(kj::mv(done)); });
    }
    return *accidents_;
  }
  void prepare() {
    if (prepare_ != nullptr) std::exchange(prepare_, nullptr)(*cluster_);
  }
  void die() {
    writer_ = nullptr;
    opened_.images = nullptr;
    opened_.journal = nullptr;
  }
  // The writer has been told of the loss, or it finds no majority.
  void expect_it_to_stop() {
    if (opened_.until_lost) {
      auto lost =
          opened_.until_lost(true).then([](Error&& why) { return Result<void>(fail(why)); });
      const auto heard =
          wait(within(seams().clock, std::chrono::seconds(30), kj::mv(lost), "idle"));
      EXPECT_TRUE(is_journal_lost(heard.error())) << heard.error().text();
    }
    EXPECT_FALSE(append("later"));
  }

  void reign() {
    prepare();
    die();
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
    JournalFollower follower = must(wait(kind().follow(seams(), url_, from)));
    if (!from.txid) read_upto_ = follower.status.last;
    reading_.add(read_on(kj::mv(follower.frames)));
    rest();
    return follower.status;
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

  std::unique_ptr<Accidents> accidents_;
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

TEST_P(EveryKind, gives_a_follower_no_segment_before_the_one_that_it_needs) {
  reign();
  const LogPosition wanted = commit({"a", "b", "c"});
  commit({"d"});
  follow({.txid = wanted.txid});
  EXPECT_FALSE(error_);
  EXPECT_THAT(read_, ElementsAre("c", "d"));
}

class KindWithNodes : public EveryKind {};
INSTANTIATE_TEST_SUITE_P(Kinds, KindWithNodes, ::testing::Values("quorum"),
                         [](const auto& kind) { return kind.param; });

TEST_P(KindWithNodes, is_followed_soon_beside_a_silent_node) {
  reign();
  commit({"a", "b"});
  cluster_->machine(3).suspend();
  const auto began = seams().clock.now();
  must(wait(kind_of(url_).follow(seams(), url_, {.txid = std::nullopt})));
  EXPECT_LT(seams().clock.now() - began, std::chrono::seconds(2));
}

TEST_P(EveryKind, tells_a_follower_of_what_comes_where_the_log_ends) {
  reign();
  const LogPosition end = commit({"a", "b"});
  EXPECT_EQ(follow({.txid = std::nullopt}).last, end.txid);
  commit({"c"});
  ASSERT_FALSE(read_.empty());
  EXPECT_EQ(read_.back(), "c");
  EXPECT_NE(read_.front(), "a");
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
  die();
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
  EXPECT_FALSE(wait(kind().follow(seams(), url_, {})));
  // A path that does not exist may name one file, so these two need not fail yet.
  (void)wait(find_log(seams(), address_));
  (void)wait(find_images(seams(), address_));
  EXPECT_FALSE(wait(kind().fence(seams(), url_, "operator", "host")));
  if (real_) return;
  EXPECT_THAT(stores_->at("store://a/rm").names(""), ElementsAre());
  EXPECT_THAT(disk().list("/rm"), ElementsAre());
}

// --- Accidents ---

TEST_P(EveryKind, acknowledges_nothing_when_it_is_emptied) {
  reign();
  commit({"a", "b"});
  accidents().put_back({});
  expect_it_to_stop();
}

TEST_P(EveryKind, acknowledges_nothing_when_it_is_put_back) {
  reign();
  commit({"a"});
  const Accidents::Contents older = accidents().contents();
  commit({"b", "c"});
  accidents().put_back(older);
  expect_it_to_stop();
}

// --- No other journal by accident ---

TEST_P(EveryKind, is_not_made_again_for_a_replica_that_has_used_it) {
  reign();
  commit({"a"});
  die();
  accidents().put_back({});
  const auto opened = wait(kind().open(seams(), url_, options_, local("/rm/images")));
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().text(), ::testing::HasSubstr("belongs to the journal of namespace"));
  EXPECT_TRUE(accidents().contents().empty());
}

TEST_P(EveryKind, is_not_joined_by_a_replica_that_has_used_another_one) {
  reign();
  commit({"a"});
  const Accidents::Contents own = accidents().contents();
  die();
  accidents().put_back({});
  if (kind().traits().has_nodes) cluster_->format();
  ASSERT_TRUE(wait(kind().open(seams(), url_, options_, local("/rm/empty"))));
  for (int start = 0; start < 2; ++start) {
    const auto opened = wait(kind().open(seams(), url_, options_, local("/rm/images")));
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().text(), ::testing::HasSubstr("belongs to the journal of namespace"));
  }
  accidents().put_back({});
  accidents().put_back(own);
  reign();
}

TEST_P(EveryKind, is_not_made_or_joined_by_a_replica_of_another_kind) {
  const JournalUrl other = must(parse_journal_url("file://" + local("/rm/other")));
  ASSERT_TRUE(wait(kind_of(other).open(seams(), other, options_, local("/rm/first"))));
  reign();
  EXPECT_FALSE(wait(kind().open(seams(), url_, options_, local("/rm/first"))));
  EXPECT_TRUE(wait(kind_of(other).open(seams(), other, options_, local("/rm/first"))));

  const JournalUrl mistyped = must(parse_journal_url("file://" + local("/rm/mistyped")));
  const auto opened = wait(kind_of(other).open(seams(), mistyped, options_, local("/rm/images")));
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code(), ErrorCode::kForeign);
  EXPECT_FALSE(wait(seams().disk.open_directory(mistyped.path)));
}

TEST_P(EveryKind, is_made_only_by_a_format_under_the_defaults) {
  options_.create_if_missing = Options().create_if_missing;
  if (kind().traits().has_nodes) cluster_->start_all();
  const auto opened = wait(kind().open(seams(), url_, options_, local("/rm/images")));
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().cause(), ErrorCause::kNoJournal);
  EXPECT_THAT(opened.error().text(),
              ::testing::HasSubstr("`varve journal format " + shell_word(address_) + "`"));
  if (kind().traits().has_nodes)
    cluster_->stop_all();
  else
    ASSERT_TRUE(wait(kind().format(seams(), url_, {})));
  reign();
  commit({"a"});
  EXPECT_FALSE(wait(kind().format(seams(), url_, {})));
  EXPECT_TRUE(append("b"));
}

// A replica on each kind. It has no checkpoint, so the next start needs the whole log.
class ReplicaOfEveryKind : public EveryKind {
 protected:
  void SetUp() override {
    EveryKind::SetUp();
    prepare();
    replica_ = make_replica("/rm/images");
    ASSERT_TRUE(replica_->start());
    must(replica_->lead());
    add(6);
  }
  std::unique_ptr<SimReplica> make_replica(const std::string& images) {
    auto replica = std::make_unique<SimReplica>(world(), url_, "rm2", images);
    replica->mounted = &disk();
    replica->options.journal = address_;
    replica->options.image_directory = images;
    replica->options.segment_transactions_max = 3;
    replica->options.store_lease = std::chrono::seconds(2);
    replica->election.name = images;
    replica->election.stands = true;
    return replica;
  }
  SimWorld& world() { return cluster_->world(); }
  void add(int count) {
    for (int i = 0; i < count; ++i) {
      replica_->submit(fmt::format("entry {}.", replica_->state().size() + 1));
      replica_->settle();
    }
    rest();
  }
  void restart_as_standby() {
    ASSERT_TRUE(replica_->close());
    replica_->election.stands = false;
    ASSERT_TRUE(replica_->start());
    rest();
  }
  wire::ReplicaRole role_told() { return replica_->elections().links().replicas().front().role; }
  // The last file or object that has this entry.
  std::string holder_of(int entry) {
    std::string holder;
    for (const auto& [name, bytes] : accidents().contents())
      if (as_text(bytes).find(fmt::format("entry {}.", entry)) != std::string::npos) holder = name;
    return holder;
  }
  void expect_rescued(SimReplica& replica, std::size_t entries) {
    const bool has_nodes = kind().traits().has_nodes;
    if (has_nodes) replica.submit("an idle writer waits for its nodes");
    world().run_for(std::chrono::seconds(has_nodes ? 45 : 5));
    replica.errors.clear();
    EXPECT_FALSE(replica.leads());
    EXPECT_TRUE(replica.core().unfit());
    EXPECT_THAT(replica.core().status().failure, ::testing::ContainsRegex("has lost|deleted"));
    EXPECT_EQ(replica.state().size(), entries);
    EXPECT_THAT(disk().list(replica.options.image_directory + "/unlogged"),
                ElementsAre(image_name(replica.core().applied())));
    replica.submit("later");
    replica.settle();
    EXPECT_EQ(replica.errors.size(), 1U);
  }
  // Removes the files or objects whose names have this end and this beginning.
  void delete_under_running_nodes(std::string_view suffix, std::string_view prefix = "") {
    for (const auto& [name, bytes] : accidents().contents())
      if (name.ends_with(suffix) && name.starts_with(prefix)) accidents().remove(name);
  }
  void expect_saved_by_stop() {
    const TxId applied = replica_->core().applied();
    EXPECT_FALSE(replica_->close());
    EXPECT_THAT(disk().list("/rm/images/unlogged"), ElementsAre(image_name(applied)));
  }
  // Replaces the content of the files that hold the log, while all processes run.
  void overwrite_segments(const std::function<Bytes(const std::string& name)>& content_of) {
    const bool has_nodes = kind().traits().has_nodes;
    for (const auto& [name, bytes] : accidents().contents()) {
      if (name.find("/edits_") == std::string::npos || name.ends_with(".tmp")) continue;
      SimDisk& owner = has_nodes ? cluster_->machine(name.front() - '0').disk() : disk();
      owner.write_all(name.substr(has_nodes ? 1 : 0), content_of(name));
    }
  }
  void delete_segments(std::string_view prefix = "") {
    for (const auto& [name, bytes] : accidents().contents())
      if (name.starts_with(prefix) && name.find("/edits_") != std::string::npos)
        accidents().remove(name);
  }
  void expect_quiet_stop() {
    const auto closed = replica_->close();
    EXPECT_TRUE(closed) << closed.error().text();
    EXPECT_THAT(disk().list("/rm/images"), ::testing::Not(::testing::Contains("unlogged")));
  }
  // Nodes mend their copies from each other, so the replica has nothing to notice.
  void expect_rescued_unless_mended(std::size_t entries) {
    if (!kind().traits().has_nodes) return expect_rescued(*replica_, entries);
    add(1);
    const auto newcomer = make_replica("/rm/new");
    ASSERT_TRUE(newcomer->start());
    rest();
    EXPECT_EQ(newcomer->state().size(), entries + 1);
  }

  std::unique_ptr<SimReplica> replica_;
};
INSTANTIATE_TEST_SUITE_P(Kinds, ReplicaOfEveryKind, ::testing::ValuesIn(simulated_schemes()),
                         [](const auto& scheme) { return scheme.param; });

TEST_P(ReplicaOfEveryKind, saves_its_state_when_the_journal_is_emptied) {
  accidents().put_back({});
  expect_rescued(*replica_, 6);
  EXPECT_FALSE(wait(kind().describe(seams(), url_, watcher_)));
}

TEST_P(ReplicaOfEveryKind, makes_no_journal_when_its_images_are_deleted_too) {
  DirectoryAccidents(disk(), "/rm/images").put_back({});
  accidents().put_back({});
  expect_rescued(*replica_, 6);
  EXPECT_FALSE(wait(kind().describe(seams(), url_, watcher_)));
}

TEST_P(ReplicaOfEveryKind, saves_its_state_when_the_journal_is_put_back) {
  const Accidents::Contents older = accidents().contents();
  add(6);
  accidents().put_back(older);
  expect_rescued(*replica_, 12);
}

TEST_P(ReplicaOfEveryKind, saves_its_state_when_the_newest_commit_is_removed) {
  accidents().remove(holder_of(6));
  expect_rescued_unless_mended(6);
}

TEST_P(ReplicaOfEveryKind, saves_its_state_when_an_old_segment_is_removed) {
  accidents().remove(holder_of(3));
  expect_rescued_unless_mended(6);
}

TEST_P(ReplicaOfEveryKind, R124_saves_its_state_when_the_files_go_under_running_nodes) {
  delete_under_running_nodes("");
  expect_rescued(*replica_, 6);
}

TEST_P(ReplicaOfEveryKind, R124_saves_its_state_at_a_stop_right_after_the_loss) {
  delete_under_running_nodes("");
  expect_saved_by_stop();
}

TEST_P(ReplicaOfEveryKind, R124_saves_its_state_at_a_stop_as_a_standby) {
  restart_as_standby();
  delete_under_running_nodes("");
  expect_saved_by_stop();
}

TEST_P(ReplicaOfEveryKind, R124_saves_its_state_again_when_the_saved_image_is_deleted_too) {
  accidents().put_back({});
  expect_rescued(*replica_, 6);
  DirectoryAccidents(disk(), "/rm/images/unlogged").put_back({});
  expect_saved_by_stop();
}

TEST_P(ReplicaOfEveryKind, R124_saves_nothing_at_a_stop_with_a_whole_journal) {
  ASSERT_TRUE(replica_->close());
  EXPECT_THAT(disk().list("/rm/images"), ::testing::Not(::testing::Contains("unlogged")));
}

TEST_P(ReplicaOfEveryKind, R140_writes_no_image_at_a_stop_with_a_whole_journal) {
  const TxId applied = replica_->core().applied();
  expect_quiet_stop();
  EXPECT_FALSE(disk().exists("/rm/images/" + image_name(applied)));
}

TEST_P(ReplicaOfEveryKind, R140_a_standby_misses_the_newest_commit_at_its_stop) {
  restart_as_standby();
  for (int copy = 0; copy < 3 && !holder_of(6).empty(); ++copy) accidents().remove(holder_of(6));
  expect_saved_by_stop();
}

TEST_P(ReplicaOfEveryKind, R140_a_standby_misses_an_old_segment_at_its_stop) {
  restart_as_standby();
  for (int copy = 0; copy < 3 && !holder_of(3).empty(); ++copy) accidents().remove(holder_of(3));
  expect_saved_by_stop();
}

using ReplicaOnFiles = ReplicaOfEveryKind;
INSTANTIATE_TEST_SUITE_P(Kinds, ReplicaOnFiles, ::testing::Values("file", "shared", "quorum"),
                         [](const auto& scheme) { return scheme.param; });

TEST_P(ReplicaOnFiles, R140_a_stop_misses_deleted_segments) {
  delete_segments();
  expect_saved_by_stop();
}

TEST_P(ReplicaOnFiles, R140_a_stop_misses_segments_that_are_cut_to_nothing) {
  overwrite_segments([](const std::string&) { return Bytes(); });
  expect_saved_by_stop();
}

TEST_P(ReplicaOnFiles, R140_a_stop_misses_the_commits_that_an_older_segment_lacks) {
  const Accidents::Contents older = accidents().contents();
  add(1);
  // A segment that is newer than the copy was empty then.
  overwrite_segments([&](const std::string& name) {
    return older.contains(name) ? Bytes(older.at(name)) : Bytes();
  });
  expect_saved_by_stop();
}

using ReplicaWithSlots = ReplicaOfEveryKind;
INSTANTIATE_TEST_SUITE_P(Kinds, ReplicaWithSlots, ::testing::Values("file", "quorum"),
                         [](const auto& scheme) { return scheme.param; });

TEST_P(ReplicaWithSlots, R124_saves_its_state_when_only_the_slots_are_deleted) {
  delete_under_running_nodes("/slots");
  expect_saved_by_stop();
}

using ReplicaOnNodes = ReplicaOfEveryKind;
INSTANTIATE_TEST_SUITE_P(Kinds, ReplicaOnNodes, ::testing::Values("quorum"),
                         [](const auto& scheme) { return scheme.param; });

TEST_P(ReplicaOnNodes, R124_saves_its_state_when_the_last_node_that_runs_has_lost_its_files) {
  restart_as_standby();
  cluster_->kill(2);
  cluster_->kill(3);
  delete_under_running_nodes("", "1/");
  expect_saved_by_stop();
}

TEST_P(ReplicaOnNodes, R124_saves_its_state_before_a_candidacy_reports_its_failure) {
  restart_as_standby();
  delete_under_running_nodes("");
  EXPECT_FALSE(replica_->lead());
  EXPECT_THAT(disk().list("/rm/images"), ::testing::Contains("unlogged"));
}

TEST_P(ReplicaOnNodes, R124_saves_nothing_for_one_lost_copy_or_for_silent_nodes) {
  restart_as_standby();
  delete_under_running_nodes("", "1/");
  cluster_->kill(2);
  ASSERT_TRUE(replica_->close());
  cluster_->start(2);
  ASSERT_TRUE(replica_->start());
  rest();
  for (unsigned node = 1; node <= 3; ++node) cluster_->kill(node);
  world().run_for(std::chrono::seconds(45));
  ASSERT_TRUE(replica_->close());
  EXPECT_THAT(disk().list("/rm/images"), ::testing::Not(::testing::Contains("unlogged")));
}

TEST_P(ReplicaOnNodes, R141_segments_that_one_node_has_lost_raise_no_alarm) {
  delete_segments("1/");
  expect_quiet_stop();
}

TEST_P(ReplicaOnNodes, R141_segments_that_two_nodes_have_lost_are_a_loss) {
  delete_segments("1/");
  delete_segments("2/");
  expect_saved_by_stop();
}

TEST_P(ReplicaOnNodes, R141_the_last_host_stops_without_an_alarm) {
  cluster_->kill(2);
  cluster_->lose_power(3);
  expect_quiet_stop();
}

TEST_P(ReplicaOnNodes, R141_a_node_that_has_lost_its_segments_stops_with_an_error) {
  delete_segments("1/");
  EXPECT_FALSE(wait(cluster_->node(1).stop()));
  EXPECT_TRUE(wait(cluster_->node(2).stop()));
}

TEST_P(ReplicaOnNodes, R140_a_stop_after_all_nodes_leaves_an_image_of_the_state) {
  const TxId applied = replica_->core().applied();
  for (unsigned node = 1; node <= 3; ++node) cluster_->kill(node);
  expect_quiet_stop();
  EXPECT_TRUE(disk().exists("/rm/images/" + image_name(applied)));
  cluster_->start_all();
  ASSERT_TRUE(replica_->start());
  ASSERT_TRUE(replica_->lead());
  EXPECT_EQ(replica_->state().size(), 6U);
}

TEST_P(ReplicaOfEveryKind, leads_again_when_all_is_back) {
  const Accidents::Contents whole = accidents().contents();
  accidents().put_back({});
  expect_rescued(*replica_, 6);
  accidents().put_back(whole);
  world().run_for(std::chrono::seconds(15));
  ASSERT_TRUE(replica_->lead());
  add(1);
  EXPECT_EQ(replica_->state().size(), 7U);
}

TEST_P(ReplicaOfEveryKind, is_unfit_as_a_standby_of_an_emptied_journal) {
  restart_as_standby();
  accidents().put_back({});
  expect_rescued(*replica_, 6);
  if (!kind().traits().elects || kind().traits().has_nodes) return;  // nobody would hear it
  EXPECT_EQ(role_told(), wire::ReplicaRole::kUnfit);
}

using ReplicaOnAStore = ReplicaOfEveryKind;
INSTANTIATE_TEST_SUITE_P(Kinds, ReplicaOnAStore, ::testing::Values("store"),
                         [](const auto& scheme) { return scheme.param; });

// It could follow on, but no replica could start.
TEST_P(ReplicaOnAStore, is_unfit_as_a_standby_of_a_journal_without_its_version) {
  restart_as_standby();
  rest();
  ASSERT_EQ(stores_->at(address_).objects.erase("VERSION"), 1U);
  rest();
  EXPECT_EQ(role_told(), wire::ReplicaRole::kUnfit);
}

TEST_P(ReplicaOnAStore, tells_the_others_that_it_is_unfit_while_it_cannot_follow) {
  restart_as_standby();
  stores_->at(address_).faults.denied = true;
  rest();
  EXPECT_EQ(role_told(), wire::ReplicaRole::kUnfit);
  stores_->at(address_).faults.denied = false;
  rest();
  EXPECT_EQ(role_told(), wire::ReplicaRole::kStandby);
  EXPECT_THAT(disk().list("/rm/images"), ::testing::Not(::testing::Contains("unlogged")));
}

}  // namespace
}  // namespace varve
