# Precompiled headers: KJ, Cap'n Proto, fmt and the standard library are parsed once for the whole
# build. That saves a third of the time to compile the product and half of the time for a test.
# They hide a missing #include. -DVARVE_PRECOMPILE=OFF builds without them, and scripts/lint
# compiles each new file without them.

# varve_precompiled_headers(NAME LINKS ... OPTIONS ... HEADERS ...): the headers, compiled once.
function(varve_precompiled_headers name)
  cmake_parse_arguments(arg "" "" "LINKS;OPTIONS;HEADERS" ${ARGN})
  set(source ${PROJECT_BINARY_DIR}/generated/${name}.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "// CMake wants a source beside the headers.\n")
  add_library(${name} OBJECT ${source})
  target_link_libraries(${name} PRIVATE varve_flags ${arg_LINKS})
  target_compile_options(${name} PRIVATE ${arg_OPTIONS})
  target_precompile_headers(${name} PRIVATE ${arg_HEADERS})
endfunction()

# Gives all targets below `folder` that link varve_flags the precompiled headers that fit them.
function(varve_precompile folder)
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    get_target_property(links ${target} LINK_LIBRARIES)
    get_target_property(own_headers ${target} PRECOMPILE_HEADERS)
    if(own_headers OR NOT type MATCHES "EXECUTABLE|STATIC" OR NOT links MATCHES "varve_flags")
      continue()
    endif()
    get_target_property(headers ${target} VARVE_PRECOMPILED_HEADERS)
    if(NOT headers)
      set(headers varve_precompiled)
    endif()
    set_target_properties(${target} PROPERTIES PRECOMPILE_HEADERS_REUSE_FROM ${headers})
  endforeach()
  get_property(subfolders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(subfolder ${subfolders})
    varve_precompile(${subfolder})
  endforeach()
endfunction()

# No header may have a path: the compiler's cache would then serve only this clone.
set(headers
  <base/nodiscard_promise.h>
  <algorithm> <array> <atomic> <chrono> <compare> <condition_variable> <coroutine> <cstring> <deque>
  <expected> <functional> <future> <iterator> <map> <memory> <mutex> <optional> <ranges> <set>
  <span> <string> <string_view> <thread> <tuple> <unordered_map> <utility> <variant> <vector>
  <capnp/message.h> <capnp/serialize.h>
  <kj/async-io.h> <kj/async.h> <kj/debug.h> <kj/exception.h> <kj/memory.h> <kj/vector.h>
  <fmt/format.h> <fmt/ranges.h>)
varve_precompiled_headers(varve_precompiled LINKS PkgConfig::varve_capnp fmt::fmt
                          HEADERS ${headers})
if((VARVE_SANITIZE OR VARVE_QUICK) AND VARVE_BUILD_TOOLS)
  varve_precompiled_headers(varve_precompiled_unoptimized
    LINKS PkgConfig::varve_capnp fmt::fmt OPTIONS -O0 HEADERS ${headers})
endif()
if(VARVE_BUILD_TESTS)
  varve_precompiled_headers(varve_precompiled_tests
    LINKS PkgConfig::varve_capnp fmt::fmt GTest::gmock
    OPTIONS ${VARVE_TEST_OPTIONS}
    HEADERS ${headers} <fstream> <iostream> <sstream> <gmock/gmock.h> <gtest/gtest.h>)
endif()
varve_precompile(${PROJECT_SOURCE_DIR})
