// A MapReader for a map of a RecordState.
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <optional>
#include <vector>

#include "base/out_of_memory.h"
#include "base/result.h"
#include "library/json/any_bytes.h"
#include "library/json/json_element.h"
#include "library/json/record_printer.h"
#include "library/records/frozen_table.h"
#include "library/records/key_as_text.h"
#include "library/records/key_copier.h"
#include "library/records/key_search.h"
#include "library/records/key_slots.h"
#include "library/records/map_set.h"
#include "library/records/record_cells.h"
#include "library/records/record_table.h"
#include "library/state_reads/map_reader.h"

namespace varve {
namespace {

using detail::KeyCopy;
using detail::KeyPart;

// A key that is an object of the program may have no text, so its record stands for it.
constexpr char kPositionOfRecord = 'r';

void write_key_part(const KeyPart& part, JsonWriter& json) {
  if (part.kind == KeyPart::Kind::kUnsigned) return json.unsigned_integer(part.number);
  if (part.kind == KeyPart::Kind::kSigned) return json.integer(part.as_signed());
  if (part.kind != KeyPart::Kind::kFloat) return write_any_text(detail::text_of(part), json);
  if (part.bytes == sizeof(float)) return json.number(static_cast<float>(part.as_float()));
  json.number(part.as_float());
}

void write_plain_key(detail::KeySpan key, JsonWriter& json) {
  if (key.count == 1) return write_key_part(key.parts[0], json);
  json.begin_array();
  for (const KeyPart& part : key) write_key_part(part, json);
  json.end_array();
}

// Resets each secret field. False: the value has none.
bool clear_secrets(const CompiledSchema& schema, capnp::DynamicValue::Builder value) {
  bool has_any = false;
  if (value.getType() == capnp::DynamicValue::LIST) {
    auto list = value.as<capnp::DynamicList>();
    for (unsigned i = 0; i < list.size(); ++i) has_any |= clear_secrets(schema, list[i]);
  } else if (value.getType() == capnp::DynamicValue::STRUCT) {
    auto fields = value.as<capnp::DynamicStruct>();
    for (const capnp::StructSchema::Field field : fields.getSchema().getFields()) {
      if (!fields.has(field)) continue;
      if (schema.is_secret(field)) fields.clear(field);
      has_any |= schema.is_secret(field) || clear_secrets(schema, fields.get(field));
    }
  }
  return has_any;
}

class RecordMapReader final : public MapReader {
 public:
  RecordMapReader(const detail::RecordTable& table, const detail::RecordSource& source,
                  const state_wire::Question& question, const CompiledSchema* schema)
      : table_(table), source_(source), question_(question), schema_(schema) {}

  Result<std::uint64_t> size() override { return detail::values_below(*source_.root); }

  Result<void> find(std::string_view key, const Visit& visit) override {
    ASSIGN_OR_RETURN(const KeyCopy wanted, typed_key(table_.is_value() ? "0" : key));
    const detail::TreePlace place = detail::find_key(*source_.root, layout_, wanted.parts());
    if (place.is_found) TRY(visit({{}, detail::record_at(place.leaf, place.index)}));
    return ok();
  }

  Result<void> scan(std::string_view position, const Visit& visit) override {
    std::size_t rank = 0;
    if (!position.empty()) {
      ASSIGN_OR_RETURN(const KeyCopy after, key_at(position));
      rank = detail::keys_before(*source_.root, layout_, after.parts(), true);
    }
    for (auto at = detail::TreeCursor::at_rank(*source_.root, rank); at.leaf != nullptr;
         at.step_and_fetch()) {
      ASSIGN_OR_RETURN(const bool goes_on, visit({{}, detail::record_at(at.leaf, at.index)}));
      if (!goes_on) break;
    }
    return ok();
  }

  std::string position_of(StoredRecord stored) override {
    if (const auto text = typed_text(key_of(stored.record))) return kPositionOfKey + *text;
    return kPositionOfRecord +
           without_secrets(stored.record).value_or(std::string(as_text(stored.record)));
  }

  Result<void> show(StoredRecord stored, KeyedRecord& shown) override {
    const KeyCopy key = key_of(stored.record);
    if (question_.form == RecordForm::kBytes) {
      shown.key = typed_text(key).value_or("");
      shown.record = as_text(stored.record);
      return ok();
    }
    shown.key = json_for(question_, [&](JsonWriter& json) { write_key(key, json); });
    TRY(printer_.read(stored.record, [&](capnp::DynamicStruct::Reader record) {
      shown.record = json_for(question_, [&](JsonWriter& json) {
        printer_.print_part(stored.record, record, table_.type(), json);
      });
    }));
    // One text in place of all keys would merge the records of a mirror.
    if (!has_secret_key(stored.record, key)) return ok();
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the key of {} is secret: ask for the secrets, or choose other maps",
                            table_.name()));
  }

 private:
  bool has_object_keys() const { return layout_.parts[0].kind == KeyPart::Kind::kObject; }

  // The result may point into the record.
  KeyCopy key_of(Bytes record) const {
    KeyCopy key;
    detail::copy_key_of(detail::ReadRecord(record), source_.key_of, key);
    return key;
  }

  // A key with several parts may be a list in JSON, because a part may have a slash.
  Result<KeyCopy> typed_key(std::string_view text) const {
    KeyCopy key = detail::key_of_text(text, layout_);
    if (layout_.count > 1 && text.starts_with('['))
      if (const Result<Document> list = parse_json(text, 2)) {
        std::vector<std::string> parts;
        for (const Element& part : list->root().children())
          parts.push_back(without_byte_escapes(part.text));
        key = detail::key_of_texts(parts, layout_);
      }
    if (key.is_set()) return key;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{:?} does not fit the type of the keys of {}", text.substr(0, 100),
                            table_.name()));
  }

  Result<KeyCopy> key_at(std::string_view position) const {
    if (position.front() == kPositionOfKey) return typed_key(position.substr(1));
    const std::string aligned(position.substr(1));
    KeyCopy key;
    detail::KeyCopier copier(key, {});
    if (detail::RecordTable::key_of_stored(source_.key_of, as_bytes(aligned), copier)) return key;
    return fail(ErrorCode::kInvalidArgument, "the position is not of " + table_.name());
  }

  // The text for typed_key(). nullopt: the key is an object that has none.
  std::optional<std::string> typed_text(const KeyCopy& key) const {
    std::string text = detail::text_of_key(key.parts());
    if (layout_.count > 1 &&
        (text.starts_with('[') || std::ranges::count(text, '/') >= layout_.count))
      return json_for(question_, [&](JsonWriter& json) { write_plain_key(key.parts(), json); });
    if (!has_object_keys()) return text;
    const KeyCopy again = detail::key_of_text(text, layout_);
    if (again.is_set() && detail::compare_keys(again.parts(), key.parts()) == 0) return text;
    return std::nullopt;
  }

  void write_key(const KeyCopy& key, JsonWriter& json) const {
    if (!has_object_keys()) return write_plain_key(key.parts(), json);
    const std::optional<std::string> text = typed_text(key);
    text ? write_any_text(*text, json) : json.null();
  }

  // nullopt: the record has nothing to hide.
  std::optional<std::string> without_secrets(Bytes record) const {
    if (schema_ == nullptr || !schema_->has_secrets()) return std::nullopt;
    capnp::MallocMessageBuilder message(static_cast<unsigned>(record.size() / 8));
    message.setRoot(detail::ReadRecord(record).root);
    if (!clear_secrets(*schema_, message.getRoot<capnp::DynamicStruct>(table_.type())))
      return std::nullopt;
    const kj::Array<capnp::word> words =
        message.getRoot<capnp::AnyStruct>().asReader().canonicalize();
    return std::string(words.asChars().begin(), words.asChars().size());
  }

  // Only the key function knows which fields it reads. So it gets the record without the secrets.
  bool has_secret_key(Bytes record, const KeyCopy& key) const try {
    const std::optional<std::string> bare = without_secrets(record);
    return bare && detail::compare_keys(key_of(as_bytes(*bare)).parts(), key.parts()) != 0;
  } catch (const std::exception& error) {
    if (is_lack_of_memory(error)) throw;
    return true;
  }

  const detail::RecordTable& table_;  // only its constants are read
  const detail::RecordSource& source_;
  const detail::TreeLayout& layout_ = *source_.layout;
  const state_wire::Question& question_;
  const CompiledSchema* const schema_;
  const RecordPrinter printer_{schema_, table_.type(), Secrets::kHide};
};

}  // namespace

std::unique_ptr<MapReader> read_record_map(const RecordMaps& state, const StateView& view,
                                           std::size_t map, const state_wire::Question& question,
                                           const CompiledSchema* schema) {
  return std::make_unique<RecordMapReader>(
      *detail::MapSet::of(state).maps().at(map),
      dynamic_cast<const FrozenMaps&>(view).sections.at(map)->source(), question, schema);
}

}  // namespace varve
