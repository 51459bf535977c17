#include "tools/image/image_importer.h"

#include <algorithm>

#include "base/result.h"
#include "editlog/format/txid_limit.h"
#include "fsimage/image_names.h"
#include "fsimage/image_reader.h"
#include "fsimage/image_writer.h"
#include "fsimage/state_digest.h"
#include "tools/view/entry_fields.h"
#include "tools/view/import_schema.h"
#include "tools/view/load_checks.h"
#include "tools/view/record_exchange.h"

namespace varve {

namespace {

class ImageImporter final : public Importer {
 public:
  explicit ImageImporter(NewFiles& files) : files_(files) {}

  Task<Result<void>> begin(const Element& head) override {
    CO_TRY(read_head(head));
    CO_ASSIGN_OR_RETURN(file_, co_await files_.create());
    files_.name_last(image_name(point_.position.txid));
    writer_ = kj::heap<ImageWriter>(*file_, point_, sections_, chunk_bytes_);
    co_return co_await writer_->write_header();
  }

  Task<Result<void>> take(const Element& entry) override {
    const bool begins_chunk = entry.find("chunk") != nullptr;
    if (begins_chunk || (chunk_ && chunk_->raw_bytes() >= kChunkBytesMax))
      CO_TRY(co_await write_chunk());
    co_return begins_chunk ? choose_section(entry) : add_record(entry);
  }

  Task<Result<Digest>> finish() override {
    CO_TRY(co_await write_chunk());
    // The first images had no digest of the state.
    const Digest state = point_.state == Digest{} ? Digest{} : state_.finish();
    CO_ASSIGN_OR_RETURN(const SavedImage saved, co_await writer_->finish(state));
    co_return saved.digest;
  }

  Task<Result<void>> check(Workers& workers) override {
    writer_ = nullptr;
    CO_ASSIGN_OR_RETURN(auto image, co_await ImageReader::open(kj::mv(file_)));
    co_return co_await check_own_sections(workers, *image);
  }

 private:
  Result<void> read_head(const Element& head) {
    EntryFields fields(head);
    fields.expect_only({"export", "version", "namespace", "lineage", "txid", "epoch", "log_digest",
                        "state", "chunk_bytes", "configuration", "sections", "schema_name",
                        "transaction_type", "schema"});
    point_.namespace_id = fields.uuid("namespace");
    point_.lineage = fields.number("lineage");
    point_.position = {TxId{fields.number("txid", kTxidMax)}, Epoch{fields.number("epoch")},
                       fields.digest("log_digest")};
    point_.configuration = fields.bytes("configuration");
    point_.schema = {.compiled = fields.bytes("schema"),
                     .transaction_type = fields.number("transaction_type"),
                     .name = fields.text("schema_name")};
    point_.state = fields.digest("state");
    chunk_bytes_ = fields.number("chunk_bytes", kChunkBytesMax);
    fields.expect(chunk_bytes_ > 0, "chunk_bytes", "at least 1");
    fields.expect(point_.configuration.size() <= kImageConfigurationBytesMax, "configuration",
                  "fewer bytes");
    fields.expect(fields.has("sections") && head.find("sections")->may_be(Shape::kList), "sections",
                  "a list");
    TRY(fields.result());
    for (const Element& section : head.find("sections")->children()) TRY(declare(section));
    schema_.load(point_.schema.compiled);
    return ok();
  }

  Result<void> declare(const Element& section) {
    EntryFields fields(section);
    fields.expect_only({"id", "name", "record_type", "flags"});
    const std::uint64_t flags =
        fields.number("flags", kSectionRequired | kSectionCompressed | kSectionCanonical);
    const SectionInfo info{.id = static_cast<std::uint32_t>(fields.number("id", kSectionIdMax)),
                           .name = fields.text("name"),
                           .record_type = fields.number("record_type"),
                           .required = (flags & kSectionRequired) != 0,
                           .compress = (flags & kSectionCompressed) != 0,
                           .canonical = (flags & kSectionCanonical) != 0};
    fields.expect(index_of(info.id) == sections_.size(), "id", "another one for each section");
    TRY(fields.result());
    if (const std::string defect = section_defect(info); !defect.empty())
      return fail(ErrorCode::kInvalidArgument, defect);
    sections_.push_back(info);
    return ok();
  }

  std::size_t index_of(std::uint64_t id) const {
    return static_cast<std::size_t>(std::ranges::find(sections_, id, &SectionInfo::id) -
                                    sections_.begin());
  }

  Result<void> choose_section(const Element& entry) {
    EntryFields fields(entry);
    fields.expect_only({"chunk", "section"});
    const std::size_t index = index_of(fields.number("chunk"));
    fields.expect(index < sections_.size() && index >= section_.value_or(0), "chunk",
                  "the id of a section, in the order of the first entry");
    TRY(fields.result());
    section_ = index;
    schema_.choose(sections_[index].record_type);
    return ok();
  }

  Result<void> add_record(const Element& entry) {
    if (!section_)
      return fail(ErrorCode::kInvalidArgument,
                  "expected an entry \"chunk\" before the first record");
    EntryFields fields(entry);
    fields.expect_only({"record", "layout", "bytes"});
    TRY(fields.result());
    ASSIGN_OR_RETURN(const std::string record, import_record(schema_.records(), entry));
    if (record.size() > kRecordBytesMax)
      return fail(ErrorCode::kTooLarge, "the record has 4 GiB or more");
    if (!chunk_)
      chunk_.emplace(AlignedBuffer(ChunkBuilder::buffer_bytes(chunk_bytes_)), chunk_bytes_);
    std::ranges::copy(as_bytes(record), chunk_->add(record.size()).begin());
    return ok();
  }

  Task<Result<void>> write_chunk() {
    if (!chunk_) co_return ok();
    const SectionInfo& section = sections_[*section_];
    state_.add(section, StateDigest::sum_of(chunk_->raw()));
    std::vector<ImageWriter::Placed> placed;
    placed.push_back({*section_, encoder_.encode(*chunk_, section.compress)});
    chunk_.reset();
    const GiveWay at_full_speed;
    co_return co_await writer_->write_chunks(placed, at_full_speed);
  }

  NewFiles& files_;
  ImagePoint point_;
  std::size_t chunk_bytes_ = 0;
  std::vector<SectionInfo> sections_;
  std::optional<std::size_t> section_;  // of the next records
  ImportSchema schema_;
  std::optional<ChunkBuilder> chunk_;  // has at least one record
  ChunkEncoder encoder_;
  StateDigest state_;
  kj::Own<File> file_;
  kj::Own<ImageWriter> writer_;  // destroyed first
};

}  // namespace

kj::Own<Importer> image_importer(NewFiles& files, const ImportOptions& /*options*/) {
  return kj::heap<ImageImporter>(files);
}

}  // namespace varve
