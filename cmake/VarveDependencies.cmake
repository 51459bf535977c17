# The libraries that Varve is built from. scripts/setup installs them. All that is missing, or has a
# wrong version, is named at once, each in one line.
set(problems "")

# varve_need(FOUND WHAT DEBIAN_PACKAGE): notes a problem unless the variable FOUND is true.
macro(varve_need found what package)
  if(NOT ${found})
    string(APPEND problems "\n  Varve needs ${what} (in Debian: ${package})")
  endif()
endmacro()
# varve_need_package(NAME DEBIAN_PACKAGE [VERSION] [ARGUMENT OF find_package]...)
macro(varve_need_package name package)
  find_package(${name} ${ARGN} QUIET)
  if("${ARGN}" MATCHES "^([0-9.]+)")
    varve_need(${name}_FOUND "${name} ${CMAKE_MATCH_1} or newer" ${package})
  else()
    varve_need(${name}_FOUND ${name} ${package})
  endif()
endmacro()
# varve_need_modules(TARGET DEBIAN_PACKAGE MODULE...): gives PkgConfig::TARGET.
macro(varve_need_modules target package)
  pkg_check_modules(${target} QUIET IMPORTED_TARGET ${ARGN})
  string(REPLACE ";" " and " modules "${ARGN}")
  varve_need(${target}_FOUND "${modules}" ${package})
endmacro()

# tests/platforms/arm takes the newest cross compiler of conda-forge, which is GCC 15.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16
   AND NOT CMAKE_CROSSCOMPILING)
  # CMake would keep this compiler for the build directory, also after the user has a newer one.
  file(REMOVE_RECURSE ${CMAKE_PLATFORM_INFO_DIR})
  unset(CMAKE_C_COMPILER CACHE)
  unset(CMAKE_CXX_COMPILER CACHE)
  message(FATAL_ERROR "Varve needs GCC 16, and found ${CMAKE_CXX_COMPILER_VERSION}. "
                      "`scripts/setup --compiler` fetches it; then run CMake again.")
endif()
set(FOUND_LIBATOMIC TRUE)  # Debian's CapnProto package looks for a builtin in a way only C accepts
# For its tools, and for the libraries of tests and daemons.
varve_need_package(CapnProto "capnproto libcapnp-dev")
if(CapnProto_FOUND AND NOT CapnProto_VERSION MATCHES "^(0\\.9|1)\\.")  # see base/kj_node.h
  string(APPEND problems "\n  Varve needs Cap'n Proto 0.9 or 1.x, and found ${CapnProto_VERSION}")
endif()
varve_need_package(fmt libfmt-dev 9)
if(VARVE_PORTABLE)  # see packaging/portable/build_boost
  add_library(Boost::filesystem STATIC IMPORTED)
  set_target_properties(Boost::filesystem PROPERTIES
    IMPORTED_LOCATION ${VARVE_PORTABLE}/lib/libboost_filesystem.a)
else()
  varve_need_package(Boost libboost-filesystem-dev 1.74 CONFIG COMPONENTS filesystem)
endif()
varve_need_package(OpenSSL libssl-dev 3)
varve_need_package(Threads libc6-dev)
varve_need_package(PkgConfig pkg-config)
if(PkgConfig_FOUND)
  # The installed library links these names, and not CapnProto's: a user may then call
  # find_package(CapnProto) before or after find_package(varve).
  varve_need_modules(varve_capnp libcapnp-dev capnp kj-async)
  varve_need_modules(varve_kj_http libcapnp-dev kj-http)
  varve_need_modules(xxhash libxxhash-dev libxxhash)
  varve_need_modules(zstd libzstd-dev libzstd)
endif()
# Only the headers of these two are used, so a user of the installed library needs neither.
find_path(TOMLPLUSPLUS_INCLUDE_DIR toml++/toml.h)  # Debian 12's package has no CMake file
varve_need(TOMLPLUSPLUS_INCLUDE_DIR toml++ libtomlplusplus-dev)
find_path(RAPIDJSON_INCLUDE_DIR rapidjson/reader.h)
varve_need(RAPIDJSON_INCLUDE_DIR RapidJSON rapidjson-dev)
if(VARVE_BUILD_TOOLS OR VARVE_BUILD_TESTS)
  varve_need_package(CLI11 libcli11-dev)
endif()
if(VARVE_BUILD_TOOLS)
  varve_need_package(EXPAT libexpat1-dev)
  varve_need_package(nlohmann_json nlohmann-json3-dev)
endif()
if(VARVE_BUILD_TESTS)
  varve_need_package(GTest "libgtest-dev libgmock-dev")
  find_path(RAPIDCHECK_INCLUDE_DIR rapidcheck.h)
  varve_need(RAPIDCHECK_INCLUDE_DIR RapidCheck librapidcheck-dev)
  include(GoogleTest)
endif()
if(problems)
  message(FATAL_ERROR "Libraries are missing, or have a wrong version:${problems}")
endif()
if(CapnProto_VERSION VERSION_LESS 1)
  set(VARVE_KJ_HEADERS varve/detail/kj_0_9)  # its header gives the reason
  target_include_directories(PkgConfig::varve_capnp INTERFACE
    ${PROJECT_SOURCE_DIR}/include/${VARVE_KJ_HEADERS})
endif()
