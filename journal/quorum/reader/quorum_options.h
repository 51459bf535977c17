// How a client deals with a quorum of journal nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "journal/quorum/election/candidacy.h"
#include "journal/quorum/writer/quorum_writer.h"
#include "varve/store.h"
#include "varve/types.h"

namespace varve {

struct QuorumOptions {
  // Which journal of that name is meant, when the caller knows it, as by its images. Nil: the one
  // that the members file names; without that file the one that the address's nodes choose.
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  CandidacyOptions candidacy;
  QuorumWriterOptions writer;
  // How long to wait for a majority to answer.
  std::chrono::nanoseconds open_patience = std::chrono::seconds(10);
  // A reader that hears nothing on a stream for this long asks another member.
  std::chrono::nanoseconds read_patience = std::chrono::seconds(5);
  // Where a writer notes who the members are, and open() looks for it; empty: nowhere.
  std::string members_directory;
  // Decides between two voters (arbiter.h); nullopt: a pair needs both.
  std::optional<StoreAddress> arbiter;
  // The caller has an image of this txid. One voter of a pair that ends below it is stale, and
  // open() goes on waiting for the other.
  TxId newest_image;
};

}  // namespace varve
