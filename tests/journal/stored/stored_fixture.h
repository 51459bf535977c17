// Processes on one simulated store, with verbs for short stories. Objects have at most 1 KiB.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <set>
#include <string>
#include <vector>

#include "journal/stored/stored_journal.h"
#include "journal/stored/stored_reader.h"
#include "store/store_address.h"
#include "tests/support/sim_store.h"

namespace varve {

class StoredFixture : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;
  using Call = SimStoreCall;
  static constexpr std::chrono::milliseconds kStoreLease{2000};

  struct Process {
    SimMachine& machine;
    kj::Own<StoredJournal> journal;
    kj::Own<JournalWriter> writer;

    StoredLog& log() { return journal->log(); }
  };

  // Holds calls back until it is opened.
  struct Gate {
    Call call;  // with the beginning of the name
    bool is_open = false;
    bool reached = false;
    Signal opened;
    std::set<std::string> held;  // names

    void open() {
      is_open = true;
      opened.raise();
    }
  };

  StoredFixture() {
    store_.traits = archive_.traits = {.object_bytes_max = 1024, .lease = kStoreLease};
    place_.store = must(parse_store_address("store://main/rm"));
    store_.before = [this](const Call& call) { return pass(requests_, call); };
    store_.after = [this](const Call& call) { return pass(answers_, call); };
  }
  ~StoredFixture() noexcept override {}

  template <typename T>
  static T must(Result<T> result) {
    CHECK(result.has_value(), result.error().text());
    if constexpr (!std::is_void_v<T>) return kj::mv(*result);
  }
  template <typename T>
  static std::optional<ErrorCode> code_of(const Result<T>& result) {
    return result ? std::nullopt : std::optional(result.error().code());
  }
  template <typename Work>
  auto wait(Work&& work) {
    return world_.wait(kj::mv(work));
  }
  // Long enough to pack and to trim.
  void rest() { world_.run_for(2 * kStoreLease); }
  void use_archive() { place_.archive = must(parse_store_address("store://archive/rm")); }

  Result<kj::Own<StoredLog>> open_log(Seams seams) {
    return wait(StoredLog::open_to_write(seams, place_, new_stored_version(seams.random)));
  }
  Process& open() {
    SimMachine& machine = world_.add_machine("rm" + std::to_string(processes_.size()));
    stores_.attach(machine);
    auto journal = must(wait(StoredJournal::open(must(open_log(machine.seams())), options_)));
    return processes_.emplace_back(Process{machine, kj::mv(journal), {}});
  }
  static kj::Promise<Result<kj::Own<JournalWriter>>> stand(Process& process) {
    return process.journal->become_writer({process.machine.name(), "host", {}});
  }
  Process& lead(Process& process) {
    process.writer = must(wait(stand(process)));
    return process;
  }
  Process& lead() { return lead(open()); }

  static kj::Promise<Result<FramePtr>> append(Process& process, const std::string& text) {
    FrameBuilder builder(transaction_space(text.size()));
    builder.add(as_bytes(text));
    return process.writer->append(kj::mv(builder), RunOn::kInline);
  }
  // Each text ends its segment.
  LogPosition commit(Process& process, const Texts& texts) {
    for (const std::string& text : texts) {
      must(wait(append(process, text)));
      process.writer->roll();
    }
    return process.writer->committed();
  }
  ImageDirectory& own_images(Process& process) {
    const Seams seams = process.machine.seams();
    auto directory = must(wait(seams.disk.create_directory("/images")));
    return *images_.emplace_back(must(wait(ImageDirectory::open(seams, kj::mv(directory), {}))));
  }
  Result<void> put_image(Process& process, LogPosition position) {
    ImageDirectory& images = own_images(process);
    must(wait(images.save({process.journal->namespace_id(), 0, position}, [](ImageSink&) {}, {})));
    return wait(process.log().images().put(images, position.txid));
  }
  void checkpoint(Process& process) {
    must(put_image(process, process.writer->committed()));
    must(wait(process.journal->purge(process.writer->committed().txid)));
  }

  static Task<Result<void>> read_into(Texts& texts, kj::Own<FrameReader> reader) {
    while (true) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
      if (frames.empty()) co_return ok();
      for (const FrameView& frame : frames)
        for (TransactionCursor c = frame.transactions(); c.next();)
          if (frame.header->frame_kind() == FrameKind::kData)
            texts.emplace_back(as_text(c.bytes()));
    }
  }
  static Task<Result<void>> follow(Process& process, Texts& texts) {
    return read_into(texts, read_stored(process.log(), process.log().end().txid, std::nullopt));
  }
  // The whole log, as a new process finds it.
  Result<Texts> try_history() {
    ASSIGN_OR_RETURN(auto log, wait(StoredLog::open(world_.seams(), place_)));
    Texts texts;
    TRY(wait(read_into(texts, read_stored(*log, log->start().position.txid, log->end().txid))));
    return texts;
  }
  Texts history() { return must(try_history()); }

  Gate& hold_requests(Process& process, Call::Verb verb, const std::string& name) {
    return requests_.emplace_back(Gate{{&process.machine.clock(), verb, name}});
  }
  Gate& hold_answers(Process& process, Call::Verb verb, const std::string& name) {
    return answers_.emplace_back(Gate{{&process.machine.clock(), verb, name}});
  }
  void reach(const Gate& gate) {
    for (int ms = 0; !gate.reached; ++ms) {
      CHECK(ms < 10'000, gate.call.name);
      world_.run_for(std::chrono::milliseconds(1));
    }
  }
  // A slow request is sent again. In these stories the first one is answered first.
  Task<Result<void>> pass(std::list<Gate>& gates, Call call) {
    for (Gate& gate : gates) {
      if (gate.is_open || gate.call.sender != call.sender || gate.call.verb != call.verb ||
          !call.name.starts_with(gate.call.name))
        continue;
      gate.reached = true;
      const bool is_resent = !gate.held.insert(call.name).second;
      co_await gate.opened.wait();
      if (is_resent) co_await world_.clock().after(4 * store_.latency);
    }
    co_return ok();
  }

  SimWorld world_;
  std::list<Gate> requests_;
  std::list<Gate> answers_;
  SimStores stores_{world_};
  SimStore& store_ = stores_.at("store://main/rm");
  SimStore& archive_ = stores_.at("store://archive/rm");
  StoredPlace place_;
  StoredWriterOptions options_;
  std::list<kj::Own<ImageDirectory>> images_;
  std::list<Process> processes_;
};

}  // namespace varve
