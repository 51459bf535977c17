#include "journal/wire/image_client.h"

#include <fmt/format.h>

#include <utility>

#include "base/deadline.h"
#include "base/result.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/stall_guard.h"

namespace varve {
namespace {

wire::Open open_for_images(JournalIdentity journal) {
  wire::Open open;
  open.journal = std::move(journal.name);
  open.namespace_id = journal.namespace_id;
  open.lineage = journal.lineage;
  return open;
}

// What the node says when it has the image, or does not want it. Signs of life come before.
Task<Result<void>> verdict_on_image(Clock& clock, StreamChannel& channel,
                                    std::chrono::nanoseconds patience) {
  while (true) {
    kj::Promise<Result<StreamMessage>> receiving = channel.receive();
    std::string doing = fmt::format("bringing an image to {}", channel.peer());
    CO_ASSIGN_OR_RETURN(
        const StreamMessage message,
        co_await unless_silent(clock, channel, patience, kj::mv(receiving), std::move(doing)));
    if (message.head.stream_kind() == StreamKind::kImage) continue;
    CO_ASSIGN_OR_RETURN(const wire::Answer answer, wire::decode_answer(message.control()));
    if (const auto* refused = std::get_if<wire::Refusal>(&answer))
      co_return fail(refused->error().within(channel.peer()));
    co_return ok();
  }
}

// Only a file that cannot be read ends the upload from this side.
kj::Promise<Result<void>> when_sending_failed(kj::Promise<Result<void>> sending) {
  return sending.then([](Result<void>&& sent) -> kj::Promise<Result<void>> {
    if (sent) return kj::NEVER_DONE;
    return kj::mv(sent);
  });
}

}  // namespace

Task<Result<std::vector<wire::HeldImage>>> ask_for_images(Seams seams, std::string address,
                                                          JournalIdentity journal, TxId newest,
                                                          std::chrono::nanoseconds patience,
                                                          std::uint64_t room_bytes) {
  wire::Open open = open_for_images(std::move(journal));
  CO_ASSIGN_OR_RETURN(kj::Own<NodeConnection> connection,
                      co_await NodeConnection::open(seams, address, std::move(open), patience));
  wire::Request request = wire::ImagesRequest{newest, room_bytes};
  CO_ASSIGN_OR_RETURN(wire::Answer answer, co_await connection->ask(std::move(request)));
  auto* images = std::get_if<std::vector<wire::HeldImage>>(&answer);
  if (images == nullptr)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("{} was asked for its images and said something else", address));
  co_return std::move(*images);
}

Task<Result<kj::Own<ImageDownload>>> ImageDownload::open(Seams seams, std::string address,
                                                         JournalIdentity journal, TxId txid,
                                                         std::chrono::nanoseconds patience,
                                                         bool only_ends) {
  wire::Open open = open_for_images(std::move(journal));
  open.kind = wire::OpenReadImage{txid, only_ends};
  CO_ASSIGN_OR_RETURN(OpenedConnection connection,
                      co_await open_connection(seams, address, std::move(open), patience));
  const auto* image = std::get_if<wire::HeldImage>(&connection.opened);
  if (image == nullptr || image->position.txid != txid ||
      (image->only_ends && (!only_ends || image->bytes <= 2 * kImageEndBytes)))
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("{} was asked for the image of txid {} and said something else",
                               address, txid.value));
  wire::HeldImage held = *image;
  co_return kj::heap<ImageDownload>(seams.clock, kj::mv(connection.channel), std::move(held),
                                    patience);
}

ImageDownload::ImageDownload(Clock& clock, kj::Own<StreamChannel> channel, wire::HeldImage image,
                             std::chrono::nanoseconds patience)
    : channel_(kj::mv(channel)),
      image_(std::move(image)),
      stream_(clock, *channel_, image_.only_ends ? 2 * kImageEndBytes : image_.bytes, patience) {
  channel_->set_limits(kImageLimits);
}

Task<Result<void>> upload_image(Seams seams, std::string address, JournalIdentity journal,
                                wire::OpenWriteImage image, File& file, Pace pace,
                                std::chrono::nanoseconds patience) {
  wire::Open open = open_for_images(std::move(journal));
  open.kind = image;
  CO_ASSIGN_OR_RETURN(
      OpenedConnection connection,
      co_await open_connection(seams, std::move(address), std::move(open), patience));
  const auto* wanted = std::get_if<wire::HeldImage>(&connection.opened);
  const std::uint64_t bytes = wanted != nullptr && wanted->bytes == 0 ? 0 : image.bytes;
  StreamChannel& channel = *connection.channel;
  kj::Promise<Result<void>> sending =
      when_sending_failed(send_file(seams.clock, channel, file, bytes, std::move(pace)));
  kj::Promise<Result<void>> verdict = verdict_on_image(seams.clock, channel, patience);
  co_return co_await verdict.exclusiveJoin(kj::mv(sending));
}

}  // namespace varve
