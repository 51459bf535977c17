#include "journal/wire/newest_members.h"

#include "base/bytes.h"
#include "journal/directory_member.h"

namespace varve {

bool NewestMembers::offer(const wire::CopyState& copy) {
  return take({!copy.holed, copy.end().epoch, copy.configuration.txid}, copy.configuration.bytes);
}

bool NewestMembers::offer(Epoch epoch, const Configuration& configuration) {
  return take({true, epoch, configuration.txid}, encode(configuration));
}

bool NewestMembers::take(Rank rank, const std::string& encoded) {
  if (rank < rank_) return false;
  rank_ = rank;
  if (encoded == encoded_) return false;
  encoded_ = encoded;
  configuration_.reset();
  return true;
}

const Configuration& NewestMembers::configuration() const {
  if (!configuration_)
    configuration_ = decode_configuration(as_bytes(encoded_)).value_or(Configuration());
  return *configuration_;
}

std::vector<std::string> nodes_of(const Configuration& configuration) {
  std::vector<std::string> nodes;
  for (const Member& member : configuration.members)
    if (!is_directory(member)) nodes.push_back(member.address);
  return nodes;
}

std::vector<std::string> nodes_named_by(const wire::CopyState& copy) {
  return nodes_of(
      decode_configuration(as_bytes(copy.configuration.bytes)).value_or(Configuration()));
}

}  // namespace varve
