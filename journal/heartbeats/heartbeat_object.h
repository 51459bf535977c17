// Encodes and decodes the small objects in the folder "replicas" of a store: notes, an operator's
// request, and the pause of elections (docs/internals/formats.md). Pure functions.
//
// Errors: decoding gives nullopt for an object that is torn, corrupt, or of another layout.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "journal/wire/replica_links.h"

namespace varve {

inline constexpr const char* kNotesFolder = "replicas";
inline constexpr const char* kOperatorRequestObject = "replicas/transfer";
inline constexpr const char* kPauseObject = "replicas/pause";

// The heartbeat object of one process, in which the process reports its state. No other process
// writes that object.
struct HeartbeatObject {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  std::uint64_t counter = 0;  // rises with each write
  std::uint64_t wall_us = 0;  // for people; no election depends on it
  std::chrono::milliseconds lease{0};
  // The process campaigns for this epoch or a higher one. 0: it does not campaign.
  Epoch claims;
  Epoch released;             // no writer up to this epoch will have the leader lease again
  bool left = false;          // the process has closed, and this is its last note
  wire::ReplicaInfo replica;  // an Engine before 0.9.0 has left no name
  std::uint64_t wish = 0;     // the id of the last OperatorRequest that the process has answered
  std::optional<wire::Refusal> refusal;  // the answer to that wish; nullopt: it succeeded
  std::string answer{};                  // the result of an order that succeeded

  bool is_active() const { return replica.role == wire::ReplicaRole::kActive; }
};

// An operator's request: transfer the lead to the replica `to`, or have the active replica carry
// out `order`.
struct OperatorRequest {
  std::uint64_t id = 0;
  Uuid asked;                 // the process that must handle the request
  std::uint64_t counter = 0;  // of that process's note, when the operator read the note
  std::string to;
  std::optional<wire::ReplicaOrder> order{};  // if set, `to` is empty
};

std::string note_object(Uuid process);

std::string encode(const HeartbeatObject& note);
std::string encode(const OperatorRequest& wish);
std::string encode(const ElectionPause& pause);
// Makes an encoded object at least `bytes` long, with a last line that each reader ignores.
std::string pad_object(std::string encoded, std::size_t bytes);

std::optional<HeartbeatObject> decode_note(Bytes bytes);
std::optional<OperatorRequest> decode_operator_request(Bytes bytes);
std::optional<ElectionPause> decode_pause(Bytes bytes);

}  // namespace varve
