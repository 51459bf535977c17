// Today's code on files that were written when their layout was new: they verify clean, print as
// they did, open, give the state that was stored, and go on.
#include <gmock/gmock.h>

#include <filesystem>

#include "base/check.h"
#include "editlog/format/frame.h"
#include "editlog/format/older_trailer.h"
#include "editlog/format/segment_format.h"
#include "editlog/segment/segment_file.h"
#include "editlog/segment/segment_scrub.h"
#include "tests/golden/golden_rm.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/tools/observatory_world.h"
#include "tools/image/commands.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

namespace fs = std::filesystem;
using varve::testing::another_application;
using varve::testing::golden_options;
using varve::testing::golden_transactions_with_masked;
using varve::testing::ObservatoryWorld;
using varve::testing::Printed;
using varve::testing::read_file;

std::string golden(const std::string& path) {
  return source_path("tests/golden") + (path.starts_with("reused") ? "/2/" : "/1/") + path;
}

// A real directory on a simulated disk: the viewers are read-only, and here they could not be
// otherwise.
class Shown {
 public:
  explicit Shown(const std::string& directory) {
    for (const auto& entry : fs::recursive_directory_iterator(directory)) {
      const std::string path = "/golden/" + fs::relative(entry.path(), directory).string();
      if (entry.is_directory()) world_.disk().add_directory(path);
      if (entry.is_regular_file() && entry.file_size() > 0)
        world_.disk().write_all(path, as_bytes(read_file(entry.path())));
    }
  }

  Printed view(Task<void> (*what)(Viewer&)) {
    return world_.view(what, {.paths = {"/golden"}, .json = true, .secrets = Secrets::kShow});
  }
  void expect_clean(Task<void> (*verify)(Viewer&)) {
    const Printed viewed = view(verify);
    EXPECT_EQ(viewed.exit_status, kExitFine);
    EXPECT_EQ(viewed.problems, "");
  }
  void expect_prints(Task<void> (*cat)(Viewer&), const std::string& file) {
    const Printed viewed = view(cat);
    EXPECT_EQ(viewed.exit_status, kExitFine);
    EXPECT_THAT(viewed.problems,
                ::testing::MatchesRegex("(varve: note: [^\n]* shows the image of [^\n]*\n)?"));
    EXPECT_EQ(viewed.out, read_file(golden(file))) << file;
  }
  // What a journal node finds when it reads a finalized segment in the background.
  std::optional<std::string> scrub(const std::string& name) {
    SimWorld& world = world_.world();
    auto directory = world.wait(world.disk().open_directory("/golden/journal")).value();
    auto file = world.wait(directory->open(name, {})).value();
    const auto header = load_as<SegmentHeader>(world.disk().read_all("/golden/journal/" + name));
    const auto head = world.wait(read_segment_head(*file, header.namespace_id)).value();
    const auto footer = world.wait(read_segment_footer(*file, head));
    if (!footer) return footer.error().text();
    return world.wait(
        scrub_segment(*directory, {header, footer->last()}, world.seams().clock, 1u << 30));
  }

 private:
  ObservatoryWorld world_;
};

class GoldenRm : public ::testing::Test {
 protected:
  explicit GoldenRm(const std::string& files = "rm") {
    fs::copy(golden(files), data_, fs::copy_options::recursive);
    for (const char* part : {"/journal", "/images"})
      if (fs::exists(data_ + part)) fs::permissions(data_ + part, fs::perms::owner_all);
    for (const auto& entry : fs::recursive_directory_iterator(data_))
      fs::permissions(entry.path(), fs::perms::owner_all);
  }

  std::unique_ptr<RmStore> open() {
    auto store = RmStore::open(golden_options(data_), {});
    CHECK(store.has_value(), store.error().text());
    return std::move(*store);
  }

  TempDirectory scratch_;
  const std::string data_ = scratch_.path("data");
};

class GoldenMasked : public GoldenRm {
 protected:
  GoldenMasked() : GoldenRm("masked") {}
};

class GoldenReused : public GoldenRm {
 protected:
  GoldenReused() : GoldenRm("reused") {}
};

class GoldenOlderTrailer : public GoldenRm {
 protected:
  GoldenOlderTrailer() : GoldenRm("older_trailer") {}

  void expect_opens_whole_and_goes_on() {
    Shown(data_).expect_prints(log_cat, "rm/log.jsonl");
    auto store = open();
    ASSERT_TRUE(store->engine().checkpoint());
    Shown(data_).expect_prints(image_cat, "rm/state.jsonl");
    ASSERT_TRUE(store->store_application(another_application()).get());
    ASSERT_TRUE(store->close());
    Shown(data_).expect_clean(log_verify);
  }

  const std::string name_ = finalized_name(TxId{1}, TxId{14});
  const std::string segment_ = data_ + "/journal/" + name_;
};

TEST(Golden, log_verifies_clean) {
  Shown(golden("reused")).expect_clean(log_verify);
  Shown(golden("rm")).expect_clean(log_verify);
  Shown(golden("masked")).expect_clean(log_verify);
}

TEST(Golden, images_verify_clean) {
  Shown(golden("rm")).expect_clean(image_verify);
  Shown(golden("nights")).expect_clean(image_verify);
}

TEST(Golden, log_prints_every_transaction) {
  Shown(golden("rm")).expect_prints(log_cat, "rm/log.jsonl");
  Shown(golden("masked")).expect_prints(log_cat, "masked/log.jsonl");
  Shown(golden("reused")).expect_prints(log_cat, "reused/log.jsonl");
}

TEST(Golden, images_print_every_record) {
  Shown(golden("rm")).expect_prints(image_cat, "rm/image.jsonl");
  Shown(golden("nights")).expect_prints(image_cat, "nights/image.jsonl");
}

TEST_F(GoldenRm, state_is_what_was_stored) {
  auto store = open();
  EXPECT_GT(store->engine().status().recovery.image_txid.value, 0u);
  EXPECT_GT(store->engine().status().recovery.replayed, 0u);
  ASSERT_TRUE(store->engine().checkpoint());
  ASSERT_TRUE(store->close());
  Shown(data_).expect_prints(image_cat, "rm/state.jsonl");
}

TEST_F(GoldenRm, it_goes_on) {
  auto store = open();
  const auto before = store->load_state();
  ASSERT_TRUE(before) << before.error().text();
  const rm::Application added = another_application();
  ASSERT_TRUE(store->store_application(added).get());
  ASSERT_TRUE(store->close());
  Shown(data_).expect_clean(log_verify);

  rm::Snapshot expected = *before;
  expected.applications[added.id] = added;
  store = open();
  const auto after = store->load_state();
  ASSERT_TRUE(after) << after.error().text();
  EXPECT_TRUE(*after == expected);
  ASSERT_TRUE(store->close());
}

TEST_F(GoldenReused, its_table_still_fits_its_old_sectors) {
  auto store = open();
  EXPECT_EQ(store->engine().status().recovery.torn_bytes_cut, 0u);
  ASSERT_TRUE(store->store_application(another_application()).get());
  ASSERT_TRUE(store->close());
  Shown(data_).expect_clean(log_verify);
}

TEST_F(GoldenMasked, what_was_masked_is_what_was_stored) {
  const std::string log = read_file(data_ + "/journal/edits_inprogress_0000000000000000001");
  std::size_t masked = 0;
  for (Bytes rest = as_bytes(log).subspan(kFramesOffset);
       load_as<FrameHeader>(rest).magic == kFrameMagic;) {
    const auto header = load_as<FrameHeader>(rest);
    masked += header.mask != 0 ? 1 : 0;
    rest = rest.subspan(header.frame_bytes());
  }
  EXPECT_EQ(masked, 1u);
  auto store = open();
  const auto state = store->load_state();
  ASSERT_TRUE(state) << state.error().text();
  rm::Snapshot expected;
  for (const rm::Transaction& transaction : golden_transactions_with_masked()) {
    const rm::Reservation& stored = std::get<rm::StoreReservation>(transaction.front()).reservation;
    expected.reservations[stored.id.plan][{stored.id.cluster_timestamp, stored.id.id}] =
        stored.allocation;
  }
  EXPECT_TRUE(state->reservations == expected.reservations);
  ASSERT_TRUE(store->close());
}

TEST_F(GoldenOlderTrailer, opens_whole_and_goes_on) {
  const std::string file = read_file(segment_);
  ASSERT_EQ(load_as<SegmentTrailer>(as_bytes(file).last(kSectorBytes)).magic, kOlderTrailerMagic);
  Shown(data_).expect_clean(log_verify);
  expect_opens_whole_and_goes_on();
}

TEST_F(GoldenOlderTrailer, gives_the_state_without_an_image) {
  fs::remove_all(data_ + "/images");
  auto store = open();
  const auto replayed = store->load_state();
  const std::string other = scratch_.path("other");
  fs::copy(golden("rm"), other, fs::copy_options::recursive);
  for (const auto& entry : fs::recursive_directory_iterator(other))
    fs::permissions(entry.path(), fs::perms::owner_all);
  const auto loaded = RmStore::open(golden_options(other), {}).value()->load_state();
  EXPECT_TRUE(replayed.value() == loaded.value());
}

TEST_F(GoldenOlderTrailer, a_finalize_that_a_crash_ended_before_the_rename_is_finished) {
  fs::rename(segment_, data_ + "/journal/" + in_progress_name(TxId{1}));
  EXPECT_EQ(Shown(data_).view(log_verify).exit_status, kExitFine);
  expect_opens_whole_and_goes_on();
}

TEST_F(GoldenOlderTrailer, is_no_damage_to_a_journal_node) {
  EXPECT_EQ(Shown(data_).scrub(name_), std::nullopt);
}

TEST(GoldenOlderTrailerBytes, each_flipped_one_is_found) {
  const std::string file =
      read_file(golden("older_trailer/journal/" + finalized_name(TxId{1}, TxId{14})));
  const Bytes older = as_bytes(file).last(kSectorBytes);
  auto renewed = load_as<SegmentTrailer>(older);
  ASSERT_TRUE(renew_trailer(renewed));
  EXPECT_TRUE(is_same_footer(older, bytes_of(renewed)));
  for (std::size_t at = 0; at < older.size(); ++at) {
    std::vector<std::byte> flipped(older.begin(), older.end());
    flipped[at] ^= std::byte{1};
    EXPECT_FALSE(is_same_footer(flipped, bytes_of(renewed))) << at;
  }
}

}  // namespace
}  // namespace varve
