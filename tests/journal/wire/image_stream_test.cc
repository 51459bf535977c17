#include "journal/wire/image_stream.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "journal/wire/stall_guard.h"
#include "tests/base/sim_disk_fixture.h"

namespace varve {
namespace {

using ImageStreamTest = SimDiskTest;

TEST_F(ImageStreamTest, a_slow_reader_does_not_count_as_stalled) {
  constexpr std::size_t kPieces = 16;
  constexpr std::chrono::milliseconds kPatience{1000};
  const std::string image(kPieces * kImagePieceBytes, 'i');
  kj::Own<File> file = create_durably("image", image);
  auto pipe = kj::newTwoWayPipe();
  StreamChannel channel(kj::mv(pipe.ends[0]), "the reader");
  bool stalled = false;
  const auto guard = when_stalled(world_.clock(), channel, kPatience)
                         .then([&stalled](const Error&) { stalled = true; })
                         .eagerlyEvaluate(nullptr);
  kj::Promise<Result<void>> sending = send_file(world_.clock(), channel, *file, image.size(), {});

  std::string message(kSectorBytes + kImagePieceBytes, '\0');
  for (std::size_t piece = 0; piece < kPieces; ++piece) {
    world_.run_for(kPatience * 3 / 4);
    world_.wait(pipe.ends[1]->read(message.data(), message.size()));
  }
  must(kj::mv(sending));
  EXPECT_FALSE(stalled);
}

}  // namespace
}  // namespace varve
