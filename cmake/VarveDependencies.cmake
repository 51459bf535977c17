# The libraries that Varve is built from. All are Debian packages, which scripts/setup installs.
set(FOUND_LIBATOMIC TRUE)  # Debian's CapnProto package looks for a builtin in a way only C accepts
find_package(CapnProto REQUIRED)  # for its tools, and for the libraries of tests and daemons
find_package(fmt REQUIRED)
find_package(Boost 1.74 REQUIRED COMPONENTS filesystem)
find_package(tl-expected REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
# The installed library links these names, and not CapnProto's: a user may then call
# find_package(CapnProto) before or after find_package(varve).
pkg_check_modules(varve_capnp REQUIRED IMPORTED_TARGET capnp kj-async)
pkg_check_modules(varve_kj_tls REQUIRED IMPORTED_TARGET kj-tls)
pkg_check_modules(varve_kj_http REQUIRED IMPORTED_TARGET kj-http)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
if(VARVE_BUILD_TOOLS OR VARVE_BUILD_TESTS)
  find_package(CLI11 REQUIRED)
endif()
if(VARVE_BUILD_TOOLS)
  find_package(EXPAT REQUIRED)
  find_package(nlohmann_json REQUIRED)
  find_path(TOMLPLUSPLUS_INCLUDE_DIR toml++/toml.h REQUIRED)  # Debian's package has no CMake file
endif()
if(VARVE_BUILD_TESTS)
  find_package(GTest REQUIRED)
  include(GoogleTest)
endif()
