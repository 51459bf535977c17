// A real journal node with a write that does not return. All its other work goes on.
#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/real/real_seams.h"
#include "base/result.h"
#include "journal/admin/quorum_format.h"
#include "journal/quorum/quorum_journal.h"
#include "journal/wire/node_connection.h"
#include "tests/process/journal_daemon.h"
#include "tests/process/scratch_directory.h"
#include "tests/support/page_client.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// The journal and the writer of a resource manager.
struct HeldReign {
  kj::Own<QuorumJournal> journal;
  kj::Own<JournalWriter> writer;
};

class HangingDiskTest : public ::testing::Test {
 protected:
  static constexpr seconds kPatience{20};
  static constexpr const char* kBlocked = "the node has done nothing for ";

  ~HangingDiskTest() noexcept override {}

  void SetUp() override {
    node_.prefix = {
        "/usr/bin/env",
        std::string("LD_PRELOAD=") + built_path("tests/process/libhanging_disk_calls.so"),
        "VARVE_HANGING_PATH=/slow/edits_", "VARVE_HANGS=" + trigger()};
    node_.launch();
    ASSERT_TRUE(node_.wait_until_ready()) << node_.process().output();
  }
  void TearDown() override { go_on(); }

  std::string trigger() const { return scratch_.path() + "/hangs"; }
  void hang() { std::ofstream(trigger()) << "now"; }
  void go_on() { std::filesystem::remove(trigger()); }

  template <typename T>
  T wait(kj::Promise<T> promise) {
    return real_.mailbox().run_until(kj::mv(promise));
  }
  void pass(std::chrono::nanoseconds time) { real_.mailbox().run_until(seams_.clock.after(time)); }

  JournalUrl url(const std::string& journal) const {
    JournalUrl url;
    url.kind = JournalUrl::Kind::kQuorum;
    url.name = journal;
    url.hosts = {node_.address()};
    return url;
  }
  Result<void> format(const std::string& journal) {
    auto formatted = wait(format_quorum(seams_, url(journal), {}, kPatience));
    if (!formatted) return fail(formatted.error());
    return ok();
  }
  Result<HeldReign> reign(const std::string& journal) {
    HeldReign reign;
    ASSIGN_OR_RETURN(reign.journal,
                     wait(QuorumJournal::open(seams_, url(journal), QuorumOptions())));
    ASSIGN_OR_RETURN(reign.writer,
                     wait(reign.journal->become_writer({"rm", "host", SchemaInfo()})));
    return reign;
  }
  static kj::Promise<Result<FramePtr>> append(HeldReign& reign) {
    FrameBuilder builder(transaction_space(3));
    builder.add(as_bytes("one"));
    return reign.writer->append(kj::mv(builder), RunOn::kDiskThread);
  }

  // Waits long enough for a busy machine, and less than the disk hangs.
  std::string get(const std::string& path) {
    return testing::fetch_page(real_, node_.pages_address(), path, kPatience);
  }
  // Asks until the answer has these words, and returns the last answer.
  std::string get_until(const std::string& path, const std::string& words) {
    const auto until = seams_.clock.now() + kPatience;
    while (true) {
      std::string answer = get(path);
      if (answer.find(words) != std::string::npos || seams_.clock.now() > until) return answer;
      pass(std::chrono::milliseconds(20));
    }
  }

  // The node writes on its own thread only after 32 quick writes, and a busy machine can slow any
  // of them. Returns the write that blocks that thread.
  kj::Promise<Result<FramePtr>> block_the_nodes_thread(HeldReign& reign) {
    for (int attempts_left = 10;; --attempts_left) {
      for (int i = 0; i < 32; ++i) EXPECT_TRUE(wait(append(reign)));
      hang();
      kj::Promise<Result<FramePtr>> hanging = append(reign);
      get_until("/readyz", " hangs");
      pass(std::chrono::seconds(1));
      if (get("/readyz").find(kBlocked) != std::string::npos || attempts_left == 0) return hanging;
      go_on();
      EXPECT_TRUE(wait(kj::mv(hanging)));
    }
  }

  ScratchDirectory scratch_;
  const std::string host_ = "127." + std::to_string(1 + ::getpid() % 250) + "." +
                            std::to_string(::getpid() / 250 % 250) + ".1";
  JournalDaemon node_{"n1", scratch_.path() + "/n1", host_ + ":8485"};
  RealSeams real_;
  Seams seams_ = real_.seams();
};

TEST_F(HangingDiskTest, keeps_neither_another_journal_nor_the_pages_waiting) {
  for (const char* name : {"slow", "quick"}) ASSERT_TRUE(format(name));
  auto slow = reign("slow");
  ASSERT_TRUE(slow) << slow.error().text();
  ASSERT_TRUE(wait(append(*slow)));
  hang();
  kj::Promise<Result<FramePtr>> hanging = append(*slow);
  pass(std::chrono::milliseconds(200));

  auto quick = reign("quick");
  ASSERT_TRUE(quick) << quick.error().text();
  EXPECT_TRUE(wait(append(*quick)));
  for (const char* path : {"/healthz", "/status", "/metrics"})
    EXPECT_THAT(get(path), StartsWith("HTTP/1.1 200 OK\r\n")) << path;
  EXPECT_THAT(get_until("/readyz", " hangs: a call"), StartsWith("HTTP/1.1 503 "));

  EXPECT_FALSE(hanging.poll(real_.scope())) << "the write did not hang";
  go_on();
  EXPECT_TRUE(wait(kj::mv(hanging)));
}

TEST_F(HangingDiskTest, keeps_nobody_waiting_when_its_reader_gives_up) {
  for (const char* name : {"slow", "quick"}) ASSERT_TRUE(format(name));
  auto slow = reign("slow");
  ASSERT_TRUE(slow) << slow.error().text();
  ASSERT_TRUE(wait(append(*slow)));
  hang();
  for (int i = 0; i < 8; ++i) {
    wire::Open open;
    open.journal = "slow";
    auto control = wait(open_connection(seams_, node_.address(), open, seconds(2)));
    ASSERT_TRUE(control) << control.error().text();
    open.kind = wire::OpenRead{{std::get<wire::CopyState>(control->opened).start.position}, {}};
    auto reading = wait(open_connection(seams_, node_.address(), open, seconds(2)));
    ASSERT_TRUE(reading) << reading.error().text();
    pass(std::chrono::milliseconds(50));
  }
  auto quick = reign("quick");
  ASSERT_TRUE(quick) << quick.error().text();
  EXPECT_TRUE(wait(append(*quick)));
}

TEST_F(HangingDiskTest, of_the_only_journal_leaves_the_pages_and_is_noticed) {
  const std::string connected = "\"writer_connected\":true";
  ASSERT_TRUE(format("slow"));
  auto slow = reign("slow");
  ASSERT_TRUE(slow) << slow.error().text();
  ASSERT_TRUE(wait(append(*slow)));
  EXPECT_THAT(get("/readyz"), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(get_until("/status", connected), HasSubstr(connected));
  kj::Promise<Result<FramePtr>> hanging = block_the_nodes_thread(*slow);
  EXPECT_THAT(get("/readyz"), HasSubstr(kBlocked));
  EXPECT_THAT(get("/healthz"), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(get_until("/status", connected), HasSubstr(connected)) << "what it said last";
  go_on();
  EXPECT_TRUE(wait(kj::mv(hanging)));
  EXPECT_THAT(get_until("/readyz", " 200 OK"), StartsWith("HTTP/1.1 200 OK\r\n"));
}

}  // namespace
}  // namespace varve
