// Tests both versions of the namespace, on a journal in memory.
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <source_location>
#include <utility>

#include "namespace_v2.h"
#include "varve/engine.h"
#include "varve/state_check.h"

namespace {

void check(bool holds, std::source_location at = std::source_location::current()) {
  if (holds) return;
  std::cerr << at.file_name() << ":" << at.line() << ": the check failed\n";
  std::quick_exit(EXIT_FAILURE);
}

template <typename T>
T must(varve::Result<T> result, std::source_location at = std::source_location::current()) {
  if (!result) std::cerr << result.error().text() << "\n";
  check(result.has_value(), at);
  return std::move(*result);
}

std::unique_ptr<varve::Engine> start(auto& state, const char* journal) {
  varve::Options options;
  options.journal = journal;
  return must(varve::Engine::open(options, state));
}

// An edit returns the code of the reply, or kRefusedEdit.
constexpr std::uint64_t kRefusedEdit = 99;

template <typename Fill>
std::uint64_t submit(varve::Engine& engine, const Fill& fill) {
  const auto done = engine.submit(varve::make_message<Edit>(fill).bytes()).get();
  return !done && done.error().code() == varve::ErrorCode::kRefused ? kRefusedEdit
                                                                    : must(done).reply.code;
}
std::uint64_t make_directory(varve::Engine& engine, const char* path) {
  return submit(engine, [&](Edit::Builder edit) { edit.setMkdir(path); });
}
std::uint64_t create(varve::Engine& engine, const char* path, std::uint64_t size) {
  return submit(engine, [&](Edit::Builder edit) {
    edit.initCreate().setPath(path);
    edit.getCreate().setSize(size);
  });
}
std::uint64_t move_to(varve::Engine& engine, const char* from, const char* to) {
  return submit(engine, [&](Edit::Builder edit) {
    edit.initRename().setFrom(from);
    edit.getRename().setTo(to);
  });
}
std::uint64_t erase(varve::Engine& engine, const char* path) {
  return submit(engine, [&](Edit::Builder edit) { edit.setRemove(path); });
}

// 0: there is no such file.
std::uint64_t size_of(varve::Engine& engine, const Namespace& state, const char* path) {
  std::uint64_t size = 0;
  engine.inspect([&] {
    if (const auto key = locate(state.inodes, path))
      if (const auto inode = state.inodes.find(*key)) size = inode->getSize();
  });
  return size;
}

void keeps_the_tree_whole() {
  Namespace state;
  const auto engine = start(state, "memory:tree");
  check(make_directory(*engine, "/a/b") == kMissing);
  check(make_directory(*engine, "/a") == kOk);
  check(create(*engine, "/a/f", 7) == kOk);
  check(make_directory(*engine, "/a/f/g") == kMissing);
  check(make_directory(*engine, "/a//b") == kRefusedEdit);
  check(move_to(*engine, "/a", "/a/b") == kRefusedEdit);
  check(move_to(*engine, "/a", "/ab") == kOk);
  check(size_of(*engine, state, "/ab/f") == 7);
  check(size_of(*engine, state, "/a/f") == 0);
  check(erase(*engine, "/ab") == kNotEmpty);
  check(erase(*engine, "/ab/f") == kOk);
  check(erase(*engine, "/ab") == kOk);
  check(erase(*engine, "/ab") == kMissing);
}

void version_2_replays_the_old_rule() {
  Namespace first;
  auto engine = start(first, "memory:upgrade");
  check(create(*engine, "/f", 1) == kOk);
  must(engine->checkpoint());
  check(create(*engine, "/f", 2) == kExists);
  engine.reset();

  NamespaceV2 second;
  engine = start(second, "memory:upgrade");  // loads the image, and replays the second create
  check(size_of(*engine, second, "/f") == 1);
  check(engine->finalize_upgrade().has_value());
  check(create(*engine, "/f", 3) == kOk);
  check(size_of(*engine, second, "/f") == 3);
  engine.reset();
}

void survives_images_and_replays() {
  const auto add = varve::make_message<Edit>([](Edit::Builder edit) { edit.setMkdir("/a"); });
  const auto drop = varve::make_message<Edit>([](Edit::Builder edit) { edit.setRemove("/a"); });
  check(varve::check_state_machine<NamespaceV2>({add, add, drop, add}).has_value());
}

}  // namespace

int main() {
  keeps_the_tree_whole();
  version_2_replays_the_old_rule();
  survives_images_and_replays();
  std::cout << "all checks passed\n";
}
