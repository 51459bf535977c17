#include "store/store.h"

#include <fstream>
#include <future>
#include <mutex>
#include <semaphore>
#include <thread>

#include "base/real/real_seams.h"
#include "base/result.h"
#include "store/directory_store.h"
#include "store/store_address.h"
#include "store/store_contract.h"
#include "tests/store/real_store.h"
#include "tests/store/store_fixtures.h"
#include "tests/support/crash_walker.h"
#include "tests/support/sim_store.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(StoreAddress, reads_what_it_prints) {
  for (const char* text :
       {"zk://z1:2181,z2,[::1]:2181/varve/rm1?tls=yes&open=yes", "hdfs://service/varve/rm-1",
        "s3://my.bucket/rm1?endpoint=https://host:9000", "store://mine/a", "file:///a b/c?/d"})
    EXPECT_EQ(to_string(parse_store_address(text).value()), text);
  EXPECT_EQ(to_string(parse_store_address("zk://a:1; b:2/c/?tls=no\r\n").value()),
            "zk://a:1,b:2/c");
}

TEST(StoreAddress, gives_the_archive_the_options_behind_its_own_question_mark) {
  const auto both = [](const char* text) {
    const ArchivedStoreAddress read = parse_archived_store_address(text).value();
    return to_string(read.store) + " " + to_string(read.archive.value_or(StoreAddress()));
  };
  EXPECT_EQ(both("zk://z/a?archive=hdfs://n1,n2/b&open=yes"), "zk://z/a?open=yes hdfs://n1,n2/b");
  EXPECT_EQ(both("zk://z/a?tls=yes&archive=s3://b/c?endpoint=http://h&open=yes"),
            "zk://z/a?tls=yes s3://b/c?endpoint=http://h&open=yes");
}

TEST(StoreAddress, that_a_journal_has_stored_keeps_the_name_of_its_directory) {
  EXPECT_EQ(parse_recorded_store_address("file:///b?tls=yes").value().path, "/b?tls=yes");
  EXPECT_TRUE(parse_recorded_store_address("zk://z/b?tls=yes").value().tls);
}

TEST(StoreAddress, is_refused_with_the_reason_and_without_its_keys) {
  const std::map<std::string, std::string> refused = {
      {"s3://dummy:dummy/+?x@bucket/a", "holds a login"},
      {"s3a://dummy:dummy@bucket/a", "expected /DIRECTORY"},
      {"s3://b/a?secret_key=dummy", "keys come from"},
      {"s3://b/a?dummy", "keys come from"},
      {"zk://z/a?opne=dummy", "the option \"opne\" is not"},
      {"/backups/a?tls=dummy", "the option \"tls\", and a directory has no options"},
      {"file:///backups/a?dummy", "a directory has no options"},
      {"zk://z/a?archive=/b?tls=dummy", "a directory has no options"},
      {"s3://b/a&key=dummy", "part of the path"},
      {"s3://b/a?endpoint=https://id:dummy@h", "holds a login"},
      {"s3://b/a?endpoint=https://h/?key=dummy", "endpoint= is not"},
      {"zk://z/a?archive=hdfs://n/a?delegation=dummy", "its archive"},
      {"zk://z/a?archive=zk://z/a/b", "separate paths"},
      {"zk://z/a?archive=zk://y/a?archive=/b", "only a journal's own"},
      {"zk://z/a?archive=", "its archive"},
      {"zk://z/a?tls=yes&tls=no", "twice"},
      {"zk://z/a?open=true", "yes or no"},
      {"zk://z/a?endpoint=http://h", "only for s3"},
      {"s3://host:9000/a", "BUCKET"},
      {"zk://z:2181/", "path is missing"},
      {"zk://z:0/a", "a server"},
      {"hdfs:///a", "a server"},
      {"hdfs://n/a/../b", "part of the path"}};
  for (const auto& [text, why] : refused)
    EXPECT_THAT(outcome_text(parse_archived_store_address(text)),
                is_store_error("invalid_argument", why));
}

std::vector<std::string> broken_rules(const std::vector<StoreCheck>& checks) {
  EXPECT_FALSE(checks.empty());
  std::vector<std::string> broken;
  for (const StoreCheck& check : checks)
    if (!check.result) broken.push_back(check.rule + ": " + outcome_text(check.result));
  return broken;
}

TEST(DirectoryStore, keeps_the_contract_on_a_real_disk_and_leaves_no_file) {
  const TempDirectory directory;
  EXPECT_THAT(broken_rules(check_store(directory.path("store"))), IsEmpty());
  EXPECT_TRUE(std::filesystem::is_empty(directory.path("store/probe")));
}

TEST(DirectoryStore, keeps_the_contract_on_the_simulated_disk) {
  SimWorld world;
  auto one = directory_store(world.seams(), "/store");
  auto other = directory_store(world.seams(), "/store");
  EXPECT_THAT(broken_rules(world.wait(check_store_contract(world.seams(), {one, other}, {}))),
              IsEmpty());
}

class CreateObjectScenario final : public CrashScenario {
 public:
  kj::Promise<Result<void>> run(SimWorld& world) override { return create(world); }
  kj::Promise<Result<void>> check(SimWorld& world) override { return compare(world); }

 private:
  Task<Result<void>> create(SimWorld& world) {
    auto store = directory_store(world.seams(), "/store");
    CO_TRY(co_await store->create("tail/1", as_bytes(bytes_)));
    promised_ = true;
    co_return co_await store->create("epochs/1", as_bytes(bytes_));
  }
  Task<Result<void>> compare(SimWorld& world) {
    auto store = directory_store(world.seams(), "/store");
    CO_ASSIGN_OR_RETURN(const StoreNames names, co_await store->list("tail", ""));
    if (names.empty() && !promised_) co_return ok();
    CO_ASSIGN_OR_RETURN(const StoreBytes found, co_await store->get("tail/1", StoreRead::kAny));
    if (names.size() == 1 && as_text(found) == bytes_) co_return ok();
    co_return fail(ErrorCode::kDamaged, "the object is not whole, or a draft is listed");
  }

  const std::string bytes_ = std::string(1500, 'x');
  bool promised_ = false;
};

TEST(DirectoryStore, has_a_whole_object_or_none_after_each_crash) {
  const CrashWalkReport report = walk_crashes(
      [] { return std::make_unique<CreateObjectScenario>(); }, {.operation_stride = 1});
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(DirectoryStore, a_durable_read_syncs_the_name_that_a_dead_writer_left) {
  SimWorld world;
  auto folder = world.wait(world.disk().create_directory("/store")).value();
  ASSERT_TRUE(world.wait(folder->create("VERSION")));
  auto store = directory_store(world.seams(), "/store");
  ASSERT_TRUE(world.wait(store->get("VERSION", StoreRead::kAny)));
  ASSERT_FALSE(world.disk().unsynced().empty());
  ASSERT_TRUE(world.wait(store->get("VERSION", StoreRead::kDurable)));
  EXPECT_TRUE(world.disk().unsynced().empty());
}

enum class StoreFlaw : std::uint8_t { kNone, kNoCondition, kRace, kOnePage, kCuts, kThrows };

class MapStore : public Store {
 public:
  explicit MapStore(StoreFlaw flaw = StoreFlaw::kNone) : flaw_(flaw) {}

  StoreTraits traits() const override {
    if (flaw_ == StoreFlaw::kThrows) return {4096, 20ms, 10ms};  // the check gives up sooner
    return {4096, 48h, 24h};
  }
  Result<void> create(const std::string& name, Bytes bytes) override {
    if (flaw_ == StoreFlaw::kThrows) throw std::runtime_error("out of order");
    std::unique_lock lock(mutex_);
    if (objects_.contains(name) && flaw_ != StoreFlaw::kNoCondition)
      return fail(ErrorCode::kExists, name);
    if (flaw_ == StoreFlaw::kRace) {
      lock.unlock();
      std::this_thread::sleep_for(10ms);
      lock.lock();
    }
    if (flaw_ == StoreFlaw::kCuts && bytes.size() > 4000) bytes = bytes.first(4000);
    objects_[name].assign(bytes.begin(), bytes.end());
    return ok();
  }
  Result<void> overwrite(const std::string& name, Bytes bytes) override {
    const std::lock_guard lock(mutex_);
    objects_[name].assign(bytes.begin(), bytes.end());
    return ok();
  }
  Result<StoreBytes> get(const std::string& name, StoreRead) override {
    const std::lock_guard lock(mutex_);
    if (!objects_.contains(name)) return fail(ErrorCode::kNotFound, name);
    return objects_[name];
  }
  Result<StoreNames> list(const std::string& folder, const std::string& after) override {
    const std::lock_guard lock(mutex_);
    const std::string prefix = folder + "/";
    StoreNames names;
    for (const auto& [name, bytes] : objects_)
      if (name.starts_with(prefix) && name > prefix + after)
        names.push_back(name.substr(prefix.size()));
    if (flaw_ == StoreFlaw::kOnePage && names.size() > 10) names.resize(10);
    return names;
  }
  Result<void> remove(const std::string& name) override {
    const std::lock_guard lock(mutex_);
    objects_.erase(name);
    return ok();
  }

 private:
  StoreFlaw flaw_;
  std::mutex mutex_;
  std::map<std::string, StoreBytes> objects_;
};

StoreOpener opener_of(const std::shared_ptr<Store>& store) {
  return [store](const StoreAddress&) { return store; };
}

std::vector<std::string> rules_broken_by(StoreFlaw flaw) {
  return broken_rules(check_store("store://map/a", {opener_of(std::make_shared<MapStore>(flaw))}));
}

TEST(StoreCheck, passes_a_good_store_and_names_each_flaw) {
  EXPECT_THAT(rules_broken_by(StoreFlaw::kNone), IsEmpty());
  EXPECT_THAT(rules_broken_by(StoreFlaw::kNoCondition),
              Contains(HasSubstr("ignores the condition")));
  EXPECT_THAT(rules_broken_by(StoreFlaw::kRace), ElementsAre(HasSubstr("one of several")));
  EXPECT_THAT(rules_broken_by(StoreFlaw::kOnePage), ElementsAre(HasSubstr("a listing is whole")));
  EXPECT_THAT(rules_broken_by(StoreFlaw::kCuts), ElementsAre(HasSubstr("keep their bytes")));
  EXPECT_THAT(rules_broken_by(StoreFlaw::kThrows), ElementsAre(HasSubstr("threw: out of order")));
  EXPECT_THAT(broken_rules(check_store("store://map/a")), ElementsAre(HasSubstr("only a program")));
}

std::vector<std::string> rules_broken_with(const SimStoreFaults& faults) {
  SimWorld world;
  SimStore store(world, "store://a/rm");
  store.faults = faults;
  auto one = store.connect(world.clock());
  auto other = store.connect(world.clock());
  return broken_rules(world.wait(check_store_contract(world.seams(), {one, other}, {})));
}

TEST(StoreCheck, waits_out_passing_failures_and_still_finds_a_flaw) {
  SimStoreFaults faults{.lost_request = 100, .lost_answer = 100};
  EXPECT_THAT(rules_broken_with(faults), IsEmpty());
  faults.two_pools = true;
  EXPECT_THAT(rules_broken_with(faults), ElementsAre(HasSubstr("two writers could both commit")));
  EXPECT_THAT(rules_broken_with({.away = true}), ElementsAre(HasSubstr(": io: ")));
}

TEST(StoreCheck, takes_no_late_write_for_a_flaw) {
  SimWorld world;
  SimStore store(world, "store://a/rm");
  // The first overwrite gets no answer, and arrives just behind the third one.
  int overwrites = 0;
  store.after = [&](const SimStoreCall& call) -> Result<void> {
    if (call.verb != SimStoreCall::kOverwrite) return ok();
    if (++overwrites == 1) return fail(ErrorCode::kIo, "HTTP 500");
    const Bytes late = as_bytes("the longer one");
    if (overwrites == 3) store.objects[call.name].assign(late.begin(), late.end());
    return ok();
  };
  auto one = store.connect(world.clock());
  auto other = store.connect(world.clock());
  EXPECT_THAT(broken_rules(world.wait(check_store_contract(world.seams(), {one, other}, {}))),
              IsEmpty());
  EXPECT_EQ(overwrites, 5);
}

struct StallingStore final : MapStore {
  Result<void> create(const std::string& name, Bytes bytes) override {
    begun.set_value();
    cancelled.get_future().wait();
    return MapStore::create(name, bytes);
  }
  void watch(const std::string&, const std::function<void()>& given) override { wake = given; }
  void cancel() override { cancelled.set_value(); }

  std::promise<void> begun;
  std::promise<void> cancelled;
  std::function<void()> wake;
};

TEST(RealStores, leave_a_hanging_call_behind_and_wake_for_a_watch) {
  const auto own = std::make_shared<StallingStore>();
  {
    RealSeams real({.stores = opener_of(own)});
    auto store = real.mailbox().run_until(open_store(real.seams(), {"store", {"a"}, "/b"})).value();
    {
      const auto dropped = store->create("a", as_bytes(std::string(100, 'x')));
      own->begun.get_future().wait();
    }
    EXPECT_FALSE(real.mailbox().run_until(store->get("a", StoreRead::kFresh)));
    kj::Promise<void> changed = store->changed("a");
    std::thread(own->wake).join();
    real.mailbox().run_until(kj::mv(changed));
  }
  own->wake();  // after the end of the loop
  EXPECT_EQ(as_text(own->get("a", StoreRead::kAny).value()), std::string(100, 'x'));
}

struct WatchingStore final : MapStore {
  StoreTraits traits() const override {
    return {.lease = 48h, .poll_interval = 1ms, .watched_poll_interval = 24h};
  }
  void watch(const std::string&, const std::function<void()>& given) override { wake = given; }

  std::function<void()> wake;
};

TEST(RealStores, do_not_poll_a_store_whose_watches_can_be_trusted) {
  const auto own = std::make_shared<WatchingStore>();
  RealSeams real({.stores = opener_of(own)});
  auto store = real.mailbox().run_until(open_store(real.seams(), {"store", {"a"}, "/b"})).value();
  bool is_woken = false;
  auto changed = store->changed("a").then([&] { is_woken = true; }).eagerlyEvaluate(nullptr);
  real.mailbox().run_until(real.seams().clock.after(20ms));
  EXPECT_FALSE(is_woken);
  own->wake();
  real.mailbox().run_until(kj::mv(changed));
}

// The parameter is the scheme of the server that runs.
class OnServer : public ::testing::TestWithParam<std::string> {
 protected:
  std::shared_ptr<Store> connect() const { return open_builtin_store(address_).value(); }
  std::string create(const char* name) const {
    return outcome_text(connect()->create(name, as_bytes("x")));
  }
  // A stranger must not take the journal for an empty one.
  void expect_all_refused(const std::string& why) const {
    const auto refused = is_store_error("permission", why);
    EXPECT_THAT(create("tail/2"), refused);
    EXPECT_THAT(outcome_text(connect()->get("tail/1", StoreRead::kAny)), refused);
    EXPECT_THAT(outcome_text(connect()->get("tail/2", StoreRead::kFresh)), refused);
    EXPECT_THAT(outcome_text(connect()->list("tail", "")), refused);
    EXPECT_THAT(outcome_text(connect()->remove("tail/1")), refused);
  }

  StoreAddress address_ = parse_store_address(new_real_store_address()).value();
  ScopedEnvironment environment_;
};
using OnZooKeeper = OnServer;
using OnMinio = OnServer;
using OnHdfs = OnServer;

std::vector<std::string> if_server_runs(const std::string& scheme) {
  const std::string address = new_real_store_address();
  if (address.empty() || !address.starts_with(scheme)) return {};
  return {address.substr(0, address.find(':'))};
}

TEST_P(OnServer, the_contract_holds) {
  const StoreCheckOptions options{.races = 10, .listed_objects = GetParam() == "s3" ? 1010U : 60U};
  EXPECT_THAT(broken_rules(check_store(to_string(address_), options)), IsEmpty());
}

TEST_P(OnServer, a_new_place_is_empty_and_takes_a_name_without_a_folder) {
  EXPECT_THAT(outcome_text(connect()->get("VERSION", StoreRead::kFresh)),
              is_store_error("not_found", "VERSION"));
  EXPECT_THAT(connect()->list("tail", "").value(), IsEmpty());
  EXPECT_EQ(create("VERSION"), "ok");
  EXPECT_THAT(create("VERSION"), is_store_error("exists", "VERSION"));
}

TEST_P(OnZooKeeper, only_the_login_of_the_maker_has_rights) {
  ASSERT_EQ(create("tail/1"), "ok");
  const TempDirectory directory;
  std::ofstream(directory.path("login")) << "\xEF\xBB\xBF"
                                         << "digest:varve:dummy-password\r\n";
  environment_.set("VARVE_ZK_AUTH", "");
  environment_.set("VARVE_ZK_AUTH_FILE", directory.path("login"));
  EXPECT_EQ(create("tail/3"), "ok");
  environment_.set("VARVE_ZK_AUTH", "varve:dummy-wrong");
  expect_all_refused("check the login");
}

TEST_P(OnZooKeeper, a_single_server_is_named_as_a_risk) {
  EXPECT_THAT(connect()->stall_risks().value(),
              ::testing::ElementsAre(::testing::HasSubstr("fewer than three")));
}

TEST_P(OnZooKeeper, a_write_without_a_login_needs_open) {
  environment_.set("VARVE_ZK_AUTH", "");
  environment_.set("VARVE_ZK_AUTH_FILE", "");
  EXPECT_THAT(create("tail/1"), is_store_error("permission", "open=yes"));
  address_.open = true;
  EXPECT_EQ(create("tail/1"), "ok");
}

TEST_P(OnZooKeeper, a_large_node_is_refused_before_it_ends_the_connection) {
  EXPECT_THAT(outcome_text(connect()->create("a", StoreBytes(2 << 20))),
              is_store_error("too_large", "2097152 bytes"));
}

TEST_P(OnZooKeeper, a_watch_wakes_for_a_new_node_and_for_one_that_is_there) {
  std::counting_semaphore<> woken(0);
  const std::shared_ptr<Store> watcher = connect();
  ASSERT_TRUE(watcher->create("tail/1", {}));
  watcher->watch("tail/2", [&] { woken.release(); });
  ASSERT_EQ(create("tail/2"), "ok");
  EXPECT_TRUE(woken.try_acquire_for(60s));
  watcher->watch("tail/1", [&] { woken.release(); });
  EXPECT_TRUE(woken.try_acquire_for(60s));
}

TEST_P(OnMinio, wrong_keys_are_named) {
  ASSERT_EQ(create("tail/1"), "ok");
  environment_.set("AWS_SECRET_ACCESS_KEY", "dummy-wrong");
  expect_all_refused("the secret key is wrong");
  environment_.set("AWS_ACCESS_KEY_ID", "dummy-wrong");
  expect_all_refused("does not know the key's id");
}

TEST_P(OnMinio, a_missing_bucket_is_not_an_empty_journal) {
  address_.hosts = {"missing"};
  EXPECT_THAT(outcome_text(connect()->get("VERSION", StoreRead::kFresh)),
              is_store_error("invalid_argument", "bucket does not exist"));
}

TEST_P(OnHdfs, another_user_has_no_rights) {
  ASSERT_EQ(create("tail/1"), "ok");
  environment_.set("HADOOP_USER_NAME", "stranger");
  expect_all_refused("user=stranger");
}

INSTANTIATE_TEST_SUITE_P(real_store, OnServer, ::testing::ValuesIn(if_server_runs("")));
INSTANTIATE_TEST_SUITE_P(real_store, OnZooKeeper, ::testing::ValuesIn(if_server_runs("zk")));
INSTANTIATE_TEST_SUITE_P(real_store, OnMinio, ::testing::ValuesIn(if_server_runs("s3")));
INSTANTIATE_TEST_SUITE_P(real_store, OnHdfs, ::testing::ValuesIn(if_server_runs("hdfs")));
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(OnServer);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(OnZooKeeper);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(OnMinio);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(OnHdfs);

}  // namespace
}  // namespace varve
