// Each kind of damage in each place, in each kind of journal. `verify` must name file, offset and
// txid. `recover` must keep all that is intact, and everything when it has a backup.
#include <fmt/format.h>
#include <functional>
#include <tuple>

#include "editlog/format/directory_survey.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/segment_names.h"
#include "tests/editlog/reused_segment.h"
#include "tests/journal/backup/repair_site.h"
#include "tools/image/commands.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

// What a damage did, and what must come of it.
struct Harm {
  std::string named;  // by verify; empty: nothing in the directory can show it
  int intact = 60;    // the state ends with this number when there is no other copy
};

constexpr int kOld = 27;    // in a finalized segment, behind the image
constexpr int kYoung = 58;  // in the segment in progress

std::string at(const std::string& file, std::uint64_t offset, std::uint64_t txid) {
  return fmt::format("{} at offset {}, txid {}: ", file, offset, txid);
}
std::string folder_of(const std::string& file) {
  return file.substr(0, file.rfind('/') + 1);
}
SegmentName segment_of(const std::string& file) {
  return parse_segment_name(file.substr(file.rfind('/') + 1)).value();
}

int last_number_before(RepairSite& site, int number) {
  const std::string file = site.find(number).file;
  while (site.find(number).file == file) --number;
  return number;
}

void spoil(RepairSite& site, const std::string& kind, const std::string& file,
           std::uint64_t offset) {
  SimDisk& disk = site.disk();
  if (kind == "bit_flip") return disk.flip_bits(file, offset);
  std::vector<std::byte> sector(kSectorBytes);
  offset = round_down(offset, kSectorBytes);
  if (kind == "stale_block") {  // as the newest segment was before it was written
    const auto bytes = disk.read_all(site.find(kYoung).file);
    const auto record = load_as<PreallocationRecord>(Bytes(bytes).subspan(kPreallocationOffset));
    fill_unwritten(record.namespace_id, record.salt, offset, sector);
  } else if (kind == "misdirected_write") {  // a whole good frame of this log
    std::copy_n(disk.read_all(site.find(1).file).begin() + kFramesOffset, kSectorBytes,
                sector.begin());
  }
  disk.write_at(file, offset, sector);
}

Harm damage_bytes(RepairSite& site, const std::string& kind, const std::string& place) {
  const int number = place.starts_with("growing") ? kYoung : kOld;
  const auto [file, frame, txid] = site.find(number);
  const SegmentName name = segment_of(file);
  EXPECT_EQ(name.last.has_value(), number == kOld);
  const std::uint64_t index = site.disk().size_of(file) - 2 * kSectorBytes;
  const std::string slots = folder_of(site.find(kYoung).file) + "slots";
  const std::string image = site.files(site.images).begin()->first;
  const auto hit = [&](const std::string& path, std::uint64_t offset, Harm harm) {
    spoil(site, kind, path, offset);
    return harm;
  };
  const Harm frame_lost{at(file, frame, txid), number - 1};
  if (place.ends_with("segment_header")) return hit(file, 40, {at(file, 0, name.first.value)});
  if (place.ends_with("first_frame"))
    return hit(file, kFramesOffset + 40, {at(file, kFramesOffset, name.first.value)});
  if (place.ends_with("frame_header")) return hit(file, frame + 40, frame_lost);
  if (place.ends_with("body")) return hit(file, frame + 600, frame_lost);
  if (place.ends_with("padding")) return hit(file, frame + RepairSite::kFrameBytes - 1, frame_lost);
  if (place == "index") return hit(file, index, {at(file, index, name.last->value)});
  if (place == "trailer") return hit(file, index + 600, {at(file, index, name.last->value)});
  if (place == "slot") return hit(slots, kSlotBytes + 64, {slots + " at offset 4096: "});
  if (place == "version") return hit(site.home + "/VERSION", 40, {"/VERSION at offset 0: "});
  return hit(image, place == "image_chunk" ? 4096 + 90 : 40, {image});
}

Harm damage_files(RepairSite& site, const std::string& kind, const RepairSite::Files& foreign) {
  SimDisk& disk = site.disk();
  const auto [file, frame, txid] = site.find(kOld);
  const SegmentName name = segment_of(file);
  const RepairSite::Spot young = site.find(kYoung);
  const int before_old = last_number_before(site, kOld);
  const int before_young = last_number_before(site, kYoung);
  const std::string other_name = folder_of(file) + finalized_name(name.first, name.last->next());
  if (kind == "cut") {
    disk.truncate_to(file, frame + 700);
    return {at(file, frame, txid), kOld - 1};
  }
  if (kind == "cut_newest") {
    disk.truncate_to(young.file, young.offset);
    return {at(young.file, young.offset, young.txid), kYoung - 1};
  }
  if (kind == "header_only") {
    disk.truncate_to(file, kFramesOffset);
    return {at(file, kFramesOffset, name.first.value), before_old};
  }
  if (kind == "empty_newest") {
    disk.truncate_to(young.file, 0);
    return {at(young.file, 0, segment_of(young.file).first.value), before_young};
  }
  if (kind == "missing_newest") {
    const std::uint64_t last = site.find(60).txid + 1;  // the record of checksums
    disk.remove_file(young.file);
    return {fmt::format("slots at offset 0: txid {} is marked as durable", last), before_young};
  }
  if (kind == "gap") {
    const std::string next = site.find(before_old + 13).file;
    disk.remove_file(file);
    return {at(next, 0, name.last->value + 1), before_old};
  }
  if (kind == "renamed") {
    disk.rename_file(file, other_name);
    return {at(other_name, 0, name.first.value)};
  }
  if (kind == "two_for_one_range") {
    const TxId first = segment_of(young.file).first;
    const std::string twin = folder_of(young.file) + finalized_name(first, first);
    disk.write_all(twin, disk.read_all(young.file));
    return {at(twin, kPreallocationOffset, first.value)};
  }
  if (kind == "of_a_foreign_cluster") {
    disk.write_all(file, foreign.at(file));
    return {at(file, 0, name.first.value), before_old};
  }
  disk.write_all(site.home + "/notes.txt", as_bytes("a foreign name"));
  return {};
}

void expect_nothing_deleted(const RepairSite::Files& before, RepairSite& site) {
  for (const auto& [path, bytes] : before) {
    if (path.ends_with("/inodes")) continue;  // it has no data, and names the replaced `slots`
    const std::string aside = path + ".before_recovery_1";
    const std::string now = site.disk().exists(aside) ? aside : path;
    EXPECT_TRUE(site.disk().exists(now) && as_text(site.disk().read_all(now)) == as_text(bytes))
        << path;
  }
}

void try_damage(Home home, bool with_backup, const std::function<Harm(RepairSite&)>& damage) {
  SCOPED_TRACE(name_of(home) + (with_backup ? " with a backup" : " alone"));
  RepairSite site(home);
  site.live_and_stop();
  if (with_backup) {
    ASSERT_THAT(site.back_up(), Succeeds());
  }
  for (int node : {1, 2, 3}) site.stop_node(node);
  const Harm harm = damage(site);
  if (harm.named.starts_with(site.images)) {  // its name has the txid
    EXPECT_THAT(site.view(image_verify, site.images),
                ::testing::AllOf(FailsWith(harm.named), FailsWith("offset")));
  } else if (!harm.named.empty()) {
    EXPECT_THAT(site.view(log_verify, site.home), FailsWith(harm.named));
  }

  RepairSite::Files before = site.files(site.home);
  before.merge(site.files(site.images));
  RecoverOptions asked{.yes = true};
  if (with_backup) asked.from.emplace_back("/backup");
  const auto recovered =
      site.recover({.from = asked.from,
                    .choices = {.new_lineage = home == Home::kNode && !with_backup},
                    .yes = true});
  ASSERT_THAT(recovered, Succeeds());
  expect_nothing_deleted(before, site);
  if (with_backup) {
    EXPECT_THAT(recovered.out, ::testing::Not(::testing::HasSubstr("lineage 1")));
    EXPECT_THAT(site.view(image_verify, site.images), Succeeds());
  } else if (harm.intact < 60) {
    EXPECT_THAT(recovered.out, ::testing::HasSubstr("LOSE     txids"));
  }
  EXPECT_THAT(site.recover(asked).out, ::testing::HasSubstr("needs no recovery"));

  if (home == Home::kNode) {  // it serves alone, so that no other node hides a loss
    if (with_backup) {
      ASSERT_THAT(site.recover({.choices = {.new_lineage = true}, .yes = true}), Succeeds());
    }
    site.start_node(1);
  }
  EXPECT_EQ(site.state(), numbers(1, with_backup ? 60 : harm.intact)) << recovered.out;
  EXPECT_THAT(site.view(log_verify, site.home), Succeeds());
}

using DamagedBytes = ::testing::TestWithParam<std::tuple<std::string, std::string>>;

TEST_P(DamagedBytes, are_named_and_all_else_is_kept) {
  for (Home home : {Home::kFile, Home::kShared, Home::kNode})
    for (bool with_backup : {false, true})
      try_damage(home, with_backup, [](RepairSite& site) {
        return damage_bytes(site, std::get<0>(GetParam()), std::get<1>(GetParam()));
      });
}

INSTANTIATE_TEST_SUITE_P(
    Table, DamagedBytes,
    ::testing::Combine(
        ::testing::Values("bit_flip", "zeroed_sector", "stale_block", "misdirected_write"),
        ::testing::Values("segment_header", "first_frame", "frame_header", "body", "padding",
                          "index", "trailer", "growing_segment_header", "growing_first_frame",
                          "growing_frame_header", "growing_body", "growing_padding", "slot",
                          "version", "image_header", "image_chunk")),
    [](const auto& row) { return std::get<0>(row.param) + "_in_" + std::get<1>(row.param); });

// Good frames of an older segment stand behind those of the segment in progress.
void reuse_a_file(RepairSite& site) {
  const std::string newest = site.find(kYoung).file;
  const std::string older(as_text(site.disk().read_all(site.find(kOld).file)));
  const auto [file, last_frame, txid] = site.find(60);
  const std::uint64_t frames_end = last_frame + RepairSite::kFrameBytes;
  const std::string old = std::string(frames_end, 'o') + older.substr(kFramesOffset);
  auto directory = site.world.wait(site.disk().open_directory(site.home)).value();
  ASSERT_TRUE(site.world.wait(move_to_reused_file(*directory, file_name(segment_of(newest)), old)));
}

using DamagedReusedFile = DamagedBytes;

TEST_P(DamagedReusedFile, is_named_and_all_else_is_kept) {
  for (Home home : {Home::kFile, Home::kNode})
    for (bool with_backup : {false, true})
      try_damage(home, with_backup, [](RepairSite& site) {
        reuse_a_file(site);
        return damage_bytes(site, std::get<0>(GetParam()), std::get<1>(GetParam()));
      });
}

INSTANTIATE_TEST_SUITE_P(
    Table, DamagedReusedFile,
    ::testing::Combine(::testing::Values("bit_flip", "zeroed_sector"),
                       ::testing::Values("body", "growing_segment_header", "growing_frame_header",
                                         "growing_body", "slot")),
    [](const auto& row) { return std::get<0>(row.param) + "_in_" + std::get<1>(row.param); });

TEST(ReusedFile, needs_no_recovery_and_its_backup_is_whole) {
  RepairSite site(Home::kFile);
  site.live_and_stop();
  reuse_a_file(site);
  EXPECT_THAT(site.view(log_verify, site.home), Succeeds());
  EXPECT_THAT(site.recover().out, ::testing::HasSubstr("needs no recovery"));
  ASSERT_THAT(site.back_up(), Succeeds());
  site.disk().remove_file(site.find(kYoung).file);
  ASSERT_THAT(site.recover({.from = {"/backup"}, .yes = true}), Succeeds());
  EXPECT_EQ(site.state(), numbers(1, 60));
}

// The old frames are below the start of the log in real life. No plan may build on them.
TEST(ReusedFile, gives_a_recovery_none_of_its_old_frames) {
  RepairSite site(Home::kFile);
  site.live_and_stop();
  const RepairSite::Spot old = site.find(kOld);
  reuse_a_file(site);
  site.disk().flip_bits(site.find(kYoung).file, site.find(kYoung).offset + 600);
  site.disk().flip_bits(old.file, old.offset + 600);
  ASSERT_THAT(site.recover(), Succeeds());
  EXPECT_EQ(site.state(), numbers(1, kOld - 1));
}

using DamagedFiles = ::testing::TestWithParam<std::string>;

RepairSite::Files files_of_another_cluster(Home home) {
  RepairSite other(home, 2);
  other.live_and_stop();
  return other.files(other.home);
}

TEST_P(DamagedFiles, are_named_and_all_else_is_kept) {
  for (Home home : {Home::kFile, Home::kShared, Home::kNode}) {
    const RepairSite::Files foreign = files_of_another_cluster(home);
    for (bool with_backup : {false, true})
      try_damage(home, with_backup,
                 [&](RepairSite& site) { return damage_files(site, GetParam(), foreign); });
  }
}

INSTANTIATE_TEST_SUITE_P(Table, DamagedFiles,
                         ::testing::Values("cut", "cut_newest", "header_only", "empty_newest",
                                           "missing_newest", "gap", "renamed", "two_for_one_range",
                                           "of_a_foreign_cluster", "foreign_name"),
                         [](const auto& row) { return row.param; });

}  // namespace

}  // namespace varve
