// The state machine of the simulated replicas. Its state is a count and a hash of all transactions,
// and it reports each change to the history. The builds of program.h derive from it.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "library/records/encoded_maps.h"
#include "tests/simulation/simulate/history.h"
#include "varve/state_machine.h"

namespace varve::sim {

class Tally : public StateMachine, public EncodedMaps {
 public:
  // Readers of changes see the state as one map with these two keys.
  static constexpr std::string_view kEffectsKey = "effects";
  static constexpr std::string_view kMarkKey = "mark";
  // While the last transaction has this padding, an image has the ballast too.
  static constexpr std::size_t kHeavyPadding = 901;
  static constexpr std::uint64_t kBallastBytes = 192U << 10;

  Tally(History& history, std::string host) : history_(history), host_(std::move(host)) {}

  StateMark mark() const { return state_.mark; }
  // As if a bit of the memory had flipped. It lasts until the state is made anew.
  void damage() { state_.flaw = 1; }
  bool is_damaged() const { return state_.flaw != 0; }

  std::uint64_t steps() const { return state_.steps; }  // of upgrade()

  Verdicts::Effects effects() const { return state_.effects; }
  static Verdicts::Effects effects_in(const StateView& view);

  bool picky = false;  // it refuses the doubtful transactions too

  SchemaInfo schema() const override { return {.name = "tally"}; }
  Result<void> validate(Bytes transaction) const override;
  Reply apply(TxId txid, Bytes transaction) override;
  std::shared_ptr<const StateView> freeze() override;
  // The question "throw" fails. The answer to any other is the mark and the effects.
  Result<Reply> query(const StateView& view, Bytes question) const override;
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override;
  Result<void> load(ImageSource& source) override;
  Result<void> finish_load() override;
  void reset() override { state_ = {}; }
  void upgrade(std::uint32_t /*to*/) override { ++state_.steps; }

  const std::vector<Map>& maps() const override { return maps_; }
  Result<std::string> entries(const StateView& view, std::size_t map, Bytes from,
                              std::uint32_t count) const override;
  std::uint64_t checksum() const override { return state_.mark.hash + state_.effects; }
  std::vector<Status::Memory::Map> usage() const override { return {}; }
  void set_notes(ChangeNotes* notes) override { notes_ = notes; }

 protected:
  void leave_half_done() { ++state_.mark.hash; }
  void add_effect(Verdicts::Id id) {
    state_.effects = history_.verdicts.after(state_.effects, id);
    note(kEffectsKey, bytes_of(state_.effects));
  }

 private:
  struct State {
    StateMark mark;
    std::uint64_t flaw = 0;
    std::uint64_t steps = 0;
    std::uint64_t ballast_bytes = 0;
    Verdicts::Effects effects = 0;
  };
  struct Frozen final : StateView {
    State state;
  };

  void note(std::string_view key, Bytes value) {
    if (notes_ != nullptr) notes_->add({.stored = {as_bytes(key), value}});
  }

  const std::vector<Map> maps_{{"tally", Codec::kString}};
  ChangeNotes* notes_ = nullptr;
  History& history_;
  const std::string host_;
  State state_;
};

}  // namespace varve::sim
