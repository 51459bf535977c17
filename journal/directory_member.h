// A directory among a journal's members: so a quorum notes where its journal has gone (protocol
// R47).
//
// The quorum's last configuration names the directory as a learner, with an address
// file://HOST/PATH. From then on only that move may write to the quorum. In the directory's own log
// the directory is the only voter, with an empty address. While a journal moves from a directory to
// nodes, their copies end with such a configuration too, until the last frames of the move name the
// nodes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "editlog/format/control.h"
#include "varve/error.h"

namespace varve {

// True: the member is a directory or a store, and has no node to connect to.
bool is_directory(const Member& member);
std::string directory_address(const std::string& host, const std::string& path);
// The learner for a new home that is no directory. Its address begins with file:// too, because
// all released versions know by that scheme that the journal has left.
std::string departure_address(const std::string& journal_address);
// The address in such a record, for people.
std::string departure_text(const std::string& address);
// The address of the learner that says where the journal has moved to; nullopt: it has not moved.
std::optional<std::string> gone_to(const Configuration& configuration);

// An operator closes a journal with the record of a move, which names this address as the new home
// (R47). So older releases refuse to write too, and gone_to() has a value.
inline constexpr std::string_view kClosedAddress = "file://closed://";
bool is_closed(const Configuration& configuration);
// `configuration`: encoded. One that cannot be read is not closed.
bool is_closed(const std::string& configuration);
// What a writer hears from a closed journal.
Error closed_journal(const std::string& journal);

inline constexpr std::string_view kAdviceWhenUnfinished =
    "if `varve journal format --from` or `varve restore` has ended, run that command again";

// Why no resource manager may write to nodes with this newest configuration; nullopt when it may.
std::optional<Error> objection_to_home(const std::string& journal,
                                       const Configuration& configuration);

}  // namespace varve
