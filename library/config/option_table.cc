#include "library/config/option_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/host_port.h"
#include "base/proxy_entry.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr std::int64_t kKi = std::int64_t{1} << 10;
constexpr std::int64_t kMi = std::int64_t{1} << 20;
constexpr std::int64_t kGi = std::int64_t{1} << 30;
constexpr std::int64_t kDayMs = 86'400'000;

bool is_text(std::string_view text) {
  return text.size() < 4096 && text.find('\0') == text.npos;
}
bool is_path(std::string_view text) {
  return !text.empty() && is_text(text);
}
bool is_writer_name(std::string_view text) {
  return text.size() <= 255 && is_text(text);
}
bool is_address(std::string_view text) {
  return parse_host_port(text).has_value();
}
bool is_address_or_empty(std::string_view text) {
  return text.empty() || is_address(text);
}
bool is_word(std::string_view text, std::size_t longest) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_';
  };
  return !text.empty() && text.size() <= longest && std::ranges::all_of(text, fits);
}
bool is_node_name(std::string_view text) {
  return is_word(text, 64);
}
// A name that begins with a dot is refused: OpenSSL would accept all names below it.
bool is_certificate_name(std::string_view text) {
  if (text.starts_with(kBelow) || text.starts_with(kStatusOnly))
    text.remove_prefix(text.find(':') + 1);
  return is_word(text, 253) && text.front() != '.' && text.front() != '-';
}
bool is_client_entry(std::string_view text) {
  const std::optional<ProxyEntry> proxy = ProxyEntry::of(text);
  if (!proxy) return is_certificate_name(text);
  return !proxy->domain.contains(':') && is_certificate_name(proxy->name) &&
         is_certificate_name(proxy->domain);
}
// As a browser sends it, because the two texts are compared.
bool is_origin(std::string_view text) {
  const bool is_secure = text.starts_with("https://");
  if (!is_secure && !text.starts_with("http://")) return false;
  text.remove_prefix(text.find('/') + 2);
  return !text.empty() && !text.ends_with(is_secure ? ":443" : ":80") &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:[]") == text.npos;
}
bool is_elector(std::string_view text) {
  return text == "leases" || text == "caller";
}

constexpr OptionRange text_range(std::string_view unit, std::string_view expected,
                                 bool (*holds)(std::string_view)) {
  return {.unit = unit, .expected = expected, .holds = holds};
}
// The type of a time's field gives its unit.
constexpr OptionRange time_range(std::int64_t min = 0, std::int64_t max = OptionRange::kNoLimit) {
  return {.min = min, .max = max};
}

constexpr OptionRange kTrueOrFalse;
constexpr OptionRange kText = text_range("text", "a text", is_text);
constexpr OptionRange kPath = text_range("path", "a path", is_path);
constexpr OptionRange kPlace = text_range("address", "an address", is_path);
constexpr OptionRange kAddress = text_range("host:port", "host:port", is_address);
constexpr OptionRange kAddressOrEmpty =
    text_range("host:port", "host:port, or nothing for none", is_address_or_empty);
constexpr OptionRange kAddresses = text_range("addresses", "a list of host:port", is_address);
constexpr OptionRange kNodeName =
    text_range("name", "1 to 64 letters, digits, '.', '-' or '_'", is_node_name);
constexpr OptionRange kNames =
    text_range("names", "a list of DNS names without wildcards", is_certificate_name);
constexpr OptionRange kClientNames =
    text_range("names", "a list of DNS names without wildcards", is_client_entry);
constexpr OptionRange kOrigins = text_range("origins",
                                            "a list such as [\"https://jobs.example.com\"]: in "
                                            "small letters, without a path or a default port",
                                            is_origin);

#define FIELD(path)                                                          \
  OptionField {                                                              \
    #path, [](AllOptions& all) -> OptionField::Pointer { return &all.path; } \
  }

// A row has the fields, the range, the meaning, and the old spellings if there are any. The
// defaults are those of the fields. The reference page shows the rows in this order.
std::vector<OptionRow> make_option_table() {
  // clang-format off
  return {
      // A journal node. A file: or shared: journal uses the options of the log too.
      {{FIELD(node.directory)}, kPath,
       "Directory of the journals. Only one node may use it.", {.key = "dir"}},
      {{FIELD(node.listen)}, kAddress,
       "Address to which writers, readers and other nodes connect.", {.key = "listen"}},
      {{FIELD(node.http)}, kAddressOrEmpty,
       "Address of the status page and the metrics; empty: they are not served.", {.key = "http"}},
      {{FIELD(node.http_hosts), FIELD(service.http_hosts)}, kNames,
       "Further host names of the pages and of the HTTP interface. IP addresses, localhost, the "
       "host's name and the hosts of a file's addresses are always allowed.",
       {.key = "http_names"}},
      {{FIELD(node.name)}, kNodeName,
       "Name of the node in pages and messages; empty: the host's name.",
       {.key = "name", .yarn_key = "name"}},

      {{FIELD(engine.segment_bytes_max), FIELD(node.segment_bytes_max)},
       {"bytes", 64 * kKi, 16 * kGi}, "Size of a segment, which is preallocated.",
       {.key = "log.segment_bytes", .yarn_key = "segment-bytes"}},
      {{FIELD(engine.prepared_segments), FIELD(node.prepared_segments)}, {"files", 1, 4},
       "Files kept ready for new segments. All but one are written while the log is idle or slow. "
       "A shared:// journal keeps one.", {.key = "log.prepared_segments"}},
      {{FIELD(engine.disk_reserve_bytes), FIELD(node.disk_reserve_bytes)}, {"bytes"},
       "Disk space kept free for closing and recovery. With less, transactions are refused.",
       {.key = "log.disk_reserve_bytes"}},
      {{FIELD(engine.mark_delay), FIELD(node.mark_delay)}, time_range(),
       "After this time an idle log moves its durable watermark to its end.",
       {.key = "log.mark_delay_ms"}},
      {{FIELD(engine.direct_io), FIELD(node.direct_io)}, kTrueOrFalse,
       "Write without the page cache (O_DIRECT), where the file system allows it.",
       {.key = "log.direct_io"}},

      {{FIELD(node.connections_max)}, {"connections", 4, 65'536},
       "At most this many connections, if the limit of open files permits. A further one replaces "
       "the connection that has been idle longest; when none is idle, it is refused.",
       {.key = "limits.connections_max"}},
      {{FIELD(node.pending_bytes_max)}, {"bytes", 64 * kKi, kGi},
       "When this many bytes of one journal wait for its disk, the node stops reading from the "
       "writer.", {.key = "limits.pending_bytes_max"}},

      {{FIELD(node.scrub_bytes_per_second)}, {"bytes per second", 0, 16 * kGi},
       "Rate at which old segments are read to find corruption; 0: they are not read.",
       {.key = "scrub.bytes_per_second"}},
      {{FIELD(node.scrub_interval)}, time_range(1, 8760),
       "Time from the end of one reading of all segments to the start of the next.",
       {.key = "scrub.interval_h"}},

      {{FIELD(engine.tls.certificate), FIELD(node.tls.certificate), FIELD(client.tls.certificate)},
       kPath, "PEM file: the own certificate, followed by the intermediate certificates.",
       {.key = "tls.certificate"}},
      {{FIELD(engine.tls.key), FIELD(node.tls.key), FIELD(client.tls.key)},
       kPath, "PEM file: the certificate's private key, not encrypted.", {.key = "tls.key"}},
      {{FIELD(engine.tls.authorities), FIELD(node.tls.authorities), FIELD(client.tls.authorities)},
       kPath, "PEM file: the CAs that may sign peers' certificates.",
       {.key = "tls.authorities"}},
      {{FIELD(node.writers)}, kNames,
       "Names of certificates that may append and fence: the writers.",
       {.key = "tls.writers", .yarn_key = "node.clients"}},
      {{FIELD(node.readers)}, kNames,
       "Names of certificates that may read: standbys and viewers. The members of a journal always "
       "may. An entry status:NAME gives only the status.",
       {.key = "tls.readers", .yarn_key = "node.clients"}},
      {{FIELD(node.admins)}, kNames,
       "Names of certificates that may format journals and change members.",
       {.key = "tls.admins", .yarn_key = "node.clients"}},
      {{FIELD(node.tls_handshake_max)}, time_range(100, 60'000),
       "Timeout of a TLS handshake.", {.key = "tls.handshake_ms"}},
      {{FIELD(node.allow_insecure), FIELD(replica.allow_insecure)}, kTrueOrFalse,
       "Permits serving other machines and other users without TLS, which is refused otherwise. "
       "The pages need no such permission.",
       {.key = "tls.allow_insecure"}},

      // A replica's journal.
      {{FIELD(engine.journal), FIELD(client.journal)}, kPlace,
       "Address of the journal, of any kind, or memory:NAME for tests.", {.key = "journal"}},
      {{FIELD(runs_node)}, kTrueOrFalse,
       "The service runs the journal node, if the journal has nodes. With false, journalnode runs "
       "it, or this host has none.", {.key = "replica.node"}},
      {{FIELD(engine.image_directory)}, kPath,
       "Directory of the replica's images. Not set: .images in a file's dir, or else images beside "
       "a file:// journal.", {.key = "replica.images"}},
      {{FIELD(engine.create_if_missing)}, kTrueOrFalse,
       "The start makes a missing journal without nodes, also if a volume is not mounted. With "
       "false, only `varve journal format` does."},
      {{FIELD(replica.format_if_empty)}, kTrueOrFalse,
       "The start formats a quorum whose nodes all answer and are empty, if this replica has never "
       "used a journal. With TLS the host must be in tls.admins."},
      {{FIELD(replica.rejoin_if_empty)}, kTrueOrFalse,
       "A service whose node has lost its copy makes that node a member again, while the others "
       "have a majority. It founds no journal."},
      {{FIELD(replica.start_patience)}, time_range(),
       "The start waits this long for the journal, also for its format, move or restore. 0 means "
       "one attempt. Not set in a file: for ever."},
      {{FIELD(engine.quorum_patience)}, time_range(100, 3'600'000),
       "One attempt waits this long for a majority of the nodes."},
      {{FIELD(engine.arbiter)}, kPlace, "Store that breaks the tie of two nodes."},

      // Elections.
      {{FIELD(replica.name)}, kNodeName,
       "Name of the replica; each one needs its own. Not set: a file's name, or else writer_name."},
      {{FIELD(engine.writer_name)}, text_range("text", "at most 255 bytes", is_writer_name),
       "Name of this writer in the log. Not set: that of the replica, or else of the host.",
       {.yarn_key = "name"}},
      {{FIELD(replica.elector)},
       text_range("leases or caller", R"("leases" or "caller")", is_elector),
       "With caller, the program elects."},
      {{FIELD(replica.priority)}, {"number"},
       "When several replicas could lead, the one with the highest number starts the election.",
       {.yarn_key = "priority"}},
      {{FIELD(engine.election_timeout)}, {.min = 300, .max = 300'000, .or_zero = true},
       "A silent leader is replaced after this time. Each new leader gives a quorum this value; a "
       "store gets it when the start makes the journal. 0: as the journal has it."},
      {{FIELD(engine.store_lease)}, {.min = 300, .max = 300'000, .or_zero = true},
       "Election timeout of a journal without nodes only. 0: election_timeout, or else the default "
       "of its kind.",
       {.yarn_key = "lease-ms"}},

      // Submissions and queries.
      {{FIELD(replica.listen)}, kAddressOrEmpty,
       "Address to which clients and the other replicas connect; port 0: any."},
      {{FIELD(replica.address)}, kAddress,
       "Where the others reach replica.listen. With TLS it has the certificate's name. Not set: "
       "the host of listen, or else this host's name as the journal's address has it."},
      {{FIELD(service.api)}, kAddressOrEmpty,
       "Address of the HTTP interface for clients. Empty: there is none."},
      {{FIELD(service.origins)}, kOrigins,
       "Web pages of these origins may send requests to the HTTP interface through a proxy."},
      {{FIELD(service.http)}, kAddressOrEmpty,
       "Address of the replica's metrics alone. Not set: the key http, if the file sets that key "
       "and the journal has no nodes."},
      {{FIELD(replica.writers)}, kClientNames,
       "Names of certificates that may submit: clients and all replicas. Not set: a file's "
       "tls.writers."},
      {{FIELD(replica.readers)}, kClientNames,
       "Names of certificates that may query. Not set: a file's tls.writers."},
      {{FIELD(replica.replicas), FIELD(client.replicas)}, kAddresses,
       "Addresses of the replicas, for a journal that does not know them."},
      {{FIELD(replica.connections_max)}, {"connections", 4, 65'536},
       "At most this many clients and replicas. The start raises the soft limit of open files for "
       "them."},
      {{FIELD(replica.forward)}, kTrueOrFalse,
       "A standby forwards its own submissions to the leader. Not set in a file: true, if it "
       "listens and can find the others."},
      {{FIELD(replica.forward_patience)}, time_range(1, kDayMs),
       "Timeout of one forwarded transaction."},
      {{FIELD(replica.query_threads)}, {"threads", 1, 256}, "Threads that answer queries."},
      {{FIELD(replica.queries_max)}, {"queries", 1, kMi},
       "At most this many queries are without an answer."},
      {{FIELD(replica.answer_bytes_max)}, {"bytes", 1, kGi}, "A query with a larger answer fails."},
      {{FIELD(replica.changes_bytes_max)}, {"bytes", 0, kGi},
       "Memory for the newest changes. A reader of changes that falls further behind starts over."},
      {{FIELD(replica.query_time_max)}, time_range(1, kDayMs),
       "A query that runs for longer fails.", {.key = "replica.query_time_ms"}},
      {{FIELD(service.hang_time)}, time_range(1000, kDayMs),
       "/healthz fails after a hang of this length. Give each host the same value."},
      {{FIELD(replica.views_on_demand)}, kTrueOrFalse,
       "Keep no current view before the program's first view(), which then waits."},
      {{FIELD(replica.io_threads)}, {"threads", 0, 64},
       "Threads that serve connections; 0: the loop does. Not set: half of the cores, but at "
       "most 8. On up to three cores only the HTTP interface gets a thread."},

      // Writing the log.
      {{FIELD(engine.transaction_bytes_max)}, {"bytes", 0, kGi},
       "A larger transaction is refused."},
      {{FIELD(engine.frame_bytes_max)}, {"bytes", 4 * kKi, 16 * kMi},
       "A larger transaction is alone in its frame."},
      {{FIELD(engine.queue_bytes_max)}, {"bytes", 4 * kKi},
       "When this many bytes are not durable yet, submit() blocks, and try_submit() refuses."},
      {{FIELD(engine.segment_transactions_max)}, {"transactions", 1},
       "A new segment begins after this many transactions."},
      {{FIELD(engine.segment_age_max)}, time_range(),
       "Or after this time, unless the segment is empty; 0: no bound."},
      {{FIELD(engine.commit_interval)}, time_range(),
       "On a store, commits begin at least this far apart."},

      // Checkpoints and retention.
      {{FIELD(engine.checkpoint_transactions)}, {"transactions"},
       "An image is written after this many transactions; 0: no bound."},
      {{FIELD(engine.checkpoint_log_bytes)}, {"bytes"},
       "Or after this much log; 0: no bound."},
      {{FIELD(engine.checkpoint_interval)}, time_range(), "Or after this time; 0: no bound."},
      {{FIELD(engine.checkpoint_waits_for_growth)}, kTrueOrFalse,
       "The first two bounds count only when the log has outgrown the last image."},
      {{FIELD(engine.images_kept)}, {"images", 1, 100}, "Older images are removed."},
      {{FIELD(engine.extra_transactions_kept)}, {"transactions"},
       "Log that stays before the oldest image. The smallest of these three bounds counts."},
      {{FIELD(engine.extra_segments_kept)}, {"segments"}, "The same in segments."},
      {{FIELD(engine.extra_bytes_kept)}, {"bytes"}, "The same in bytes."},
      {{FIELD(engine.image_chunk_bytes)}, {"bytes", 4 * kKi, 64 * kMi},
       "Size of one chunk of records."},
      {{FIELD(engine.image_threads)}, {"threads", 0, 256},
       "Threads that save and load an image; 0: one for each core."},

      // The backup.
      {{FIELD(engine.backup)}, kPlace, "Directory or store that gets a continuous backup."},
      {{FIELD(engine.backup_interval)}, time_range(10, kDayMs),
       "The newest transactions go to the backup this often."},
      {{FIELD(engine.backup_images_kept)}, {"images", 1, 10'000},
       "The backup keeps at least this many images. Not set: as the backup has stored it."},
      {{FIELD(engine.backup_history)}, time_range(0, 36'500 * kDayMs / 1000),
       "The backup can restore each moment of this time. Not set: as the backup has stored it."},

      // A changed or faulty program.
      {{FIELD(engine.skip_transaction)}, {"txid"}, "A poison transaction to skip; 0: none."},
      {{FIELD(engine.accept_changed_replay)}, kTrueOrFalse,
       "Start although this build replays the log to another state."},
      {{FIELD(engine.apply_notes)}, kTrueOrFalse,
       "Keep a mapped page beside the images, for that check and to name a poison transaction. If "
       "its disk fails, the process may get SIGBUS."},
      {{FIELD(engine.build)}, kText,
       "Tells builds apart, when apply() is not machine code. Not set: the program's files do."},

      // A client.
      {{FIELD(client.patience)}, time_range(1, kDayMs), "Timeout of one transaction."},
      {{FIELD(client.share_thread)}, kTrueOrFalse,
       "Such clients share eight threads, so their completions must not block. Java always shares."},
      {{FIELD(client.queue_bytes_max)}, {"bytes"},
       "When this many bytes have no answer yet, submit() blocks, and try_submit() refuses."},
  };
  // clang-format on
}

#undef FIELD

// A program that starts a replica has several structs of options, but one name for each option.
std::string name_in_errors(std::string_view path) {
  return fmt::format("{}{}", path.starts_with("client.") ? "ClientOptions::" : "",
                     path.substr(path.find('.') + 1));
}

}  // namespace

std::span<const OptionRow> option_table() {
  // The table is never destroyed, because other threads may still use it while the process exits.
  static const auto& table = *new std::vector<OptionRow>(make_option_table());
  return table;
}

const OptionRow* find_option(std::string_view key) {
  for (const OptionRow& option : option_table())
    if (!key.empty() && option.key == key) return &option;
  return nullptr;
}

AllOptions defaults_of_a_file() {
  AllOptions all;
  all.node.listen = "127.0.0.1:8485";
  all.node.http = "127.0.0.1:8480";
  all.node.pending_bytes_max = 4 * kMi;
  return all;
}

Result<void> check_ranges(const AllOptions& all) {
  for (const OptionRow& option : option_table()) {
    for (const OptionField& field : option.fields) {
      const ConfigValue value = field.get(all);
      const auto* number = std::get_if<std::int64_t>(&value);
      if (number == nullptr || option.takes(value)) continue;
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("option {} is {}; it must be {} ({})", name_in_errors(field.path),
                              *number, option.expected(), option.range.unit));
    }
  }
  return ok();
}

}  // namespace varve
