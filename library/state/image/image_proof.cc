#include "library/state/image/image_proof.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "fsimage/own_sections.h"
#include "fsimage/section_plan.h"
#include "library/state/image/record_tap.h"

namespace varve {
namespace {

// The size of the samples of all parts together.
constexpr std::size_t kSampleBytes = 256U << 10;

// The digest of the first records of one part.
struct PartSample {
  std::size_t room_bytes = 0;
  std::uint64_t sum = 0;

  void add(Bytes record) {
    if (room_bytes == 0) return;
    room_bytes -= std::min(room_bytes, record.size() + 8);  // as RecordTap counts
    sum += keyed_digest_of(record, 0);
  }
};

// Each part of a view is read at least twice, on any threads and in any order.
class PartSamples {
 public:
  explicit PartSamples(std::size_t parts) : part_bytes_((kSampleBytes / parts) + 1) {}

  PartSample begin() const { return {.room_bytes = part_bytes_}; }

  void compare(std::size_t part, const PartSample& sample) {
    constexpr const char* kText =
        "the records of a view have changed since freeze(), so the image would not have the state "
        "of "
        "its txid; let save() read only the view, and let the view share nothing that apply() "
        "changes";
    const std::scoped_lock lock(mutex_);
    if (first_sums_.emplace(part, sample.sum).first->second != sample.sum)
      throw std::runtime_error(kText);
  }

 private:
  const std::size_t part_bytes_;
  std::mutex mutex_;
  std::map<std::size_t, std::uint64_t> first_sums_;  // under mutex_
};

void read_samples(SectionPlan& plan, PartSamples& samples) {
  try {
    for (std::size_t part = 0; part < plan.parts().size(); ++part) {
      PartSample sample = samples.begin();
      RecordTap::read(plan.parts()[part].produce, sample.room_bytes,
                      [&](Bytes record) { sample.add(record); });
      samples.compare(part, sample);
    }
  } catch (...) {
    return;  // the checkpoint meets a producer's exception too, and reports it
  }
}

class ComparingSink final : public ImageSink {
 public:
  ComparingSink(std::shared_ptr<PartSamples> samples, ImageSink& sink)
      : samples_(std::move(samples)), sink_(sink) {}

  void add_section(SectionInfo info, std::vector<RecordProducer> parts) override {
    for (RecordProducer& part : parts)
      if (samples_ != nullptr && part) part = compared(std::move(part));
    sink_.add_section(std::move(info), std::move(parts));
  }

 private:
  RecordProducer compared(RecordProducer produce) {
    return [samples = samples_, part = next_++, produce = std::move(produce),
            seen = samples_->begin()](RecordBuffer& chunk) mutable {
      if (seen.room_bytes == 0) return produce(chunk);
      const bool has_more =
          RecordTap::pass(produce, chunk, [&](Bytes record) { seen.add(record); });
      if (!has_more || seen.room_bytes == 0) samples->compare(part, seen);
      return has_more;
    };
  }

  const std::shared_ptr<PartSamples> samples_;
  ImageSink& sink_;
  std::size_t next_ = 0;
};

// Returns 0 if the machine has no checksums.
std::uint64_t sum_of_checksums(const StateMachine& machine) {
  std::vector<PartChecksum> parts;
  machine.add_checksums(parts);
  std::uint64_t sum = 0;
  for (const PartChecksum& part : parts) sum += keyed_digest_of(as_bytes(part.name), part.value);
  return sum;
}

std::string checksum_prefix(std::uint64_t build) {
  return fmt::format("{}{:016x}_", kChecksumSectionPrefix, build);
}

}  // namespace

SampledView freeze_with_samples(StateMachine& machine, bool takes_samples) {
  const std::shared_ptr<const StateView> view = machine.freeze_for_image();
  const auto plan = std::make_shared<SectionPlan>();
  try {
    if (takes_samples && machine.image_check() == ImageCheck::kRecords) machine.save(view, *plan);
  } catch (const std::exception&) {
    plan->parts().clear();  // the checkpoint meets the same exception, and reports it
  }
  SampledView frozen;
  std::shared_ptr<PartSamples> samples;
  if (!plan->parts().empty()) {
    samples = std::make_shared<PartSamples>(plan->parts().size());
    frozen.take_samples = [view, plan, samples] { read_samples(*plan, *samples); };
  }
  frozen.declare = [&machine, view, samples](ImageSink& sink) {
    ComparingSink comparing(samples, sink);
    machine.save(view, comparing);
  };
  return frozen;
}

std::function<void(ImageSink&)> freeze_checksums(const StateMachine& machine, std::uint64_t build) {
  const bool is_checked = build != 0 && machine.image_check() != ImageCheck::kNone;
  return [build, sum = is_checked ? sum_of_checksums(machine) : 0](ImageSink& sink) {
    if (sum == 0) return;
    sink.add_section(
        {.name = fmt::format("{}{:016x}", checksum_prefix(build), sum), .required = false}, {});
  };
}

std::uint64_t checksums_in(const ImageSource& image, std::uint64_t build) {
  const std::string prefix = checksum_prefix(build);
  std::uint64_t sum = 0;
  for (const ImageSource::Section& section : image.sections())
    if (const std::string& name = section.info.name; name.starts_with(prefix))
      std::from_chars(name.data() + prefix.size(), name.data() + name.size(), sum, 16);
  return sum;
}

Result<void> check_loaded(const StateMachine& machine, std::uint64_t noted) {
  const std::uint64_t sum = noted == 0 ? 0 : sum_of_checksums(machine);
  if (sum == noted) return ok();
  // A program in Java gives no checksums while its heap is full. That says nothing of the image.
  if (sum == 0)
    return fail(ErrorCode::kRefused, "the program has not given the checksums of the loaded state");
  return fail(ErrorCode::kDamaged,
              "the loaded state has other checksums than this build had at the image's txid: "
              "apply() has changed what save() was reading, or load() does not restore all; "
              "Options::accept_changed_replay takes the image as it is");
}

}  // namespace varve
