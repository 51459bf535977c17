// A journal node, replicas on rm1 and rm2, and an operator on rm3, in the simulation.
//
// Errors: what must succeed and fails is thrown as a std::runtime_error.
#pragma once

#include <stdexcept>

#include "journal/backup/restore/restore.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_submitters.h"
#include "tests/tools/printed.h"
#include "tools/image/commands.h"
#include "tools/image/image_importer.h"
#include "tools/log/commands.h"
#include "tools/log/log_importer.h"
#include "tools/repair/backup.h"
#include "tools/view/import.h"

namespace varve::any_data {

template <typename T>
void must(const Result<T>& result) {
  if (!result) throw std::runtime_error(result.error().text());
}
inline std::string must(const testing::Printed& printed) {
  if (printed.exit_status != 0) throw std::runtime_error(printed.problems);
  return printed.out;
}

class Site {
 public:
  explicit Site(std::uint64_t seed = 1) : cluster_(seed, 1, 3) {
    cluster_.start_all(1);
    cluster_.format(1);
    disk().add_directory("/rm");
    disk().add_directory("/tmp");
  }
  ~Site() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  SimWorld& world() { return cluster_.world(); }
  SimDisk& disk() { return world().machine("rm3").disk(); }

  std::unique_ptr<SimServer> leader(StateMachine& state) { return leading(follower(state, "rm1")); }
  std::unique_ptr<SimServer> follower(StateMachine& state, const std::string& host = "rm2") {
    return start(state, host, cluster_.url(1));
  }
  // On the operator's /rm/journal and /rm/images.
  std::unique_ptr<SimServer> open_restored(StateMachine& state) {
    return leading(start(state, "rm3", parse_journal_url("file:///rm/journal").value()));
  }
  Result<Committed> commit(SimServer& server, const std::string& transaction) {
    server.results.clear();
    server.submit(transaction);
    for (int i = 0; i < 10'000 && server.results.empty(); ++i)
      world().run_for(std::chrono::milliseconds(1));
    return server.results.at(0);
  }
  // The node has the image then.
  Result<TxId> checkpoint(SimServer& server) {
    ASSIGN_OR_RETURN(const TxId image, world().wait(server.replica().core().checkpoint()));
    for (int i = 0; i < 100; ++i, world().run_for(std::chrono::milliseconds(50)))
      if (cluster_.copy(1).images().newest() == image) return image;
    return fail(ErrorCode::kNotFound, world().log_lines().back());
  }

  testing::Printed run(const std::function<Task<Result<void>>(JournalConsole&)>& command,
                       const std::string& path = "") {
    JournalOptions options;
    options.view = {.paths = {path}, .secrets = Secrets::kShow};
    return testing::run_with_console<JournalConsole>(
        [](JournalConsole& console) { return &console; }, world().machine("rm3").seams(), options,
        [&](JournalConsole* console) {
          if (const auto done = world().wait(command(*console)); !done)
            console->problem(done.error());
        });
  }
  static std::string address() {
    return "quorum://" + SimCluster::address_of(1) + "/" + SimCluster::kJournal;
  }
  // This layout takes an image also while the log is whole.
  void back_up() {
    const BackupOptions options{.place = address(), .directory = "/backup", .images_kept = 2};
    must(run([&](JournalConsole& console) { return back_up_journal(console, options); }));
  }
  testing::Printed restore(const std::string& backup, std::optional<TxId> to = {}) {
    const RestoreOptions options{.backup = backup, .place = "/rm/journal", .to = to};
    return run([&](JournalConsole& console) { return restore_journal(console, options); });
  }
  std::string exported(const std::string& kind, const std::string& folder) {
    return must(run(kind == "log" ? log_export : image_export, folder));
  }
  void import_into(const std::string& folder, const std::string& kind, std::string_view text) {
    must(try_import({kind, folder}, text, kind == "log" ? log_importer : image_importer));
  }
  testing::Printed try_import(const ImportOptions& options, std::string_view text,
                              MakeImporter importer) {
    const TextSource source = [&text]() -> Result<std::string> {
      std::string piece(text.substr(0, 1U << 16));
      text.remove_prefix(piece.size());
      return piece;
    };
    return run([&](Viewer& viewer) { return import_files(viewer, source, options, importer); });
  }
  void remove_files(const std::string& folder) {
    auto directory = world().wait(disk().open_directory(folder)).value();
    for (const std::string& name : disk().list(folder)) {
      const std::string path = std::string(folder).append("/").append(name);
      if (world().wait(disk().open_directory(path)))
        remove_files(path);
      else
        must(world().wait(directory->remove(name)));
    }
  }

 private:
  std::unique_ptr<SimServer> start(StateMachine& state, const std::string& host, JournalUrl url) {
    auto server = std::make_unique<SimServer>(world().machine(host), std::move(url));
    server->program = &state;
    server->options.transaction_bytes_max = 32U << 10;
    server->roles = {.name = host};
    server->roles.elector = ReplicaOptions::Elector::kCaller;
    must(world().wait(server->start()));
    return server;
  }
  std::unique_ptr<SimServer> leading(std::unique_ptr<SimServer> server) {
    must(world().wait(server->replica().core().lead()));
    return server;
  }

  SimCluster cluster_;
};

}  // namespace varve::any_data
