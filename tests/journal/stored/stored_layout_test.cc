// The bytes of a journal in a store, and the golden files of its layout.
#include <filesystem>
#include <fstream>

#include "editlog/format/frame_parser.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_format.h"
#include "tests/journal/stored/stored_fixture.h"
#include "tests/support/formats_document.h"

namespace varve {
namespace {

class StoredLayout : public StoredFixture {
 protected:
  StoredLayout() {
    use_archive();
    store_.objects = golden("stored1/store");
    archive_.objects = golden("stored1/archive");
  }

  static std::map<std::string, StoreBytes> golden(const std::string& folder) {
    const std::string top = source_path("tests/golden/" + folder);
    std::map<std::string, StoreBytes> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(top)) {
      if (!entry.is_regular_file()) continue;
      StoreBytes& bytes = files[entry.path().lexically_relative(top)];
      bytes.resize(entry.file_size());
      std::ifstream(entry.path()).read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes));
    }
    return files;
  }
  std::string first_of(const std::string& prefix) {
    return std::string(as_text(store_.objects.at(store_.names(prefix).at(0))));
  }
  // With a digest that holds.
  static std::string with_line(std::string text, const std::string& key, const std::string& value) {
    const std::size_t begin = text.find("\n" + key + " ") + key.size() + 2;
    text.replace(begin, text.find('\n', begin) - begin, value);
    return seal_lines(text.substr(0, text.rfind("digest ")));
  }

  const Texts golden_texts_ = {"b", "c", std::string(1500, 'd')};
};

TEST_F(StoredLayout, the_golden_journal_is_read_and_continued) {
  Texts texts = golden_texts_;
  EXPECT_EQ(history(), texts);
  Process& writer = lead();
  EXPECT_EQ(writer.writer->epoch(), Epoch{3});
  EXPECT_TRUE(wait(writer.log().images().fetch(writer.journal->start().txid, own_images(writer))));
  commit(writer, {texts.emplace_back("e")});
  rest();
  EXPECT_EQ(history(), texts);
}

TEST_F(StoredLayout, records_are_written_as_the_golden_files_and_the_manual_have_them) {
  const std::string version = first_of("VERSION");
  const std::string head = first_of("images/");
  EXPECT_EQ(encode(must(decode_stored_version(as_bytes(version), ""))), version);
  EXPECT_EQ(encode(must(decode_object_head(as_bytes(head), ""))), head);
  EXPECT_EQ(formats::code_block("head"), head);
}

TEST_F(StoredLayout, each_flipped_byte_and_each_cut_of_a_record_is_refused) {
  const auto is_taken = [](std::string_view text) {
    return decode_stored_version(as_bytes(text), "") || decode_object_head(as_bytes(text), "");
  };
  for (const std::string& record : {first_of("VERSION"), first_of("segments/")}) {
    EXPECT_TRUE(is_taken(record));
    for (std::size_t i = 0; i < record.size(); ++i) {
      std::string flipped = record;
      flipped[i] ^= 1;
      EXPECT_FALSE(is_taken(flipped) || is_taken(record.substr(0, i))) << i;
    }
  }
}

TEST_F(StoredLayout, a_head_with_impossible_fields_or_a_newer_layout_is_refused) {
  const auto decoded_with = [&](const std::string& key, const std::string& value) {
    return code_of(decode_object_head(as_bytes(with_line(first_of("images/"), key, value)), ""));
  };
  EXPECT_EQ(decoded_with("bytes", "1"), std::nullopt);
  EXPECT_EQ(decoded_with("layout", "2"), ErrorCode::kNewerLayout);
  EXPECT_EQ(decoded_with("bytes", "18446744073709551615"), ErrorCode::kDamaged);
  EXPECT_EQ(decoded_with("part_bytes", "0"), ErrorCode::kDamaged);
  EXPECT_EQ(decoded_with("parts", "a/../b"), ErrorCode::kDamaged);
}

TEST_F(StoredLayout, no_damaged_object_gives_another_history) {
  for (SimStore* store : {&store_, &archive_}) {
    for (auto& [name, bytes] : store->objects) {
      const StoreBytes whole = bytes;
      StoreBytes flipped = whole;
      flipped.at(whole.size() / 2) ^= std::byte{1};
      for (const StoreBytes& damaged : {flipped, StoreBytes(), StoreBytes(whole.size())}) {
        bytes = damaged;
        EXPECT_EQ(try_history().value_or(golden_texts_), golden_texts_) << name;
      }
      bytes = whole;
    }
  }
}

TEST_F(StoredLayout, the_parts_of_a_segment_are_the_bytes_of_its_file) {
  const StoreBytes file = golden("1/rm/journal").lower_bound("edits_0")->second;
  const auto header = load_as<SegmentHeader>(file);
  const auto trailer = load_as<SegmentTrailer>(Bytes(file).last(kSectorBytes));
  store_.objects.clear();
  archive_.traits = {};
  StoredVersion version = new_stored_version(world_.random());
  version.namespace_id = header.namespace_id;
  version.start.position.digest = header.previous;
  auto log = must(wait(StoredLog::open_to_write(world_.seams(), place_, version)));
  const Bytes frames = Bytes(file).first(trailer.frames_end).subspan(kFramesOffset);
  must(wait(log->commit(must(parse_frames(frames, nullptr, header.namespace_id, 0, "")))));
  StoredKeeper keeper(*log, Epoch{0});
  must(wait(keeper.put_segment(*read_stored(*log, TxId{0}, log->end().txid), Digest())));
  const ObjectHead head = must(wait(log->segment_head(TxId{1}, log->end().txid)));
  EXPECT_TRUE(must(wait(log->objects().get_part(head, 0))) == file);
}

}  // namespace
}  // namespace varve
