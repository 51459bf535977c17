#include "library/state_reads/state_json.h"

#include "base/text/wall_time.h"

namespace varve {

void write_json(const MapList& list, JsonWriter& json) {
  json.begin_object();
  json.field("txid", list.txid.value);
  json.begin_array("maps");
  for (const MapList::Map& map : list.maps) {
    json.begin_object();
    json.field("name", map.name);
    json.field("records", map.records);
    json.end_object();
  }
  json.end_array();
  json.end_object();
}

void write_json(const KeyedRecord& record, JsonWriter& json) {
  json.begin_object();
  json.printed_field("key", record.key);
  json.printed_field("record", record.record);
  json.end_object();
}

void write_json(const RecordPage& page, JsonWriter& json) {
  json.begin_object();
  json.field("txid", page.txid.value);
  json.begin_array("records");
  for (const KeyedRecord& record : page.records) write_json(record, json);
  json.end_array();
  if (!page.next.empty()) json.field("next", page.next);
  json.end_object();
}

void write_json(const TransactionChanges& transaction, JsonWriter& json) {
  json.begin_object();
  json.field("txid", transaction.txid.value);
  if (transaction.is_copy) {
    json.flag("copy", true);
  } else {
    json.field("time",
               to_utc(static_cast<std::uint64_t>(transaction.time.time_since_epoch().count())));
    json.field("submitter", transaction.submitter);
  }
  json.begin_array("changes");
  for (const Change& change : transaction.changes) {
    json.begin_object();
    json.field("map", change.map);
    json.printed_field("key", change.key);
    if (change.is_erased) json.flag("erased", true);
    // Under the name "record" a careless reader would store the erased record again.
    json.printed_field(change.is_erased ? "before" : "record", change.record);
    json.end_object();
  }
  json.end_array();
  json.end_object();
}

void write_json(const ChangeBatch& batch, JsonWriter& json) {
  json.begin_object();
  json.flag("starts_over", batch.starts_over);
  json.begin_array("transactions");
  for (const TransactionChanges& transaction : batch.transactions) write_json(transaction, json);
  json.end_array();
  json.field("txid", batch.txid.value);
  json.flag("exact", batch.is_exact);
  json.field("cursor", batch.cursor);
  json.end_object();
}

}  // namespace varve
