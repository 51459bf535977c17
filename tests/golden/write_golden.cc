// write_golden DIR: makes the directory DIR with the files that one writer of today's layout
// leaves. It never touches one that is there: golden files are written once, when a layout is new.
#include <filesystem>
#include <fstream>
#include <iostream>

#include "base/check.h"
#include "base/real/real_seams.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/segment_names.h"
#include "tests/editlog/reused_segment.h"
#include "tests/golden/golden_rm.h"
#include "tests/tools/night_log.h"

namespace varve::testing {
namespace {

namespace fs = std::filesystem;

template <typename T>
T take(Result<T> result) {
  CHECK(result.has_value(), result.error().text());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

void store_all(RmStore& store, std::vector<rm::Transaction> transactions) {
  // Each in a frame of its own.
  for (rm::Transaction& transaction : transactions)
    take(store.submit(std::move(transaction)).get());
}

void remove_spare_files(const std::string& data) {
  for (const fs::directory_entry& file : fs::directory_iterator(data + "/journal")) {
    const std::string name = file.path().filename();
    if (name == kReserveFile || is_prepared_name(name)) fs::remove(file);
  }
}

// Finalized segments, one in progress, an image between them.
void write_rm(const std::string& data) {
  fs::create_directory(data);
  auto store = take(RmStore::open(golden_options(data), {}));
  store_all(*store, golden_transactions_before_image());
  take(store->engine().checkpoint());
  store_all(*store, golden_transactions_behind_image());
  take(store->close());
  remove_spare_files(data);
}

// A log with a masked frame.
void write_masked(const std::string& data) {
  fs::create_directory(data);
  auto store = take(RmStore::open(golden_options(data), {}));
  store_all(*store, golden_transactions_with_masked());
  take(store->close());
  remove_spare_files(data);
  fs::remove_all(data + "/images");
}

// The journal of write_rm(), with its segment in progress in a reused file.
void write_reused(const std::string& rm, const std::string& data) {
  fs::copy(rm, data, fs::copy_options::recursive);
  const std::string journal = data + "/journal";
  RealSeams real{RealSeamsOptions()};
  const auto wait = [&real](auto promise) {
    return take(real.mailbox().run_until(kj::mv(promise)));
  };
  kj::Own<Directory> directory = wait(real.seams().disk.open_directory(journal));
  const std::vector<SegmentName> segments = survey(wait(directory->list())).segments;
  std::ifstream oldest(journal + "/" + file_name(segments.front()), std::ios::binary);
  std::string old(std::istreambuf_iterator<char>(oldest), {});
  wait(move_to_reused_file(*directory, file_name(segments.back()), old));
}

// An image of a schema that Varve does not know, with a compressed section.
void write_nights(const std::string& data) {
  const std::string scratch = data + "/scratch";
  fs::create_directories(scratch);
  NightLog nights;
  auto engine = take(Engine::open(golden_options(scratch), nights));
  const RecordBytes night = make_full_night();
  for (int i = 0; i < 3; ++i) take(engine->submit(night.bytes()).get());
  take(engine->checkpoint());
  take(engine->close());
  fs::rename(scratch + "/images", data + "/images");
  fs::remove_all(scratch);
}

}  // namespace
}  // namespace varve::testing

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: write_golden DIR (which must not exist)\n";
    return 2;
  }
  if (!std::filesystem::create_directory(argv[1])) {
    std::cerr << "write_golden: " << argv[1] << " exists: golden files are never written again\n";
    return 1;
  }
  const std::string directory = argv[1];
  varve::testing::write_rm(directory + "/rm");
  varve::testing::write_reused(directory + "/rm", directory + "/reused");
  varve::testing::write_masked(directory + "/masked");
  varve::testing::write_nights(directory + "/nights");
  return 0;
}
