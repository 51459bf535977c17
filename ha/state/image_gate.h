// What stands between an image and the state machine: Varve's own sections, and the check of
// records that a program with another schema has written.
//
// Threads: the event loop's; the checks run with the consumers, on the workers.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "ha/state/shaped_schema.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

// The image as the state machine sees it. A consumer fails with kRefused at a record of which the
// program would miss a part (protocol R82).
class ImageGate final : public ImageSource {
 public:
  // `written`: the image's schema. It may reset the machine. The source outlives the load.
  ImageGate(ImageSource& source, const SchemaInfo& written, StateMachine& machine);

  TxId txid() const override { return source_.txid(); }
  const std::vector<Section>& sections() const override { return sections_; }
  void consume(std::uint32_t section_id, ChunkConsumer consumer) override;

 private:
  struct Check {
    std::string section;
    ShapeGap gap;
  };

  ImageSource& source_;
  std::vector<Section> sections_;
  std::map<std::uint32_t, Check> checks_;  // by section
};

// Passes sections on. One with the id 0 gets the highest id that is still free.
class FreeSectionIds final : public ImageSink {
 public:
  explicit FreeSectionIds(ImageSink& sink) : sink_(sink) {}

  // After the state machine's sections, whose id 0 is a mistake.
  void begin_own_sections() { gives_ids_ = true; }
  void add_section(SectionInfo info, std::vector<RecordProducer> parts) override;

 private:
  ImageSink& sink_;
  std::set<std::uint32_t> taken_;
  bool gives_ids_ = false;
};

}  // namespace varve
