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

// Transaction: the Cap'n Proto struct that each transaction is, in the encoding of varve/capnp.h.
//
// Threads: as StateMachine says. Values that stand beside the maps in your class are in no image:
//          make them anew from the maps in finish_load() and reset(), after those of RecordState.
template <typename Transaction>
class RecordState : public RecordMaps {
 public:
  // Changes the maps. Must depend on nothing but them and the transaction, which was checked by
  // validate().
  virtual Reply apply(TxId txid, typename Transaction::Reader transaction) = 0;

  // Refuses what is no Transaction before it is durable. Look at the maps in apply(), not here:
  // this runs on the threads that submit.
  Result<void> validate(Bytes transaction) const override {
    return check_message<Transaction>(
        transaction, keeps_unknown_fields() ? UnknownFields::kKept : UnknownFields::kRefused);
  }

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"  // the apply() of your class stands beside it
  Reply apply(TxId txid, Bytes transaction) final {
    MessageView message(transaction);
    Reply reply = apply(txid, message.root<Transaction>());
    reclaim();
    return reply;
  }
#pragma GCC diagnostic pop

 protected:
  RecordState() : RecordMaps(capnp::Schema::from<Transaction>()) {}
};

}  // namespace varve
