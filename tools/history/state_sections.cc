#include "tools/history/state_sections.h"

#include <utility>

#include "fsimage/section_plan.h"

namespace varve {

namespace {

// Holds one record, and passes it on when the producer has filled it.
class PassingBuffer final : public RecordBuffer {
 public:
  explicit PassingBuffer(const std::function<void(Bytes)>& use) : use_(use) {}

  std::span<std::byte> add(std::size_t bytes) override {
    pass_on();
    holds_record_ = true;
    record_.resize(bytes);
    return record_;
  }
  bool full() const override { return false; }
  void pass_on() {
    if (std::exchange(holds_record_, false)) use_(record_);
  }

 private:
  const std::function<void(Bytes)>& use_;
  std::vector<std::byte> record_;
  bool holds_record_ = false;
};

}  // namespace

std::vector<SectionInfo> StateSections::list() const {
  SectionPlan plan;
  machine_.save(view_, plan);
  return plan.sections();
}

void StateSections::read(std::string_view section, const std::function<void(Bytes)>& use) const {
  SectionPlan plan;
  machine_.save(view_, plan);
  PassingBuffer buffer(use);
  for (SectionPlan::Part& part : plan.parts()) {
    if (plan.sections()[part.section].name != section) continue;
    while (part.produce(buffer)) buffer.pass_on();
  }
  buffer.pass_on();
}

}  // namespace varve
