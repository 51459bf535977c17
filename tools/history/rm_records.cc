#include "tools/history/rm_records.h"

#include <fmt/format.h>

#include "rm/rm.capnp.h"
#include "tools/history/state_sections.h"
#include "tools/view/yarn_name.h"
#include "varve/detail/key_text.h"

namespace varve {

namespace {

template <typename... Parts>
bool is_key_of(std::string_view section, std::string_view key, Parts&... parts) {
  std::string name;
  auto all = std::tie(name, parts...);
  return detail::read_key(key, all) && name == section;
}

// The view ends with the call. The record is the state's own, and stays until its next change.
template <typename Record, typename Key>
RecordLookup lookup_in(RmState& state, const FrozenMap<Key, Bytes> RmView::*map, Key key) {
  return {capnp::typeId<Record>(), [&state, map, key] { return (*state.view().*map).find(key); }};
}

RecordLookup lookup_meta(RmState& state) {
  return {capnp::typeId<schema::rm::Meta>(), [&state, copy = std::vector<std::byte>()]() mutable {
            StateSections(state).read(
                "meta", [&](Bytes record) { copy.assign(record.begin(), record.end()); });
            return std::optional<Bytes>(copy);
          }};
}

}  // namespace

Result<RecordLookup> find_rm_record(RmState& state, std::string_view key) {
  const std::string path = key_of_yarn_name(std::string(key));
  if (ApplicationKey k; is_key_of("applications", path, k.cluster_timestamp, k.id))
    return lookup_in<schema::rm::Application>(state, &RmView::applications, k);
  if (AttemptKey k; is_key_of("attempts", path, k.cluster_timestamp, k.application_id, k.number))
    return lookup_in<schema::rm::Attempt>(state, &RmView::attempts, k);
  if (TokenKey k = 0; is_key_of("delegation_tokens", path, k))
    return lookup_in<schema::rm::DelegationToken>(state, &RmView::tokens, k);
  if (MasterKeyKey k = 0; is_key_of("delegation_keys", path, k))
    return lookup_in<schema::rm::MasterKey>(state, &RmView::master_keys, k);
  if (ReservationKey k; is_key_of("reservations", path, k.plan, k.cluster_timestamp, k.id))
    return lookup_in<schema::rm::Reservation>(state, &RmView::reservations, k);
  if (DocumentKey k; is_key_of("documents", path, k))
    return lookup_in<schema::rm::Document>(state, &RmView::documents, k);
  if (path == "meta") return lookup_meta(state);
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no key; expected {}", key, kRmKeyForms));
}

}  // namespace varve
