#include "java/native/java_machine.h"

#include <algorithm>
#include <bit>
#include <stdexcept>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/confidential.h"
#include "base/fields.h"
#include "base/out_of_memory.h"
#include "base/result.h"
#include "varve/gauge_line.h"

namespace varve::java {
namespace {

constexpr std::uint32_t kRecordsSection = 1;

// Maps count their sections from 1 too.
class SinkBehindRecords final : public ImageSink {
 public:
  explicit SinkBehindRecords(ImageSink& sink) : sink_(sink) {}
  void add_section(SectionInfo info, std::vector<RecordProducer> parts) override {
    info.id += kRecordsSection;
    sink_.add_section(std::move(info), std::move(parts));
  }

 private:
  ImageSink& sink_;
};

thread_local Running running_here;

class RunningScope {
 public:
  explicit RunningScope(Running running) : before_(std::exchange(running_here, running)) {}
  ~RunningScope() { running_here = before_; }
  RunningScope(const RunningScope&) = delete;

 private:
  const Running before_;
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
    unread_ = FieldReader(FieldReader(batch_).bytes());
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
  if (in.number() != 0)
    calls_.emplace(*this, [this](Call& call, Bytes message) { return answer_call(call, message); });
  has_gauges_ = in.number() != 0;
  if (const std::vector<std::string> sets = in.texts(); !sets.empty())
    timers_ = std::make_unique<JavaTimers>(
        *this, sets, [this](std::size_t set, const std::string& key) { expire(set, key); });
  has_views_ = in.number() != 0;
  has_maps_ = in.number() != 0;
  checksum_names_ = in.texts();
  if (has_maps_)
    for (const std::string& name : checksum_names_)
      maps_.push_back({name, static_cast<Codec>(in.number()), static_cast<Codec>(in.number())});
  CHECK(in.is_complete(), traits.size());
}

Result<Running> Running::on_this_thread() {
  if (running_here.machine != nullptr) return running_here;
  return fail(ErrorCode::kRefused, "no replica runs a transaction, a query or a call here");
}

const JavaMachine* Running::machine_in_transaction() {
  return running_here.view == nullptr ? running_here.machine : nullptr;
}

Result<std::uint64_t> JavaMachine::serve_timers(const JavaTimers::Request& request) const {
  if (timers_ == nullptr) return fail(ErrorCode::kRefused, "the timers are of another replica");
  const JavaView* const view = running_here.view;
  return timers_->serve(request, view == nullptr ? nullptr : view->timers.get(), running_here.call);
}

Result<void> JavaMachine::validate(Bytes transaction) const {
  if (!validates_) return ok();
  JavaCall call(*callbacks_);
  const Result<jobject> valid = call.invoke(validate_, as_text(transaction));
  // A full heap says nothing about the transaction.
  if (!valid && call.lacks_memory()) throw OutOfMemory(valid.error().text());
  TRY(valid);
  return ok();
}

Reply JavaMachine::apply(TxId txid, Bytes transaction) {
  const RunningScope running({this});
  if (timers_ == nullptr) return apply_in_java(txid, transaction);
  return timers_->with_undo([&] { return apply_in_java(txid, transaction); });
}

Reply JavaMachine::apply_in_java(TxId txid, Bytes transaction) {
  JavaCall call(*callbacks_);
  const std::string_view bytes = as_text(transaction);
  const auto number = static_cast<jlong>(txid.value);
  const bool fits = bytes.size() <= exchange_.size();
  if (fits) std::ranges::copy(bytes, exchange_.begin());
  jobject large_data = or_throw_after_undo(
      call, fits ? call.invoke(apply_, version_now(), number, static_cast<jint>(bytes.size()))
                 : call.invoke(apply_large_, version_now(), number, bytes));
  Reply reply = reply_of({exchange_.data(), exchange_.size()});
  if (large_data != nullptr) reply.data = call.bytes_of(large_data);
  note_changes(call);
  return reply;
}

// The transaction has had its effect, so a failure here only loses its changes.
void JavaMachine::note_changes(JavaCall& call) try {
  if (notes_ == nullptr) return;
  const Result<jobject> changes = call.invoke(changes_, static_cast<jlong>(notes_->free_bytes()));
  if (!changes || *changes == nullptr) return notes_->lose();
  const std::string fields = call.bytes_of(*changes);
  for (FieldReader in(fields); in.has_more();)
    notes_->add({in.number(), in.number() != 0, {as_bytes(in.bytes()), as_bytes(in.bytes())}});
} catch (const std::bad_alloc&) {
  notes_->lose();
}

Result<std::string> JavaMachine::entries(const StateView& view, std::size_t map, Bytes from,
                                         std::uint32_t count) const {
  const Result<SharedObject> object = static_cast<const JavaView&>(view).get();
  JavaCall call(*callbacks_);
  const Result<jobject> fields =
      !object ? fail(object.error())
              : call.invoke(entries_, (*object)->get(), static_cast<jint>(map), as_text(from),
                            static_cast<jint>(count));
  // No code of the program runs there, so the heap is full, and another replica may answer.
  if (!fields) return fail(ErrorCode::kBusy, fields.error().text());
  return call.bytes_of(*fields);
}

std::uint64_t JavaMachine::checksum() const {
  if (!JavaCall(*callbacks_).invoke(checksum_, version_now())) return 0;
  FieldReader in({exchange_.data(), exchange_.size()});
  return std::ranges::fold_left(maps_, std::uint64_t{0},
                                [&in](std::uint64_t sum, const Map&) { return sum + in.number(); });
}

std::vector<Status::Memory::Map> JavaMachine::usage() const {
  std::vector<Status::Memory::Map> all;
  if (!JavaCall(*callbacks_).invoke(usage_)) return all;
  FieldReader in({exchange_.data(), exchange_.size()});
  for (const Map& map : maps_) all.push_back({map.name, in.number(), in.number()});
  return all;
}

void JavaMachine::upgrade(std::uint32_t to) {
  const RunningScope running({this});
  const auto change = [&] {
    JavaCall call(*callbacks_);
    or_throw_after_undo(call, call.invoke(upgrade_, static_cast<jint>(to)));
    note_changes(call);
    return Reply();
  };
  timers_ == nullptr ? change() : timers_->with_undo(change);
}

void JavaMachine::expire(std::size_t set, const std::string& key) {
  const RunningScope running({this});
  JavaCall call(*callbacks_);
  or_throw_after_undo(
      call, call.invoke(expire_, version_now(), static_cast<jint>(set), std::string_view(key)));
  note_changes(call);
}

// For a call that changes the state. A MapState undoes its own changes.
jobject JavaMachine::or_throw_after_undo(JavaCall& call, Result<jobject> result) {
  if (result) return *result;
  const bool lacks_memory = call.lacks_memory();  // the next calls may fail in another way
  jobject exception = call.exception();
  detail::MachineHooks::of(*this).has_undone =
      call.invoke(has_undone_).value_or(nullptr) != nullptr;
  note_throw_place(call, exception);
  if (lacks_memory) throw OutOfMemory(result.error().text());
  throw std::runtime_error(result.error().text());
}

void JavaMachine::note_throw_place(JavaCall& call, jobject exception) {
  // A leader takes each place when its skip is durable. A standby takes none.
  constexpr std::size_t kPlacesMax = 4096;
  const Result<jobject> place = call.invoke(place_of_, exception);
  if (!place) return;
  throw_places_[detail::MachineHooks::of(*this).txid] = call.bytes_of(*place);
  if (throw_places_.size() > kPlacesMax) throw_places_.erase(throw_places_.begin());
}

std::string JavaMachine::take_throw_place(TxId txid) {
  const auto known = throw_places_.extract(txid);
  return known ? std::move(known.mapped()) : "at a place for which there was no memory";
}

void JavaMachine::add_checksums(std::vector<PartChecksum>& parts) const {
  if (checksum_names_.empty() || !JavaCall(*callbacks_).invoke(checksum_, version_now())) return;
  FieldReader in({exchange_.data(), exchange_.size()});
  for (const std::string& name : checksum_names_) parts.push_back({name, in.number()});
  if (timers_ != nullptr) timers_->add_checksums(parts);
}

// After a failure Callbacks.java tries again before the next call, and fails that one.
void JavaMachine::version_has_changed() {
  (void)JavaCall(*callbacks_).invoke(use_version_, version_now());
}

std::shared_ptr<const StateView> JavaMachine::freeze() {
  if (!has_views_)
    return std::make_shared<JavaView>(fail(ErrorCode::kRefused, "this program answers no queries"));
  JavaCall call(*callbacks_);
  const std::shared_ptr<JavaView> view = view_from(call, view_);
  if (view->object || !call.lacks_memory()) return view;
  // The engine asks for no other view before the next write, so each reader must try again.
  const auto changes =
      static_cast<jlong>(FieldReader({exchange_.data(), exchange_.size()}).number());
  view->stand_in = [this, version = version_now(), changes] {
    JavaCall later(*callbacks_);
    return later.invoke(failed_view_, version, changes).transform([&](jobject made) {
      return later.keep(made);
    });
  };
  return view;
}

std::shared_ptr<const StateView> JavaMachine::freeze_for_image() {
  JavaCall call(*callbacks_);
  return view_from(call, save_);
}

std::shared_ptr<JavaView> JavaMachine::view_from(JavaCall& call, const JavaMethod& method) {
  const Result<jobject> made = call.invoke(method, version_now());
  if (!made) return with_timers(fail(made.error().within(method.name)));
  if (*made != nullptr) return with_timers(call.keep(*made));
  return with_timers(fail(ErrorCode::kRefused, std::string(method.name) + "() has returned null"));
}

std::shared_ptr<JavaView> JavaMachine::with_timers(Result<SharedObject> object) {
  auto view = std::make_shared<JavaView>(std::move(object));
  if (timers_ != nullptr) view->timers = timers_->freeze();
  return view;
}

Result<Reply> JavaMachine::query(const StateView& view, Bytes question) const {
  const RunningScope running({this, &static_cast<const JavaView&>(view)});
  const Result<SharedObject> object = running_here.view->get();
  JavaCall call(*callbacks_);
  const Result<jobject> reply =
      !object ? fail(object.error()) : call.invoke(query_, (*object)->get(), as_text(question));
  if (!reply) return fail(ErrorCode::kRefused, confidential(reply.error().text()));
  return reply_of(call.bytes_of(*reply));
}

// As a listener, a call may submit through its Leadership.
Result<Reply> JavaMachine::answer_call(Call& call, Bytes message) const {
  const RunningScope running({this, &static_cast<const JavaView&>(call.view()), &call});
  const Result<SharedObject> object = running_here.view->get();
  JavaCall java(*callbacks_, Inside::kListener);
  const Result<jobject> reply =
      !object ? fail(object.error())
              : java.invoke(call_, (*object)->get(), static_cast<jlong>(call.reign().epoch().value),
                            std::string_view(call.caller()), as_text(message));
  if (!reply) return fail(ErrorCode::kRefused, confidential(reply.error().text()));
  return reply_of(java.bytes_of(*reply));
}

std::string JavaMachine::gauges(const StateView& view) const {
  const RunningScope running({this, &static_cast<const JavaView&>(view)});
  JavaCall call(*callbacks_);
  const SharedObject object = or_throw(call, running_here.view->get());
  const std::string fields = call.bytes_of(or_throw(call, call.invoke(gauges_, object->get())));
  std::string lines;
  for (FieldReader in(fields); in.has_more();) {
    const std::string_view name = in.bytes();
    const auto value = std::bit_cast<double>(in.number());
    std::vector<std::pair<std::string_view, std::string_view>> labels(in.number() / 2);
    for (auto& [label, text] : labels) {
      label = in.bytes();
      text = in.bytes();
    }
    lines += gauge_line(name, labels, value);
  }
  return lines;
}

void JavaMachine::save(std::shared_ptr<const StateView> view, ImageSink& sink) const {
  const auto& frozen = static_cast<const JavaView&>(*view);
  auto producer = std::make_shared<Producer>(*this, frozen.object);
  SectionInfo info{.id = kRecordsSection, .name = "records", .compress = true};
  if (has_maps_)
    info.check = [this](std::uint32_t, const RecordView& records) -> Result<void> {
      std::string fields = fields_of(records);
      TRY(JavaCall(*callbacks_).invoke(check_, std::span<char>(fields)));
      return ok();
    };
  sink.add_section(std::move(info),
                   {[producer](RecordBuffer& chunk) { return producer->produce(chunk); }});
  SinkBehindRecords behind(sink);
  if (timers_ != nullptr) timers_->save(frozen.timers, behind);
}

// After a failure Callbacks.java tries again before the next call, and fails that one.
void JavaMachine::reset() {
  if (timers_ != nullptr) timers_->reset();
  (void)JavaCall(*callbacks_).invoke(reset_, version_now());
}

Result<void> JavaMachine::load(ImageSource& source) {
  TRY(JavaCall(*callbacks_).invoke(reset_, version_now()));
  next_chunk_ = 0;
  early_chunks_.clear();
  for (const ImageSource::Section& section : source.sections())
    if (section.info.id == kRecordsSection)
      source.consume(section.info.id, [this](std::uint32_t chunk, const RecordView& records) {
        return take_chunk(chunk, records);
      });
  return timers_ == nullptr ? ok() : timers_->load(source);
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
  if (timers_ != nullptr) TRY(timers_->finish_load());
  const Result<jobject> finished = JavaCall(*callbacks_).invoke(finish_load_);
  if (!finished) return fail(finished.error().within("finishLoad() has thrown"));
  return ok();
}

}  // namespace varve::java
