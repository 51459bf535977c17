#include "journal/node/image_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/image_pace.h"
#include "journal/node/copy/copy_images.h"
#include "journal/node/copy/image_place.h"
#include "journal/node/upkeep/lost_segments.h"
#include "journal/wire/frame_stream.h"
#include "journal/wire/image_stream.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/stall_guard.h"
#include "journal/wire/start_question.h"

namespace varve {
namespace {

std::string opened(wire::Opened value) {
  return wire::encode(value);
}

}  // namespace

ImageSession::ImageSession(Seams seams, JournalCopy& copy, ImageKeeper& keeper,
                           kj::Own<StreamChannel> channel, std::chrono::nanoseconds patience)
    : seams_(seams), copy_(copy), keeper_(keeper), channel_(kj::mv(channel)), patience_(patience) {}

// Restored files have just passed a start. The other members ask only whether their end counts.
Task<Result<void>> ImageSession::check_start() {
  if (copy_.restored().is_pending() && !copy_.log()->tail_certain())
    co_return fail(ErrorCode::kBusy, "its files are a copy, and its tail is unknown");
  if (copy_.restored().is_pending()) co_return ok();
  co_await keeper_.refresh();
  co_return co_await check_start_of_copy(seams_, copy_);
}

Task<void> ImageSession::serve(wire::OpenReadImage request) {
  wire::HeldImage image;
  if (asks_about_start(request)) {
    const Result<void> starts = co_await check_start();
    channel_->send(control_head(StreamKind::kOpened),
                   starts ? opened(image) : opened(wire::Refusal::of(starts.error())));
    co_await when_told();
    co_return;
  }
  for (const wire::HeldImage& held : copy_.images().all())
    if (held.position.txid == request.txid) image = held;
  auto file = co_await copy_.images().open_file(request.txid);
  if (!file) {
    if (image.bytes > 0) keeper_.check_images();
    channel_->send(control_head(StreamKind::kOpened), opened(wire::Refusal::of(file.error())));
    co_await when_told();
    co_return;
  }
  image.only_ends = request.only_ends && image.bytes > 2 * kImageEndBytes;
  channel_->send(control_head(StreamKind::kOpened), opened(image));
  DigestStream digest;
  auto sent = co_await send(**file, image, digest);
  if (!image.only_ends && !copy_.images().has_come_with(request.txid, digest.finish()))
    keeper_.check_images();
  if (sent) co_return;
  channel_->send(control_head(StreamKind::kRefused), wire::encode(wire::Refusal::of(sent.error())));
  co_await when_told();
}

Task<Result<void>> ImageSession::send(File& file, wire::HeldImage image, DigestStream& digest) {
  Pace pace = beside_log(seams_.clock, [this] { return copy_.counts().batches; });
  kj::Promise<Result<void>> sending = send_file(seams_.clock, *channel_, file, image.bytes,
                                                std::move(pace), &digest, image.only_ends);
  kj::Promise<Result<void>> gone = when_gone().then([]() -> Result<void> { return ok(); });
  kj::Promise<Result<void>> stalled =
      when_stalled(seams_.clock, *channel_, patience_).then([](Error&&) -> Result<void> {
        return ok();
      });
  co_return co_await sending.exclusiveJoin(kj::mv(gone)).exclusiveJoin(kj::mv(stalled));
}

// A reader says nothing more: whatever comes is its end.
kj::Promise<void> ImageSession::when_gone() {
  return channel_->receive().then([](Result<StreamMessage>&&) {});
}

Task<void> ImageSession::take(wire::OpenWriteImage request) {
  const wire::HeldImage image{request.position, request.link == 0 ? request.bytes : 0, {}};
  // Before its bytes travel.
  Result<void> wanted = co_await check_place_of_image(copy_.log(), image.position);
  Result<kj::Own<File>> offered;
  if (request.link != 0) offered = co_await copy_.images().open_offered(request.link);
  if (!offered) wanted = fail(offered.error());
  if (wanted && request.link == 0 && copy_.images().holds(image.position))
    wanted = fail(ErrorCode::kExists,
                  fmt::format("the image of txid {} is here", image.position.txid.value));
  if (!wanted) {
    channel_->send(control_head(StreamKind::kOpened), opened(wire::Refusal::of(wanted.error())));
    co_await when_told();
    co_return;
  }
  channel_->send(control_head(StreamKind::kOpened), opened(image));
  channel_->set_limits(kImageLimits);
  const Result<void> taken = co_await receive(image, offered->get());
  const wire::Answer answer =
      taken ? wire::Answer(wire::Done{}) : wire::Answer(wire::Refusal::of(taken.error()));
  if (!taken)
    seams_.log(LogLevel::kWarning,
               fmt::format("journal {}: an image of txid {} is not taken: {}", copy_.name(),
                           image.position.txid.value, taken.error().text()));
  channel_->send(control_head(StreamKind::kAnswer), wire::encode(answer));
  co_await when_told();
}

// A peer that reads nothing does not hold up the end of the session.
kj::Promise<void> ImageSession::when_told() {
  return channel_->when_unsent_below(0).exclusiveJoin(seams_.clock.after(patience_));
}

Task<Result<void>> ImageSession::receive(wire::HeldImage image, File* offered) {
  const kj::Promise<void> alive = say_alive().eagerlyEvaluate(nullptr);
  ImageStream stream(seams_.clock, *channel_, image.bytes, patience_);
  co_return co_await keeper_.take_in(image, stream.pieces(), offered);
}

// The image is read back when it has come, which takes its time.
Task<void> ImageSession::say_alive() {
  while (true) {
    co_await seams_.clock.after(kSignOfLife);
    channel_->send(control_head(StreamKind::kImage));
  }
}

}  // namespace varve
