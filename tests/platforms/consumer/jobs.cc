// jobs JOURNAL: a state machine whose transactions are messages of the user's own schema.
#include <capnp/message.h>

#include <cstring>
#include <iostream>

#include "jobs.capnp.h"
#include "jobs.schema.h"
#include "varve/capnp.h"
#include "varve/engine.h"

namespace {

// The state: the newest job.
class Jobs final : public varve::StateMachine {
 public:
  varve::SchemaInfo schema() const override {
    return {.compiled = std::string(varve::schemas::jobs()),
            .transaction_type = capnp::typeId<jobs::Change>(),
            .name = "jobs"};
  }
  varve::Result<void> validate(varve::Bytes transaction) const override {
    return varve::check_message<jobs::Change>(transaction);
  }
  varve::Reply apply(varve::TxId, varve::Bytes transaction) override {
    varve::MessageView message(transaction);
    const auto change = message.root<jobs::Change>();
    newest_ = change.getJob();
    return {.code = newest_, .data = change.getCommand().cStr()};
  }

  std::shared_ptr<const varve::StateView> freeze() override {
    return std::make_shared<View>(newest_);
  }
  void save(std::shared_ptr<const varve::StateView> view, varve::ImageSink& sink) const override {
    const std::uint64_t newest = static_cast<const View&>(*view).newest;
    sink.add_section({.id = 1, .name = "newest"},
                     {[newest, given = false](varve::RecordBuffer& chunk) mutable {
                       if (given) return false;
                       std::memcpy(chunk.add(sizeof(newest)).data(), &newest, sizeof(newest));
                       return given = true;
                     }});
  }
  varve::Result<void> load(varve::ImageSource& source) override {
    source.consume(1,
                   [this](std::uint32_t, const varve::RecordView& records) -> varve::Result<void> {
                     std::memcpy(&newest_, records.record(0).data(), sizeof(newest_));
                     return {};
                   });
    return {};
  }
  varve::Result<void> finish_load() override { return {}; }
  void reset() override { newest_ = 0; }

 private:
  struct View final : varve::StateView {
    explicit View(std::uint64_t frozen) : newest(frozen) {}
    std::uint64_t newest;
  };

  std::uint64_t newest_ = 0;
};

int fail_with(const std::string& text) {
  std::cerr << "jobs: " << text << "\n";
  return 1;
}

}  // namespace

int main(int, char** argv) {
  Jobs state;
  varve::Options options;
  options.journal = argv[1];
  options.create_if_missing = true;
  options.segment_bytes_max = options.disk_reserve_bytes = 1 << 20;
  auto engine = varve::Engine::open(options, state);
  if (!engine) return fail_with(engine.error().text());

  capnp::MallocMessageBuilder message;
  auto change = message.initRoot<jobs::Change>();
  change.setJob(7);
  change.setCommand("make all");
  change.setPassword("swordfish");
  const auto done = (*engine)->submit(varve::MessageBytes(change).bytes()).get();
  if (!done) return fail_with(done.error().text());
  if (done->reply.code != 7 || done->reply.data != "make all")
    return fail_with("the reply is of another job");

  // With a segment table before it, as capnp::writeMessage() would write it.
  const auto array = capnp::messageToFlatArray(message);
  const auto refused =
      (*engine)->submit(std::as_bytes(std::span(array.begin(), array.size()))).get();
  if (refused || refused.error().code() != varve::ErrorCode::kRefused)
    return fail_with("a message with a segment table is taken");
  return 0;
}
