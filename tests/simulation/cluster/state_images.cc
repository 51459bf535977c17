#include "tests/simulation/cluster/state_images.h"

#include <fmt/format.h>

#include <chrono>
#include <cstring>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "journal/open/member_images.h"

namespace varve {
namespace {

constexpr std::uint32_t kSection = 1;

void declare_state(ImageSink& sink, Digest state) {
  std::vector<RecordProducer> parts;
  parts.emplace_back([state, done = false](RecordBuffer& buffer) mutable {
    if (!std::exchange(done, true))
      std::memcpy(buffer.add(sizeof(state)).data(), &state, sizeof(state));
    return false;
  });
  sink.add_section({.id = kSection, .name = "state"}, std::move(parts));
}

}  // namespace

Task<Result<kj::Own<StateImages>>> StateImages::open(Seams seams, std::string directory,
                                                     const Journal& journal, std::string name) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                      co_await seams.disk.create_directory(std::move(directory)));
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> own,
                      co_await ImageDirectory::open(seams, kj::mv(folder), journal.namespace_id()));
  auto images = kj::heap<HostImages>(seams, kj::mv(own), journal);
  images->set_holders(members_as_holders(seams, journal, std::move(name), std::chrono::seconds(1)));
  co_return kj::heap<StateImages>(journal, kj::mv(images));
}

Task<Result<void>> StateImages::save(StateImage image) {
  ImagePoint point;
  point.namespace_id = journal_.namespace_id();
  point.lineage = journal_.lineage();
  point.position = image.position;
  std::function<void(ImageSink&)> declare = [state = image.state](ImageSink& sink) {
    declare_state(sink, state);
  };
  SaveOptions options;
  CO_TRY(co_await images_->save(std::move(point), std::move(declare), std::move(options)));
  CO_TRY(co_await images_->retain(2));
  co_return ok();
}

Task<Result<StateImage>> StateImages::load() {
  auto here = co_await load_from_here();
  if (here) co_return here;
  const TxId least = journal_.start().txid;
  const TxId most = journal_.status().last;
  CO_ASSIGN_OR_RETURN(const bool fetched, co_await images_->fetch(least, most));
  if (!fetched)
    co_return fail(ErrorCode::kNotFound, fmt::format("no member has an image from txid {} to {}",
                                                     least.value, most.value));
  co_return co_await load_from_here();
}

Task<Result<StateImage>> StateImages::load_from_here() {
  const std::vector<ImageInfo> images = images_->images();
  for (const ImageInfo& image : images) {
    if (image.txid < journal_.start().txid) break;
    StateImage found;
    std::function<Result<void>(ImageSource&)> declare = [&found](ImageSource& source) {
      source.consume(kSection, [&found](std::uint32_t, const RecordView& records) -> Result<void> {
        found.state = load_as<Digest>(records.record(0));
        return ok();
      });
      return ok();
    };
    auto loaded = co_await images_->load(image.txid, std::move(declare));
    if (!loaded) continue;
    found.position = loaded->point.position;
    co_return found;
  }
  co_return fail(ErrorCode::kNotFound, "there is no image here that a reader can go on from");
}

}  // namespace varve
