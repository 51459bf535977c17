#include "library/rm/image_loader.h"

#include <fmt/format.h>
#include <kj/exception.h>

#include "base/kj_error.h"
#include "base/result.h"
#include "library/rm/image_sections.h"
#include "library/rm/record_keys.h"
#include "rm/rm.capnp.h"
#include "varve/capnp.h"

namespace varve {
namespace {

template <typename Reader>
RmMeta::Record record_of(Reader reader) {
  const auto words = capnp::canonicalize(reader);
  const auto* begin = reinterpret_cast<const std::uint64_t*>(words.begin());
  return std::make_shared<const std::vector<std::uint64_t>>(begin, begin + words.size());
}

std::unexpected<Error> damaged_meta(TxId txid, std::string_view what) {
  return fail(
      ErrorCode::kDamaged,
      fmt::format("loading the image of txid {}: the record of meta {}; load an older image",
                  txid.value, what));
}

template <typename T, typename Key>
Result<Key> key_in(Bytes record) {
  if (record.empty() || record.size() % sizeof(capnp::word) != 0)
    return fail(ErrorCode::kDamaged, "is not a whole number of words");
  try {
    MessageView message(record, detail::record_words_max(record.size()));
    return key_of(message.root<T>());
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, fmt::format("is malformed: {}", cause_of(error)));
  }
}

}  // namespace

template <typename Take>
void ImageLoader::with_map(std::uint32_t section, const Take& take) {
  switch (section) {
    case kApplicationsSection:
      take(applications_, key_in<schema::rm::Application, ApplicationKey>);
      break;
    case kAttemptsSection:
      take(attempts_, key_in<schema::rm::Attempt, AttemptKey>);
      break;
    case kTokensSection:
      take(tokens_, key_in<schema::rm::DelegationToken, TokenKey>);
      break;
    case kMasterKeysSection:
      take(master_keys_, key_in<schema::rm::MasterKey, MasterKeyKey>);
      break;
    case kReservationsSection:
      take(reservations_, key_in<schema::rm::Reservation, ReservationKey>);
      break;
    case kDocumentsSection:
      take(documents_, key_in<schema::rm::Document, DocumentKey>);
      break;
    default:
      break;  // the source refuses it when it is required
  }
}

void ImageLoader::declare(ImageSource& source) {
  txid_ = source.txid();
  for (const ImageSource::Section& section : source.sections()) {
    if (section.info.id == kMetaSection)
      source.consume(kMetaSection, [this](std::uint32_t, const RecordView& records) {
        return take_meta(records);
      });
    with_map(section.info.id, [&](auto& map, auto key) { map.consume(source, section, key); });
  }
}

ChunkConsumer ImageLoader::check_of(std::uint32_t section) {
  ChunkConsumer check;
  if (section == kMetaSection)
    check = [](std::uint32_t, const RecordView& all) { return ImageLoader().take_meta(all); };
  ImageLoader().with_map(section, [&](auto& map, auto key) { check = map.check(key); });
  return check;
}

Result<void> ImageLoader::take_meta(const RecordView& records) {
  if (records.count() != 1 || meta_found_) return damaged_meta(txid_, "is not the only one");
  const Bytes bytes = records.record(0);
  if (bytes.empty() || bytes.size() % sizeof(capnp::word) != 0)
    return damaged_meta(txid_, "is not a whole number of words");
  try {
    MessageView message(bytes);
    const auto meta = message.root<schema::rm::Meta>();
    if (meta.hasVersion())
      meta_.version = rm::Version{meta.getVersion().getMajor(), meta.getVersion().getMinor()};
    if (meta.getEpochStored()) meta_.epoch = meta.getEpoch();
    meta_.sequence_number = meta.getSequenceNumber();
    if (meta.hasAmrm()) meta_.amrm = record_of(meta.getAmrm());
    if (meta.hasProxyCa()) meta_.proxy_ca = record_of(meta.getProxyCa());
  } catch (const kj::Exception& error) {
    return damaged_meta(txid_, fmt::format("is malformed: {}", cause_of(error)));
  }
  meta_found_ = true;
  return ok();
}

Result<void> ImageLoader::finish(RmTables& tables) {
  if (!meta_found_) return damaged_meta(txid_, "is missing");
  tables.meta = std::move(meta_);
  TRY(applications_.finish(tables.applications));
  TRY(attempts_.finish(tables.attempts));
  TRY(tokens_.finish(tables.tokens));
  TRY(master_keys_.finish(tables.master_keys));
  TRY(reservations_.finish(tables.reservations));
  return documents_.finish(tables.documents);
}

}  // namespace varve
