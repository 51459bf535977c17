#include "journal/wire/address_file.h"

#include <gmock/gmock.h>

#include <fstream>
#include <iterator>

#include "base/known_addresses.h"
#include "editlog/format/sealed_text.h"
#include "journal/wire/node_connection.h"
#include "tests/support/formats_document.h"
#include "tests/support/sim/sim_world.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

// Connects to nobody: it only waits for the address.
class NetworkOfNames final : public Network {
 public:
  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override {
    kj::Promise<Result<KnownAddresses::Addresses>> finding =
        KnownAddresses::of(*this)->find(address.substr(0, address.rfind(':')));
    return finding.then([](Result<KnownAddresses::Addresses>&&) {
      return kj::Promise<kj::Own<kj::AsyncIoStream>>(kj::NEVER_DONE);
    });
  }
  kj::Promise<kj::Own<Listener>> listen(std::string) override { return kj::NEVER_DONE; }
};

class AddressFileTest : public ::testing::Test {
 protected:
  using Addresses = KnownAddresses::Addresses;
  using Found = Result<Addresses>;
  ~AddressFileTest() noexcept override {}

  // As a new process does. Without an answer the name server is silent.
  void start(const Addresses& answer = {}) {
    known_.reset();
    const auto look_up = [answer](const std::string&) -> kj::Promise<Found> {
      if (answer.empty()) return kj::NEVER_DONE;
      return Found(answer);
    };
    known_.emplace(world_.clock(), look_up, world_.seams().log);
    known_->serve_this_loop();
    world_.wait(recall_addresses(world_.seams(), "/home"));
  }

  void run_with(const Addresses& answer) {
    start(answer);
    Tasks tasks;
    tasks.add(keep_noting_addresses(world_.seams(), "/home"));
    ASSERT_TRUE(world_.wait(known_->find("j1")));
    world_.run_for(std::chrono::seconds(1));
  }

  std::string why_no_connection() {
    NetworkOfNames network;
    const auto opened = world_.wait(
        open_connection(world_.seams().over(network), "j1:8485", {}, std::chrono::seconds(2)));
    return opened ? "connected" : opened.error().text();
  }

  SimWorld world_;
  kj::Own<Directory> home_ = world_.wait(world_.disk().create_directory("/home")).value();
  std::optional<KnownAddresses> known_;
};

TEST_F(AddressFileTest, a_restart_has_the_last_addresses_without_a_name_server) {
  run_with({"10.0.0.1"});
  run_with({"10.0.0.2", "fe80::1%eth0"});
  start();
  ASSERT_EQ(known_->all().size(), 1u);
  EXPECT_THAT(world_.wait(known_->find("j1")).value(),
              ::testing::ElementsAre("10.0.0.2", "fe80::1%eth0"));
  EXPECT_THAT(world_.log_lines(), ::testing::IsEmpty());
}

TEST_F(AddressFileTest, a_failure_after_a_success_is_logged_again) {
  start({"10.0.0.1"});
  Tasks tasks;
  tasks.add(keep_noting_addresses(world_.seams(), "/home"));
  for (const char* host : {"j1", "j2"}) {
    world_.disk().inject({.path_part = "addresses"});
    ASSERT_TRUE(world_.wait(known_->find(host)));
    world_.run_for(std::chrono::minutes(1));
  }
  EXPECT_THAT(world_.log_lines(), ::testing::SizeIs(2));
}

TEST_F(AddressFileTest, a_damaged_file_is_passed_over_with_a_warning) {
  std::string text = seal_lines("varve addresses\nlayout 1\nhost j1 10.0.0.1\n");
  text[text.find("10.")] = '2';
  ASSERT_TRUE(world_.wait(replace_text(*home_, ".addresses", "new.tmp", text)));
  start();
  EXPECT_TRUE(known_->all().empty());
  EXPECT_TRUE(world_.log_contains("/home/.addresses"));
}

TEST_F(AddressFileTest, the_golden_file_is_read_and_written_as_the_manual_shows_it) {
  std::ifstream file(source_path("tests/golden/1/names/images/.addresses"));
  const std::string golden(std::istreambuf_iterator<char>(file), {});
  EXPECT_EQ(formats::code_block("text addresses"), golden);
  world_.disk().write_all("/home/.addresses", as_bytes(golden));
  start();
  const std::map<std::string, Addresses> expected{{"j1.example.com", {"192.0.2.1"}},
                                                  {"j2.example.com", {"192.0.2.2", "2001:db8::2"}}};
  EXPECT_EQ(known_->all(), expected);

  world_.disk().remove_file("/home/.addresses");
  Tasks tasks;
  tasks.add(keep_noting_addresses(world_.seams(), "/home"));
  world_.run_for(std::chrono::seconds(1));
  const std::vector<std::byte> written = world_.disk().read_all("/home/.addresses");
  EXPECT_EQ(as_text(written), golden);
}

TEST_F(AddressFileTest, a_file_of_another_form_gives_no_address_and_is_replaced) {
  for (const auto& [lines, warning] :
       {std::pair{"layout 2\nhost j2 10.0.0.2\n", "it has layout 2"},
        std::pair{"host j2 10.0.0.2\n", "not what was written"},
        std::pair{"layout 1\nhost j2 10.0.0.2\nport 1\n", "not what was written"}}) {
    const std::string text = seal_lines(std::string("varve addresses\n") + lines);
    world_.disk().write_all("/home/.addresses", as_bytes(text));
    const std::size_t logged = world_.log_lines().size();
    run_with({"10.0.0.1"});
    start();
    EXPECT_THAT(known_->all(), ::testing::ElementsAre(::testing::Key("j1"))) << lines;
    ASSERT_EQ(world_.log_lines().size(), logged + 1) << lines;
    EXPECT_THAT(world_.log_lines().back(), ::testing::HasSubstr(warning));
  }
}

TEST_F(AddressFileTest, an_error_blames_the_look_up_only_when_no_address_is_known) {
  start();
  EXPECT_THAT(why_no_connection(), ::testing::HasSubstr("looking up the name j1: no answer"));
  known_->recall("j1", {"10.0.0.1"});
  EXPECT_EQ(why_no_connection(), "connecting to j1:8485: no answer within 2000 ms");
}

}  // namespace
}  // namespace varve
