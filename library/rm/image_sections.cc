#include "library/rm/image_sections.h"

#include <algorithm>
#include <span>

#include "library/rm/image_loader.h"
#include "rm/rm.capnp.h"
#include "varve/capnp.h"
#include "varve/map_section.h"

namespace varve {
namespace {

template <typename T, typename Key>
void save_section(ImageSink& sink, std::uint32_t id, const char* name,
                  const FrozenMap<Key, Bytes>& records) {
  sink.add_section({.id = id,
                    .name = name,
                    .record_type = capnp::typeId<T>(),
                    .compress = true,
                    .check = ImageLoader::check_of(id)},
                   parts_of(records));
}

kj::Array<capnp::word> meta_record(const RmMeta& meta) {
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<schema::rm::Meta>();
  if (meta.version) {
    root.initVersion().setMajor(meta.version->major);
    root.getVersion().setMinor(meta.version->minor);
  }
  root.setEpochStored(meta.epoch.has_value());
  root.setEpoch(meta.epoch.value_or(0));
  root.setSequenceNumber(meta.sequence_number);
  if (meta.amrm) {
    MessageView amrm(std::as_bytes(std::span(*meta.amrm)), UINT64_MAX);
    root.setAmrm(amrm.root<schema::rm::AmrmTokens>());
  }
  if (meta.proxy_ca) {
    MessageView proxy_ca(std::as_bytes(std::span(*meta.proxy_ca)), UINT64_MAX);
    root.setProxyCa(proxy_ca.root<schema::rm::ProxyCa>());
  }
  return capnp::canonicalize(root.asReader());
}

RecordProducer meta_part(std::shared_ptr<const RmView> view) {
  return [view = std::move(view), done = false](RecordBuffer& buffer) mutable {
    if (std::exchange(done, true)) return false;
    const auto record = meta_record(view->meta);
    const auto bytes = std::as_bytes(std::span(record.begin(), record.size()));
    std::copy(bytes.begin(), bytes.end(), buffer.add(bytes.size()).begin());
    return true;
  };
}

}  // namespace

void save_sections(std::shared_ptr<const RmView> view, ImageSink& sink) {
  sink.add_section({.id = kMetaSection,
                    .name = "meta",
                    .record_type = capnp::typeId<schema::rm::Meta>(),
                    .check = ImageLoader::check_of(kMetaSection)},
                   {meta_part(view)});
  save_section<schema::rm::Application>(sink, kApplicationsSection, "applications",
                                        view->applications);
  save_section<schema::rm::Attempt>(sink, kAttemptsSection, "attempts", view->attempts);
  save_section<schema::rm::DelegationToken>(sink, kTokensSection, "delegation_tokens",
                                            view->tokens);
  save_section<schema::rm::MasterKey>(sink, kMasterKeysSection, "delegation_keys",
                                      view->master_keys);
  save_section<schema::rm::Reservation>(sink, kReservationsSection, "reservations",
                                        view->reservations);
  // Without this section older versions load the image, and get the same digest of the state.
  if (view->documents.size() > 0)
    save_section<schema::rm::Document>(sink, kDocumentsSection, "documents", view->documents);
}

}  // namespace varve
