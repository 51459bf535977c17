// A client's control connection, at the node's end: answers one request after the other, about one
// journal or about the node.
//
// Owns:    the connection.
// Threads: the event loop's.
// Bounds:  reads no request while answers wait to be read; ends when the peer has taken nothing for
//          `silence_max`.
#pragma once

#include <functional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/hosted_journals.h"
#include "journal/node/node_options.h"
#include "journal/node/refusal_log.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

class ControlSession {
 public:
  // The parts of a node that answer requests. They outlive every session.
  struct Node {
    const NodeOptions& options;
    Uuid boot;
    HostedJournals& journals;
    RefusalLog& refusals;
    // Of the node with one of its journals; with all of them when the name is empty.
    std::function<NodeStatus(const std::string& journal)> status;
    std::function<void()> end_connections;  // see HostedJournals::remove()
  };

  // `journal`: a name, which need not be a journal's yet; empty: the node itself. `identity` may be
  // null, and outlives the session.
  ControlSession(Seams seams, const Node& node, kj::Own<StreamChannel> channel, PeerRights rights,
                 const PeerIdentity* identity, std::string peer, std::string journal);
  ~ControlSession() noexcept(false);

  // Answers the opening, then requests until the connection ends.
  Task<void> run();

 private:
  bool replaces_own_copy(const wire::Request& request) const;
  Task<void> answer_all();
  Task<wire::Answer> answer(wire::Request request);
  Task<wire::Answer> promise(HostedJournal& journal, wire::PromiseRequest request);
  Task<wire::Answer> roll_call(HostedJournal& journal, wire::ReplicasRequest request);
  Task<wire::Answer> pass(PassedQuestions* to, wire::Request request, std::string nobody);
  wire::Opened opened();
  wire::CopyState tell_state(const HostedJournal& journal);

  Seams seams_;
  const Node& node_;
  kj::Own<StreamChannel> channel_;
  PeerRights rights_;
  const PeerIdentity* const identity_;
  std::string peer_;  // for the log
  std::string journal_;
  bool told_nobody_writes_ = false;  // by the last state on this connection
  bool has_probed_ = false;          // the disk, for this connection
};

}  // namespace varve
