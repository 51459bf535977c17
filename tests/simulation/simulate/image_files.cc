#include "tests/simulation/simulate/image_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "fsimage/image_names.h"
#include "journal/shared/shared_directory.h"
#include "journal/stored/stored_layout.h"

namespace varve::sim {
namespace {

// Precondition: the first name of the path exists.
bool has_folder(const SimDisk& disk, const std::string& path) {
  for (std::size_t slash = path.find('/', 1); slash != std::string::npos;) {
    const std::size_t next = path.find('/', slash + 1);
    const std::string name = path.substr(slash + 1, next - slash - 1);
    if (std::ranges::count(disk.list(path.substr(0, slash)), name) == 0) return false;
    slash = next;
  }
  return true;
}

TxId newest_of(const ImageFiles& images) {
  return images.empty() ? TxId() : images.front().txid;
}

}  // namespace

ImageFiles images_in(Process& owner, const std::string& folder) {
  ImageFiles images;
  if (!has_folder(owner.disk(), folder)) return images;
  for (const std::string& name : owner.disk().list(folder))
    if (const auto txid = parse_image_name(name))
      images.push_back({&owner, fmt::format("{}/{}", folder, name), *txid});
  std::ranges::reverse(images);
  return images;
}

ImageFiles images_of_site(Stage& stage) {
  ImageFiles all;
  const auto add = [&all](Process& owner, const std::string& folder) {
    std::ranges::copy(images_in(owner, folder), std::back_inserter(all));
  };
  const Site& site = *stage.site;
  for (Host* host : stage.hosts()) add(*host, host->images());
  for (Node* node : site.members) add(*node, Node::kImages);
  if (site.has_images_apart) add(stage.host(0), site.folder() + "/images");
  if (site.has(kFileServer))
    add(stage.file_server(), object_in(shared_store_path(site.url().path, 0), kStoredImagesFolder));
  std::ranges::stable_sort(all, std::greater(), &ImageFile::txid);
  return all;
}

ImageFiles images_on_disk_of(Stage& stage, const Process& process) {
  ImageFiles images = images_of_site(stage);
  std::erase_if(images, [&](const ImageFile& image) { return &image.disk() != &process.disk(); });
  return images;
}

TxId newest_image_at(Stage& stage, const std::string& address, TxId most) {
  TxId newest;
  const auto consider = [&](TxId txid) {
    if (txid <= most && !stage.broken_images.contains({address, txid}))
      newest = std::max(newest, txid);
  };
  if (address.starts_with('/')) {
    for (const ImageFile& image : images_in(stage.workstation(), address + "/images"))
      consider(image.txid);
  } else {
    for (const std::string& name : stage.stores.at(address).names("images/"))
      consider(parse_image_name(name.substr(name.rfind('/') + 1)).value_or(TxId()));
  }
  return newest;
}

TxId newest_image_of_journal(Stage& stage) {
  const Site& site = *stage.site;
  if (site.has(kStore)) return newest_image_at(stage, site.store(), TxId{UINT64_MAX});
  if (site.has(kFileServer)) return newest_of(images_on_disk_of(stage, stage.file_server()));
  TxId newest = newest_of(images_of_site(stage));
  for (Node* node : site.members)
    newest = std::min(newest, newest_of(images_in(*node, Node::kImages)));
  return newest;
}

bool journal_keeps_image(Stage& stage, TxId txid) {
  const Site& site = *stage.site;
  if (site.has(kStore)) return newest_image_at(stage, site.store(), txid) == txid;
  const ImageFiles images =
      site.has(kFileServer) ? images_on_disk_of(stage, stage.file_server()) : images_of_site(stage);
  return std::ranges::count(images, txid, &ImageFile::txid) > 0;
}

// Without elections only a replica may have the image that the log needs.
std::string folder_of_newest_image(Stage& stage) {
  if (stage.site->has_images_apart) return stage.host(0).images();
  if (!stage.site->has(kFileServer)) return "";
  std::pair<TxId, std::string> newest;
  for (Host* host : stage.hosts())
    for (const ImageFile& image : images_in(*host, host->images()))
      newest = std::max(newest, std::pair(image.txid, host->images()));
  return newest.second;
}

}  // namespace varve::sim
