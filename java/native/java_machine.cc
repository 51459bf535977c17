#include "java/native/java_machine.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/confidential.h"
#include "base/out_of_memory.h"
#include "base/result.h"
#include "java/native/fields.h"

namespace varve::java {
namespace {

constexpr std::uint32_t kRecordsSection = 1;

thread_local const JavaMachine* running_machine = nullptr;

class Running {
 public:
  explicit Running(const JavaMachine* machine) : before_(std::exchange(running_machine, machine)) {}
  ~Running() { running_machine = before_; }
  Running(const Running&) = delete;

 private:
  const JavaMachine* const before_;
};

// Some functions of a state machine can fail only by an exception.
template <typename T>
T or_throw(const JavaCall& call, Result<T> result) {
  if (!result && call.lacks_memory()) throw OutOfMemory(result.error().text());
  if (!result) throw std::runtime_error(result.error().text());
  return *std::move(result);
}

Reply reply_of(std::string_view fields) {
  FieldReader in(fields);
  const std::uint64_t code = in.number();
  return {code, std::string(in.bytes())};
}

std::string fields_of(const RecordView& records) {
  FieldWriter fields;
  for (std::size_t i = 0; i < records.count(); ++i) fields.bytes(as_text(records.record(i)));
  return fields.take();
}

}  // namespace

// Fetches the records from Java in batches.
class JavaMachine::Producer {
 public:
  Producer(const JavaMachine& machine, Result<SharedObject> records)
      : machine_(machine), records_(std::move(records)) {}

  bool produce(RecordBuffer& chunk) {
    if (!unread_.has_more() && !fetch()) return false;
    do {
      const Bytes record = as_bytes(unread_.bytes());
      std::ranges::copy(record, chunk.add(record.size()).begin());
    } while (unread_.has_more() && !chunk.full());
    return true;
  }

 private:
  bool fetch() {
    if (!records_) throw std::runtime_error(records_.error().text());
    const SharedObject& records = *records_;
    JavaCall call(*machine_.callbacks_);
    batch_ = call.bytes_of(or_throw(call, call.invoke(machine_.next_records_, records->get())));
    unread_ = FieldReader(batch_);
    return unread_.has_more();
  }

  const JavaMachine& machine_;
  const Result<SharedObject> records_;
  std::string batch_;
  FieldReader unread_{""};  // of batch_
};

JavaMachine::JavaMachine(SharedObject callbacks, std::string_view traits, std::span<char> exchange)
    : callbacks_(std::move(callbacks)), exchange_(exchange) {
  FieldReader in(traits);
  name_ = in.bytes();
  versions_.oldest = static_cast<std::uint32_t>(in.number());
  versions_.newest = static_cast<std::uint32_t>(in.number());
  validates_ = in.number() != 0;
  if (in.number() != 0)
    submitter_rule_.emplace(*this, [this](const std::string& name, Bytes bytes) -> Result<void> {
      TRY(JavaCall(*callbacks_).invoke(check_submitter_, std::string_view(name), as_text(bytes)));
      return ok();
    });
  has_views_ = in.number() != 0;
  has_maps_ = in.number() != 0;
  checksum_names_ = in.texts();
  CHECK(in.is_complete(), traits.size());
}

Result<const JavaMachine*> JavaMachine::of_this_thread() {
  if (running_machine != nullptr) return running_machine;
  return fail(ErrorCode::kRefused, "no replica runs a transaction or a query on this thread");
}

Result<void> JavaMachine::validate(Bytes transaction) const {
  if (validates_) TRY(JavaCall(*callbacks_).invoke(validate_, as_text(transaction)));
  return ok();
}

Reply JavaMachine::apply(TxId txid, Bytes transaction) {
  const Running running(this);
  JavaCall call(*callbacks_);
  const std::string_view bytes = as_text(transaction);
  const auto number = static_cast<jlong>(txid.value);
  const bool fits = bytes.size() <= exchange_.size();
  if (fits) std::ranges::copy(bytes, exchange_.begin());
  jobject large_reply = or_throw_after_undo(
      call, fits ? call.invoke(apply_, version_now(), number, static_cast<jint>(bytes.size()))
                 : call.invoke(apply_large_, version_now(), number, bytes));
  if (large_reply != nullptr) return reply_of(call.bytes_of(large_reply));
  return reply_of({exchange_.data(), exchange_.size()});
}

void JavaMachine::upgrade(std::uint32_t to) {
  const Running running(this);
  JavaCall call(*callbacks_);
  or_throw_after_undo(call, call.invoke(upgrade_, static_cast<jint>(to)));
}

// For a call that changes the state. A MapState undoes its own changes.
jobject JavaMachine::or_throw_after_undo(JavaCall& call, Result<jobject> result) {
  if (!result && !call.lacks_memory())
    detail::MachineHooks::of(*this).has_undone =
        call.invoke(has_undone_).value_or(nullptr) != nullptr;
  return or_throw(call, std::move(result));
}

void JavaMachine::add_checksums(std::vector<PartChecksum>& parts) const {
  if (checksum_names_.empty() || !JavaCall(*callbacks_).invoke(checksum_, version_now())) return;
  FieldReader in({exchange_.data(), exchange_.size()});
  for (const std::string& name : checksum_names_) parts.push_back({name, in.number()});
}

// After a failure Callbacks.java tries again before the next call, and fails that one.
void JavaMachine::version_has_changed() {
  (void)JavaCall(*callbacks_).invoke(use_version_, version_now());
}

std::shared_ptr<const StateView> JavaMachine::freeze() {
  if (has_views_) return view_from(view_);
  return std::make_shared<JavaView>(fail(ErrorCode::kRefused, "this program answers no queries"));
}

std::shared_ptr<const StateView> JavaMachine::freeze_for_image() {
  return view_from(save_);
}

std::shared_ptr<const StateView> JavaMachine::view_from(const JavaMethod& method) {
  JavaCall call(*callbacks_);
  const Result<jobject> made = call.invoke(method, version_now());
  if (!made) return std::make_shared<JavaView>(fail(made.error().within(method.name)));
  if (*made != nullptr) return std::make_shared<JavaView>(call.keep(*made));
  return std::make_shared<JavaView>(
      fail(ErrorCode::kRefused, std::string(method.name) + "() has returned null"));
}

Result<Reply> JavaMachine::query(const StateView& view, Bytes question) const {
  const Running running(this);
  const Result<SharedObject>& object = static_cast<const JavaView&>(view).object;
  JavaCall call(*callbacks_);
  const Result<jobject> reply =
      !object ? fail(object.error()) : call.invoke(query_, (*object)->get(), as_text(question));
  if (!reply) return fail(ErrorCode::kRefused, confidential(reply.error().text()));
  return reply_of(call.bytes_of(*reply));
}

void JavaMachine::save(std::shared_ptr<const StateView> view, ImageSink& sink) const {
  auto producer = std::make_shared<Producer>(*this, static_cast<const JavaView&>(*view).object);
  SectionInfo info{.id = kRecordsSection, .name = "records", .compress = true};
  if (has_maps_)
    info.check = [this](std::uint32_t, const RecordView& records) -> Result<void> {
      const std::string fields = fields_of(records);
      TRY(JavaCall(*callbacks_).invoke(check_, std::string_view(fields)));
      return ok();
    };
  sink.add_section(std::move(info),
                   {[producer](RecordBuffer& chunk) { return producer->produce(chunk); }});
}

// After a failure Callbacks.java refuses all but the next reset.
void JavaMachine::reset() {
  (void)JavaCall(*callbacks_).invoke(reset_, version_now());
}

Result<void> JavaMachine::load(ImageSource& source) {
  TRY(JavaCall(*callbacks_).invoke(reset_, version_now()));
  next_chunk_ = 0;
  early_chunks_.clear();
  const auto& sections = source.sections();
  if (std::ranges::any_of(sections, [](const auto& one) { return one.info.id == kRecordsSection; }))
    source.consume(kRecordsSection, [this](std::uint32_t chunk, const RecordView& records) {
      return take_chunk(chunk, records);
    });
  return ok();
}

Result<void> JavaMachine::take_chunk(std::uint32_t chunk, const RecordView& records) {
  std::string fields = fields_of(records);
  const std::lock_guard lock(loading_);
  early_chunks_.emplace(chunk, std::move(fields));
  while (const auto next = early_chunks_.extract(next_chunk_)) {
    TRY(JavaCall(*callbacks_).invoke(load_, std::string_view(next.mapped())));
    ++next_chunk_;
  }
  return ok();
}

Result<void> JavaMachine::finish_load() {
  CHECK(early_chunks_.empty(), next_chunk_, early_chunks_.size());
  const Result<jobject> finished = JavaCall(*callbacks_).invoke(finish_load_);
  if (!finished) return fail(finished.error().within("finishLoad() has thrown"));
  return ok();
}

}  // namespace varve::java
