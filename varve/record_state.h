// A state machine that is its schema, its maps and its apply(). Varve writes the rest: the images,
// the frozen views, and what the viewers need to print transactions and records by name.
//
//   class Scheduler : public varve::RecordState<Operation> {  // Operation, Job: from a .capnp file
//    public:
//     varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
//
//     varve::Reply apply(varve::TxId, Operation::Reader operation) override {
//       jobs.put(operation.getSubmitJob());
//       return {};
//     }
//   };
//
//   Scheduler scheduler;
//   auto engine = varve::Engine::open(options, scheduler);
//   (*engine)->submit(varve::make_message<Operation>([](Operation::Builder operation) {
//     operation.initSubmitJob().setCommand("make all");
//   }).bytes(), done);
//
// examples/scheduler is a whole program.
#pragma once

#include <capnp/schema.h>

#include <memory>
#include <type_traits>
#include <vector>

#include "varve/capnp.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/record_map.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

// What all states of records have in common, whatever their transactions are.
class RecordMaps : public StateMachine {
 public:
  RecordMaps(const RecordMaps&) = delete;

  SchemaInfo schema() const override;
  std::shared_ptr<const StateView> freeze() override;
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override;
  Result<void> load(ImageSource& source) override;
  Result<void> finish_load() override;
  void reset() override;
  void add_checksums(std::vector<PartChecksum>& parts) const override;

  // For `explain` (varve/history.h). A key is MAP/KEY, such as "jobs/7". It reads keys that are
  // integers or texts, and pairs or tuples of them: "attempts/7/2".
  Result<RecordLookup> find_record(std::string_view key) const;

 protected:
  explicit RecordMaps(capnp::StructSchema transaction) : transaction_(transaction) {}

  // Frees a little of what no frozen state sees any more.
  void reclaim();

 private:
  friend class RecordSection;

  const capnp::StructSchema transaction_;
  std::vector<RecordSection*> maps_;  // members of the derived class
};

// The part of a RecordState that answers queries.
template <typename Query>
class RecordQueries : public RecordMaps {
 public:
  // Reads the maps as they are in the view: jobs.in(view). See StateMachine::query().
  virtual Reply query(const StateView& view, typename Query::Reader question) const = 0;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"  // the query() of your class stands beside it
  // A question with a field that this program does not know is refused.
  Result<Reply> query(const StateView& view, Bytes question) const final {
    if (Result<void> known = check_message<Query>(question); !known) return fail(known.error());
    MessageView message(question);
    return query(view, message.root<Query>());
  }
#pragma GCC diagnostic pop

  SchemaInfo query_schema() const override { return schema_of<Query>(); }

 protected:
  using RecordMaps::RecordMaps;
};

// Transaction: the Cap'n Proto struct that each transaction is, in the encoding of varve/capnp.h.
// Query: the same for each question. With it your class needs query(); without it Varve refuses
// queries.
//
// Threads: as StateMachine says. Values that stand beside the maps in your class are in no image:
//          make them anew from the maps in finish_load() and reset(), after those of RecordState.
template <typename Transaction, typename Query = void>
class RecordState
    : public std::conditional_t<std::is_void_v<Query>, RecordMaps, RecordQueries<Query>> {
  using Maps = std::conditional_t<std::is_void_v<Query>, RecordMaps, RecordQueries<Query>>;

 public:
  // Changes the maps. Must depend on nothing but them and the transaction, which was checked by
  // validate().
  virtual Reply apply(TxId txid, typename Transaction::Reader transaction) = 0;

  // Refuses what is no Transaction before it is durable. Look at the maps in apply(), not here:
  // this runs on the threads that submit.
  Result<void> validate(Bytes transaction) const override {
    return check_message<Transaction>(
        transaction, this->keeps_unknown_fields() ? UnknownFields::kKept : UnknownFields::kRefused);
  }

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"  // the apply() of your class stands beside it
  Reply apply(TxId txid, Bytes transaction) final {
    MessageView message(transaction);
    Reply reply = apply(txid, message.root<Transaction>());
    this->reclaim();
    return reply;
  }
#pragma GCC diagnostic pop

 protected:
  RecordState() : Maps(capnp::Schema::from<Transaction>()) {}
};

}  // namespace varve
