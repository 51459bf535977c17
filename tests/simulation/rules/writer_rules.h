// A real writer in a simulated world, with members whose every answer the test chooses.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <memory>

#include "journal/quorum/writer/quorum_writer.h"
#include "tests/editlog/frame_source.h"
#include "tests/simulation/rules/hand_node.h"

namespace varve {

class WriterRules : public ::testing::Test {
 protected:
  static constexpr Epoch kEpoch{5};
  static constexpr std::uint64_t kLineage = 3;  // FrameSource's

  WriterRules() {
    for (unsigned i = 1; i <= 4; ++i) world_.add_machine(name_of(i));
    world_.add_machine("rm1");
    reign_.journal = {"rm", kTestNamespace, kLineage};
    reign_.epoch = kEpoch;
    reign_.writer = {5, 7};
    reign_.base = {TxId{10}, Epoch{4}, Digest{1, 2}};
    options_.replication.message_bytes = kSectorBytes;  // each frame in a message of its own
  }
  ~WriterRules() noexcept override {}

  static std::string name_of(unsigned node) { return "n" + std::to_string(node); }
  // Node number `node` is a member, and its log ends at the writer's base.
  void add_member(unsigned node, MemberRole role = MemberRole::kVoter, bool tail_certain = true) {
    wire::CopyState state;
    state.namespace_id = kTestNamespace;
    state.lineage = kLineage;
    state.disk = {node, 1};
    state.committed = reign_.base;
    state.branches = {reign_.base};
    state.tail_certain = tail_certain;
    nodes_[node] = std::make_unique<HandNode>(world_, world_.machine(name_of(node)),
                                              name_of(node) + ":8485", std::move(state));
    reign_.configuration.members.push_back({{node, 1}, nodes_[node]->address(), role});
  }
  void begin() {
    writer_ = kj::heap<QuorumWriter>(world_.machine("rm1").seams(), reign_, options_);
    tasks_.add(writer_->begin().then([](Result<void>&&) {}));
    pass();
  }
  void pass(std::chrono::nanoseconds time = std::chrono::milliseconds(20)) { world_.run_for(time); }
  HandNode& node(unsigned number) { return *nodes_[number]; }
  // These nodes store all that they get, until nothing more comes.
  void prove(const std::vector<unsigned>& nodes) {
    for (int round = 0; round < 10; ++round) {
      for (unsigned number : nodes) node(number).prove();
      pass();
    }
  }
  void append() {
    FrameBuilder builder(transaction_space(4));
    builder.add(as_bytes("work"));
    tasks_.add(writer_->append(kj::mv(builder), RunOn::kDiskThread).ignoreResult());
    pass();
  }
  void add(unsigned number) { change({wire::AddMember{{number, 1}, node(number).address()}}); }
  void remove(unsigned number) { change({wire::RemoveMember{{number, 1}}}); }
  void change(wire::ChangeRequest request) {
    tasks_.add(writer_->change(std::move(request)).then([](Result<void>&&) {}));
    pass();
  }
  std::size_t members() const { return writer_->configuration().members.size(); }

  SimWorld world_;
  WonReign reign_;
  QuorumWriterOptions options_;
  std::array<std::unique_ptr<HandNode>, 5> nodes_;
  kj::Own<QuorumWriter> writer_;
  Tasks tasks_;  // destroyed first
};

class ThreeVoters : public WriterRules {
 protected:
  ThreeVoters() {
    for (unsigned i = 1; i <= 3; ++i) add_member(i);
  }
};

}  // namespace varve
