// A service from its file, and a client from its profile.
#include "varve/service.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

#include "base/bytes.h"
#include "base/real/real_seams.h"
#include "fsimage/image_names.h"
#include "journal/health/health_output.h"
#include "library/api/stop_deadline.h"
#include "library/http/replica_pages.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/page_client.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/tools/journalnode/certificates.h"
#include "varve/client.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ServiceTest : public ::testing::Test {
 protected:
  // In `text` the sign @ stands for the test's directory.
  std::string write(std::string text, const std::string& name = "service.toml") const {
    for (std::size_t at = 0; (at = text.find('@', at)) != text.npos; at += directory_.path().size())
      text.replace(at, 1, directory_.path());
    std::ofstream(directory_.path(name)) << text;
    return directory_.path(name);
  }
  std::string refusal(const std::string& text) const {
    const auto options = ServiceOptions::read(write(text));
    return options ? "taken" : options.error().text();
  }
  ServiceOptions small(const std::string& text) const {
    ServiceOptions options =
        ServiceOptions::read(
            write(text + "\n[log]\nsegment_bytes = '1MiB'\ndisk_reserve_bytes = 0"))
            .value();
    options.engine.log = nullptr;
    options.engine.create_if_missing = true;
    return options;
  }
  void start(const ServiceOptions& options) {
    auto started = Service::start(options, state_);
    ASSERT_TRUE(started) << started.error().text();
    service_ = std::move(*started);
  }
  std::string metrics() const {
    RealSeams real;
    return testing::fetch_page(real, fmt::format("127.0.0.1:{}", service_->http_port()), "/metrics",
                               std::chrono::seconds(10));
  }
  static auto action_of(int number) {
    struct sigaction action{};
    ::sigaction(number, nullptr, &action);
    return action.sa_handler;
  }

  TempDirectory directory_;
  LedgerMachine state_;
  std::unique_ptr<Service> service_;
};

TEST_F(ServiceTest, names_the_line_of_what_is_wrong) {
  EXPECT_THAT(refusal("journal = 'memory:a'\n[replica]\nwritters = []"),
              HasSubstr("service.toml:3: unknown key 'replica.writters'; the nearest known is "
                        "replica.writers"));
  EXPECT_THAT(refusal("\njournal = 'qourum://a:1/b'"), HasSubstr("service.toml:2: journal: "));
  EXPECT_THAT(refusal("journal = 'memory:a'\nreplica.listen = '0.0.0.0:1'"),
              HasSubstr(":2: replica.listen: expected a loopback address"));
  EXPECT_EQ(refusal("journal = 'memory:a'\nhttp = '0.0.0.0:1'"), "taken");
  EXPECT_THAT(refusal("journal = 'memory:a'\nreplica.readers = ['a']"), HasSubstr("need TLS"));
  EXPECT_THAT(refusal("dir = 'a'"), HasSubstr("journal (not set)"));
  EXPECT_THAT(refusal("journal = 'quorum://a:1/b'"), HasSubstr("dir (not set)"));
  EXPECT_THAT(refusal("journal = 'shared:///a'"), HasSubstr("replica.images (not set)"));
  EXPECT_EQ(ServiceOptions::read(directory_.path("absent")).error().code(), ErrorCode::kIo);
}

TEST_F(ServiceTest, a_start_patience_of_0_means_one_attempt_also_in_a_file) {
  const std::string journal = "journal = 'file:///d/journal'\n";
  EXPECT_EQ(small(journal).replica.start_patience, std::chrono::milliseconds::max());
  EXPECT_EQ(small(journal + "replica.start_patience_ms = 0").replica.start_patience.count(), 0);
}

TEST_F(ServiceTest, has_a_node_only_where_one_is_needed) {
  const ServiceOptions quorum = small(
      "dir = '/d'\nname = 'one'\njournal = 'quorum://a:1/b'\nlimits.connections_max = 9\n"
      "scrub.interval_h = 2\nreplica.listen = 'localhost:0'");
  ASSERT_TRUE(quorum.node);
  EXPECT_EQ(quorum.node->connections_max, 9U);
  EXPECT_EQ(quorum.node->scrub_interval, std::chrono::hours(2));
  EXPECT_EQ(quorum.engine.image_directory, "/d/.images");
  EXPECT_EQ(quorum.replica.name, "one");
  EXPECT_TRUE(quorum.replica.forward);
  EXPECT_FALSE(small("dir = '/d'\njournal = 'quorum://a:1/b'\nreplica.node = false").node);
  for (const char* journal :
       {"file:///j", "shared:///j", "zk://a:1/j", "s3://bucket/j", "memory:j"})
    EXPECT_FALSE(small(fmt::format("dir = '/d'\njournal = '{}'", journal)).node) << journal;
}

TEST_F(ServiceTest, takes_checkpoints_and_retention_from_its_file) {
  const ServiceOptions options = small(
      "journal = 'file://@/journal'\n[replica]\ncheckpoint_transactions = 3\nimages_kept = 5\n"
      "checkpoint_interval_ms = '10m'\nextra_bytes_kept = '2GiB'\nbackup_history_s = '30d'\n"
      "backup_images_kept = 24\n"
      "listen = '127.0.0.1:0'\nreplicas = ['127.0.0.1:1']\nforward = false");
  EXPECT_EQ(options.engine.images_kept, 5U);
  EXPECT_EQ(options.engine.checkpoint_interval, std::chrono::minutes(10));
  EXPECT_EQ(options.engine.extra_bytes_kept, 2ULL << 30);
  EXPECT_TRUE(options.engine.backup_images_kept == 24U);
  EXPECT_TRUE(options.engine.backup_history == std::chrono::days(30));
  EXPECT_FALSE(options.replica.forward);
  ASSERT_NO_FATAL_FAILURE(start(options));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(service_->replica().submit(as_bytes("one")).get());
  const auto image = [this] { return service_->replica().status().checkpoint.succeeded; };
  for (int i = 0; i < 6000 && image() == 0; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_GT(image(), 0U);
}

TEST_F(ServiceTest, R177_a_stop_that_is_cut_short_leaves_a_last_image) {
  ASSERT_NO_FATAL_FAILURE(start(small("journal = 'file://@/j'\nreplica.images = '@/images'")));
  const TxId txid = service_->replica().submit(as_bytes("one")).get().value().txid;
  // On a busy machine the loop may answer too late for the first attempt.
  for (int i = 0; i < 50 && !cut_stop_short(*service_); ++i) {
  }
  const auto has_state = [txid](const std::filesystem::directory_entry& file) {
    const std::string name = file.path().filename();
    return name.starts_with("fsimage_") && name >= image_name(txid);
  };
  EXPECT_TRUE(std::ranges::any_of(std::filesystem::directory_iterator(directory_.path("images")),
                                  has_state));
}

TEST_F(ServiceTest, R173_leads_again_on_its_own_directory_after_a_term_has_failed) {
  state_.poison = "poison";
  ASSERT_NO_FATAL_FAILURE(start(small("journal = 'file://@/j'\nreplica.images = '@/images'")));
  Replica& replica = service_->replica();
  ASSERT_TRUE(replica.submit(as_bytes("before")).get());
  ASSERT_FALSE(replica.submit(as_bytes("poison")).get());
  for (int i = 0; i < 3000 && !replica.submit(as_bytes("after")).get(); ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  replica.inspect([this] { EXPECT_THAT(state_.entries(), ElementsAre("before", "after")); });
}

TEST_F(ServiceTest, tells_of_its_disks_and_its_memory) {
  ASSERT_NO_FATAL_FAILURE(start(small("journal = 'file://@/j'\nname = 'a'\nhttp = '127.0.0.1:0'")));
  const std::string labels =
      fmt::format(R"({{journal="file://{}",replica="a")", directory_.path("j"));
  const std::string needed = "disk_needed_bytes" + labels + ",disk=\"journal\"} 1048576\n";
  for (int i = 0; i < 600 && metrics().find(needed) == std::string::npos; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  const std::string text = metrics();
  EXPECT_THAT(text, HasSubstr(needed));
  EXPECT_THAT(text, HasSubstr(fmt::format("disk_total_bytes{},disk=\"images\"}} {}\n", labels,
                                          std::filesystem::space(directory_.path()).capacity)));
  EXPECT_THAT(text, HasSubstr("varve_replica_memory_limit_bytes" + labels));
  EXPECT_THAT(text, HasSubstr("problem" + labels + ",problem=\"writes_refused\"} 0\n"));
}

TEST_F(ServiceTest, has_histograms_of_its_requests) {
  ASSERT_NO_FATAL_FAILURE(start(small("journal = 'file://@/j'\nhttp = '127.0.0.1:0'")));
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(service_->replica().submit(as_bytes("one")).get());
  const std::string all = "varve_replica_submit_seconds_bucket{le=\"+Inf\"} 3\n";
  for (int i = 0; i < 600 && metrics().find(all) == std::string::npos; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  const std::string text = metrics();
  EXPECT_THAT(text, HasSubstr(all));
  EXPECT_THAT(text, HasSubstr("varve_replica_apply_seconds_count 3\n"));
  EXPECT_THAT(text, HasSubstr("varve_replica_query_seconds_count 0\n"));
}

TEST(ReplicaReadiness, ends_at_a_refused_write_and_not_at_a_full_disk) {
  ReplicaMirror mirror;
  const ReplicaMirror::Time now = ReplicaMirror::now();
  Status status;
  status.role = Status::Role::kActive;
  mirror.note(status, now);
  wire::ReplicaHealth health{.disks = {{.path = "/j", .total_bytes = 9, .needed_bytes = 1}}};
  mirror.note_health("rm", "a", health);
  EXPECT_EQ(mirror.look(now).problem, "");
  EXPECT_THAT(mirror.metrics(), HasSubstr("problem=\"disk_full\"} 1\n"));
  health.write_problem = "no room";
  mirror.note_health("rm", "a", health);
  EXPECT_EQ(mirror.look(now).problem, "the journal takes no write: no room");
  mirror.note_health("rm", "a", {}, "not reached yet");
  EXPECT_EQ(mirror.look(now).problem, "not reached yet");
  mirror.note_health("rm", "a", {});
  EXPECT_EQ(mirror.look(now).problem, "");
}

TEST(ReplicaReadiness, R170_a_standby_that_only_awaits_its_leader_has_caught_up) {
  ReplicaMirror mirror;
  const ReplicaMirror::Time now = ReplicaMirror::now();
  Status status;
  status.role = Status::Role::kStandby;
  status.behind = {.transactions = 5, .time = std::chrono::milliseconds(1500)};
  mirror.note(status, now);
  mirror.note(status, now);
  EXPECT_THAT(mirror.look(now).problem, HasSubstr("it catches up"));
  status.behind.awaits_leader = true;
  mirror.note(status, now);
  EXPECT_EQ(mirror.look(now).problem, "");
}

TEST_F(ServiceTest, leads_at_once_on_a_directory_and_serves_metrics_without_a_node) {
  start(small("journal = 'file://@/journal'\nhttp = '127.0.0.1:0'"));
  EXPECT_EQ(service_->node(), nullptr);
  EXPECT_TRUE(service_->replica().submit(as_bytes("one")).get());
  EXPECT_THAT(metrics(), HasSubstr("\nvarve_replica_active 1\n"));
  EXPECT_TRUE(service_->reload());
  EXPECT_TRUE(service_->stop());
  EXPECT_TRUE(service_->wait());
  EXPECT_THAT(state_.entries(), ElementsAre("one"));
}

TEST_F(ServiceTest, serves_the_gauges_of_a_view_with_and_without_a_node) {
  for (const char* file : {"journal = 'file://@/journal'\nhttp = '127.0.0.1:0'",
                           "dir = '@/node'\nlisten = '127.0.0.1:0'\nhttp = '127.0.0.1:0'\n"
                           "journal = 'quorum://a:1/b'"}) {
    ServiceOptions options = small(file);
    options.gauges = [this](const StateView& view) {
      return fmt::format("entries {}", state_.query(view, {}).value().code);
    };
    if (options.node) options.engine.journal = "file://" + directory_.path("journal");
    ASSERT_NO_FATAL_FAILURE(start(options));
    const std::uint64_t count = service_->replica().submit(as_bytes("one")).get()->reply.code;
    const std::string line = fmt::format("\nentries {}\n", count);
    for (int i = 0; i < 600 && metrics().find(line) == std::string::npos; ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    EXPECT_THAT(metrics(), HasSubstr(line));
    service_.reset();
  }
}

TEST_F(ServiceTest, answers_a_new_http_connection_while_its_loop_is_busy) {
  for (const std::optional<std::uint32_t> threads : {std::optional<std::uint32_t>(), {2U}}) {
    ServiceOptions options = small("journal = 'file://@/journal'\nreplica.api = '127.0.0.1:0'");
    options.replica.io_threads = threads;
    ASSERT_NO_FATAL_FAILURE(start(options));
    const auto fetch = [this] {
      RealSeams real;
      return testing::fetch_page(real, fmt::format("127.0.0.1:{}", service_->api_port()),
                                 "/v1/openapi.json", std::chrono::seconds(10));
    };
    EXPECT_THAT(fetch(), HasSubstr("/v1/submit"));
    service_->replica().inspect(
        [&] { EXPECT_THAT(std::async(std::launch::async, fetch).get(), HasSubstr("/v1/submit")); });
    service_.reset();
  }
}

TEST_F(ServiceTest, takes_a_client_of_a_profile_on_a_shared_directory) {
  const std::string journal = "journal = 'shared://@/journal?elect=yes'\n";
  start(small(journal + "dir = '@/own'\nreplica.listen = '127.0.0.1:0'"));
  const auto client = Client::from_profile(write(journal, "profile.toml"));
  ASSERT_TRUE(client) << client.error().text();
  EXPECT_EQ((*client)->submit(as_bytes("one")).value().reply.code, 1U);
}

TEST_F(ServiceTest, releases_its_node_when_the_replica_cannot_start) {
  ServiceOptions options =
      small("dir = '@/node'\nlisten = '127.0.0.1:0'\nhttp = ''\njournal = 'quorum://a:1/b'");
  options.replica.listen = "nowhere";
  EXPECT_THAT(Service::start(options, state_).error().text(), HasSubstr("nowhere"));
  const auto other = EmbeddedNode::start(*options.node);
  ASSERT_TRUE(other);
  EXPECT_THAT(Service::start(options, state_).error().text(), HasSubstr("set node = false"));
}

TEST_F(ServiceTest, follows_the_names_in_its_file_and_keeps_those_of_the_program) {
  const testing::Certificates certificates;
  certificates.make("localhost", "localhost", "ca");
  const TlsFiles own = certificates.files("localhost");
  const auto with_writers = [&](const char* names) {
    return fmt::format(
        "journal = 'file://@/journal'\n[tls]\ncertificate = '{}'\nkey = '{}'\nauthorities = '{}'\n"
        "[replica]\nlisten = 'localhost:0'\nwriters = [{}]",
        own.certificate, own.key, own.authorities, names);
  };
  const auto may_submit = [&](const char* name) {
    ClientOptions options;
    options.tls = certificates.files(name);
    options.replicas = {fmt::format("localhost:{}", service_->replica().port())};
    const auto done = Client::open(options).value()->submit(as_bytes("one"));
    if (!done) {
      EXPECT_EQ(done.error().code(), ErrorCode::kPermission) << done.error().text();
    }
    return done.has_value();
  };
  ServiceOptions options = small(with_writers("'localhost'"));
  options.replica.writers.emplace_back("j1");
  start(options);
  EXPECT_FALSE(may_submit("rm1"));

  write(with_writers("'rm1'"));
  EXPECT_TRUE(service_->reload());
  EXPECT_TRUE(may_submit("rm1"));
  EXPECT_TRUE(may_submit("j1"));
  EXPECT_FALSE(may_submit("localhost"));

  for (const std::string& wrong : {with_writers("1"), std::string()}) {
    write(wrong);
    EXPECT_FALSE(service_->reload());
    EXPECT_TRUE(may_submit("rm1"));
  }
}

TEST_F(ServiceTest, handles_signals_only_while_it_is_asked_to) {
  const auto before = action_of(SIGTERM);
  for (const bool by_signal : {true, false}) {
    start(small("journal = 'memory:service'"));
    EXPECT_EQ(action_of(SIGTERM), before);
    const auto of_hangup = action_of(SIGHUP);
    auto running = std::async(std::launch::async, [this] { return service_->run_until_signal(); });
    while (action_of(SIGHUP) == of_hangup) std::this_thread::yield();
    EXPECT_EQ(service_->run_until_signal().error().code(), ErrorCode::kBusy);
    std::raise(SIGHUP);
    EXPECT_TRUE(service_->replica().submit(as_bytes("one")).get());
    EXPECT_TRUE(by_signal ? std::raise(SIGTERM) == 0 : service_->stop().has_value());
    EXPECT_TRUE(running.get());
    EXPECT_EQ(service_->replica().status().role, Status::Role::kClosed);
    EXPECT_EQ(action_of(SIGTERM), before);
    service_ = nullptr;
    state_.reset();
  }
}

TEST_F(ServiceTest, a_start_that_waits_survives_sighup_and_ends_at_sigterm) {
  ServiceOptions options = small("journal = 'file://@/journal'");
  options.engine.create_if_missing = false;
  bool has_heard_hangup = false;
  options.engine.log = [&](LogLevel, std::string_view line) {
    if (line.starts_with("waiting for the journal")) std::raise(SIGHUP);
    if (line.starts_with("still starting")) has_heard_hangup = std::raise(SIGTERM) == 0;
  };
  const auto before = action_of(SIGTERM);
  EXPECT_TRUE(Service::run_as_main(options, state_));
  EXPECT_TRUE(has_heard_hangup);
  EXPECT_EQ(action_of(SIGTERM), before);
}

TEST_F(ServiceTest, runs_work_beside_it_and_tells_why_a_start_fails) {
  ServiceOptions options = small("journal = 'file://@/journal'");
  int commits = 0;
  const auto work = [&](Service& service, const std::stop_token& stop) {
    if (service.replica().submit(as_bytes("one")).get()) ++commits;
    std::raise(SIGINT);
    while (!stop.stop_requested()) std::this_thread::yield();
  };
  EXPECT_TRUE(Service::run_as_main(options, state_, work));
  options.http = "no address";
  EXPECT_EQ(Service::run_as_main(options, state_, work).error().code(),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(commits, 1);
}

TEST_F(ServiceTest, active_reads_and_resigns_through_its_reign_and_no_later_one) {
  ServiceOptions options = small("journal = 'file://@/journal'");
  std::promise<Reign> resigned;
  std::future<Reign> when_resigned = resigned.get_future();
  options.replica.active = [&, is_first = true](const Reign& reign) mutable {
    if (!std::exchange(is_first, false)) return;
    const TxId written = reign.submit(as_bytes("one")).get().value().txid;
    EXPECT_GE(reign.view().value().txid(), written);
    EXPECT_TRUE(reign.resign("it cannot work"));
    resigned.set_value(reign);
  };
  ASSERT_NO_FATAL_FAILURE(start(options));
  const Reign old = when_resigned.get();
  const Reign next = service_->replica().lead().value();
  EXPECT_GT(next.epoch(), old.epoch());
  EXPECT_TRUE(old.resign("too late"));
  EXPECT_EQ(old.view().error().code(), ErrorCode::kNotActive);
  EXPECT_TRUE(next.view());
  service_ = nullptr;
  EXPECT_EQ(next.view().error().code(), ErrorCode::kNotActive);
}

TEST_F(ServiceTest, reads_a_profile_with_paths_from_its_folder) {
  const auto read = [this](const std::string& text) {
    return ClientOptions::read(write(text, "profile.toml"));
  };
  EXPECT_EQ(read("tls.key = 'my.key'").value().tls.key, directory_.path("my.key"));
  EXPECT_THAT(read("\njornal = 'x'").error().text(), HasSubstr("profile.toml:2: unknown key"));
  std::string key = "a";
  for (int i = 0; i < 30'000; ++i) key += ".a";
  EXPECT_THAT(read(key + " = 1").error().text(), HasSubstr("profile.toml:1: expected at most 256"));
  EXPECT_EQ(ClientOptions::read(directory_.path("absent")).error().code(), ErrorCode::kIo);
}

TEST(ReplicaMetrics, stand_in_the_document) {
  std::ostringstream document;
  document << std::ifstream(source_path("docs/reference/metrics.md")).rdbuf();
  PrometheusWriter health;
  write_health(health, "varve_replica_", {});
  std::istringstream lines(replica_metrics({}, {}) + health.text());
  int families = 0;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("# HELP ")) continue;
    const std::size_t end = line.find(' ', 7);
    EXPECT_THAT(document.str(), HasSubstr("| `" + line.substr(7, end - 7) + "` |"));
    EXPECT_THAT(document.str(), HasSubstr("|" + line.substr(end) + " |"));
    ++families;
  }
  EXPECT_GT(families, 10);
}

}  // namespace
}  // namespace varve
