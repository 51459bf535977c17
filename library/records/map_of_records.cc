#include "varve/detail/map_of_records.h"

#include "library/records/map_set.h"
#include "library/records/record_table.h"

namespace varve::detail {

const StateMachine& machine_of(const RecordMaps& state) {
  return state;
}

void note_bytes(const StateMachine& machine, ObjectBytes member) {
  if (const auto* maps = dynamic_cast<const RecordMaps*>(&machine))
    MapSet::of(*maps).members().push_back(member);
}

const StateMachine& MapOfRecords::machine() const {
  return table_->state();
}

MapOfRecords::MapOfRecords(RecordMaps& state, const std::string& name, const MessageCheck& records,
                           const KeyFunction& key, bool is_value)
    : table_(new RecordTable(state, name, records, key, is_value)) {}

MapOfRecords::~MapOfRecords() {
  delete table_;
}

void MapOfRecords::put(capnp::AnyStruct::Reader record, const RecordChange* change) {
  table_->put(record, change);
}

void MapOfRecords::put_canonical(Bytes record) {
  table_->put_canonical(record);
}

bool MapOfRecords::change(const KeyParts& key, const RecordChange& change) {
  return !source().cannot_have(key) && table_->change(key, change);
}

bool MapOfRecords::erase(const KeyParts& key) {
  return !source().cannot_have(key) && table_->erase(key);
}

void MapOfRecords::clear() {
  table_->clear();
}

const RecordSource& MapOfRecords::source() const {
  return table_->source();
}

const RecordSource& MapOfRecords::add_index(const KeyFunction& key) {
  return table_->add_index(key);
}

const FrozenReader& MapOfRecords::in(const StateView& view, std::size_t index) const {
  return table_->in(view, index);
}

}  // namespace varve::detail
