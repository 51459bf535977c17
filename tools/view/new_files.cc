#include "tools/view/new_files.h"

#include <fmt/format.h>

#include <tuple>

#include "base/result.h"

namespace varve {

namespace {

std::string temporary_name(std::size_t index) {
  return fmt::format("import_{}.tmp", index);
}

}  // namespace

kj::Promise<Result<void>> write_piece(File& file, std::uint64_t offset, Bytes bytes) {
  return file.write(offset, {bytes});
}

kj::Promise<Result<kj::Own<File>>> NewFiles::create() {
  names_.emplace_back();
  return directory_.create(temporary_name(names_.size() - 1));
}

Task<Result<void>> NewFiles::add(std::string name, std::string content) {
  CO_ASSIGN_OR_RETURN(auto file, co_await create());
  name_last(std::move(name));
  CO_TRY(co_await write_piece(*file, 0, as_bytes(content)));
  co_return co_await file->sync();
}

Task<Result<void>> NewFiles::publish() {
  for (std::size_t i = 0; i < names_.size(); ++i) {
    CO_TRY(co_await directory_.rename(temporary_name(i), names_[i]));
    CO_TRY(co_await directory_.sync());
  }
  co_return ok();
}

Task<void> NewFiles::discard() {
  for (std::size_t i = 0; i < names_.size(); ++i)
    std::ignore = co_await directory_.remove(temporary_name(i));
}

}  // namespace varve
