#include "tools/view/quorum_directory.h"

#include <cstdlib>
#include <set>

#include "base/result.h"
#include "base/uuid.h"
#include "fsimage/image_names.h"
#include "journal/wire/image_client.h"

namespace varve {

namespace {

template <typename T = void>
kj::Promise<Result<T>> only_readable(const std::string& path) {
  return Result<T>(fail(ErrorCode::kReadOnly, path + " can only be read"));
}

// A fetched file, under the name that it has on the nodes.
class FetchedFile final : public File {
 public:
  using Done = kj::Promise<Result<void>>;

  FetchedFile(kj::Own<File> file, std::string path) : file_(kj::mv(file)), path_(std::move(path)) {}

  const std::string& path() const override { return path_; }
  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override {
    return file_->read(offset, out);
  }
  kj::Promise<Result<std::uint64_t>> size() override { return file_->size(); }

  Done write(std::uint64_t, std::vector<Bytes>, RunOn) override { return only_readable(path_); }
  Done write_durably(std::uint64_t, std::vector<Bytes>, RunOn) override {
    return only_readable(path_);
  }
  Done sync() override { return only_readable(path_); }
  Done truncate(std::uint64_t) override { return only_readable(path_); }
  Done preallocate(std::uint64_t) override { return only_readable(path_); }

 private:
  kj::Own<File> file_;
  std::string path_;
};

Task<Result<kj::Own<File>>> nameless_file(Seams seams) {
  const char* const chosen = std::getenv("TMPDIR");
  const std::string path = chosen != nullptr && *chosen != '\0' ? chosen : "/tmp";
  const std::string name = "varve-" + to_hex(seams.random.uuid());
  CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.open_directory(path));
  CO_ASSIGN_OR_RETURN(auto file, co_await directory->create(name));
  CO_TRY(co_await directory->remove(name));
  co_return kj::mv(file);
}

class QuorumDirectory final : public Directory {
 public:
  using Done = kj::Promise<Result<void>>;
  using Opened = kj::Promise<Result<kj::Own<File>>>;

  QuorumDirectory(Seams seams, QuorumPlace place) : seams_(seams), place_(std::move(place)) {}

  const std::string& path() const override { return place_.address; }
  Opened open(std::string name, OpenMode) override { return fetch(std::move(name)); }
  kj::Promise<Result<std::vector<std::string>>> list() override { return ask_for_names(); }

  Opened create(std::string, OpenMode) override { return only_readable<kj::Own<File>>(path()); }
  Done rename(std::string, std::string) override { return only_readable(path()); }
  Done remove(std::string) override { return only_readable(path()); }
  Done sync() override { return only_readable(path()); }
  kj::Promise<Result<kj::Own<DirectoryLock>>> lock() override {
    return only_readable<kj::Own<DirectoryLock>>(path());
  }
  kj::Promise<Result<std::uint64_t>> free_bytes() override { return Result<std::uint64_t>(0); }

 private:
  Task<Result<std::vector<std::string>>> ask_for_names() {
    std::set<std::string> names;
    std::size_t failures = 0;
    for (const QuorumPlace::Copy& copy : place_.copies) {
      const auto held = co_await ask_for_images(seams_, copy.node, place_.journal, TxId(),
                                                QuorumPlace::kPatience);
      if (held) {
        for (const wire::HeldImage& image : *held) names.insert(image_name(image.position.txid));
      } else if (++failures == place_.copies.size()) {
        co_return fail(held.error());
      }
    }
    co_return std::vector<std::string>(names.begin(), names.end());
  }

  Task<Result<kj::Own<File>>> fetch(std::string name) {
    const std::string whole_name = path() + "/" + name;
    const std::optional<TxId> txid = parse_image_name(name);
    if (!txid)
      co_return fail(ErrorCode::kNotFound, whole_name + ": nodes send no files but images");
    std::string refusals;
    for (const QuorumPlace::Copy& copy : place_.copies) {
      CO_ASSIGN_OR_RETURN(auto file, co_await nameless_file(seams_));
      const Result<void> fetched = co_await download(copy.node, *txid, *file);
      if (fetched) co_return kj::Own<File>(kj::heap<FetchedFile>(kj::mv(file), whole_name));
      refusals += (refusals.empty() ? ": " : "; ") + fetched.error().text();
    }
    co_return fail(ErrorCode::kIo, "fetching " + whole_name + refusals);
  }

  Task<Result<void>> download(const std::string& node, TxId txid, File& file) {
    CO_ASSIGN_OR_RETURN(auto image, co_await ImageDownload::open(seams_, node, place_.journal, txid,
                                                                 QuorumPlace::kPatience));
    const ImagePieces next_piece = image->pieces();
    for (std::uint64_t offset = 0; offset < image->image().bytes;) {
      CO_ASSIGN_OR_RETURN(const ImagePiece piece, co_await next_piece());
      const std::vector<Bytes> pieces(1, piece.bytes);
      CO_TRY(co_await file.write(offset, pieces));
      offset += piece.bytes.size();
    }
    co_return ok();
  }

  Seams seams_;
  const QuorumPlace place_;
};

}  // namespace

kj::Own<Directory> quorum_directory(Seams seams, QuorumPlace place) {
  return kj::heap<QuorumDirectory>(seams, std::move(place));
}

}  // namespace varve
