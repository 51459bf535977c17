// Single faults that the table of faults and the trials share. Each lasts until the stage heals.
#pragma once

#include <string>

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

void kill(Stage& stage, Process& process);
void cut_power(Stage& stage, Process& process);
void put_to_sleep(Stage& stage, Process& process);
// All programs and nodes end, some by a power loss. Only the nodes start again by themselves.
void stop_everything(Stage& stage);
void fill_disk(Stage& stage, Process& process);
void leave_free(Stage& stage, Process& process, std::uint64_t bytes);
// Each sync takes that long.
void hang_disk(Stage& stage, Process& process, Time sync);
// Refuses connections, loses all bytes, or loses large packets, as the seed draws.
void break_link(Stage& stage, std::string from, std::string to);
void take_away(Stage& stage, const std::string& store);
// One of its servers, or all connections that exist now.
void silence_a_store(Stage& stage, const std::string& address);
void break_name_server(Stage& stage);

}  // namespace varve::sim
