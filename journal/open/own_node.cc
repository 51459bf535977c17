#include "journal/open/own_node.h"

#include <chrono>

#include "base/path.h"
#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_pace.h"
#include "journal/member_addresses.h"
#include "journal/open/host_images.h"
#include "journal/wire/image_client.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kHandoverTimeout{5};
constexpr std::uint32_t kLoadLink = 0;

}  // namespace

void share_with_own_node(Seams seams, HostImages& images, const Journal& journal,
                         OwnNodeOptions options) {
  const Path own = options.directory;
  if (own.filename() != kImagesOfService) return;
  std::string folder = (own.parent_path() / options.journal / "images").string();
  images.set_neighbour(std::move(folder), kj::heap<OwnNode>(seams, journal, std::move(options)));
}

bool OwnNode::keeps_enough() const {
  return options_.images_kept <= kImagesKept;
}

// Makes the link in the replica's directory, and returns that directory.
Task<Result<kj::Own<Directory>>> OwnNode::link(std::string path, std::uint32_t number) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                      co_await seams_.disk.open_directory(options_.directory));
  (void)co_await folder->remove(image_link_name(number));  // a cancelled task may have left it
  CO_TRY(co_await folder->link(path, image_link_name(number)));
  co_return kj::mv(folder);
}

// The node shortens no file that has a second name. If the link fails, the load goes on, and a
// purge at that moment makes it fail.
Task<Result<LoadedImage>> OwnNode::load(ImageDirectory& at_node, TxId txid,
                                        std::function<Result<void>(ImageSource&)> declare) {
  const std::string path = at_node.path() + "/" + image_name(txid);
  auto linked = co_await link(path, kLoadLink);
  Result<LoadedImage> loaded = co_await at_node.load(txid, std::move(declare));
  if (linked) (void)co_await (*linked)->remove(image_link_name(kLoadLink));
  if (!loaded &&
      (loaded.error().code() == ErrorCode::kDamaged || loaded.error().code() == ErrorCode::kIo))
    for (std::string& address : member_addresses(journal_.configuration()))
      tasks_.add(cause_check(std::move(address), txid));
  co_return loaded;
}

// A node verifies its images when a reader leaves early, and replaces a corrupt one (R41).
Task<void> OwnNode::cause_check(std::string address, TxId txid) {
  (void)co_await ImageDownload::open(seams_, address, identity(), txid, kHandoverTimeout);
}

// Asks all members, because only the node itself can tell that it is on this disk.
Task<Result<bool>> OwnNode::offer(ImageDirectory& own, ImageInfo image) {
  if (image.txid == refused_ || !image.is_sound()) co_return false;
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await own.open_file(image.txid));
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await link(file->path(), offer_link_));
  const wire::OpenWriteImage request{image.position, image.bytes, offer_link_};
  const auto log_end = [this] { return journal_.status().last.value; };
  kj::Vector<kj::Promise<Result<void>>> asking;
  for (const std::string& address : member_addresses(journal_.configuration()))
    asking.add(upload_image(seams_, address, identity(), request, *file,
                            beside_log(seams_.clock, log_end), kHandoverTimeout));
  kj::Promise<kj::Array<Result<void>>> all = kj::joinPromises(asking.releaseAsArray());
  const kj::Array<Result<void>> answers = co_await kj::mv(all);
  CO_TRY(co_await folder->remove(image_link_name(offer_link_)));
  bool is_stored = false;
  for (const Result<void>& answer : answers) {
    is_stored = is_stored || answer.has_value();
    if (!answer && answer.error().code() == ErrorCode::kDamaged) refused_ = image.txid;
  }
  co_return is_stored;
}

}  // namespace varve
