#include "fsimage/state_digest.h"

#include <mutex>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "fsimage/image_saver.h"
#include "fsimage/image_writer.h"
#include "fsimage/own_sections.h"
#include "fsimage/section_plan.h"

namespace varve {
namespace {

// Takes everything and keeps nothing.
class NoFile final : public File {
 public:
  const std::string& path() const override { return path_; }
  kj::Promise<Result<std::size_t>> read(std::uint64_t, MutableBytes) override {
    return Result<std::size_t>(0);
  }
  kj::Promise<Result<void>> write(std::uint64_t, std::vector<Bytes>, RunOn) override {
    return ok();
  }
  kj::Promise<Result<void>> write_durably(std::uint64_t, std::vector<Bytes>, RunOn) override {
    return ok();
  }
  kj::Promise<Result<void>> sync() override { return ok(); }
  kj::Promise<Result<void>> truncate(std::uint64_t) override { return ok(); }
  kj::Promise<Result<void>> preallocate(std::uint64_t) override { return ok(); }
  kj::Promise<Result<std::uint64_t>> size() override { return Result<std::uint64_t>(0); }

 private:
  const std::string path_ = "the checksum of a state";
};

void add_record(StateDigest::Sum& sum, Bytes record) {
  const Digest digest = digest_of(record);
  ++sum.records;
  sum.low += digest.low;
  sum.high += digest.high;
}

}  // namespace

StateDigest::Sum StateDigest::sum_of(Bytes records) {
  Sum sum;
  while (!records.empty()) {
    const std::uint64_t length = load_as<std::uint64_t>(records);
    add_record(sum, records.subspan(8, length));
    records = records.subspan(record_space(length));
  }
  return sum;
}

void StateDigest::add(const SectionInfo& section, const Sum& chunk) {
  if (chunk.records == 0 || is_own_section(section.name)) return;
  names_.try_emplace(section.id, section.name);
  Sum& sum = sections_[section.id];
  sum.records += chunk.records;
  sum.low += chunk.low;
  sum.high += chunk.high;
}

Digest StateDigest::finish() const {
  DigestStream all;
  for (const auto& [id, sum] : sections_) {
    const std::uint64_t number = id;
    all.add(bytes_of(number));
    all.add(bytes_of(sum));
  }
  return all.finish();
}

std::vector<SectionDigest> StateDigest::sections() const {
  std::vector<SectionDigest> all;
  for (const auto& [id, sum] : sections_) {
    const std::string& name = names_.at(id);
    all.push_back({name, keyed_digest_of(bytes_of(sum), digest_of(as_bytes(name)).low)});
  }
  return all;
}

Task<Result<StateDigest>> digest_state(Seams seams, std::function<void(ImageSink&)> declare,
                                       Pace pace) {
  SectionPlan plan;
  declare(plan);
  CO_TRY(plan.check());
  plan.store_uncompressed();
  NoFile nowhere;
  const SaveOptions options{.pace = std::move(pace)};
  ImageWriter writer(nowhere, ImagePoint{}, plan.sections(), options.chunk_bytes);
  ImageSaver saver(seams, plan, writer, options);
  CO_TRY(co_await saver.run());
  co_return saver.state();
}

Task<Result<StateDigest>> digest_image(ImageDirectory& images, TxId txid) {
  StateDigest state;
  std::mutex mutex;
  const std::function<Result<void>(ImageSource&)> declare = [&](ImageSource& source) {
    for (const ImageSource::Section& section : source.sections())
      source.consume(section.info.id,
                     [&, info = section.info](std::uint32_t, const RecordView& records) {
                       StateDigest::Sum sum;
                       for (std::size_t i = 0; i < records.count(); ++i)
                         add_record(sum, records.record(i));
                       const std::lock_guard lock(mutex);
                       state.add(info, sum);
                       return ok();
                     });
    return ok();
  };
  CO_TRY(co_await images.load(txid, declare));
  co_return state;
}

}  // namespace varve
