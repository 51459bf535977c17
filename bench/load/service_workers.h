// The WorkerLoad on the clients of a Varve service.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "bench/load/service_state.h"
#include "bench/load/worker_load.h"
#include "varve/client.h"

namespace varve {

class ServiceWorkers final : public WorkerLoad {
 public:
  explicit ServiceWorkers(const std::vector<std::unique_ptr<Client>>& clients)
      : clients_(clients) {}

  void drop_watches() { held_.clear(); }

 private:
  void print(Figure first, Figure second) override {
    JsonWriter json;
    json.begin_object();
    for (const Figure& figure : {first, second}) {
      json.key(figure.name);
      json.number(figure.value);
    }
    json.end_object();
    std::puts(json.whole().c_str());
  }

  void connect(unsigned count) override {
    if (count > clients_.size()) abandon("too few clients are open; `write` opens them");
  }

  void set_timers(unsigned first, unsigned count, std::uint32_t seconds,
                  bool are_deadlines) override {
    constexpr unsigned kBatch = 1000;
    connect(1);
    expect((count + kBatch - 1) / kBatch);
    const auto kind = are_deadlines ? kv_bench::Kind::DEADLINE : kv_bench::Kind::LEASE;
    for (unsigned done = 0; done < count; done += kBatch)
      submit(put_of_kind(kind, first + done, std::min(kBatch, count - done), seconds));
    wait_for_answers();
  }

  void renew(unsigned client, std::uint64_t lease) override {
    clients_[client]->call_leader(get_of(lease).bytes(), [this, client](const Result<Answer>& got) {
      if (!got) abandon(got.error().text());
      on_renewed(client, got->reply.code == 0);
    });
  }

  void watch(unsigned client, std::uint64_t key) override {
    held_.push_back(
        clients_[client]->watch_query(get_of(key).bytes(), [this](const Result<Answer>& got) {
          if (got) return on_watched(got->reply.data);
          if (got.error().code() != ErrorCode::kBusy) abandon(got.error().text());
        }));
  }

  void put(std::uint64_t key, const std::string& value) override {
    submit(put_of_kind(kv_bench::Kind::RECORD, key, 1, 0, value));
  }

  void submit(const MessageBytes& transaction) {
    clients_.front()->submit(transaction.bytes(), [this](const Result<Committed>& done) {
      if (!done) abandon(done.error().text());
      if (done->reply.code != 0) abandon(done->reply.data);
      on_done();
    });
  }

  const std::vector<std::unique_ptr<Client>>& clients_;
  std::vector<QueryWatch> held_;
};

}  // namespace varve
