// The tests of the contract in varve/store.h. Run them on a store of your own, in any framework:
//
//   for (const varve::StoreCheck& check : varve::check_store("store://mine/test", {open_mine}))
//     EXPECT_TRUE(check.result) << check.rule << ": " << check.result.error().text();
//
// The tests cannot show that a store syncs its disks, nor what the store does when a server fails.
#pragma once

#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/store.h"

namespace varve {

struct StoreCheckOptions {
  StoreOpener stores;            // as Options::stores; it is called once for each of 8 clients
  unsigned races = 20;           // how often the clients create one name at once
  unsigned listed_objects = 20;  // choose more than a page of the store's listing holds
};

struct StoreCheck {
  std::string rule;
  Result<void> result;  // kRefused: the store breaks the rule. Other errors are the store's own.
};

// Writes only to the folder "probe", and removes its objects, so a journal may run at the address.
// A call that gives kIo is repeated for StoreTraits::lease, but for at most 10 s. The list ends
// early when a call fails for good.
std::vector<StoreCheck> check_store(const std::string& address,
                                    const StoreCheckOptions& options = {});

}  // namespace varve
