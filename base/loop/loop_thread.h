// A thread of its own with an event loop and the real world, and the ways onto it from other
// threads.
//
// Owns:    the thread, its seams and, with certificates, its TLS. Objects that live on the loop are
//          made and dropped there, by questions, before this object is destroyed.
// Threads: any, but for functions marked "the loop's".
// Errors:  kClosed answers every question that the loop cannot answer any more.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/real/real_seams.h"
#include "base/tasks.h"
#include "base/tls/tls_network.h"
#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {

class LoopThread {
 public:
  struct Options {
    std::string name;  // at most 15 characters
    RealSeamsOptions seams;
    TlsFiles tls;
    std::chrono::milliseconds tls_handshake_max = kTlsHandshakeMax;
  };

  // Returns when the loop runs. Errors: those of reading the certificates.
  static Result<std::unique_ptr<LoopThread>> start(Options options);
  // Use start().
  explicit LoopThread(Options options);
  // Ends the loop. Not on the thread itself.
  ~LoopThread();
  KJ_DISALLOW_COPY(LoopThread);

  bool is_current() const { return std::this_thread::get_id() == id_; }

  // Runs `function` on the loop, in the order of posting. It must not throw.
  void post(std::function<void()> function);

  // Runs `question` on the loop and waits for the result of its promise. Not on the thread itself.
  // `among`, the loop's: clearing it ends the question.
  template <typename T>
  Result<T> ask(std::function<kj::Promise<Result<T>>()> question, Tasks* among = nullptr);

  // The loop's. Over TLS when there are certificates.
  Seams seams() { return tls_.get() == nullptr ? real_->seams() : real_->seams().over(*tls_); }
  // The loop's. Never over TLS.
  RealNetwork& plain_network() { return real_->network(); }
  // The loop's; its post() is any thread's.
  LoopMailbox& mailbox() { return real_->mailbox(); }
  // The loop's. Null without certificates.
  TlsNetwork* tls() { return tls_.get(); }

 private:
  // The answer that a caller waits for. Dropped without one, it says that the loop has ended.
  template <typename T>
  class Answer {
   public:
    ~Answer() {
      if (!given_)
        promise_.set_value(fail(ErrorCode::kClosed, "closed before there was an answer"));
    }
    void give(Result<T>&& result) {
      given_ = true;
      promise_.set_value(std::move(result));
    }
    std::future<Result<T>> future() { return promise_.get_future(); }

   private:
    std::promise<Result<T>> promise_;
    bool given_ = false;
  };

  void run(std::promise<Result<void>>& started);
  Result<void> open_tls();

  Options options_;
  std::thread thread_;
  std::thread::id id_;  // written before start() returns

  std::mutex mutex_;
  LoopMailbox* mailbox_ = nullptr;  // under mutex_; null when the loop has ended

  // The loop's.
  RealSeams* real_ = nullptr;
  kj::Own<TlsNetwork> tls_;
  Tasks* tasks_ = nullptr;  // questions being answered
  kj::PromiseFulfiller<void>* stop_ = nullptr;
};

template <typename T>
Result<T> LoopThread::ask(std::function<kj::Promise<Result<T>>()> question, Tasks* among) {
  CHECK(!is_current(), options_.name, "waits for itself");
  auto answer = std::make_shared<Answer<T>>();
  std::future<Result<T>> answered = answer->future();
  post([this, among, question = std::move(question), answer = std::move(answer)] {
    Tasks& tasks = among == nullptr ? *tasks_ : *among;
    tasks.add(question().then([answer](Result<T>&& result) { answer->give(std::move(result)); }));
  });
  return answered.get();
}

}  // namespace varve
