#include "library/state/image_proof.h"

#include <fmt/format.h>

#include <charconv>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "fsimage/own_sections.h"
#include "fsimage/section_plan.h"
#include "library/state/record_tap.h"

namespace varve {
namespace {

// The size of the samples of all parts together. It is small because commits wait while the loop
// reads the samples.
constexpr std::size_t kSampleBytes = 256U << 10;

// The count and the summed digests of the first records of one part.
struct PartSample {
  std::uint64_t records = 0;
  std::uint64_t sum = 0;
  bool is_whole = false;

  void add(Bytes record) {
    ++records;
    sum += keyed_digest_of(record, 0);
  }
};

std::vector<PartSample> samples_of(const StateMachine& machine,
                                   const std::shared_ptr<const StateView>& view) {
  std::vector<PartSample> samples;
  try {
    SectionPlan plan;
    machine.save(view, plan);
    for (const SectionPlan::Part& part : plan.parts()) {
      PartSample& sample = samples.emplace_back();
      sample.is_whole = !RecordTap::read(part.produce, kSampleBytes / plan.parts().size(),
                                         [&](Bytes record) { sample.add(record); });
    }
  } catch (const std::exception&) {
    samples.clear();  // the checkpoint will hit the same exception, and report it
  }
  return samples;
}

RecordProducer compared_with(PartSample sample, RecordProducer produce) {
  return [sample, produce = std::move(produce), seen = PartSample()](RecordBuffer& chunk) mutable {
    const auto is_open = [&] { return sample.is_whole || seen.records < sample.records; };
    if (!is_open()) return produce(chunk);
    const bool has_more = RecordTap::pass(produce, chunk, [&](Bytes record) {
      if (is_open()) seen.add(record);
    });
    if ((!has_more || !is_open()) && (seen.records != sample.records || seen.sum != sample.sum))
      throw std::runtime_error(
          "its records have changed since freeze(), so the image would not have the state of its "
          "txid; let save() read only the view, and let the view share nothing that apply() "
          "changes");
    return has_more;
  };
}

class ComparingSink final : public ImageSink {
 public:
  ComparingSink(const std::vector<PartSample>& samples, ImageSink& sink)
      : samples_(samples), sink_(sink) {}

  void add_section(SectionInfo info, std::vector<RecordProducer> parts) override {
    for (RecordProducer& part : parts)
      if (next_ < samples_.size()) part = compared_with(samples_[next_++], std::move(part));
    sink_.add_section(std::move(info), std::move(parts));
  }

 private:
  const std::vector<PartSample>& samples_;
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

std::function<void(ImageSink&)> freeze_with_samples(StateMachine& machine) {
  std::shared_ptr<const StateView> view = machine.freeze_for_image();
  std::vector<PartSample> samples;
  if (machine.image_check() == ImageCheck::kRecords) samples = samples_of(machine, view);
  return [&machine, view = std::move(view), samples = std::move(samples)](ImageSink& sink) {
    ComparingSink comparing(samples, sink);
    machine.save(view, comparing);
  };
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
  if (noted == 0 || sum_of_checksums(machine) == noted) return ok();
  return fail(ErrorCode::kDamaged,
              "the loaded state has other checksums than this build had at the image's txid: "
              "apply() has changed what save() was reading, or load() does not restore all; "
              "Options::accept_changed_replay takes the image as it is");
}

}  // namespace varve
