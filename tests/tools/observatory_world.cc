#include "tests/tools/observatory_world.h"

#include "base/check.h"
#include "base/result.h"
#include "journal/local/local_journal.h"
#include "journal/open/image_check.h"
#include "library/replica/options.h"
#include "tests/library/lone_leader.h"

namespace varve::testing {

namespace {

// Segments hold only a few nights, so that a test can flip every byte.
Options small_options() {
  Options options;
  options.segment_bytes_max = 16u << 10;
  options.segment_transactions_max = 4;
  options.disk_reserve_bytes = 16u << 10;
  options.image_chunk_bytes = 4096;
  options.checkpoint_transactions = options.checkpoint_log_bytes = 0;
  options.checkpoint_interval = std::chrono::milliseconds(0);
  return options;
}

template <typename T>
T take(Result<T> result) {
  CHECK(result.has_value(), result.error().text());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace

ObservatoryWorld::ObservatoryWorld() {
  disk().add_directory(kDataPath);
}

void ObservatoryWorld::start() {
  take(try_start());
}

Result<void> ObservatoryWorld::try_start() {
  queue_.emplace(queue_options(small_options()),
                 [this] { wakes_.add(kj::evalLater([this] { pump(); })); });
  Result<void> opened = world_.wait(open());
  if (!opened) kill();
  return opened;
}

Task<Result<void>> ObservatoryWorld::open() {
  const Options options = small_options();
  CO_TRY(co_await check_images(world_.seams().disk, kDataPath + "/journal", kDataPath + "/images"));
  CO_ASSIGN_OR_RETURN(auto journal,
                      co_await LocalJournal::open(world_.seams(), kDataPath + "/journal",
                                                  log_options(options), roll_policy(options)));
  CO_ASSIGN_OR_RETURN(auto directory,
                      co_await world_.seams().disk.create_directory(kDataPath + "/images"));
  CO_ASSIGN_OR_RETURN(auto images, co_await ImageDirectory::open(world_.seams(), kj::mv(directory),
                                                                 journal->namespace_id()));
  auto host = kj::heap<HostImages>(world_.seams(), kj::mv(images), *journal);
  LeaderConfig config{.writer_name = "dome",
                      .host = "hill",
                      .checkpoint = checkpoint_policy(options),
                      .image_chunk_bytes = options.image_chunk_bytes};
  state_.emplace(machine_);
  CO_ASSIGN_OR_RETURN(replica_, co_await open_lone_leader(world_.seams(), kj::mv(journal),
                                                          kj::mv(host), config, *state_, *queue_));
  co_return ok();
}

void ObservatoryWorld::pump() {
  if (replica_.get() != nullptr) replica_->pump();
}

void ObservatoryWorld::record_nights(unsigned count, const RecordBytes& night) {
  queue_->set_gate(nullptr);  // a log of release 0.2.0 may have any bytes
  for (unsigned i = 0; i < count; ++i) {
    bool done = false;
    Engine::Completion completion = [&done](const Result<Committed>& result) {
      CHECK(result.has_value());
      done = true;
    };
    queue_->submit(night.bytes(), completion, SubmitQueue::Full::kPass);
    while (!done) world_.run_for(std::chrono::milliseconds(1));
  }
}

void ObservatoryWorld::checkpoint() {
  take(world_.wait(replica_->checkpoint()));
}

void ObservatoryWorld::stop() {
  queue_->close(Error(ErrorCode::kClosed, "closing"));
  take(world_.wait(close_lone_leader(*replica_, *state_)));
  kill();
}

void ObservatoryWorld::kill() {
  replica_ = nullptr;
  wakes_.clear();
  queue_.reset();
}

Printed ObservatoryWorld::view(Task<void> (*what)(Viewer&), ViewOptions options) {
  return run_command(what, world_.seams(), options,
                     [this](Task<void> viewing) { world_.wait(kj::mv(viewing)); });
}

std::vector<std::string> ObservatoryWorld::files() {
  std::vector<std::string> all;
  for (const char* directory : {"/data/images", "/data/journal"}) {
    for (const std::string& name : disk().list(directory))
      all.push_back(std::string(directory) + "/" + name);
  }
  return all;
}

std::vector<std::string> ObservatoryWorld::files_named(const std::string& beginning) {
  std::vector<std::string> found;
  for (const std::string& path : files()) {
    if (path.substr(path.find_last_of('/') + 1).starts_with(beginning)) found.push_back(path);
  }
  return found;
}

std::string ObservatoryWorld::newest(const std::string& beginning) {
  const std::vector<std::string> found = files_named(beginning);
  CHECK(!found.empty(), beginning);
  return found.back();
}

}  // namespace varve::testing
