#include "hadoop/native/yarn_settings.h"

#include "base/result.h"
#include "ha/api/options.h"
#include "hadoop/native/java_parts.h"
#include "journal/journal_url.h"

namespace varve::hadoop {

Result<YarnSettings> YarnSettings::read(std::string_view bytes) {
  using Elector = ReplicaOptions::Elector;
  FieldReader in(bytes);
  YarnSettings settings;
  auto& [options, roles, node, pause, lease] = settings;
  options.journal = in.bytes();
  options.image_directory = in.bytes();
  options.writer_name = node.name = in.bytes();
  options.tls.certificate = in.bytes();
  options.tls.key = in.bytes();
  options.tls.authorities = in.bytes();
  options.segment_bytes_max = node.segment_bytes_max = in.number();
  options.disk_reserve_bytes = node.disk_reserve_bytes = in.number();
  options.checkpoint_transactions = in.number();
  options.checkpoint_interval = std::chrono::milliseconds(in.number());
  options.extra_transactions_kept = in.number();
  roles.address = in.bytes();
  roles.elector = in.number() != 0 ? Elector::kLeases : Elector::kCaller;
  roles.priority = static_cast<std::uint32_t>(in.number());
  pause = std::chrono::milliseconds(in.number());
  node.listen = in.bytes();
  node.directory = in.bytes();
  node.http = in.bytes();
  node.allow_insecure = in.number() != 0;
  node.tls = options.tls;
  node.writers = node.readers = node.admins = in.texts();
  options.arbiter = in.bytes();
  options.store_lease = lease = std::chrono::milliseconds(in.number());
  options.backup = in.bytes();
  options.backup_interval = std::chrono::milliseconds(in.number());
  options.create_if_missing = in.number() != 0;
  if (!in.is_complete())
    return fail(ErrorCode::kInvalidArgument,
                "the native library does not belong to this jar");
  TRY(check_options(options));
  TRY(parse_journal_url(options.journal));
  return settings;
}

}  // namespace varve::hadoop
