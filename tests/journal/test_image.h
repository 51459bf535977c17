// Images for tests of journal nodes: what they hold is of no interest there.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "fsimage/image_directory.h"
#include "journal/node/copy/copy_images.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/wire/image_client.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

// An image on a machine that is no node.
class TestImage {
 public:
  static constexpr const char* kFolder = "/images_for_tests";
  enum class Filling : std::uint8_t { kSame, kRandom };  // random bytes cannot be compressed

  // Of the state of `journal` at `position`, with `bytes` bytes of records.
  TestImage(SimWorld& world, Seams machine, JournalIdentity journal, LogPosition position,
            std::size_t bytes = 1000, Filling filling = Filling::kSame)
      : world_(world), machine_(machine), journal_(std::move(journal)), position_(position) {
    auto folder = world_.wait(machine_.disk.create_directory(kFolder));
    EXPECT_TRUE(folder);
    auto images = world_.wait(ImageDirectory::open(machine_, kj::mv(*folder), Uuid{}));
    EXPECT_TRUE(images);
    images_ = kj::mv(*images);
    ImagePoint point;
    point.namespace_id = journal_.namespace_id;
    point.lineage = journal_.lineage;
    point.position = position_;
    const auto saved = world_.wait(
        images_->save(std::move(point),
                      [bytes, filling](ImageSink& sink) {
                        std::vector<RecordProducer> parts;
                        parts.push_back(filling == Filling::kSame ? same(bytes) : random(bytes));
                        sink.add_section({.id = 1, .name = "state"}, std::move(parts));
                      },
                      {}));
    EXPECT_TRUE(saved);
    if (saved) bytes_ = saved->bytes;
  }
  ~TestImage() noexcept {}

  std::uint64_t bytes() const { return bytes_; }
  void flip_bit(SimDisk& disk, std::uint64_t offset) {
    disk.flip_bits(std::string(kFolder) + "/fsimage_" + fmt::format("{:019}", position_.txid.value),
                   offset);
  }

  // As a resource manager does.
  Result<void> bring_to(const std::string& address) {
    auto file = world_.wait(images_->open_file(position_.txid));
    if (!file) return fail(file.error());
    wire::OpenWriteImage image;
    image.position = position_;
    image.bytes = bytes_;
    return world_.wait(
        upload_image(machine_, address, journal_, image, **file, {}, std::chrono::seconds(5)));
  }

  // Onto a node's disk, whatever its log holds.
  void put_beside(JournalCopy& copy) {
    ASSERT_TRUE(world_.wait(copy.images().open()));
    auto file = world_.wait(images_->open_file(position_.txid));
    ASSERT_TRUE(file);
    ImagePieces pieces = [&file, offset = std::uint64_t{0},
                          this]() mutable -> kj::Promise<Result<ImagePiece>> {
      const auto wanted =
          static_cast<std::size_t>(std::min<std::uint64_t>(bytes_ - offset, 64u << 10));
      if (wanted == 0) return Result<ImagePiece>(ImagePiece());
      auto buffer = std::make_shared<AlignedBuffer>(wanted);
      kj::Promise<Result<std::size_t>> reading = (*file)->read(offset, buffer->span(0, wanted));
      offset += wanted;
      return reading.then([buffer, wanted](Result<std::size_t>&&) -> Result<ImagePiece> {
        return ImagePiece{std::as_const(*buffer).span(0, wanted), buffer};
      });
    };
    const auto taken = world_.wait(
        copy.images().take_in({position_, bytes_}, std::move(pieces), {}, [] { return TxId{0}; }));
    ASSERT_TRUE(taken) << taken.error().text();
  }

 private:
  static RecordProducer same(std::size_t bytes) {
    return [bytes, done = false](RecordBuffer& buffer) mutable {
      if (!std::exchange(done, true)) std::memset(buffer.add(bytes).data(), 'x', bytes);
      return false;
    };
  }
  static RecordProducer random(std::size_t bytes) {
    return [left = bytes, numbers = std::mt19937_64()](RecordBuffer& buffer) mutable {
      std::array<std::uint64_t, 512> record;
      for (std::uint64_t& word : record) word = numbers();
      std::memcpy(buffer.add(sizeof record).data(), record.data(), sizeof record);
      left -= std::min(left, sizeof record);
      return left > 0;
    };
  }

  SimWorld& world_;
  Seams machine_;
  JournalIdentity journal_;
  LogPosition position_;
  kj::Own<ImageDirectory> images_;
  std::uint64_t bytes_ = 0;
};

}  // namespace varve
