#include "tests/journal/backup/repair_site.h"

#include <fmt/format.h>
#include <cstdlib>
#include <functional>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/admin/quorum_format.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/node/journal_node.h"
#include "journal/open/member_images.h"
#include "journal/quorum/quorum_journal.h"
#include "journal/shared/shared_journal.h"
#include "tests/library/sim_rm.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class AnyJournalRm final : public SimRm {
 public:
  using SimRm::SimRm;
  ~AnyJournalRm() noexcept override {}

 private:
  Task<Result<kj::Own<Journal>>> open_journal() override {
    const JournalUrl url = parse_journal_url(options.journal).value();
    if (!options.image_directory.empty()) return open_with_images(url);
    if (url.kind == JournalUrl::Kind::kQuorum)
      return any(QuorumJournal::open(seams(), url, quorum_options(options)));
    if (url.kind == JournalUrl::Kind::kShared)
      return any(
          SharedJournal::open(seams(), url.path, log_options(options), roll_policy(options)));
    return any(LocalJournal::open(seams(), url.path, log_options(options), roll_policy(options)));
  }
  Task<Result<kj::Own<Journal>>> open_with_images(JournalUrl url) {
    CO_ASSIGN_OR_RETURN(OpenedJournal opened,
                        co_await kind_of(url).open(seams(), url, options, options.image_directory));
    images_ = kj::mv(opened.images);
    co_return kj::mv(opened.journal);
  }
  template <typename Kind>
  static Task<Result<kj::Own<Journal>>> any(Task<Result<kj::Own<Kind>>> opening) {
    CO_ASSIGN_OR_RETURN(kj::Own<Journal> journal, co_await kj::mv(opening));
    co_return kj::mv(journal);
  }
  kj::Own<HostImages> share_images(kj::Own<HostImages> images, const Journal& journal) override {
    if (images_.get() != nullptr) return kj::mv(images_);
    if (!options.journal.starts_with("quorum")) return images;
    images->set_holders(members_as_holders(seams(), journal, "rm"));
    return images;
  }

  kj::Own<HostImages> images_;
};

std::string numbered_text(int number) {
  return fmt::format("{} is my number", 1000 + number);
}

Numbers numbers_in(const SimRm& program) {
  Numbers all;
  for (const std::string& entry : program.state()) all.push_back(std::stoi(entry) - 1000);
  return all;
}

// A test cannot go on without it.
template <typename T>
T must(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().text());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace

std::string name_of(Home home) {
  return home == Home::kFile ? "file" : home == Home::kShared ? "shared" : "node";
}

Numbers numbers(int first, int last) {
  Numbers all;
  while (first <= last) all.push_back(first++);
  return all;
}

kj::Promise<Result<Numbers>> state_of_journal(SimWorld& world, const std::string& journal) {
  auto program = kj::heap<AnyJournalRm>(world);
  program->options.journal = journal;
  program->options.disk_reserve_bytes = 0;
  if (journal.starts_with("shared")) program->options.image_directory = "/rm/images";
  kj::Promise<Result<void>> starting = program->start_task();
  return starting
      .then([&rm = *program](Result<void>&& started) {
        return started.transform([&] { return numbers_in(rm); });
      })
      .attach(kj::mv(program));
}

RepairSite::RepairSite(Home where, std::uint64_t seed)
    : world(seed),
      kind(where),
      home(kind == Home::kNode ? "/node/rm" : "/rm/journal"),
      images(kind == Home::kNode ? "/node/rm/images" : "/rm/images"),
      options(SimRm(world).options) {
  options.segment_transactions_max = 12;
  options.disk_reserve_bytes = 0;
  options.journal = name_of(kind) + "://" + home;
  ::unsetenv("TMPDIR");
  world.disk().add_directory("/tmp");
  if (kind != Home::kNode) return;
  options.journal = "quorum://n1:8485,n2:8485,n3:8485/rm";
  for (const char* name : {"n1", "n2", "n3", "n4"}) world.add_machine(name);
  disk().add_directory("/tmp");
  for (int number : {1, 2, 3}) start_node(number);
  must(world.wait(format_quorum(seams(), must(parse_journal_url(options.journal)), {}, 5s)));
}

RepairSite::~RepairSite() noexcept {}

void RepairSite::live_and_stop() {
  start();
  write(1, 15);
  checkpoint();
  write(16, 45);
  stop();
  start();
  write(46, 60);
  stop();
}

void RepairSite::start() {
  must(try_start());
}

Result<void> RepairSite::try_start() {
  program_ = std::make_unique<AnyJournalRm>(world);
  program_->options = options;
  return program_->start();
}

void RepairSite::write(int first, int last, std::size_t bytes) {
  for (int number : numbers(first, last)) {
    program_->submit(fmt::format("{:.<{}}", numbered_text(number), bytes));
    program_->settle();
  }
  if (!program_->errors().empty()) throw std::runtime_error(program_->errors().front().text());
}

void RepairSite::checkpoint() {
  must(program_->checkpoint());
  world.run_for(5s);  // until all nodes have it
}

void RepairSite::stop() {
  world.run_for(2s);
  must(program_->stop());
  program_.reset();
}

Numbers RepairSite::state() {
  if (options.journal.starts_with("quorum"))
    for (const std::string& name : world.disk().list("/rm/images"))
      world.disk().remove_file("/rm/images/" + name);
  start();
  const Numbers all = numbers_in(*program_);
  stop();
  return all;
}

void RepairSite::start_node(int number) {
  NodeOptions node;
  node.name = fmt::format("n{}", number);
  node.directory = "/node";
  node.listen = node.name + ":8485";
  node.log = log_options(options);
  nodes_[number] = must(world.wait(JournalNode::start(world.machine(node.name).seams(), node)));
}

void RepairSite::stop_node(int number) {
  if (nodes_.erase(number) > 0) world.machine(fmt::format("n{}", number)).kill_connections();
}

Seams RepairSite::seams() {
  return kind == Home::kNode ? world.machine("n1").seams() : world.seams();
}

SimDisk& RepairSite::disk() {
  return kind == Home::kNode ? world.machine("n1").disk() : world.disk();
}

RepairSite::Files RepairSite::files(const std::string& folder) {
  Files all;
  for (const std::string& name : disk().list(folder)) {
    const std::string path = folder + "/" + name;
    if (disk().exists(path))
      all[path] = disk().read_all(path);
    else
      all.merge(files(path));
  }
  return all;
}

void RepairSite::remove_files(const std::string& folder) {
  for (const auto& [path, bytes] : files(folder)) disk().remove_file(path);
}

RepairSite::Spot RepairSite::find(int number, std::string folder) {
  std::optional<Spot> newest;
  for (const auto& [path, bytes] : files(folder.empty() ? home : folder)) {
    const std::size_t at = as_text(bytes).find(numbered_text(number));
    const auto name = parse_segment_name(path.substr(path.rfind('/') + 1));
    const bool is_stored = path.find("/tail/") != std::string::npos ||
                           path.find("/parts/segments.") != std::string::npos;
    if (at == std::string::npos || (!name && !is_stored)) continue;
    const std::uint64_t offset = round_down(at, kSectorBytes);
    const TxId txid = load_as<FrameHeader>(Bytes(bytes).subspan(offset)).first();
    if (!name || txid >= name->first) newest = {path, offset, txid.value};  // not an old frame
  }
  return newest.value();
}

void RepairSite::rot(int number, std::string folder) {
  const Spot spot = find(number, std::move(folder));
  disk().flip_bits(spot.file, spot.offset + 600);
}

testing::Printed RepairSite::recover(RecoverOptions asked) {
  if (asked.place.empty()) asked.place = home;
  asked.by = "anna@desk";
  return run([&](JournalConsole& console) { return recover_journal(console, asked); });
}

testing::Printed RepairSite::back_up(BackupOptions asked) {
  if (asked.place.empty()) asked.place = options.journal;
  return run([&](JournalConsole& console) { return back_up_journal(console, asked); });
}

// That layout has the log as a fetch writes it, and the journal's own image files.
void RepairSite::back_up_in_old_layout() {
  disk().add_directory("/backup/images");
  const TransferOptions transfer{.log = {.segment_bytes = 256U << 10, .disk_reserve_bytes = 0}};
  const JournalUrl url = parse_journal_url(options.journal).value();
  const Printed fetched = run([&](JournalConsole& console) -> Task<Result<void>> {
    CO_TRY(co_await fetch_journal(seams(), url, "/backup/journal", transfer, console));
    co_return ok();
  });
  EXPECT_THAT(fetched, Succeeds());
  const std::string folder = options.image_directory.empty() ? images : options.image_directory;
  for (const auto& [path, bytes] : files(folder))
    if (const std::string name = path.substr(path.rfind('/') + 1); parse_image_name(name))
      disk().write_all("/backup/images/" + name, bytes);
}

testing::Printed RepairSite::restore(RestoreOptions asked) {
  if (asked.backup.empty()) asked.backup = "/backup";
  return run([&](JournalConsole& console) { return restore_journal(console, asked); });
}

testing::Printed RepairSite::view(Task<void> (*command)(Viewer&), const std::string& path) {
  return testing::run_command(command, seams(), ViewOptions{.paths = {path}},
                              [&](Task<void> task) { world.wait(kj::mv(task)); });
}

testing::Printed RepairSite::run(
    const std::function<Task<Result<void>>(JournalConsole&)>& command) {
  return testing::run_with_console<JournalConsole>(
      [](JournalConsole& console) { return &console; }, seams(), JournalOptions(),
      [&](JournalConsole* console) {
        const Result<void> done = world.wait(command(*console));
        if (!done) console->problem(done.error());
      });
}

}  // namespace varve
