// A state with each kind of key, on a replica with a port, and a client of that replica. Real time.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/support/temp_directory.h"
#include "tests_state_reads/shop.capnp.h"
#include "varve/changes.h"
#include "varve/record_map.h"
#include "varve/record_state.h"
#include "varve/record_value.h"
#include "varve/replica.h"

namespace varve::shop {

inline auto name_and_rank(Item::Reader item) {
  return std::pair(item.getName(), item.getRank());
}

// Varve cannot print or read such a key.
struct Descending {
  std::uint64_t id = 0;
  bool operator<(const Descending& other) const { return other.id < id; }
};
inline Descending descending(Item::Reader item) {
  return {item.getId()};
}

class Shop : public RecordState<Steps> {
 public:
  RecordMap<Item, &Item::Reader::getId> items{*this, "items"};
  RecordMap<Item, name_and_rank> pairs{*this, "pairs"};
  RecordMap<Item, descending> objects{*this, "objects"};
  RecordValue<Item> last{*this, "last"};
  RecordMap<Login, &Login::Reader::getUser> logins{*this, "logins"};
  RecordMap<Login, &Login::Reader::getToken> tokens{*this, "tokens"};

  Reply apply(TxId /*txid*/, Steps::Reader steps) override {
    for (const Step::Reader step : steps.getAll()) {
      if (step.isPut()) items.put(step.getPut());
      if (step.isErase()) items.erase(step.getErase());
      if (step.isClear()) items.clear();
      if (step.isRollback()) throw Rollback({});
      if (step.isFail()) throw std::domain_error("a bug");
      if (step.isLogin()) logins.put(step.getLogin()), tokens.put(step.getLogin());
      if (!step.isPutEverywhere()) continue;
      items.put(step.getPutEverywhere());
      pairs.put(step.getPutEverywhere());
      objects.put(step.getPutEverywhere());
      last.set(step.getPutEverywhere());
    }
    return {};
  }
};

using MakeStep = std::function<void(Step::Builder)>;

inline MakeStep put(std::uint64_t id, const std::string& name = "", bool everywhere = false) {
  return [=](Step::Builder step) {
    Item::Builder item = everywhere ? step.initPutEverywhere() : step.initPut();
    item.setId(id);
    item.setName({name.c_str(), name.size()});
    item.setRank(-static_cast<std::int32_t>(id % 1000));
  };
}
inline MakeStep erase(std::uint64_t id) {
  return [id](Step::Builder step) { step.setErase(id); };
}

class ShopTest : public ::testing::Test {
 protected:
  ShopTest() {
    options_.journal = "file://" + directory_.path("journal");
    options_.create_if_missing = true;
    options_.segment_bytes_max = 8U << 20;
    options_.disk_reserve_bytes = 0;
    roles_.listen = "localhost:0";
  }

  void stop() {
    client_ = nullptr;
    replica_ = nullptr;
  }
  void start() {
    stop();
    replica_ = Replica::start(options_, roles_, state_).value();
    ASSERT_TRUE(replica_->lead());
    client_ = Client::open(access()).value();
  }
  ClientOptions access() const {
    ClientOptions options;
    options.replicas = {"localhost:" + std::to_string(replica_->port())};
    return options;
  }
  Result<Committed> commit(const std::vector<MakeStep>& steps) {
    const MessageBytes transaction = make_message<Steps>([&](Steps::Builder made) {
      auto all = made.initAll(static_cast<unsigned>(steps.size()));
      for (unsigned i = 0; i < steps.size(); ++i) steps[i](all[i]);
    });
    return replica_->submit(transaction).get();
  }

  TempDirectory directory_;
  TempDirectory copy_;  // for a copy of that directory
  Options options_;
  ReplicaOptions roles_;
  Shop state_;
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<Client> client_;
};

}  // namespace varve::shop
