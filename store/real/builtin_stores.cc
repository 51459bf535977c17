// The functions of varve/store.h and varve/store_check.h that need the real machine.
#include <dlfcn.h>
#include <fmt/format.h>
#include <unistd.h>

#include <future>

#include "base/real/open_seams.h"
#include "base/real/real_stores.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "store/back_end.h"
#include "store/store_address.h"
#include "store/store_contract.h"
#include "varve/version.h"

namespace varve {
namespace {

constexpr char kInThisLibrary = 0;

// Looks beside libvarve.so, and then where the system looks for the program's libraries.
void* load_module(const std::string& file) {
  Dl_info self{};
  const std::string own = ::dladdr(&kInThisLibrary, &self) != 0 ? self.dli_fname : "";
  const std::size_t slash = own.rfind("/libvarve.so");
  const std::string beside = own.substr(0, slash) + "/" + file;
  const bool is_beside = slash != std::string::npos && ::access(beside.c_str(), F_OK) == 0;
  return ::dlopen((is_beside ? beside : file).c_str(), RTLD_NOW | RTLD_LOCAL);
}

Result<std::vector<StoreCheck>> check_on_a_new_loop(const std::string& text,
                                                    const StoreCheckOptions& options) {
  constexpr int kClients = 8;
  ASSIGN_OR_RETURN(const StoreAddress address, parse_store_address(text));
  ASSIGN_OR_RETURN(const std::unique_ptr<RealSeams> real,
                   open_seams({.disk_threads = kClients, .longest_spin = {}}));
  Seams seams = real->seams();
  std::vector<kj::Own<Stores>> connections;
  std::vector<kj::Own<AsyncStore>> opened;
  std::vector<AsyncStore*> clients;
  for (int client = 0; client < kClients; ++client) {
    seams.stores =
        connections.emplace_back(real_stores(real->mailbox(), seams.clock, options.stores));
    ASSIGN_OR_RETURN(opened.emplace_back(),
                     real->mailbox().run_until(open_plain_store(seams, address)));
    clients.push_back(opened.back());
  }
  return real->mailbox().run_until<std::vector<StoreCheck>>(
      check_store_contract(seams, clients, options));
}

}  // namespace

// A back end is a module, so that only a program that uses it needs its libraries.
Result<std::shared_ptr<Store>> open_builtin_store(const StoreAddress& address) {
  if (address.scheme != "zk" && address.scheme != "s3" && address.scheme != "hdfs") {
    return fail(ErrorCode::kInvalidArgument,
                to_string(address) + ": only a program that brings this store can open it");
  }
  TRY(parse_store_address(to_string(address)));  // a program may have filled the fields itself
  const std::string file =
      fmt::format("libvarve_store_{}-{}.so", address.scheme == "zk" ? "zk" : "http", VARVE_VERSION);
  void* module = load_module(file);
  void* entry = module == nullptr ? nullptr : ::dlsym(module, "varve_store_opener");
  if (entry == nullptr) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("this Varve has no back end for {}:// ({}); "
                            "docs/operating/stores.md says how to build it",
                            address.scheme, ::dlerror()));
  }
  Result<std::shared_ptr<Store>> store =
      (*static_cast<const BackEndOpener*>(entry))(address, store_call_is_abandoned);
  if (!store) return fail(store.error().within("opening " + to_string(address)));
  return store;
}

std::vector<StoreCheck> check_store(const std::string& address, const StoreCheckOptions& options) {
  // The caller's thread may have an event loop already.
  std::future<Result<std::vector<StoreCheck>>> checking;
  const Result<void> started = start_thread(
      [&] { checking = std::async(std::launch::async, check_on_a_new_loop, address, options); });
  if (!started) return {{"the store opens", fail(started.error())}};
  Result<std::vector<StoreCheck>> checks =
      exception_as_error(without_keys(address), [&] { return checking.get(); });
  if (!checks) return {{"the store opens", fail(checks.error())}};
  return std::move(*checks);
}

}  // namespace varve
