#include "journal/open/start_images.h"

#include <algorithm>
#include <utility>

namespace varve {

Task<bool> has_image_from(Seams seams, std::string folder, ImagePoint state, TxId least) {
  if (least == TxId()) co_return true;
  ImageDirectory images(seams, std::move(folder), state.namespace_id, state.lineage);
  const Result<void> listed = co_await images.refresh();
  const auto is_enough = [least](const ImageInfo& image) {
    return image.is_sound() && image.txid >= least;
  };
  co_return listed.has_value() && std::ranges::any_of(images.images(), is_enough);
}

}  // namespace varve
