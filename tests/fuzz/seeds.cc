#include "tests/fuzz/seeds.h"

#include <filesystem>
#include <map>

#include "base/bytes.h"
#include "base/check.h"
#include "editlog/format/control.h"
#include "editlog/format/segment_format.h"
#include "fsimage/image_format.h"
#include "fsimage/table_of_contents.h"
#include "journal/inode_record.h"
#include "journal/node/upkeep/scrub_record.h"
#include "journal/open/used_journal.h"
#include "journal/quorum/reader/known_members.h"
#include "rm/rm.capnp.h"
#include "tests/fuzz/node_seeds.h"
#include "tests/support/test_paths.h"
#include "tests/tools/observatory.h"

namespace varve::fuzz {

namespace {

namespace fs = std::filesystem;
using Seeds = std::map<std::string, std::vector<std::string>, std::less<>>;

// `has_schema`: the segment so far has the resource manager's. The entry points know no other.
void add_transactions(const FrameHeader& header, Bytes body, bool& has_schema, Seeds& seeds) {
  for (TransactionCursor cursor(header, body); cursor.next();) {
    const std::string bytes(as_text(cursor.bytes()));
    if (header.frame_kind() == FrameKind::kData) {
      if (!has_schema) continue;
      seeds["record"].push_back(bytes);
      seeds["operations"].push_back(bytes);
      continue;
    }
    seeds["control"].push_back(bytes);
    const auto start = decode_segment_start(cursor.bytes());
    if (!start || header.frame_kind() != FrameKind::kSegmentStart) continue;
    has_schema = start->transaction_type == capnp::typeId<schema::rm::Transaction>();
    if (has_schema) seeds["schema"].push_back(start->schema);
  }
}

void add_segment(const std::string& file, Seeds& seeds) {
  seeds["segment"].push_back(file);
  Bytes rest = as_bytes(file).subspan(kFramesOffset);
  bool has_schema = false;
  while (rest.size() >= sizeof(FrameHeader)) {
    const auto header = load_as<FrameHeader>(rest);
    if (header.magic != kFrameMagic) return;
    const Bytes frame = rest.first(header.frame_bytes());
    seeds["frame"].emplace_back(as_text(frame));
    add_transactions(header, frame.subspan(sizeof(FrameHeader), header.body_bytes), has_schema,
                     seeds);
    rest = rest.subspan(header.frame_bytes());
  }
}

void add_image(const std::string& file, Seeds& seeds) {
  seeds["image"].push_back(file);
  const Bytes bytes = as_bytes(file);
  const auto trailer = load_as<ImageTrailer>(bytes.last(sizeof(ImageTrailer)));
  const Bytes table = bytes.subspan(trailer.toc_offset, trailer.toc_bytes);
  seeds["toc"].emplace_back(as_text(table));
  const auto toc = TableOfContents::decode(table, trailer.toc_offset);
  CHECK(toc.has_value(), toc.error().text());
  for (const ChunkEntry& chunk : toc->chunks)
    seeds["chunk"].emplace_back(
        as_text(bytes.subspan(chunk.offset, chunk_file_bytes(chunk.stored_bytes))));
}

void add_file(const fs::path& path, Seeds& seeds) {
  const std::string name = path.filename();
  const std::string bytes = testing::read_file(path);
  if (bytes.starts_with("varve head\n") || bytes.starts_with("varve stored journal\n") ||
      bytes.starts_with("varve backup entry ") || name == "BACKUP" ||
      path.parent_path().filename() == "notes")
    return seeds["stored"].push_back(bytes);
  if (name.starts_with("edits_")) add_segment(bytes, seeds);
  if (name.starts_with("fsimage_")) add_image(bytes, seeds);
  if (name == "VERSION") seeds["version"].push_back(bytes);
  if (name == "slots")
    seeds["slot"] = {bytes.substr(0, bytes.size() / 2), bytes.substr(bytes.size() / 2)};
}

Seeds gather() {
  Seeds seeds;
  for (const auto& entry : fs::recursive_directory_iterator(source_path("tests/golden"))) {
    if (entry.is_regular_file()) add_file(entry.path(), seeds);
  }
  seeds["members"].push_back(
      encode_known_members({{1, 2}, 3, TxId{42}, {"h1:8485", "[::1]:8485"}}));
  seeds["members"].push_back(encode_scrub_record({std::chrono::minutes(70), TxId{42}}));
  seeds["members"].push_back(encode_inode_record({"0123", {7, 100}, {8, 200}}));
  seeds["members"].push_back(encode_used_journal({{1, 2}, 3, "zk://z1:2181/varve/rm"}));
  seeds["stream"] = stream_seeds();
  seeds["node"] = node_seeds();
  seeds["answers"] = answers_seeds();
  seeds["submit"] = submit_seeds();
  seeds["http"] = http_seeds();
  seeds["schema"].push_back(testing::observatory_schema());
  seeds["record"].emplace_back(as_text(testing::make_full_night().bytes()));
  return seeds;
}

}  // namespace

std::vector<std::string> seeds_of(std::string_view entry_point) {
  static const Seeds seeds = gather();
  const auto found = seeds.find(entry_point);
  CHECK(found != seeds.end(), entry_point);
  return found->second;
}

}  // namespace varve::fuzz
