// The small objects in the folder "replicas" of a store (docs/internals/formats.md). Pure
// functions.
//
// Errors: decoding gives nullopt for an object that is torn, damaged, or of another layout.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "journal/wire/replica_links.h"

namespace varve {

inline constexpr const char* kNotesFolder = "replicas";
inline constexpr const char* kWishObject = "replicas/transfer";
inline constexpr const char* kPauseObject = "replicas/pause";

// What one process says of itself. Only that process writes it.
struct Note {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  std::uint64_t counter = 0;  // rises with each write
  std::uint64_t wall_us = 0;  // for people; no election depends on it
  std::chrono::milliseconds lease{0};
  Epoch claims;               // it is taking over, with this epoch or a higher one; 0: it is not
  Epoch released;             // no writer up to this epoch will hold again
  bool left = false;          // it has closed, and this note is its last one
  wire::ReplicaInfo replica;  // an Engine has no name
  std::uint64_t wish = 0;     // the last one that it has answered
  std::optional<wire::Refusal> refusal;  // that answer; nullopt: it is done
  std::string answer{};                  // of an order that is done

  bool is_active() const { return replica.role == wire::ReplicaRole::kActive; }
};

// An operator wants another replica to lead, or has an order for the active one.
struct TransferWish {
  std::uint64_t id = 0;
  Uuid asked;                 // the process that shall see to it
  std::uint64_t counter = 0;  // of its note, as the operator has read it
  std::string to;
  std::optional<wire::ReplicaOrder> order{};  // then `to` is empty
};

std::string note_object(Uuid process);

std::string encode(const Note& note);
std::string encode(const TransferWish& wish);
std::string encode(const ElectionPause& pause);

std::optional<Note> decode_note(Bytes bytes);
std::optional<TransferWish> decode_wish(Bytes bytes);
std::optional<ElectionPause> decode_pause(Bytes bytes);

}  // namespace varve
