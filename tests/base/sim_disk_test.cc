#include "tests/support/sim/sim_disk.h"

#include <gmock/gmock.h>

#include "tests/base/sim_disk_fixture.h"

namespace varve {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr auto kKept = &UnitFate::kept;
constexpr auto kLost = &UnitFate::lost;

TEST_F(SimDiskTest, reads_back_what_was_written_before_any_sync) {
  auto file = create("f");
  write(*file, 100, "hello");
  std::array<std::byte, 200> out;
  EXPECT_EQ(must(file->read(98, out)), 7u);
  EXPECT_EQ(as_text(out).substr(0, 7), std::string_view("\0\0hello", 7));
  EXPECT_EQ(must(file->read(105, out)), 0u);
  EXPECT_EQ(must(file->size()), 105u);
}

TEST_F(SimDiskTest, keeps_synced_bytes_and_names_across_a_crash) {
  create_durably("f", sectors("ab"));
  EXPECT_THAT(disk_.unsynced(), IsEmpty());
  crash({});
  EXPECT_EQ(letters("f"), "ab");
}

TEST_F(SimDiskTest, may_lose_a_write_that_was_not_synced) {
  auto file = create_durably("f", sectors("ab"));
  write(*file, 512, sectors("c"));
  EXPECT_EQ(letters("f"), "ac");
  crash({kLost()});
  EXPECT_EQ(letters("f"), "ab");
}

TEST_F(SimDiskTest, may_keep_a_later_write_and_lose_an_earlier_one) {
  auto file = create_durably("f", sectors("abc"));
  write(*file, 0, sectors("x"));
  write(*file, 1024, sectors("z"));
  crash({kLost(), kKept()});
  EXPECT_EQ(letters("f"), "abz");
}

TEST_F(SimDiskTest, tears_a_write_between_sectors) {
  auto file = create_durably("f", sectors("aaaa"));
  write(*file, 0, sectors("bcde"));
  SimDiskState before = disk_.snapshot();
  crash({UnitFate::first_sectors(1)});
  EXPECT_EQ(letters("f"), "baaa");
  disk_.restore(before);
  crash({UnitFate::without_first_sectors(3)});
  EXPECT_EQ(letters("f"), "aaae");
}

TEST_F(SimDiskTest, never_tears_within_a_sector) {
  auto file = create_durably("f", sectors("ab"));
  write(*file, 500, "0123456789012345678901234");
  crash({UnitFate::without_first_sectors(1)});
  EXPECT_EQ(contents("f").substr(496, 16), "aaaaaaaaaaaaaaaa");
  EXPECT_EQ(contents("f").substr(512, 14), "2345678901234b");
}

TEST_F(SimDiskTest, may_keep_the_size_and_lose_the_data) {
  auto file = create_durably("f", sectors("a"));
  write(*file, 512, sectors("bc"));
  crash({kKept(), kLost()});
  EXPECT_EQ(letters("f"), "a00");
}

TEST_F(SimDiskTest, may_show_garbage_where_a_grown_file_lost_its_data) {
  auto file = create_durably("f", sectors("a"));
  write(*file, 512, sectors("b"));
  disk_.crash({{kKept(), kLost()}, 7});
  std::string all = contents("f");
  EXPECT_EQ(all.substr(0, 512), sectors("a"));
  EXPECT_NE(all.substr(512), sectors("b"));
  EXPECT_FALSE(all_zero(as_bytes(all).subspan(512)));
}

TEST_F(SimDiskTest, never_shows_garbage_in_preallocated_space) {
  auto file = create_durably("f", sectors("a"));
  must(file->preallocate(2048));
  disk_.crash({{kKept()}, 7});
  EXPECT_EQ(letters("f"), "a000");
}

TEST_F(SimDiskTest, may_keep_the_data_and_lose_the_size) {
  auto file = create_durably("f", sectors("a"));
  write(*file, 0, sectors("xy"));
  crash({kLost(), kKept()});
  EXPECT_EQ(letters("f"), "x");
}

TEST_F(SimDiskTest, may_lose_a_truncation) {
  auto file = create_durably("f", sectors("abc"));
  must(file->truncate(512));
  SimDiskState before = disk_.snapshot();
  crash({kLost()});
  EXPECT_EQ(letters("f"), "abc");
  disk_.restore(before);
  crash({kKept()});
  EXPECT_EQ(letters("f"), "a");
}

TEST_F(SimDiskTest, does_not_bring_back_cut_bytes_when_a_file_grows_again) {
  auto file = create_durably("f", sectors("abc"));
  must(file->truncate(700));
  must(file->preallocate(1536));
  EXPECT_EQ(contents("f").substr(690), std::string(10, 'b').append(836, '\0'));
}

TEST_F(SimDiskTest, may_lose_the_name_of_a_synced_file) {
  auto file = create("f");
  write(*file, 0, "data");
  must(file->sync());
  crash({kLost()});
  EXPECT_THAT(names(), IsEmpty());
}

TEST_F(SimDiskTest, may_keep_a_name_and_lose_the_data) {
  auto file = create("f");
  write(*file, 0, "data");
  must(directory_->sync());
  crash({kLost(), kLost()});
  EXPECT_THAT(names(), ElementsAre("f"));
  EXPECT_EQ(contents("f"), "");
}

TEST_F(SimDiskTest, may_undo_a_rename) {
  create_durably("a", "A");
  create_durably("b", "B");
  must(directory_->rename("a", "b"));
  EXPECT_THAT(names(), ElementsAre("b"));
  SimDiskState before = disk_.snapshot();
  crash({kLost()});
  EXPECT_EQ(contents("a") + contents("b"), "AB");
  disk_.restore(before);
  crash({kKept()});
  EXPECT_THAT(names(), ElementsAre("b"));
  EXPECT_EQ(contents("b"), "A");
}

TEST_F(SimDiskTest, may_swap_two_renames) {
  create_durably("a", "A");
  create_durably("c", "C");
  must(directory_->rename("a", "b"));
  must(directory_->rename("c", "d"));
  crash({kLost(), kKept()});
  EXPECT_THAT(names(), ElementsAre("a", "d"));
}

TEST_F(SimDiskTest, may_keep_a_rename_and_lose_the_creation_before_it) {
  create("a");
  must(directory_->rename("a", "b"));
  crash({kLost(), kKept()});
  EXPECT_THAT(names(), ElementsAre("b"));
}

TEST_F(SimDiskTest, never_gives_one_file_two_names) {
  create_durably("a", "A");
  must(directory_->rename("a", "b"));
  must(directory_->rename("b", "c"));
  crash({kLost(), kKept()});
  EXPECT_THAT(names(), ElementsAre("c"));
}

TEST_F(SimDiskTest, may_undo_a_removal) {
  create_durably("a", "A");
  must(directory_->remove("a"));
  EXPECT_THAT(names(), IsEmpty());
  crash({kLost()});
  EXPECT_EQ(contents("a"), "A");
}

TEST_F(SimDiskTest, makes_names_durable_with_the_directory) {
  create_durably("a", "A");
  must(directory_->rename("a", "b"));
  must(directory_->sync());
  crash_and_lose_everything();
  EXPECT_THAT(names(), ElementsAre("b"));
}

TEST_F(SimDiskTest, makes_durable_only_what_a_durable_write_wrote) {
  auto file = create_durably("f", sectors("abcd"));
  write(*file, 0, sectors("w"));
  std::string text = sectors("x");
  must(file->write_durably(512, one(as_bytes(text)), RunOn::kInline));
  write(*file, 1024, sectors("y"));
  crash_and_lose_everything();
  EXPECT_EQ(letters("f"), "axcd");
}

TEST_F(SimDiskTest, makes_the_size_durable_that_a_durable_write_needs) {
  auto file = create_durably("f", sectors("a"));
  must(file->preallocate(4096));
  std::string text = sectors("x");
  must(file->write_durably(512, one(as_bytes(text)), RunOn::kInline));
  crash_and_lose_everything();
  EXPECT_EQ(letters("f"), "ax000000");
}

TEST_F(SimDiskTest, does_not_undo_a_durable_write_by_an_older_one_that_survives) {
  auto file = create_durably("f", sectors("ab"));
  write(*file, 0, sectors("xx"));
  std::string text = sectors("y");
  must(file->write_durably(0, one(as_bytes(text)), RunOn::kInline));
  crash({kKept()});
  EXPECT_EQ(letters("f"), "yx");
}

TEST_F(SimDiskTest, may_tear_a_durable_write_that_power_failed_in) {
  auto file = create_durably("f", sectors("aa"));
  std::string text = sectors("xy");
  disk_.crash_before(disk_.operations() + 2);
  auto promise = file->write_durably(0, one(as_bytes(text)), RunOn::kInline);
  EXPECT_FALSE(promise.poll(world_.scope()));
  ASSERT_EQ(disk_.unsynced().size(), 1u);
  crash({UnitFate::without_first_sectors(1)});
  EXPECT_EQ(letters("f"), "ay");
}

TEST_F(SimDiskTest, leaves_data_in_doubt_after_a_failed_sync_whatever_succeeds_later) {
  auto file = create_durably("f", sectors("ab"));
  write(*file, 0, sectors("x"));
  disk_.inject({.op = SimOp::kSync});
  EXPECT_EQ(error_of(file->sync()).code(), ErrorCode::kIo);
  must(file->sync());
  EXPECT_EQ(letters("f"), "xb");
  crash({kLost()});
  EXPECT_EQ(letters("f"), "ab");
}

TEST_F(SimDiskTest, leaves_names_in_doubt_after_a_failed_sync_of_the_directory) {
  create("f");
  disk_.inject({.op = SimOp::kSyncDirectory});
  EXPECT_EQ(error_of(directory_->sync()).code(), ErrorCode::kIo);
  must(directory_->sync());
  crash({kLost()});
  EXPECT_THAT(names(), IsEmpty());
}

TEST_F(SimDiskTest, never_brings_back_a_doubtful_rename_whose_name_is_durably_another_file) {
  create_durably("a", "A");
  create_durably("b", "B");
  must(directory_->rename("a", "x"));
  disk_.inject({.op = SimOp::kSyncDirectory});
  EXPECT_EQ(error_of(directory_->sync()).code(), ErrorCode::kIo);
  must(directory_->rename("b", "x"));
  must(directory_->sync());
  for (const UnsyncedUnit& unit : disk_.unsynced()) ADD_FAILURE() << unit.what;
  crash({});
  EXPECT_EQ(contents("x"), "B");
}

TEST_F(SimDiskTest,
       never_brings_back_a_file_that_a_doubtful_rename_replaced_once_its_name_is_durably_free) {
  create_durably("a", "A");
  create_durably("x", "X");
  must(directory_->rename("a", "x"));
  disk_.inject({.op = SimOp::kSyncDirectory});
  EXPECT_EQ(error_of(directory_->sync()).code(), ErrorCode::kIo);
  must(directory_->rename("x", "y"));
  must(directory_->sync());
  crash({});
  EXPECT_THAT(names(), ElementsAre("y"));
  EXPECT_EQ(contents("y"), "A");
}

TEST_F(SimDiskTest, makes_names_durable_that_a_sync_covers_although_a_later_one_fails_first) {
  create("f");
  disk_.set_latency({.sync = std::chrono::milliseconds(2)});
  auto first = directory_->sync();
  disk_.inject({.op = SimOp::kSyncDirectory});
  create("g");
  auto second = directory_->sync();
  must(kj::mv(first));
  EXPECT_EQ(error_of(kj::mv(second)).code(), ErrorCode::kIo);
  crash_and_lose_everything();
  EXPECT_THAT(names(), ElementsAre("f"));
}

TEST_F(SimDiskTest, makes_a_doubtful_size_durable_when_it_is_set_again_and_synced) {
  auto file = create_durably("f", sectors("ab"));
  must(file->truncate(512));
  disk_.inject({.op = SimOp::kSync});
  EXPECT_EQ(error_of(file->sync()).code(), ErrorCode::kIo);
  must(file->sync());
  SimDiskState doubtful = disk_.snapshot();
  crash_and_lose_everything();
  EXPECT_EQ(letters("f"), "ab");
  disk_.restore(doubtful);
  directory_ = must(disk_.open_directory("/d"));
  file = must(directory_->open("f", {.write = true}));
  must(file->truncate(512));
  must(file->sync());
  crash_and_lose_everything();
  EXPECT_EQ(letters("f"), "a");
}

TEST_F(SimDiskTest, freezes_before_the_chosen_operation) {
  auto file = create_durably("f", sectors("a"));
  disk_.crash_before(disk_.operations() + 2);
  write(*file, 0, sectors("b"));
  auto crashed = disk_.when_crashed();
  EXPECT_FALSE(crashed.poll(world_.scope()));
  std::string text = sectors("c");
  auto never = file->write(0, one(as_bytes(text)), RunOn::kInline);
  EXPECT_FALSE(never.poll(world_.scope()));
  EXPECT_TRUE(crashed.poll(world_.scope()));
  EXPECT_EQ(disk_.crashed_before(), "writing 512 bytes at offset 0 of /d/f");
  EXPECT_EQ(letters("f"), "b");
}

TEST_F(SimDiskTest, never_answers_handles_from_before_a_crash) {
  auto file = create_durably("f", sectors("a"));
  crash({});
  EXPECT_FALSE(file->size().poll(world_.scope()));
  EXPECT_FALSE(directory_->list().poll(world_.scope()));
  EXPECT_EQ(must(must(disk_.open_directory("/d"))->list()).size(), 1u);
}

TEST_F(SimDiskTest, loses_a_sync_that_power_fails_in) {
  disk_.set_latency({.sync = std::chrono::milliseconds(1)});
  auto file = create_durably("f", sectors("a"));
  write(*file, 0, sectors("b"));
  auto syncing = file->sync();
  disk_.power_off();
  EXPECT_THROW((void)world_.wait(kj::mv(syncing)), kj::Exception);
  crash({kLost()});
  EXPECT_EQ(letters("f"), "a");
}

TEST_F(SimDiskTest, restores_a_snapshot_independent_of_later_changes) {
  auto file = create_durably("f", sectors("a"));
  SimDiskState before = disk_.snapshot();
  write(*file, 0, sectors("b"));
  disk_.remove_file("/d/f");
  disk_.restore(before);
  EXPECT_EQ(letters("f"), "a");
}

// Random work with crashes at random times. Synced data must survive, and the same seed must
// give the same trace.
std::uint64_t trace_of_random_work(std::uint64_t seed) {
  SimWorld world(seed);
  SimDisk& disk = world.disk();
  disk.set_latency({.write = std::chrono::microseconds(5),
                    .sync = std::chrono::microseconds(90),
                    .jitter_percent = 50});
  for (int round = 0; round < 5; ++round) {
    auto opened = world.wait(disk.create_directory("/d"));
    kj::Own<Directory> directory = kj::mv(*opened);
    auto file = world.wait(round == 0 ? directory->create("f", {.write = true})
                                      : directory->open("f", {.write = true}));
    if (!file) file = world.wait(directory->create("f", {.write = true}));
    for (int i = 0; i < 20; ++i) {
      std::string text(1 + world.random().below(3000), static_cast<char>('a' + i));
      std::vector<Bytes> pieces = {as_bytes(text)};
      EXPECT_TRUE(world.wait((*file)->write(world.random().below(8000), pieces)));
      if (world.random().percent(20)) {
        EXPECT_TRUE(world.wait((*file)->sync()));
      }
    }
    EXPECT_TRUE(world.wait(directory->sync()));
    disk.crash(world.random());
    world.trace().add(as_text(disk.read_all("/d/f")));
  }
  world.trace().add("now", static_cast<std::uint64_t>(world.clock().now().count()));
  return world.trace().hash();
}

TEST(SimDisk, does_the_same_for_the_same_seed) {
  EXPECT_EQ(trace_of_random_work(1), trace_of_random_work(1));
  EXPECT_NE(trace_of_random_work(1), trace_of_random_work(2));
}

}  // namespace
}  // namespace varve
