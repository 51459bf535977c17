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
//   }), done);
//
// examples/scheduler is a whole program.
#pragma once

#include <capnp/schema.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "varve/capnp.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/record_finder.h"
#include "varve/record_map.h"
#include "varve/state_machine.h"
#include "varve/transient.h"
#include "varve/types.h"

namespace varve {

namespace detail {
class MapSet;
}  // namespace detail

// What all states of records have in common, whatever their transactions are.
class RecordMaps : public StateMachine {
 public:
  RecordMaps(const RecordMaps&) = delete;
  ~RecordMaps() override;

  SchemaInfo schema() const override;
  std::shared_ptr<const StateView> freeze() override;
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override;
  Result<void> load(ImageSource& source) override;
  Result<void> finish_load() override;
  void reset() override;
  void add_checksums(std::vector<PartChecksum>& parts) const override;
  ImageCheck image_check() const override { return ImageCheck::kNone; }

  // For `explain` (varve/history.h). A key is MAP/KEY, such as "jobs/7". It reads keys that are
  // integers or texts, and pairs or tuples of them: "attempts/7/2".
  Result<RecordLookup> find_record(std::string_view key) const;

 protected:
  explicit RecordMaps(capnp::StructSchema transaction);

  // Runs one transaction, and undoes it if it throws.
  using Apply = Reply (*)(RecordMaps&, TxId, Bytes);
  Reply transact(Apply apply_bytes, TxId txid, Bytes transaction);
  // Checks the bytes, and gives the aligned message to `then`.
  using Validate = Result<void> (*)(const RecordMaps&, const capnp::word*);
  Result<void> check_and_validate(const detail::MessageCheck& check, Bytes transaction,
                                  Validate then) const;

 private:
  friend class detail::MapSet;

  const std::unique_ptr<detail::MapSet> map_set_;
};

// The part of a RecordState that answers queries.
template <typename Query, typename Answer = void>
class RecordQueries : public RecordMaps {
 public:
  // Reads the maps as they are in the view: jobs.in(view). See StateMachine::query().
  virtual Reply query(const StateView& view, typename Query::Reader question) const = 0;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"  // the query() of your class stands beside it
  // A question with a field that this program does not know is refused.
  Result<Reply> query(const StateView& view, Bytes question) const final {
    if (Result<void> known = check_message<Query>(question); !known) return fail(known.error());
    MessageView message(question, MessageView::kUnlimited);
    return query(view, message.root<Query>());
  }
#pragma GCC diagnostic pop

  SchemaInfo query_schema() const override {
    if constexpr (std::is_void_v<Answer>) {
      return schema_of<Query>();
    } else {
      SchemaInfo schema = schema_of<Query, Answer>();
      schema.answer_type = capnp::typeId<Answer>();
      return schema;
    }
  }

 protected:
  using RecordMaps::RecordMaps;
};

// Transaction: the Cap'n Proto struct that each transaction is, in the encoding of varve/capnp.h.
// Query: the same for each question. With it your class needs query(); without it Varve refuses
// queries.
// Answer: the struct that query() puts into Reply::data. `varve query` prints it by its fields.
//
// A transaction is all or nothing. When apply() throws, Varve undoes its changes of maps, indexes,
// values and timers. After a Rollback the submitter gets its reply, and else kRefused.
//
// Threads: as StateMachine says. Only maps, values (varve/record_value.h) and timers are in the
// image, so a start refuses any other member unless it is a Transient (varve/transient.h). Varve
// loads or clears the maps before it calls your finish_load() or reset(), which need not call its
// base class. Put the records of a new state in reset(). A start refuses records of the
// constructor.
//
// While an engine has the state, only apply(), upgrade(), the function of a timer, reset() and a
// load may change it, also by threads that they have started. Beside those, only inspect() and
// completions may read the live maps. Any other use throws std::logic_error, as in a query, a call,
// validate(), active() or a thread of the program. Those read a view.
template <typename Transaction, typename Query = void, typename Answer = void>
class RecordState
    : public std::conditional_t<std::is_void_v<Query>, RecordMaps, RecordQueries<Query, Answer>> {
  using Maps = std::conditional_t<std::is_void_v<Query>, RecordMaps, RecordQueries<Query, Answer>>;

 public:
  // Changes the maps. Must depend on nothing but them and the transaction, which was checked by
  // validate().
  virtual Reply apply(TxId txid, typename Transaction::Reader transaction) = 0;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"  // your class overrides one of each pair
  // Refuses a transaction before it is durable. Look at the maps in apply(), not here: this runs on
  // the threads that submit.
  virtual Result<void> validate(typename Transaction::Reader /*transaction*/) const {
    return {};
  }

  // Refuses what is no Transaction, and then asks the function above. Varve refuses such bytes also
  // when your class overrides this one.
  Result<void> validate(Bytes transaction) const override {
    return this->check_and_validate(detail::check_of<Transaction>(), transaction,
                                    [](const RecordMaps& self, const capnp::word* words) {
                                      return static_cast<const RecordState&>(self).validate(
                                          capnp::readMessageUnchecked<Transaction>(words));
                                    });
  }

  Reply apply(TxId txid, Bytes transaction) final {
    const auto read_and_apply = [](RecordMaps& self, TxId its_txid, Bytes bytes) {
      MessageView message(bytes, MessageView::kUnlimited);
      return static_cast<RecordState&>(self).apply(its_txid, message.root<Transaction>());
    };
    return this->transact(read_and_apply, txid, transaction);
  }
#pragma GCC diagnostic pop

 protected:
  RecordState() : Maps(capnp::Schema::from<Transaction>()) {}
};

}  // namespace varve
