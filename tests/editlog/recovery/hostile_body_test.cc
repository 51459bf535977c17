// Nothing that a user submits may change what recovery decides. Transactions of forged frames are
// judged as harmless ones are, and as zeros: whatever sectors of their frame are missing or rotten,
// the header among them, and whether there are other copies or not.
#include <fmt/format.h>

#include "editlog/format/older_trailer.h"
#include "editlog/recovery/recovery_table.h"
#include "tests/editlog/log_fixture.h"
#include "tests/support/forged_frames.h"

namespace varve {
namespace {

constexpr unsigned kSectors = 4;

class HostileBody : public LogFixture {
 protected:
  ~HostileBody() noexcept override {}

  enum class Sector : std::uint8_t { kWhole, kUnwritten, kRotten };
  using Sectors = std::array<Sector, kSectors>;

  // Every way in which the sectors of the frame may be.
  static std::vector<Sectors> all_fates() {
    std::vector<Sectors> all;
    for (unsigned number = 0; number < 81; ++number) {
      Sectors sectors;
      for (unsigned i = 0, rest = number; i < kSectors; ++i, rest /= 3)
        sectors[i] = static_cast<Sector>(rest % 3);
      all.push_back(sectors);
    }
    return all;
  }

  // A log that a killed process left. It ends with an append of this transaction, in a frame of its
  // own, and of a short frame.
  void leave(const std::string& transaction) {
    world_.disk().restore(begun_);
    open();
    source_.set_committed(log_->end().txid);
    offset_ = kFramesOffset + log_->segment_bytes_used();
    const FramePtr frame = source_.texts({transaction});
    ASSERT_EQ(frame->bytes().size(), kSectors * kSectorBytes);
    take(world_.wait(log_->append({frame, source_.data({10})})));
    kill();
    world_.disk().settle();
    left_ = world_.disk().snapshot();
  }
  void harm(const Sectors& sectors) {
    world_.disk().restore(left_);
    const std::string newest = path(in_progress_name(TxId{1}));
    const auto record = load_as<PreallocationRecord>(
        as_bytes(content(in_progress_name(TxId{1}))).subspan(kPreallocationOffset));
    for (unsigned i = 0; i < kSectors; ++i) {
      const std::uint64_t at = offset_ + i * kSectorBytes;
      std::array<std::byte, kSectorBytes> pattern;
      fill_unwritten(kTestNamespace, record.salt, at, pattern);
      if (sectors[i] == Sector::kUnwritten) world_.disk().write_at(newest, at, pattern);
      // The frame's header; a forged body.
      if (sectors[i] == Sector::kRotten) world_.disk().flip_bits(newest, at + (i == 0 ? 20 : 300));
    }
  }
  // What an open decides, in words.
  std::string judge(DamagePolicy policy) {
    LocalLogOptions options = options_;
    options.on_damage = policy;
    auto opened = world_.wait(open_test_log(world_, options));
    if (!opened) return label_in(opened.error().text());
    const LocalLog& log = **opened;
    std::string judged =
        fmt::format("ends at {}, {}, {} bytes cut", log.end().txid.value,
                    log.tail_certain() ? "certain" : "in doubt", log.recovery().torn_bytes_cut);
    for (const DamagedSegment& damaged : log.damaged())
      judged += fmt::format(", damaged up to {}", damaged.last.txid.value);
    return judged;
  }
  // Whether all that was written of a rotten body is zero changes its row, and nothing else.
  static std::string label_in(const std::string& text) {
    for (const RecoveryRowText& row : recovery_table())
      if (text.find(row.label) != std::string::npos)
        return std::string(row.row == RecoveryRow::kTailZeroedBody
                               ? describe(RecoveryRow::kTailRottenBody).label
                               : row.label);
    return text;
  }
  std::vector<std::string> judge_all(const std::string& transaction) {
    leave(transaction);
    std::vector<std::string> judged;
    for (const Sectors& sectors : all_fates())
      for (const DamagePolicy policy : {DamagePolicy::kRefuse, DamagePolicy::kServe}) {
        harm(sectors);
        judged.push_back(judge(policy));
      }
    return judged;
  }

  // A transaction that ends, at each second sector, like the finalized segment that it will stand
  // in.
  static std::string forged_trailers(std::size_t bytes, std::uint64_t frame_offset,
                                     const SegmentHeader& segment, TxId last,
                                     std::array<char, 8> magic) {
    std::string transaction(bytes, '\0');
    const IndexEntry index{segment.first_txid, kFramesOffset};
    for (std::size_t at = transaction_of_sectors(1); at + 2 * kSectorBytes <= bytes;
         at += 2 * kSectorBytes) {
      std::memcpy(transaction.data() + at, &index, sizeof(index));
      SegmentTrailer trailer;
      trailer.magic = magic;
      trailer.index_entries = 1;
      trailer.namespace_id = segment.namespace_id;
      trailer.lineage = segment.lineage;
      trailer.first_txid = segment.first_txid;
      trailer.last_txid = last.value;
      trailer.last_epoch = 1;
      trailer.last_digest = {1, 2};
      trailer.frames = 1;
      trailer.frames_end = frame_offset + kFirstTransaction + at;
      trailer.index = digest_of(as_bytes(transaction).subspan(at, kSectorBytes));
      trailer.self = trailer.compute_self();
      std::memcpy(transaction.data() + at + kSectorBytes, &trailer, sizeof(trailer));
    }
    return transaction;
  }
  // A finalized segment with this transaction, cut behind each sector of it.
  std::vector<std::string> judge_cut_files(const std::string& transaction,
                                           std::uint64_t frame_offset) {
    world_.disk().restore(begun_);
    open();
    const FramePtr start = source_.segment_start();
    EXPECT_EQ(kFramesOffset + start->bytes().size(), frame_offset);
    append_frames({start, source_.texts({transaction})});
    roll();
    settle();
    close();
    world_.disk().settle();
    left_ = world_.disk().snapshot();
    const std::string finalized = path(finalized_name(TxId{1}, TxId{2}));
    std::vector<std::string> judged;
    for (std::uint64_t bytes = frame_offset + kSectorBytes;
         bytes <= frame_offset + transaction.size(); bytes += kSectorBytes)
      for (const DamagePolicy policy : {DamagePolicy::kRefuse, DamagePolicy::kServe}) {
        world_.disk().restore(left_);
        world_.disk().truncate_to(finalized, bytes);
        judged.push_back(judge(policy));
      }
    return judged;
  }

  SimDiskState begun_;
  SimDiskState left_;
  std::uint64_t offset_ = 0;  // of the frame
};

TEST_F(HostileBody, is_judged_as_zeros_are) {
  open();
  append({100});
  close();
  world_.disk().settle();
  begun_ = world_.disk().snapshot();
  const std::size_t bytes = transaction_of_sectors(kSectors);
  const std::vector<std::string> expected = judge_all(std::string(bytes, '\0'));
  EXPECT_THAT(expected, ::testing::Contains("ends at 2, certain, 2048 bytes cut"))
      << "a torn frame";
  EXPECT_EQ(judge_all(std::string(bytes, 'x')), expected);
  SimRandom random(20261217);
  for (int round = 0; round < 10 && !HasFailure(); ++round)
    EXPECT_EQ(judge_all(forged_frames(bytes, kTestNamespace, 3, random)), expected)
        << "round " << round;
}

TEST_F(HostileBody, does_not_pass_for_the_end_of_a_finalized_segment) {
  begun_ = world_.disk().snapshot();
  const std::uint64_t frame_offset = kFramesOffset + FrameSource().segment_start()->bytes().size();
  const std::size_t bytes = transaction_of_sectors(9);
  const SegmentHeader segment = make_segment_header(kTestNamespace, 3, TxId{1}, {});
  const std::vector<std::string> expected = judge_cut_files(std::string(bytes, 'x'), frame_offset);
  EXPECT_THAT(expected,
              ::testing::Each(::testing::Not(::testing::HasSubstr("sequence.broken_chain"))));
  for (const auto& magic : {SegmentTrailer{}.magic, kOlderTrailerMagic})
    EXPECT_EQ(judge_cut_files(forged_trailers(bytes, frame_offset, segment, TxId{2}, magic),
                              frame_offset),
              expected);
}

}  // namespace
}  // namespace varve
