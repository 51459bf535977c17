// Loads the sections of an image into the consumers that a state machine declares.
//
// Threads: the event loop's; consumers run on the workers.
// Errors:  kRefused when a required section has records and no consumer.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/task.h"
#include "base/workers.h"
#include "fsimage/image_directory.h"
#include "fsimage/image_reader.h"
#include "varve/image.h"

namespace varve {

class SectionLoader final : public ImageSource {
 public:
  explicit SectionLoader(ImageReader& image);

  TxId txid() const override { return TxId{image_.header().txid}; }
  const std::vector<Section>& sections() const override { return sections_; }
  void consume(std::uint32_t section_id, ChunkConsumer consumer) override {
    consumers_[section_id] = std::move(consumer);
  }

  // Gives the records to the declared consumers. Sections without one are not read.
  Task<Result<LoadedImage>> run(Workers& workers);
  // The same, but a required section may lack a consumer.
  Task<Result<LoadedImage>> run_in_part(Workers& workers);

 private:
  Result<void> check_required() const;

  ImageReader& image_;
  std::vector<Section> sections_;
  std::map<std::uint32_t, ChunkConsumer> consumers_;
};

// As ImageDirectory::load(), for an open image, which must outlive the task.
Task<Result<LoadedImage>> load_sections(ImageReader& image, Workers& workers,
                                        std::function<Result<void>(ImageSource&)> declare);

}  // namespace varve
