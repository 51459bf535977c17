// Three replicas of tests/library/books.h in the simulation, each of a build of its own. The
// parameter is the kind of journal. The test says who leads.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "base/signal.h"
#include "base/tasks.h"
#include "journal/kinds/journal_kind.h"
#include "library/replica/options.h"
#include "library/replica/serving_replica.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/books.h"
#include "tests/support/sim_pages.h"
#include "tests/support/sim_store.h"

namespace varve {

class BooksReplica {
 public:
  // `disk` has its images.
  BooksReplica(SimWorld& world, JournalUrl url, std::string name, Disk& disk)
      : world_(world), url_(std::move(url)), name_(std::move(name)), disk_(disk) {
    options.image_directory = "/rm/" + name_;
    options.segment_bytes_max = 64u << 10;
    options.disk_reserve_bytes = 0;
    options.checkpoint_interval = std::chrono::milliseconds(0);
    options.image_chunk_bytes = 4096;
    options.store_lease = std::chrono::seconds(2);
  }
  ~BooksReplica() noexcept { kill(); }

  Options options{.create_if_missing = true};
  bool dies_of_poison = false;  // else apply() only throws

  // `build_id`: equal for two starts of one build.
  Result<void> start(const BooksBuild& build, std::uint64_t build_id) {
    kill();
    queue_.emplace(queue_options(options),
                   [this] { wakes_.add(kj::evalLater([this] { pump(); })); });
    published_.emplace();
    books_ = make_books(build);
    books_->on_poison = [this] {
      has_died_ = dies_of_poison;
      if (has_died_) disk_.end_process();
      if (has_died_) died_.raise();
    };
    LeaderConfig config = leader_config(options, url_);
    config.notes.build = build_id;
    JournalOpener opener = [this] {
      return kind_of(url_).open(seams(), url_, options, options.image_directory);
    };
    RoleEvents events;
    events.active = [](Epoch, const std::shared_ptr<const ReignHold>&) {};
    events.standby = [](const Error&, const RoleEvents::Stopped& stopped) { stopped(); };
    config.replica_name = name_;
    ServingOptions serving;
    serving.election = {.name = name_, .stands = false};
    replica_ = kj::heap<ServingReplica>(seams(), std::move(opener), std::move(config), serving,
                                        *queue_, *published_, books_->machine(), seams().workers,
                                        std::move(events));
    Result<void> started = world_.wait(replica_->start());
    if (!started) replica_ = nullptr;
    return started;
  }
  void kill() {
    replica_ = nullptr;
    wakes_.clear();
    queue_.reset();
    has_died_ = false;
    world_.machine(name_).kill_connections();
  }

  // They come into one frame.
  std::vector<Result<Committed>> submit_all(
      const std::vector<std::pair<std::string, std::optional<SubmissionId>>>& transactions) {
    std::vector<Result<Committed>> results;
    for (const auto& [bytes, id] : transactions) {
      Engine::Completion done = [&](Result<Committed> result) {
        results.push_back(std::move(result));
      };
      queue_->submit({as_bytes(bytes), id ? &*id : nullptr}, done, SubmitQueue::Full::kPass);
    }
    for (int i = 0; results.size() < transactions.size(); ++i) {
      CHECK(i < 100'000, "submissions are never answered");
      world_.run_for(std::chrono::milliseconds(1));
    }
    return results;
  }
  Result<Committed> submit(const std::string& bytes, std::optional<SubmissionId> id = {}) {
    return submit_all({{bytes, id}}).front();
  }

  Result<Epoch> lead() {
    kj::Promise<Result<Epoch>> death =
        died_.wait().then([] { return Result<Epoch>(fail(ErrorCode::kClosed, "it has died")); });
    return world_.wait(death.exclusiveJoin(kj::Promise<Result<Epoch>>(core().lead())));
  }
  Result<TxId> checkpoint() { return world_.wait(core().checkpoint()); }
  Result<std::string> finalize(bool force = false) {
    return world_.wait(core().finalize_upgrade(force));
  }
  ReplicaCore& core() { return replica_->core(); }
  bool is_running() const { return replica_.get() != nullptr; }
  bool has_died() const { return has_died_; }
  std::int64_t balance() const { return books_->balance(); }
  std::string why_unfit() { return core().unfit() ? core().unfit()->text() : ""; }

 private:
  Seams seams() {
    const Seams own = world_.machine(name_).seams();
    return {own.clock, disk_, own.network, own.random, own.workers, own.log, own.stores};
  }
  void pump() {
    if (is_running()) replica_->pump();
  }

  SimWorld& world_;
  const JournalUrl url_;
  const std::string name_;
  DiskWithPages disk_;
  bool has_died_ = false;
  Signal died_;
  std::unique_ptr<Books> books_;
  std::optional<PublishedView> published_;
  std::optional<SubmitQueue> queue_;
  Tasks wakes_;
  kj::Own<ServingReplica> replica_;
};

template <typename T>
std::string text_of_error(const Result<T>& result) {
  return result ? "" : result.error().text();
}

class BooksReplicas : public ::testing::TestWithParam<std::string> {
 protected:
  BooksReplicas() {
    world().network().set_delay({std::chrono::microseconds(100), std::chrono::microseconds(300)});
    world().disk().add_directory("/rm");
    stores_.at("store://a/rm").traits.poll_interval = std::chrono::milliseconds(50);
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const std::string name = "rm" + std::to_string(i + 1);
      stores_.attach(world().machine(name));
      all_[i] = std::make_unique<BooksReplica>(world(), url(), name, world().disk());
    }
  }
  ~BooksReplicas() noexcept override {}
  void SetUp() override {
    if (GetParam() != "quorum") return;
    cluster_.start_all();
    cluster_.format();
  }

  SimWorld& world() { return cluster_.world(); }
  JournalUrl url() {
    if (GetParam() == "quorum") return cluster_.url();
    return parse_journal_url(GetParam() == "store"    ? "store://a/rm"
                             : GetParam() == "shared" ? "shared:///rm/journal?elect=yes"
                                                      : "file:///rm/journal")
        .value();
  }
  BooksReplica& a() { return *all_[0]; }
  BooksReplica& b() { return *all_[1]; }
  BooksReplica& c() { return *all_[2]; }

  // Then all have heard of each other, and have applied what they can. The dead are gone.
  void rest() {
    for (int i = 0; i < 500; ++i) {
      for (auto& one : all_)
        if (one->has_died()) one->kill();
      world().run_for(std::chrono::milliseconds(10));
    }
  }
  // Each start is one of a new build.
  Result<void> try_start(BooksReplica& one, const BooksBuild& build) {
    return one.start(build, ++builds_);
  }
  void start(BooksReplica& one, const BooksBuild& build) {
    ASSERT_EQ(text_of_error(try_start(one, build)), "");
    rest();
  }
  void lead(BooksReplica& one) {
    ASSERT_EQ(text_of_error(one.lead()), "");
    rest();
  }
  // Then `a` leads.
  void start_all(const BooksBuild& build) {
    start(a(), build);
    lead(a());
    if (GetParam() == "file") return;
    start(b(), build);
    start(c(), build);
  }
  void commit(BooksReplica& one, const std::string& transaction) {
    ASSERT_EQ(text_of_error(one.submit(transaction)), "");
  }
  void expect_balances(std::int64_t balance) {
    rest();
    for (auto& one : all_) {
      if (!one->is_running()) continue;
      EXPECT_EQ(one->balance(), balance);
      EXPECT_EQ(one->why_unfit(), "");
    }
    EXPECT_FALSE(world().log_contains("state is not that of"));
  }

  SimCluster cluster_{1, 3, 4};
  SimStores stores_{world()};
  std::array<std::unique_ptr<BooksReplica>, 3> all_;
  std::uint64_t builds_ = 100;
};

inline std::string name_of_kind(const ::testing::TestParamInfo<std::string>& kind) {
  return kind.param;
}

}  // namespace varve
