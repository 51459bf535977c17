#include "tools/view/import_schema.h"

#include "base/bytes.h"

namespace varve {

void ImportSchema::load(const std::string& compiled) {
  records_.reset();
  schema_ = CompiledSchema::load(as_bytes(compiled)).value_or(nullptr);
}

void ImportSchema::choose(std::uint64_t type_id) {
  records_.reset();
  if (schema_ == nullptr) return;
  if (const auto type = schema_->struct_type(type_id))
    records_.emplace(schema_.get(), *type, Secrets::kShow);
}

}  // namespace varve
