// Adapters between an image and the state machine. They keep Varve's own sections apart from the
// machine's, and check the records that a program with another schema has written.
//
// Threads: the event loop's; the checks run with the consumers, on the workers.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "library/state/program/program_state.h"
#include "library/state/program/shaped_schema.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

// The image as the state machine sees it, without Varve's own sections. If the image has another
// schema, the gate checks each record before the consumer gets it. The load fails with kRefused at
// a record that this program understands less well than its writer did (protocol R82). Residue, the
// leftover of another member of a union, is cleared where the program would misread it (R100).
class ImageGate final : public ImageSource {
 public:
  // `source` must outlive the load.
  explicit ImageGate(ImageSource& source);
  // Compares the image's schema `written` with the program's, and sets up the checks. Call it
  // before the load, because it may reset the machine.
  // kRefused: the program's schema gives stored bytes another meaning (R103).
  Result<void> compare(const SchemaInfo& written, const ProgramState& program);

  TxId txid() const override { return source_.txid(); }
  const std::vector<Section>& sections() const override { return sections_; }
  void consume(std::uint32_t section_id, ChunkConsumer consumer) override;
  // Describes the progress of the load, for an operator. May be called after the source is
  // destroyed.
  std::string progress() const;

 private:
  struct Check {
    std::string section;
    ShapeGap gap;
  };

  ImageSource& source_;
  std::vector<Section> sections_;
  std::map<std::uint32_t, Check> checks_;  // by section
  const TxId txid_ = source_.txid();
  std::uint64_t records_ = 0;  // of the sections that have a consumer
  const std::shared_ptr<std::atomic<std::uint64_t>> loaded_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
};

// Passes sections on to another sink. Varve's own sections come with the id 0, and get the highest
// id that is still free, so they never clash with the state machine's.
class FreeSectionIds final : public ImageSink {
 public:
  explicit FreeSectionIds(ImageSink& sink) : sink_(sink) {}

  // Call this after the state machine has added its sections. Until then an id of 0 is the
  // machine's mistake, and is passed on unchanged.
  void begin_own_sections() { gives_ids_ = true; }
  void add_section(SectionInfo info, std::vector<RecordProducer> parts) override;

 private:
  ImageSink& sink_;
  std::set<std::uint32_t> taken_;
  bool gives_ids_ = false;
};

}  // namespace varve
