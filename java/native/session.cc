#include "java/native/session.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <kj/async.h>
#include <kj/exception.h>
#include <openssl/crypto.h>
#include <pthread.h>

#include <chrono>
#include <thread>
#include <utility>

#include "base/result.h"
#include "base/start_thread.h"
#include "java/native/named_options.h"
#include "library/api/stop_deadline.h"
#include "library/state/submit/submit_queue.h"
#include "varve/named_client.h"
#include "varve/version.h"

namespace varve::java {
namespace {
constexpr std::chrono::milliseconds kPulseInterval(100);
constexpr std::chrono::milliseconds kLongStop(500);
// A start that fails waits for the listener, so the listener must not wait for it for ever.
constexpr std::chrono::seconds kRestOfStartMax(5);

// A JVM may exit while Varve's threads run, so OpenSSL must not free its tables then. A back end
// has an OpenSSL of its own.
void keep_openssl_at_exit(const std::string& back_end) {
  void* module = ::dlopen(back_end.c_str(), RTLD_NOW | RTLD_NOLOAD);
  void* init = module == nullptr ? nullptr : ::dlsym(module, "OPENSSL_init_crypto");
  if (init != nullptr)
    reinterpret_cast<decltype(&OPENSSL_init_crypto)>(init)(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

// The program must hear of each change of the role, also when the heap is full for a moment. The
// thread of the events gives up before this does, and then closes the replica.
Result<void> tell_listener(const JavaObject& peer, const JavaMethod& method, auto argument) {
  constexpr int kAttempts = 200;
  constexpr std::chrono::milliseconds kPause(100);
  for (int attempt = 1;; ++attempt) {
    JavaCall call(peer, Inside::kListener);
    const Result<jobject> told = call.invoke(method, argument);
    if (told) return ok();
    if (!call.lacks_memory() || attempt == kAttempts) return fail(told.error());
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

void tell_answer(EventQueue& events, std::uint64_t operation, TxId txid, const Reply& reply) {
  if (!events.answered(operation, txid, reply)) return;
  const auto has_no_loop = kj::runCatchingExceptions(
      [&] { kj::evalLater([&events] { events.wake(); }).detach([](kj::Exception&&) {}); });
  if (has_no_loop != nullptr) events.wake();
}

bool SubmissionLine::submit(Place place, const Attempt& attempt) {
  const std::lock_guard lock(mutex_);
  if (break_ && place.heard < break_->number) {
    events_.failed(place.number, break_->why);
    return true;
  }
  if (break_ && !break_->first_passed) break_->first_passed = place.number;
  return attempt(
      [this, number = place.number](const Result<Committed>& done) { complete(number, done); });
}

void SubmissionLine::complete(std::uint64_t number, const Result<Committed>& done) {
  if (done) return tell_answer(events_, number, done->txid, done->reply);
  const ErrorCode code = done.error().code();
  const std::lock_guard lock(mutex_);
  const bool is_new = !break_ || (break_->first_passed && number >= *break_->first_passed);
  if (is_new && !concerns_one(code)) {
    const Error why(code == ErrorCode::kOutcomeUnknown ? ErrorCode::kBusy : code,
                    "not submitted, because one before it has failed: " + done.error().text());
    break_ = Break{number, why, std::nullopt};
  }
  events_.failed(number, done.error());
}

Pulse::Pulse(Replica& replica, const JavaObject& peer, EventQueue& events)
    : thread_([&] { run(replica, peer, events); }) {}

Pulse::~Pulse() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  ended_.notify_one();
  thread_.join();
}

void Pulse::run(Replica& replica, const JavaObject& peer, EventQueue& events) {
  ::pthread_setname_np(::pthread_self(), "varve-pulse");
  const JavaMethod pulse{"pulse", "()V"};
  while (rest()) {
    const auto began = std::chrono::steady_clock::now();
    replica.inspect([&] { (void)JavaCall(peer).invoke(pulse); });
    const auto took =
        std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    if (took < kLongStop) continue;
    events.log(LogLevel::kWarning,
               fmt::format("the state machine was out of reach for {} ms: the JVM has paused, one "
                           "of its methods is slow, or it has loaded an image. A leader loses its "
                           "role when that takes longer than the election timeout",
                           took.count()));
  }
}

// False: the pulse ends.
bool Pulse::rest() {
  std::unique_lock lock(mutex_);
  return !ended_.wait_for(lock, kPulseInterval, [this] { return ending_; });
}

Result<void> Session::start_replica(std::string_view options, SharedObject callbacks,
                                    std::unique_ptr<JavaMachine> machine) {
  ASSIGN_OR_RETURN(ServiceOptions all, service_options_of(options));
  peer_ = std::move(callbacks);
  machine_ = std::move(machine);
  all.engine.log = log();
  all.engine.stores = stores();
  all.replica.active = [this](Reign reign) { on_active(std::move(reign)); };
  all.replica.standby = [this](const Error& why) { on_standby(why); };
  if (machine_->has_gauges())
    all.gauges = [this](const StateView& view) { return machine_->gauges(view); };
  ASSIGN_OR_RETURN(service_, Service::start(std::move(all), *machine_));
  TRY(start_thread([this] { pulse_.emplace(service_->replica(), *peer_, events_); }));
  started_ = service_.get();
  const std::lock_guard lock(mutex_);
  starting_ = false;
  start_ended_.notify_all();
  return ok();
}

Result<void> Session::open_client(std::string_view options, SharedObject peer) {
  ASSIGN_OR_RETURN(ClientOptions all, client_options_of(options));
  peer_ = std::move(peer);
  all.log = log();
  all.stores = stores();
  all.share_thread = true;  // the completions only add to the queue of events
  ASSIGN_OR_RETURN(client_, Client::open(std::move(all)));
  return ok();
}

Result<void> Session::open_reader(std::string_view options, SharedObject peer,
                                  LogReaderOptions place) {
  ASSIGN_OR_RETURN(const ClientOptions named, client_options_of(options));
  peer_ = std::move(peer);
  place.journal = named.journal;
  place.tls = named.tls;
  place.log = log();
  place.stores = stores();
  ASSIGN_OR_RETURN(reader_, LogReader::open(std::move(place)));
  return ok();
}

Result<void> Session::open_changes(std::string_view options, SharedObject peer,
                                   std::string_view question) {
  ASSIGN_OR_RETURN(ClientOptions all, client_options_of(options));
  ASSIGN_OR_RETURN(const state_wire::Question wanted, state_wire::decode_question(question));
  peer_ = std::move(peer);
  all.log = log();
  all.stores = stores();
  ASSIGN_OR_RETURN(changes_,
                   ChangeStream::start(std::move(all), {wanted.maps, wanted.token, wanted.form}));
  return ok();
}

LogSink Session::log() {
  return [this](LogLevel level, std::string_view line) { events_.log(level, line); };
}

// Java loads the back end out of the jar. The library then finds it by its name. The thread of a
// store that hangs may outlive the session.
StoreOpener Session::stores() const {
  return [peer = peer_](const StoreAddress& address) -> Result<std::shared_ptr<Store>> {
    if (address.scheme != "zk" && address.scheme != "s3" && address.scheme != "hdfs")
      return nullptr;
    const std::string file = fmt::format("libvarve_store_{}-{}.so",
                                         address.scheme == "zk" ? "zk" : "http", VARVE_VERSION);
    if (const auto loaded =
            JavaCall(*peer).invoke({"loadBackEnd", "([B)V"}, std::string_view(file));
        !loaded)
      return fail(ErrorCode::kInvalidArgument, fmt::format("this jar cannot open {}://: {}",
                                                           address.scheme, loaded.error().text()));
    keep_openssl_at_exit(file);
    return nullptr;
  };
}

bool Session::submit_in_reign(
    Epoch epoch, SubmissionLine::Place place,
    const std::function<bool(const Reign&, Engine::Completion)>& attempt) {
  const std::shared_ptr<Term> own = term(epoch);
  if (own == nullptr) {
    events_.failed(place.number, reign_is_over(epoch));
    return true;
  }
  return own->line.submit(place, [&](Engine::Completion done) {
    // The completion uses the line.
    return attempt(own->reign, [own, done = std::move(done)](Result<Committed> result) {
      done(std::move(result));
    });
  });
}

Result<bool> Session::submit(Epoch epoch, SubmissionLine::Place place, Bytes transaction) {
  if (epoch.value != 0)
    return submit_in_reign(epoch, place, [&](const Reign& reign, Engine::Completion done) {
      return reign.try_submit(transaction, std::move(done));
    });
  if (client_ != nullptr)
    return line_.submit(place, [this, &transaction](Engine::Completion done) {
      return client_->try_submit(transaction, std::move(done));
    });
  ASSIGN_OR_RETURN(Service* const started, service());
  return line_.submit(place, [started, &transaction](Engine::Completion done) {
    return started->replica().try_submit(transaction, std::move(done));
  });
}

void Session::refuse(Epoch epoch, SubmissionLine::Place place, const Error& why) {
  const auto refusal = [&why](const Engine::Completion& done) {
    done(fail(why));
    return true;
  };
  if (epoch.value == 0)
    line_.submit(place, refusal);
  else
    submit_in_reign(epoch, place,
                    [&](const Reign&, const Engine::Completion& done) { return refusal(done); });
}

QueryCompletion Session::completion_of(std::uint64_t operation) {
  return [this, operation](const Result<Answer>& answer) {
    if (answer)
      tell_answer(events_, operation, answer->txid, answer->reply);
    else
      events_.failed(operation, answer.error());
  };
}

Result<void> Session::call(std::uint64_t operation, const std::string& caller, Bytes message) {
  if (client_ != nullptr) {
    client_->call_leader(message, completion_of(operation));
    return ok();
  }
  ASSIGN_OR_RETURN(Service* const started, service());
  started->replica().call_leader(message, caller, completion_of(operation));
  return ok();
}

Result<void> Session::watch(std::uint64_t operation, Bytes question) {
  if (client_ == nullptr) TRY(service());
  QueryWatch watch = client_ != nullptr ? client_->watch_query(question, completion_of(operation))
                                        : started_.load()->replica().watch_query(
                                              question, completion_of(operation));
  const std::lock_guard lock(mutex_);
  watches_.emplace(operation, std::move(watch));
  return ok();
}

// The end of a watch waits for its completion, so it comes after the lock.
void Session::unwatch(std::uint64_t operation) {
  std::unique_lock lock(mutex_);
  const auto ended = watches_.extract(operation);
  lock.unlock();
}

Result<void> Session::query(std::uint64_t operation, const std::string& caller, Bytes question,
                            Freshness wanted) {
  QueryCompletion done = completion_of(operation);
  if (client_ != nullptr) {
    client_->query(question, wanted, std::move(done));
    return ok();
  }
  ASSIGN_OR_RETURN(Service* const started, service());
  if (caller.empty()) {
    started->replica().query(question, wanted, std::move(done));
    return ok();
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<Client> named,
                   open_client_named(started->replica(), caller));
  named->query(question, wanted, std::move(done));
  return ok();
}

Result<Service*> Session::service() const {
  if (Service* const started = started_) return started;
  return fail(ErrorCode::kBusy, "the replica has not started");
}

std::shared_ptr<Session::Term> Session::term(Epoch epoch) const {
  const std::lock_guard lock(mutex_);
  return term_ != nullptr && term_->reign.epoch() == epoch ? term_ : nullptr;
}

std::optional<Reign> Session::reign(Epoch epoch) const {
  const std::shared_ptr<Term> own = term(epoch);
  return own == nullptr ? std::nullopt : std::optional(own->reign);
}

void Session::on_active(Reign reign) {
  const auto epoch = static_cast<jlong>(reign.epoch().value);
  {
    std::unique_lock lock(mutex_);
    term_ = std::make_shared<Term>(std::move(reign), events_);
    start_ended_.wait_for(lock, kRestOfStartMax, [this] { return !starting_; });
  }
  if (const auto told = tell_listener(*peer_, active_, epoch); !told)
    events_.log(LogLevel::kError, told.error().within("telling that this replica leads").text());
}

void Session::on_standby(const Error& why) {
  const std::string fields = fields_of(why).take();
  const auto told = tell_listener(*peer_, standby_, std::string_view(fields));
  if (!told)
    events_.log(LogLevel::kError, told.error().within("telling that this replica follows").text());
}

Result<void> Session::close() {
  if (service_ == nullptr) return ok();
  pulse_.reset();
  return service_->stop();
}

Result<void> Session::cut_close_short() {
  Service* const started = started_;
  return started == nullptr ? ok() : cut_stop_short(*started);
}

void Session::stop() {
  watches_.clear();
  reader_.reset();
  changes_.reset();
  pulse_.reset();
  service_.reset();
  client_.reset();
}

}  // namespace varve::java
