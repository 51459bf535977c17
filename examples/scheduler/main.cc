// A job scheduler that survives kill -9:   scheduler file:///var/lib/scheduler/journal
// `varve journal format ADDRESS` makes the journal before the first start.
// Reads one operation in a line, and prints the reply when the operation is durable.
//   add anna | submit make all | start anna | finish 4 it works | cancel 5 | remove anna | list
//
// Or several copies of it:   scheduler quorum://h1:8485,h2:8485,h3:8485/jobs NAME
// One of them is active. When it dies, another one goes on. The others answer only list.
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <sstream>

#include "scheduler.h"
#include "varve/replica.h"

// False: the line is no operation.
bool read(std::istringstream line, scheduler::Operation::Builder operation) {
  std::string verb, text;
  std::uint64_t job = 0;
  line >> verb;
  if (verb == "finish" || verb == "cancel") line >> job;
  std::getline(line >> std::ws, text);
  if (verb == "add") return operation.initAddWorker().setName(varve::reader_of(text)), true;
  if (verb == "remove") return operation.setRemoveWorker(varve::reader_of(text)), true;
  if (verb == "submit") return operation.initSubmitJob().setCommand(varve::reader_of(text)), true;
  if (verb == "cancel") return operation.setCancelJob(job), true;
  if (verb == "start") return operation.setStartJob(varve::reader_of(text)), true;
  if (verb != "finish") return false;
  operation.initFinishJob().setJob(job);
  operation.getFinishJob().setOutput(varve::reader_of(text));
  return true;
}

void list(const scheduler::Scheduler& state) {
  for (auto job : state.waiting) std::cout << job.getId() << " waits\n";
  for (auto run : state.running) std::cout << run.getJob() << " runs\n";
  for (auto result : state.results) std::cout << result.getJob() << " is done\n";
}

// `name`: of this copy, and of the directory for its images; null: there is only one.
varve::Result<std::unique_ptr<varve::Engine>> open(const char* journal, const char* name,
                                                   scheduler::Scheduler& state) {
  if (name == nullptr) return varve::Engine::open({.journal = journal}, state);
  varve::ReplicaOptions roles{.name = name};
  roles.active = [](varve::Reign) { std::cerr << "active\n"; };
  return varve::Replica::start(
      {.journal = journal, .image_directory = std::filesystem::absolute(name)}, roles, state);
}

int main(int argc, char** argv) {
  if (argc < 2 || argc > 3) return std::cerr << "usage: scheduler JOURNAL [NAME]\n", 2;
  std::signal(SIGPIPE, SIG_IGN);  // it goes on when nobody reads its output any more
  scheduler::Scheduler state;
  auto engine = open(argv[1], argv[2], state);
  if (!engine) return std::cerr << engine.error().text() << "\n", 1;
  // The next start loads this image, and only the log behind it. Only an active copy writes one.
  (void)(*engine)->checkpoint();
  for (std::string line; std::getline(std::cin, line);) {
    capnp::MallocMessageBuilder message;
    const auto operation = message.initRoot<scheduler::Operation>();
    if (!read(std::istringstream(line), operation)) {
      (*engine)->inspect([&] { list(state); });
      continue;
    }
    (*engine)->submit(varve::MessageBytes(operation).bytes(), [line](auto done) {
      const std::string reply =
          done ? std::to_string(done->reply.code) + " " + done->reply.data : done.error().text();
      std::cout << line << " -> " << reply << std::endl;
    });
  }
  if (std::cin.bad() || std::ferror(stdin) != 0) return std::cerr << "cannot read the input\n", 1;
}
