// A StateMachine that passes each call on to one in Java (Callbacks.java).
//
// Threads: those of StateMachine. The records of a load reach Java one chunk at a time, in order.
// Errors:  a Throwable has the effect that an exception or an error has in that function of
//          StateMachine. Where that function cannot fail, the view or the image fails later.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "java/native/java_call.h"
#include "java/native/java_timers.h"
#include "library/records/encoded_maps.h"
#include "library/state/program/throw_place.h"
#include "varve/calls.h"
#include "varve/state_machine.h"

namespace varve::java {

// What view() or save() has returned in Java. An error: it has thrown, or it has returned null.
struct JavaView final : StateView {
  explicit JavaView(Result<SharedObject> made) : object(std::move(made)) {}
  Result<SharedObject> get() const { return stand_in ? stand_in() : object; }

  const Result<SharedObject> object;
  // After a full heap: makes the FailedView for which the heap had no room.
  std::function<Result<SharedObject>()> stand_in;
  std::shared_ptr<const StateView> timers;  // null: the program has none
};

class JavaMachine;

// What the library runs on this thread. Java's code asks for it through native methods.
struct Running {
  const JavaMachine* machine = nullptr;
  const JavaView* view = nullptr;  // of a query or a call; null in a transaction
  Call* call = nullptr;

  static Result<Running> on_this_thread();
  // Null: this thread runs no transaction. It allocates nothing.
  static const JavaMachine* machine_in_transaction();
};

class JavaMachine final : public StateMachine, public KnowsThrowPlaces, public EncodedMaps {
 public:
  // `traits`: see Callbacks.traits(). `exchange`: the memory of a direct buffer of `callbacks`.
  JavaMachine(SharedObject callbacks, std::string_view traits, std::span<char> exchange);

  Result<std::uint64_t> serve_timers(const JavaTimers::Request& request) const;
  bool has_gauges() const { return has_gauges_; }
  std::string gauges(const StateView& view) const;
  std::string take_throw_place(TxId txid) override;

  SchemaInfo schema() const override { return {.name = name_}; }
  Versions versions() const override { return versions_; }
  Result<void> validate(Bytes transaction) const override;
  Reply apply(TxId txid, Bytes transaction) override;
  void upgrade(std::uint32_t to) override;
  void add_checksums(std::vector<PartChecksum>& parts) const override;
  // The result of save() may be good for one pass only, and a slow one must delay no commit.
  ImageCheck image_check() const override { return ImageCheck::kChecksums; }

  std::shared_ptr<const StateView> freeze() override;
  Result<Reply> query(const StateView& view, Bytes question) const override;

  std::shared_ptr<const StateView> freeze_for_image() override;
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override;
  void reset() override;
  Result<void> load(ImageSource& source) override;
  Result<void> finish_load() override;

  const std::vector<Map>& maps() const override { return maps_; }
  Result<std::string> entries(const StateView& view, std::size_t map, Bytes from,
                              std::uint32_t count) const override;
  std::uint64_t checksum() const override;
  std::vector<Status::Memory::Map> usage() const override;
  void set_notes(ChangeNotes* notes) override { notes_ = notes; }

 private:
  class Producer;
  void version_has_changed() override;
  Reply apply_in_java(TxId txid, Bytes transaction);
  void note_changes(JavaCall& call);
  void expire(std::size_t set, const std::string& key);
  Result<Reply> answer_call(Call& call, Bytes message) const;
  std::shared_ptr<JavaView> with_timers(Result<SharedObject> object);
  jobject or_throw_after_undo(JavaCall& call, Result<jobject> result);
  jint version_now() const { return static_cast<jint>(version()); }
  void note_throw_place(JavaCall& call, jobject exception);
  std::shared_ptr<JavaView> view_from(JavaCall& call, const JavaMethod& method);
  Result<void> take_chunk(std::uint32_t chunk, const RecordView& records);

  const SharedObject callbacks_;
  const std::span<char> exchange_;  // the loop's; small transactions and replies cross in it
  std::string name_;
  Versions versions_;
  // The optional methods that the program has. The others need no call.
  bool validates_ = false;
  bool has_views_ = false;
  bool has_maps_ = false;
  std::vector<Map> maps_;
  ChangeNotes* notes_ = nullptr;
  std::vector<std::string> checksum_names_;
  bool has_gauges_ = false;
  std::optional<SubmitterRule<>> submitter_rule_;
  std::optional<Calls<>> calls_;
  std::unique_ptr<JavaTimers> timers_;        // null: the program has none
  std::map<TxId, std::string> throw_places_;  // the loop's

  std::mutex loading_;
  std::uint32_t next_chunk_ = 0;                       // under loading_
  std::map<std::uint32_t, std::string> early_chunks_;  // under loading_

  const JavaMethod validate_{"validate", "([B)V"};
  const JavaMethod check_submitter_{"checkSubmitter", "([B[B)V"};
  const JavaMethod use_version_{"useVersion", "(I)V"};
  const JavaMethod apply_{"apply", "(IJI)[B"};
  const JavaMethod apply_large_{"applyLarge", "(IJ[B)[B"};
  const JavaMethod upgrade_{"upgrade", "(I)V"};
  const JavaMethod has_undone_{"hasUndone", "()Ljava/lang/Object;"};
  const JavaMethod place_of_{"placeOf", "(Ljava/lang/Throwable;)[B"};
  const JavaMethod checksum_{"checksum", "(I)V"};
  const JavaMethod view_{"view", "(I)Ljava/lang/Object;"};
  const JavaMethod failed_view_{"failedView", "(IJ)Ljava/lang/Object;"};
  const JavaMethod query_{"query", "(Ljava/lang/Object;[B)[B"};
  const JavaMethod expire_{"expire", "(II[B)V"};
  const JavaMethod call_{"call", "(Ljava/lang/Object;J[B[B)[B"};
  const JavaMethod gauges_{"gauges", "(Ljava/lang/Object;)[B"};
  const JavaMethod entries_{"entries", "(Ljava/lang/Object;I[BI)[B"};
  const JavaMethod usage_{"usage", "()V"};
  const JavaMethod changes_{"changes", "(J)[B"};
  const JavaMethod save_{"save", "(I)Ljava/lang/Object;"};
  const JavaMethod next_records_{"nextRecords", "(Ljava/lang/Object;)[B"};
  const JavaMethod reset_{"reset", "(I)V"};
  const JavaMethod check_{"check", "(Ljava/nio/ByteBuffer;)V"};
  const JavaMethod load_{"load", "([B)V"};
  const JavaMethod finish_load_{"finishLoad", "()V"};
};

}  // namespace varve::java
