// A program on a machine of its own, and the supervisor that starts it again.
//
// Disks:  a path that begins with the name of a machine, as /rm1/images, is on that machine's disk.
//         So the operator's tools reach the files of a replica. The way to the file server, /nfs,
//         takes time, and what a dead process has sent there may still arrive.
// Hosts:  a replica may share the disk and the power of a node. Each keeps its own clock and name.
// Errors: a start that fails is tried again.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/task.h"
#include "base/tasks.h"
#include "tests/support/sim/late_disk.h"
#include "tests/support/sim/sim_machine.h"
#include "tests/support/sim_pages.h"

namespace varve::sim {

class Stage;
using Time = std::chrono::nanoseconds;

class Process : private Disk {
 public:
  Process(Stage& stage, const std::string& name);
  // Precondition: it is down.
  ~Process() noexcept override {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(Process);

  const std::string& name() const { return machine_.name(); }
  SimMachine& machine() const { return machine_; }
  Process& disk_owner() const { return *disk_owner_; }
  SimDisk& disk() const { return disk_owner_->machine_.disk(); }
  DiskWithPages& pages() { return pages_; }
  bool is_down() const { return state_ == State::kDown; }
  bool is_starting() const { return state_ == State::kStarting; }
  bool runs() const { return state_ == State::kRuns && !machine_.is_off(); }
  bool is_awake() const { return runs() && !machine_.clock().is_suspended(); }
  Time started_at() const { return started_at_; }
  // Why the last start has failed; empty: it has not.
  const std::string& problem() const { return problem_; }

  // These do nothing when there is nothing to do. No callback of this process may call them.
  void start();
  void kill();
  void lose_power();
  void power_on();
  void tend();
  // For the rest of this life, or until the next call. 0: they are as quick as usual.
  void delay_some_file_operations(Time most);

  // The call ends with the process.
  template <typename Work>
  void call(Work work) {
    calls_.add(see_to(kj::mv(work)));
  }
  // Damage that the simulation has not done is a false alarm.
  void met(const Error& error);

  std::string last_alarm;  // the newest report of damage
  bool wanted = false;     // by the operator
  bool kept_down = false;  // by a fault
  // Hears of each operation of the own disk before it happens, until it returns true.
  std::function<bool(std::uint64_t number, const SimOperation&)> trap;
  LateDisk& way_to_file_server() const { return *late_; }  // of a process that is not down

 protected:
  virtual Task<Result<void>> open() = 0;
  // Destroys the program without a word.
  virtual void drop() = 0;
  // Ends the process. From now on it shares the disk and the power of `owner`, which may be itself.
  void use_disk_of(Process& owner);
  Seams seams();
  Stage& stage() const { return stage_; }

 private:
  enum class State : std::uint8_t { kDown, kStarting, kFailed, kRuns };

  template <typename Work>
  static Task<void> see_to(Work work) {
    if constexpr (std::is_convertible_v<Work, kj::Promise<void>>) {
      co_await kj::mv(work);
    } else {
      [[maybe_unused]] const auto result = co_await kj::mv(work);
    }
  }
  Task<void> begin();
  std::vector<Process*> on_this_host() const;
  void observe(std::uint64_t number, const SimOperation& operation);
  Disk& disk_of(const std::string& path);
  kj::Promise<Result<kj::Own<Directory>>> open_directory(std::string path) override;
  kj::Promise<Result<kj::Own<Directory>>> create_directory(std::string path) override;
  Result<kj::Own<MappedFile>> map(const std::string& path, std::size_t bytes) override {
    return pages_.map(path, bytes);
  }
  std::chrono::nanoseconds oldest_call_age() const override { return disk().oldest_call_age(); }

  Stage& stage_;
  SimMachine& machine_;
  Process* disk_owner_ = this;
  DiskWithPages pages_{machine_.disk()};
  State state_ = State::kDown;
  std::string problem_;
  Time start_at_{0};
  Time started_at_{0};
  std::set<std::string> mounted_;  // the other machines whose disks this life uses
  std::unique_ptr<LateDisk> late_;
  Tasks calls_;
};

// A machine without a program of its own: the file server, and that of the operator.
class Server final : public Process {
 public:
  using Process::Process;
  using Process::seams;

 private:
  Task<Result<void>> open() override { co_return Result<void>(); }
  void drop() override {}
};

}  // namespace varve::sim
