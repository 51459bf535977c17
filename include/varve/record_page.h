// What a Client reads of any RecordState or MapState, without a line in that program:
// docs/programming/records.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "varve/query.h"
#include "varve/types.h"

namespace varve {

// How a record and its key come to the reader.
enum class RecordForm : std::uint8_t {
  // The record is its message, for MessageView, and includes the fields that are marked $secret.
  // The key is a text such as "17", "7/2" or ["a/b",2]. A key of your own type may have no text.
  // It is then empty, or null in JSON, so take such a key from the record.
  kBytes,
  // Both are JSON. Secret fields are hidden, and a map with a secret key is refused.
  kJson,
  kJsonWithSecrets,
};

struct MapList {
  struct Map {
    std::string name;
    std::uint64_t records = 0;
  };
  TxId txid;  // of the state that has answered
  std::vector<Map> maps;
};

struct KeyedRecord {
  std::string key;
  std::string record;
};

struct FoundRecord {
  TxId txid;
  std::optional<std::string> record;  // nullopt: the map lacks the key
};

inline constexpr std::uint32_t kPageRecordsMax = 100'000;

struct PageRequest {
  std::string map;
  // The page begins behind this key, or behind the page that has given this `next`. Give at most
  // one of the two.
  std::optional<std::string> after{};
  std::string next{};
  std::uint32_t limit = 1000;  // 1 .. kPageRecordsMax. A page also ends at about 1 MiB.
  RecordForm form = RecordForm::kBytes;
  Freshness wanted = Latest{};
};

// Two pages may show different states. A ChangeReader (varve/changes.h) makes an exact copy.
struct RecordPage {
  TxId txid;
  std::vector<KeyedRecord> records;  // in the order of their keys
  std::string next;                  // empty: the map ends here
};

}  // namespace varve
