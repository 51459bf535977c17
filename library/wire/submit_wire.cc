#include "library/wire/submit_wire.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "journal/wire/oldest_peer.h"
#include "library/query/query_inbox.h"

namespace varve::submit_wire {
namespace {

constexpr std::uint32_t kMagic = 0x42555356;  // "VSUB"
constexpr std::uint16_t kVersion = 1;
// The bits in the number of a greeting's head.
constexpr std::uint64_t kGreetingMark = 1;
constexpr std::uint64_t kGreetingOfReplica = 2;
constexpr std::uint64_t kGreetingKnowsSkips = 4;
// The bits in the number of a Directory's head. The first four offer calls and watches, the large
// window for calls, repeating watches, and the names of submitters. Each replica sets all four, and
// a client needs them.
constexpr std::uint64_t kOffers = 1 | 2 | 8 | 16;
constexpr std::uint64_t kOfPassedCalls = 4;
constexpr std::uint64_t kOfResidueNotes = 32;
constexpr std::uint64_t kOfStateReads = 64;
// In the form of an entry: its digest and its submitter come before its bytes.
constexpr std::uint32_t kEntryHasName = 0x100;
// In the form of an entry, or in the kind of a query: a ResidueNote comes right after the head.
constexpr std::uint32_t kHasResidueNote = 0x200;
// In the code of an error: its cause is kSkipped.
constexpr std::uint64_t kErrorOfSkip = 1;
constexpr std::uint64_t kLastReport = 1;  // in the number of the head of a Heartbeat
constexpr std::uint64_t kFurtherReport = 2;
constexpr std::size_t kWord = 8;
constexpr std::uint32_t kNoError = UINT32_MAX;

// The numbers are those of Message's alternatives.
enum class Kind : std::uint16_t {
  kHello,
  kPiece,
  kBatch,
  kStanding,
  kAnswers,
  kRefusal,
  kQueryHello,
  kQueries,
  kQueryAnswers,
  kDirectory,
  kHeartbeat,
};

struct Tag {
  std::uint32_t magic = kMagic;
  std::uint16_t version = kVersion;
  Kind kind = Kind::kHello;
};
struct PieceHead {
  std::uint64_t all = 0;
  std::uint64_t size = 0;
};
struct BatchHead {
  Epoch reign;
  std::uint64_t round = 0;
  std::uint64_t entries = 0;
};
struct EntryHead {
  SubmissionId id;
  std::uint32_t form = 0;
  std::uint32_t size = 0;
};
struct AnswersHead {
  std::uint64_t round = 0;
  Answers::Rest rest = Answers::Rest::kWait;
  std::uint32_t results = 0;
  std::uint64_t why_size = 0;
};
// The reply's data or the error's text follows.
struct ResultHead {
  TxId txid;
  std::uint64_t code = 0;
  std::uint32_t error = kNoError;
  std::uint32_t size = 0;
};
// The question follows, and then the caller of a call, or the tag of a watch.
struct QueryHead {
  enum class Form : std::uint32_t { kLatest, kAtLeast, kSchema };
  std::uint64_t number = 0;
  Form form = Form::kSchema;
  std::uint32_t kind = 0;
  TxId at_least;
  std::uint32_t within_ms = 0;
  std::uint32_t size = 0;
};
// Followed by a ListedHead and an address for each replica, and then by the address of each node.
struct DirectoryHead {
  std::uint32_t replicas = 0;
  std::uint32_t nodes = 0;
  std::uint32_t election_timeout_ms = 0;
  std::uint32_t serves_both = 0;
};
struct ListedHead {
  Uuid id;
  std::uint64_t leads = 0;
};
static_assert(sizeof(QueryHead) == 32 && sizeof(DirectoryHead) == 16 && sizeof(ListedHead) == 24);
static_assert(sizeof(Tag) == 8 && sizeof(Hello) == 16 && sizeof(ReplicaState) == 56);
static_assert(sizeof(PieceHead) == 16 && sizeof(BatchHead) == 24 && sizeof(EntryHead) == 40);
static_assert(sizeof(AnswersHead) == 24 && sizeof(ResultHead) == 24);

bool has_tag(Queries::Kind kind) {
  return kind == Queries::Kind::kWatch || kind == Queries::Kind::kRepeatingWatch;
}

std::uint32_t flag_of(ResidueNote note) {
  return note == ResidueNote::kNone ? 0 : kHasResidueNote;
}

class MessageWriter {
 public:
  MessageWriter() { out_.reserve(kSectorBytes); }

  template <typename Layout>
  void put(const Layout& layout) {
    out_ += as_text(bytes_of(layout));
  }

  void operator()(const Hello& hello) { put(hello); }
  void operator()(const ReplicaState& state) { put(state); }
  void operator()(const Refusal& refusal) { put_error(refusal.why); }
  void operator()(const Piece& piece) {
    put(PieceHead{piece.all, piece.bytes.size()});
    put_padded(as_text(piece.bytes));
  }
  void operator()(const Batch& batch) {
    std::size_t size = out_.size() + sizeof(BatchHead);
    for (const Entry& entry : batch.entries) size += sizeof(EntryHead) + entry.bytes.size() + kWord;
    out_.reserve(size);
    put(BatchHead{batch.reign, batch.round, batch.entries.size()});
    for (const Entry& entry : batch.entries) {
      const bool has_name = !entry.submitter.empty() || entry.digest != 0;
      put(EntryHead{entry.id,
                    static_cast<std::uint32_t>(entry.form) | (has_name ? kEntryHasName : 0) |
                        flag_of(entry.residue),
                    entry.size});
      if (entry.residue != ResidueNote::kNone) put(entry.residue);
      if (has_name) {
        put(std::uint64_t{entry.digest});
        put_text(entry.submitter);
      }
      put_padded(as_text(entry.bytes));
    }
  }
  void operator()(const Answers& answers) {
    put(AnswersHead{answers.round, answers.rest, static_cast<std::uint32_t>(answers.results.size()),
                    answers.why.size()});
    put_padded(answers.why);
    for (const Result<Committed>& result : answers.results) {
      if (result)
        put_result({result->txid, result->reply.code}, result->reply.data);
      else
        put_error(result.error());
    }
  }
  void operator()(const QueryHello& /*hello*/) {}
  void operator()(const Queries& queries) {
    put(std::uint64_t{queries.all.size()});
    for (const Queries::One& query : queries.all) {
      QueryHead head{.number = query.number,
                     .kind = static_cast<std::uint32_t>(query.kind) | flag_of(query.residue),
                     .size = static_cast<std::uint32_t>(query.question.size())};
      if (query.wanted) {
        const auto* at_least = std::get_if<AtLeast>(&*query.wanted);
        head.form = at_least == nullptr ? QueryHead::Form::kLatest : QueryHead::Form::kAtLeast;
        head.at_least = at_least == nullptr ? TxId{} : at_least->txid;
        head.within_ms = static_cast<std::uint32_t>(within_of(*query.wanted).count());
      }
      put(head);
      if (query.residue != ResidueNote::kNone) put(query.residue);
      put_padded(as_text(query.question));
      if (query.kind == Queries::Kind::kCall) put_text(query.caller);
      if (has_tag(query.kind)) put(query.tag);
    }
  }
  void operator()(const QueryAnswers& answers) {
    put(std::uint64_t{answers.all.size()});
    for (const auto& [number, answer] : answers.all) {
      put(number);
      if (answer)
        put_result({answer->txid, answer->reply.code}, answer->reply.data);
      else
        put_error(answer.error());
    }
  }

  void operator()(const Directory& directory) {
    put(DirectoryHead{static_cast<std::uint32_t>(directory.replicas.size()),
                      static_cast<std::uint32_t>(directory.nodes.size()),
                      directory.election_timeout_ms, directory.serves_both ? 1U : 0U});
    for (const Directory::Replica& replica : directory.replicas) {
      put(ListedHead{replica.id, replica.leads ? 1U : 0U});
      put_text(replica.address);
    }
    for (const std::string& node : directory.nodes) put_text(node);
  }
  void operator()(const Heartbeat& /*heartbeat*/) {}

  std::string take() { return std::move(out_); }

 private:
  void put_text(std::string_view text) {
    put(std::uint64_t{text.size()});
    put_padded(text);
  }
  void put_padded(std::string_view bytes) {
    out_ += bytes;
    out_.resize(round_up(out_.size(), kWord));
  }
  void put_result(ResultHead head, std::string_view bytes) {
    head.size = static_cast<std::uint32_t>(bytes.size());
    put(head);
    put_padded(bytes);
  }
  void put_error(const Error& error) {
    put_result({.txid = {},
                .code = error.cause() == ErrorCause::kSkipped ? kErrorOfSkip : 0,
                .error = static_cast<std::uint32_t>(error.code())},
               error.text());
  }

  std::string out_;
};

// Reads the fields of one message. After the first defect every read returns an empty value, and
// finish() reports that defect.
class MessageReader {
 public:
  explicit MessageReader(Bytes bytes) : rest_(bytes) {}

  template <typename Layout>
  Layout take() {
    const Bytes bytes = take_padded(sizeof(Layout));
    return bytes.empty() ? Layout{} : load_as<Layout>(bytes);
  }

  Piece piece() {
    const auto head = take<PieceHead>();
    require(head.size > 0 && head.size <= head.all, "a piece does not fit its transaction");
    return {head.all, take_padded(head.size)};
  }
  Batch batch() {
    const auto head = take<BatchHead>();
    require(head.entries <= kWindow, "it has too many transactions");
    Batch batch{head.reign, head.round, {}};
    if (is_good()) batch.entries.reserve(head.entries);
    while (is_good() && batch.entries.size() < head.entries) {
      const auto fixed = take<EntryHead>();
      const auto form = static_cast<Entry::Form>(fixed.form & ~(kEntryHasName | kHasResidueNote));
      require(form <= Entry::Form::kLeftOut, "a transaction has an unknown form");
      Entry entry{fixed.id, form, fixed.size, {}};
      entry.residue = take_note(fixed.form);
      if ((fixed.form & kEntryHasName) != 0) {
        const auto digest = take<std::uint64_t>();
        entry.digest = static_cast<std::uint32_t>(digest);
        entry.submitter = as_text(take_padded(take<std::uint64_t>()));
        require(digest <= INT32_MAX && (digest != 0 || !entry.submitter.empty()),
                "a transaction has bad fields");
      }
      entry.bytes = take_padded(entry.form == Entry::Form::kWhole ? entry.size : 0);
      batch.entries.push_back(entry);
    }
    return batch;
  }
  Answers answers() {
    const auto head = take<AnswersHead>();
    require(head.results <= kWindow, "it has too many answers");
    require(head.rest <= Answers::Rest::kSendLater, "it ends a round in an unknown way");
    Answers answers{head.round, head.rest, std::string(as_text(take_padded(head.why_size))), {}};
    if (is_good()) answers.results.reserve(head.results);
    while (is_good() && answers.results.size() < head.results) answers.results.push_back(result());
    return answers;
  }
  Refusal refusal() {
    const Result<Committed> said = result();
    require(!said, "a refusal has no reason");
    return {said ? Error(ErrorCode::kDamaged, "") : said.error()};
  }
  Queries queries() {
    using Form = QueryHead::Form;
    const auto count = take<std::uint64_t>();
    require(count <= kQueryWindow, "it has too many queries");
    Queries queries;
    if (is_good()) queries.all.reserve(count);
    while (is_good() && queries.all.size() < count) {
      const auto head = take<QueryHead>();
      const std::chrono::milliseconds within(head.within_ms);
      const auto kind = static_cast<Queries::Kind>(head.kind & ~kHasResidueNote);
      require(
          head.form <= Form::kSchema && kind <= Queries::Kind::kOfState &&
              (head.form != Form::kSchema || (!has_tag(kind) && kind != Queries::Kind::kOfState)),
          "a query has an unknown form");
      require(head.size <= kQuestionBytesMax, "a question is too large");
      require((head.form == Form::kAtLeast || head.at_least.value == 0) &&
                  (head.form != Form::kSchema || head.within_ms == 0),
              "a query has bad fields");
      std::optional<Freshness> wanted;
      if (head.form == Form::kLatest) wanted = Latest{within};
      if (head.form == Form::kAtLeast) wanted = AtLeast{head.at_least, within};
      const ResidueNote residue = take_note(head.kind);
      Queries::One one{head.number, wanted, take_padded(head.size), kind};
      one.residue = residue;
      if (one.kind == Queries::Kind::kCall)
        one.caller = as_text(take_padded(take<std::uint64_t>()));
      if (has_tag(one.kind)) one.tag = take<std::uint64_t>();
      require(one.kind != Queries::Kind::kRepeatingWatch || head.size <= kRepeatedBytesMax,
              "the question of a repeating watch is too large");
      queries.all.push_back(one);
    }
    return queries;
  }
  QueryAnswers query_answers() {
    const auto count = take<std::uint64_t>();
    require(count <= kQueryWindow, "it has too many answers");
    QueryAnswers answers;
    if (is_good()) answers.all.reserve(count);
    while (is_good() && answers.all.size() < count) {
      const auto number = take<std::uint64_t>();
      if (Result<Committed> said = result())
        answers.all.push_back({number, Answer{said->txid, std::move(said->reply)}});
      else
        answers.all.push_back({number, fail(said.error())});
    }
    return answers;
  }

  Directory directory() {
    const auto head = take<DirectoryHead>();
    require(head.serves_both <= 1, "a directory has bad fields");
    Directory directory{{}, {}, head.election_timeout_ms, head.serves_both == 1};
    while (is_good() && directory.replicas.size() < head.replicas) {
      const auto listed = take<ListedHead>();
      require(listed.leads <= 1, "a replica has bad fields");
      directory.replicas.push_back({listed.id, listed.leads == 1, take_text()});
    }
    while (is_good() && directory.nodes.size() < head.nodes) directory.nodes.push_back(take_text());
    return directory;
  }

  Result<Message> finish(Message message) {
    require(rest_.empty(), "bytes follow its end");
    if (is_good()) return message;
    return fail(ErrorCode::kDamaged, fmt::format("a malformed message: {}", defect_));
  }

 private:
  bool is_good() const { return defect_.empty(); }
  void require(bool holds, std::string_view otherwise) {
    if (!holds && is_good()) defect_ = otherwise;
  }
  Bytes take_padded(std::uint64_t size) {
    require(size <= rest_.size() && round_up(size, kWord) <= rest_.size(), "it ends too early");
    if (!is_good()) return {};
    const Bytes padded = rest_.first(round_up(size, kWord));
    require(all_zero(padded.subspan(size)), "its padding is not zero");
    rest_ = rest_.subspan(padded.size());
    return padded.first(size);
  }
  ResidueNote take_note(std::uint32_t flags) {
    if ((flags & kHasResidueNote) == 0) return ResidueNote::kNone;
    const auto note = take<ResidueNote>();
    require(note != ResidueNote::kNone, "a note of residue is empty");
    return note;
  }
  std::string take_text() { return std::string(as_text(take_padded(take<std::uint64_t>()))); }
  // Unknown error codes are accepted, because a newer replica may have more codes than this
  // program.
  Result<Committed> result() {
    const auto head = take<ResultHead>();
    std::string bytes(as_text(take_padded(head.size)));
    if (head.error == kNoError) return Committed{head.txid, {head.code, std::move(bytes)}};
    require(head.error <= UINT8_MAX && head.txid.value == 0 && head.code <= kErrorOfSkip,
            "an error has bad fields");
    return fail(static_cast<ErrorCode>(head.error & UINT8_MAX), std::move(bytes),
                head.code == kErrorOfSkip ? ErrorCause::kSkipped : ErrorCause::kNone);
  }

  Bytes rest_;
  std::string_view defect_;
};

void send_numbered(StreamChannel& channel, const Message& message, std::uint64_t number) {
  const auto kind = static_cast<Kind>(message.index());
  const bool asks = kind <= Kind::kBatch || kind == Kind::kQueryHello || kind == Kind::kQueries ||
                    kind == Kind::kHeartbeat;
  StreamHead head;
  head.kind = static_cast<std::uint16_t>(asks ? StreamKind::kRequest : StreamKind::kAnswer);
  head.number = number;
  if (const auto* answers = std::get_if<Answers>(&message)) {
    head.say_full(answers->is_full);
    head.number = answers->repeats;
  }
  if (const auto* directory = std::get_if<Directory>(&message))
    head.number = kOffers | (directory->passes_calls ? kOfPassedCalls : 0) |
                  (directory->takes_residue_notes ? kOfResidueNotes : 0) |
                  (directory->reads_state ? kOfStateReads : 0);
  if (kind == Kind::kHello || kind == Kind::kQueryHello)
    head.number |= kGreetingMark | kGreetingKnowsSkips;
  if (const auto* beat = std::get_if<Heartbeat>(&message); beat != nullptr && beat->report) {
    head.number = beat->report->more_follows ? kFurtherReport : kLastReport;
    head.txid =
        static_cast<std::uint64_t>(beat->report->load.oldest_age / std::chrono::milliseconds(1));
    head.committed = beat->report->load.turned_away;
  }
  channel.send_at_once([&] { channel.send(head, encode(message)); });
}

}  // namespace

unsigned answers_left_after(unsigned left, const Answer* answer) {
  return left == 0 || answer == nullptr || answer->reply.data.size() > kRepeatedBytesMax ? 0
                                                                                         : left - 1;
}

std::string encode(const Message& message) {
  MessageWriter writer;
  writer.put(Tag{.kind = static_cast<Kind>(message.index())});
  std::visit(writer, message);
  return writer.take();
}

void send_without_copy(StreamChannel& channel, std::uint64_t number,
                       std::shared_ptr<const Answer> answer) {
  const Bytes data = as_bytes(answer->reply.data);
  MessageWriter writer;
  writer.put(Tag{.kind = Kind::kQueryAnswers});
  writer.put(std::uint64_t{1});
  writer.put(number);
  writer.put(ResultHead{.txid = answer->txid,
                        .code = answer->reply.code,
                        .size = static_cast<std::uint32_t>(data.size())});
  StreamHead head;
  head.kind = static_cast<std::uint16_t>(StreamKind::kAnswer);
  channel.send(head, writer.take(), data, std::move(answer));
}

Result<Message> decode(Bytes bytes) {
  MessageReader reader(bytes);
  const auto tag = reader.take<Tag>();
  if (bytes.size() < sizeof(Tag) || tag.magic != kMagic)
    return fail(ErrorCode::kForeign, "a message that is not about submissions");
  if (tag.version != kVersion)
    return fail(ErrorCode::kNewerLayout,
                fmt::format("a message of version {}; this program speaks version {}", tag.version,
                            kVersion));
  switch (tag.kind) {
    case Kind::kHello:
      return reader.finish(reader.take<Hello>());
    case Kind::kPiece:
      return reader.finish(reader.piece());
    case Kind::kBatch:
      return reader.finish(reader.batch());
    case Kind::kStanding:
      return reader.finish(reader.take<ReplicaState>());
    case Kind::kAnswers:
      return reader.finish(reader.answers());
    case Kind::kRefusal:
      return reader.finish(reader.refusal());
    case Kind::kQueryHello:
      return reader.finish(QueryHello{});
    case Kind::kQueries:
      return reader.finish(reader.queries());
    case Kind::kQueryAnswers:
      return reader.finish(reader.query_answers());
    case Kind::kDirectory:
      return reader.finish(reader.directory());
    case Kind::kHeartbeat:
      return reader.finish(Heartbeat{});
  }
  return fail(ErrorCode::kDamaged,
              fmt::format("a message of the unknown kind {}", static_cast<unsigned>(tag.kind)));
}

Result<Message> decode_with_head(const StreamMessage& received) {
  static_assert(kWindow <= 8 * sizeof(received.head.number));
  Result<Message> message = decode(received.control());
  if (auto* answers = message ? std::get_if<Answers>(&*message) : nullptr)
    answers->repeats = received.head.number;
  const StreamHead& head = received.head;
  if (auto* directory = message ? std::get_if<Directory>(&*message) : nullptr) {
    if ((head.number & kOffers) != kOffers) return fail(peer_is_too_old("the replica"));
    directory->passes_calls = (head.number & kOfPassedCalls) != 0;
    directory->takes_residue_notes = (head.number & kOfResidueNotes) != 0;
    directory->reads_state = (head.number & kOfStateReads) != 0;
  }
  if (auto* beat = message && head.number != 0 ? std::get_if<Heartbeat>(&*message) : nullptr)
    beat->report =
        Heartbeat::Report{{std::chrono::milliseconds(head.txid & UINT32_MAX), head.committed},
                          head.number == kFurtherReport};
  return message;
}

void send(StreamChannel& channel, const Message& message) {
  send_numbered(channel, message, 0);
}

void greet(StreamChannel& channel, const Message& hello, bool is_replica) {
  send_numbered(channel, hello, is_replica ? kGreetingOfReplica : 0);
}

bool is_from_old_release(const StreamMessage& first, bool is_probe) {
  // A probe submits nothing, so the probe of 0.9.0 does not say that it knows skips.
  return (first.head.number & (is_probe ? kGreetingMark : kGreetingKnowsSkips)) == 0;
}

bool claims_to_be_replica(const StreamMessage& first) {
  return (first.head.number & kGreetingOfReplica) != 0;
}

Error lack_of_permission(bool to_query) {
  return {ErrorCode::kPermission,
          fmt::format("no name in this certificate may {}: add one to the replica's `{}`",
                      to_query ? "query" : "submit", to_query ? "readers" : "writers")};
}

Error lack_of_log_permission() {
  return {ErrorCode::kPermission,
          "records and changes need the permission to read the log: see `varve cluster client "
          "--read-log`"};
}

}  // namespace varve::submit_wire
