#include "editlog/segment/reuse_tables.h"

namespace varve {

std::shared_ptr<OldSectors> ReuseTables::make() {
  std::erase_if(given_, [](const std::weak_ptr<OldSectors>& table) { return table.expired(); });
  if ((given_.size() + 1) * table_bytes(file_bytes_) > kBytesMax) return nullptr;
  auto table = std::make_shared<OldSectors>(namespace_id_, random_.next(), file_bytes_);
  given_.push_back(table);
  return table;
}

}  // namespace varve
