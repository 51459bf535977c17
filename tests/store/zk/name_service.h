// Takes the place of getaddrinfo() in a test program, for the names that end in ".test". Those lead
// to loopback, and never reach a real name service.
#pragma once

#include <atomic>

namespace varve {

inline std::atomic<bool> name_service_is_down{false};

}  // namespace varve
