// Names of image files: fsimage_<txid>, the txid in 19 digits. While a file is written its name
// ends in .tmp, and when it is set aside in .damaged.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "varve/types.h"

namespace varve {

std::string image_name(TxId txid);
std::string image_tmp_name(TxId txid);
// The name for the n-th damaged image of this txid, from 1: .damaged, .damaged.2, ...
std::string image_damaged_name(TxId txid, unsigned n);

// The inverse of image_name() and image_tmp_name(); nullopt for any other name.
std::optional<TxId> parse_image_name(std::string_view name);
std::optional<TxId> parse_image_tmp_name(std::string_view name);

// The directory of a replica's images, where it lies in the directory of a node (protocol R120).
// It cannot clash with a journal, because no journal's name begins with a dot.
inline constexpr char kImagesOfService[] = ".images";
// A short-lived second name of an image there. Each release removes it when it opens the directory.
// Its number is far above the txids in use.
inline std::string image_link_name(std::uint32_t link) {
  return image_tmp_name(TxId{(1ULL << 63) + link});
}

}  // namespace varve
