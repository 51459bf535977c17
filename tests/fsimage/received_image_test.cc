// Images that are received from another directory, as pieces of a file.
#include <algorithm>

#include "tests/fsimage/image_fixture.h"
#include "tests/support/sim/sim_fault.h"

namespace varve {
namespace {

class ReceivedImageTest : public ImageFixture {
 protected:
  // Returns the file of an image in another directory.
  std::vector<std::byte> file_of(std::uint64_t txid) {
    const std::string elsewhere = "/elsewhere";
    auto directory = world_.wait(world_.disk().create_directory(elsewhere));
    auto images = world_.wait(ImageDirectory::open(world_.seams(), kj::mv(*directory), kNamespace));
    const SampleState state = small_state();
    const auto saved = world_.wait((*images)->save(
        point_at(txid), [&state](ImageSink& sink) { state.declare(sink); }, {.chunk_bytes = 256}));
    EXPECT_TRUE(saved);
    return world_.disk().read_all(elsewhere + "/" + image_name(TxId{txid}));
  }
  // Returns pieces of two sectors, and an error at `broken_at`.
  ImagePieces pieces(std::vector<std::byte> file, std::size_t broken_at = SIZE_MAX) {
    auto buffer = std::make_shared<AlignedBuffer>(file.size());
    std::ranges::copy(file, buffer->data());
    return [buffer, broken_at, size = file.size(),
            done = std::size_t{0}]() mutable -> kj::Promise<Result<ImagePiece>> {
      if (done >= broken_at)
        return Result<ImagePiece>(fail(ErrorCode::kClosed, "the connection broke"));
      const std::size_t bytes = std::min(2 * kSectorBytes, size - done);
      ImagePiece piece{std::as_const(*buffer).span(done, bytes), buffer};
      done += bytes;
      return Result<ImagePiece>(std::move(piece));
    };
  }
  Result<SavedImage> receive(std::uint64_t txid, ImagePieces pieces) {
    return world_.wait(images().receive(point_at(txid).position, std::move(pieces), {}));
  }
};

TEST_F(ReceivedImageTest, counts_when_it_has_come_whole) {
  const std::vector<std::byte> file = file_of(7);
  const auto received = receive(7, pieces(file));
  ASSERT_TRUE(received) << received.error().text();
  EXPECT_EQ(received->bytes, file.size());
  EXPECT_EQ(listed(), (std::vector<std::uint64_t>{7}));
  EXPECT_EQ(world_.disk().read_all(image_path(7)), file);
  SampleReceiver receiver;
  ASSERT_TRUE(load(receiver, 7));
  EXPECT_EQ(receiver.records(), small_state().records());
}

TEST_F(ReceivedImageTest, that_breaks_off_leaves_nothing) {
  const auto received = receive(7, pieces(file_of(7), 4096));
  ASSERT_FALSE(received);
  EXPECT_EQ(received.error().code(), ErrorCode::kClosed);
  EXPECT_EQ(listed(), std::vector<std::uint64_t>());
  EXPECT_EQ(files(), std::vector<std::string>());
}

TEST_F(ReceivedImageTest, with_any_flipped_bit_is_not_taken) {
  const std::vector<std::byte> file = file_of(7);
  for (std::size_t place = 0; place < file.size(); place += 509) {
    std::vector<std::byte> damaged = file;
    damaged[place] ^= std::byte{1};
    EXPECT_FALSE(receive(7, pieces(damaged))) << place;
  }
  EXPECT_EQ(files(), std::vector<std::string>());
}

TEST_F(ReceivedImageTest, that_is_short_or_of_another_place_is_not_taken) {
  std::vector<std::byte> file = file_of(7);
  EXPECT_FALSE(receive(8, pieces(file)));
  file.resize(file.size() - kSectorBytes);
  EXPECT_FALSE(receive(7, pieces(file)));
  EXPECT_EQ(files(), std::vector<std::string>());
}

TEST_F(ReceivedImageTest, replaces_a_damaged_one) {
  const std::vector<std::byte> file = file_of(7);
  ASSERT_TRUE(receive(7, pieces(file)));
  world_.disk().flip_bits(image_path(7), 5000);
  ASSERT_FALSE(verify(7));
  ASSERT_TRUE(receive(7, pieces(file)));
  EXPECT_TRUE(verify(7));
}

}  // namespace
}  // namespace varve
