// The program of tenants.py. Its answers keep the tenants apart, but its exceptions quote them all.
//   tenants CONFIGURATION
#include <atomic>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "tenants.capnp.h"
#include "tests/library/poison.h"
#include "varve/calls.h"
#include "varve/record_map.h"
#include "varve/service.h"
#include "varve/timers.h"
#include "varve/transient.h"

namespace {

std::string text_of(const auto& notes) {
  std::string text;
  for (const Note::Reader note : notes)
    text.append(note.getKey()).append("=").append(note.getText());
  return text;
}

class Tenants final : public varve::RecordState<Edit, Question> {
 public:
  varve::Reply apply(varve::TxId /*txid*/, Edit::Reader edit) override {
    if (edit.isPoison()) poison_.strike(edit.getPoison());
    if (edit.isBug()) throw std::runtime_error(edit.getBug());
    if (edit.isTimer()) timers_.set_at(edit.getTimer(), transaction_time(*this));
    if (edit.isPut()) notes_.put(edit.getPut());
    if (edit.isClear()) notes_.clear();
    if (edit.isSpoilImages()) **spoils_images_ = edit.getSpoilImages();
    return {};
  }

  varve::Reply query(const varve::StateView& view, Question::Reader question) const override {
    if (question.getCareless()) throw std::runtime_error(text_of(notes_.in(view)));
    const std::string& caller = varve::caller_of_query();
    if (caller.empty()) std::cerr << "a query has no name\n";
    return {0, text_of(notes_.in(view).starting_with(caller))};
  }

  void save(std::shared_ptr<const varve::StateView> view, varve::ImageSink& sink) const override {
    RecordState::save(view, sink);
    const auto produce = [this, view](varve::RecordBuffer& /*chunk*/) {
      if (**spoils_images_) throw std::runtime_error(text_of(notes_.in(*view)));
      return false;
    };
    sink.add_section({.id = 100, .name = "spoilt", .required = false}, {produce});
  }

  varve::Result<void> finish_load() override { return poison_.rebuild(), varve::Result<void>(); }

 private:
  varve::Poison poison_{*this};
  varve::RecordMap<Note, &Note::Reader::getKey> notes_{*this, "notes"};
  varve::Timers timers_{*this, "poisons", [this](const std::string& key) { poison_.strike(key); }};
  varve::Calls<Question> calls_{
      *this, [this](varve::Call& call, Question::Reader ask) { return query(call.view(), ask); }};
  varve::Transient<const std::unique_ptr<std::atomic<bool>>> spoils_images_{
      *this, std::make_unique<std::atomic<bool>>()};
};

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 2) return 2;
  Tenants state;
  const auto ended = varve::Service::run_as_main(argv[1], state);
  if (!ended) std::cerr << ended.error().text() << "\n";
  return ended ? 0 : 1;
}
