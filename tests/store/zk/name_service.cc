#include "tests/store/zk/name_service.h"

#include <dlfcn.h>
#include <netdb.h>

#include <string_view>

extern "C" [[gnu::visibility("default")]] int getaddrinfo(const char* name, const char* service,
                                                          const addrinfo* wanted,
                                                          addrinfo** found) {
  static const auto real = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, __func__));
  if (name == nullptr || !std::string_view(name).ends_with(".test"))
    return real(name, service, wanted, found);
  return varve::name_service_is_down ? EAI_AGAIN : real("127.0.0.1", service, wanted, found);
}
