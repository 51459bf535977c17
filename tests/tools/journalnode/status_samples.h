// Sample nodes for the tests of the status, the metrics and the page.
#pragma once

#include <fmt/format.h>

#include "journal/node/copy/node_status.h"

namespace varve::testing {

inline JournalCopyStatus healthy_journal(const std::string& name = "rm1") {
  JournalCopyStatus journal;
  journal.name = name;
  journal.namespace_id = Uuid{0x1122334455667788, 0x99aabbccddeeff00};
  journal.disk = Uuid{1, 0xd15c};
  journal.directory = "/var/lib/varve/" + name;
  journal.member = true;
  journal.configuration.members = {{Uuid{1, 0xd15c}, "j1.example.com:8485", MemberRole::kVoter},
                                   {Uuid{2, 0xd15c}, "j2.example.com:8485", MemberRole::kVoter},
                                   {Uuid{3, 0xd15c}, "j3.example.com:8485", MemberRole::kLearner}};
  journal.promised = Epoch{7};
  journal.writer = "rm-a";
  journal.writer_host = "rm-a.example.com";
  journal.writer_connected = true;
  journal.first = TxId{1};
  journal.end = {TxId{1'234'567}, Epoch{7}, Digest{5, 6}};
  journal.committed = {TxId{1'234'560}, Epoch{7}, Digest{7, 8}};
  journal.writer_end = TxId{1'234'570};
  journal.segments = 19;
  journal.disk_bytes = 1'275'068'416;
  journal.followers = 2;
  journal.counts.batches = 50'000;
  journal.counts.frames = 61'000;
  journal.counts.transactions = 1'234'567;
  journal.counts.bytes = 410'000'000;
  journal.counts.promises = 3;
  journal.sync = {.count = 50'000,
                  .sum_us = 21'000'000,
                  .up_to = {9'000, 31'000, 47'000, 49'900, 49'990, 50'000, 50'000, 50'000, 50'000,
                            50'000, 50'000, 50'000},
                  .p50_us = 410,
                  .p90_us = 690,
                  .p99_us = 1'900,
                  .max_us = 7'300};
  journal.last_append_wall_us = 1'700'000'000'000'000;
  return journal;
}

// It has tried that the journal would take it as the writer.
inline wire::ReplicaInfo sample_replica(const std::string& name,
                                        wire::ReplicaRole role = wire::ReplicaRole::kStandby,
                                        std::uint64_t since_wall_us = 0) {
  wire::ReplicaInfo replica;
  replica.name = name;
  replica.role = role;
  replica.since_wall_us = since_wall_us;
  replica.readiness.as_writer = wire::Readiness::AsWriter::kTaken;
  return replica;
}

inline NodeStatus empty_node() {
  NodeStatus node;
  node.version = "1.2.3";
  node.name = "j1";
  node.address = "j1.example.com:8485";
  node.directory = "/var/lib/varve";
  node.started_wall_us = 1'700'000'000'000'000 - 3'723'000'000;  // 1 h 2 min 3 s
  node.now_wall_us = 1'700'000'000'000'000;
  node.boot = Uuid{0xb007, 1};
  node.disk_free_bytes = 48ull << 30;
  node.disk_reserve_bytes = 64ull << 20;
  node.memory_bytes = 21ull << 20;
  return node;
}

inline NodeStatus healthy_node() {
  NodeStatus node = empty_node();
  node.connections = 5;
  node.journals = {healthy_journal("rm1"), healthy_journal("rm2")};
  return node;
}

// Three resource managers; the second one took over from the first.
inline NodeStatus led_node() {
  NodeStatus node = empty_node();
  node.journals = {healthy_journal("cluster")};
  JournalCopyStatus& journal = node.journals.front();
  const std::uint64_t since = node.now_wall_us - 300'000'000;
  journal.replicas = {sample_replica("rm1", wire::ReplicaRole::kStandby, since),
                      sample_replica("rm2", wire::ReplicaRole::kActive, since),
                      sample_replica("rm3", wire::ReplicaRole::kStandby, since)};
  journal.reigns = {{.epoch = Epoch{7},
                     .writer = "rm2",
                     .since_wall_us = since,
                     .reason = "rm1 died, or lost its connection",
                     .pause_us = 12'300},
                    {.epoch = Epoch{6}, .writer = "rm1", .since_wall_us = since - 60'000'000}};
  return node;
}

// Two voters with a ballot, which both of their replicas find. rm1 leads, and rm2 is 60 behind.
inline NodeStatus paired_node() {
  NodeStatus node = empty_node();
  node.journals = {healthy_journal("pair")};
  JournalCopyStatus& journal = node.journals.front();
  journal.configuration.members.pop_back();
  journal.configuration.ballot = Uuid{0xba, 1};
  const wire::ArbiterView view{.state = wire::ArbiterState::kOpen,
                               .address = "zk://z1:2181/rm",
                               .ballot = journal.configuration.ballot};
  journal.replicas = {sample_replica("rm1", wire::ReplicaRole::kActive), sample_replica("rm2")};
  journal.replicas[0].epoch = Epoch{7};
  journal.replicas[0].applied = TxId{1'234'560};
  journal.replicas[1].applied = TxId{1'234'500};
  for (wire::ReplicaInfo& replica : journal.replicas) replica.arbiter = view;
  journal.background = {{BackgroundWork::Kind::kBackup, WorkVerdict::kOk, "it has succeeded"}};
  return node;
}

// The same after this copy has won the ballot, five minutes ago.
inline NodeStatus lone_node() {
  NodeStatus node = paired_node();
  Configuration& configuration = node.journals.front().configuration;
  configuration.members.back().role = MemberRole::kLearner;
  configuration.ballot = Uuid{};
  configuration.alone_since = TxId{5121};
  configuration.alone_since_us = node.now_wall_us - 300'000'000;
  return node;
}

inline NodeStatus damaged_node() {
  NodeStatus node = healthy_node();
  JournalCopyStatus& bad = node.journals.back();
  bad.tail_certain = false;
  bad.writer_connected = false;
  bad.damage = {
      "edits_inprogress_0000000000001200001 at offset 8192, txid 1234001: a frame's checksum does "
      "not match"};
  bad.newest_damage = bad.damage.front();
  bad.pulling_from = "j2.example.com:8485";
  bad.writer_end = TxId{1'300'000};
  return node;
}

}  // namespace varve::testing
