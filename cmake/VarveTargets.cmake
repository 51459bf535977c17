# The flags of every target, and the three kinds of target: a folder's library, a Cap'n Proto
# schema, a test.
option(VARVE_PRECOMPILE "Compile the headers of other libraries only once" ${PROJECT_IS_TOP_LEVEL})
option(VARVE_WERROR "Treat warnings as errors, as continuous integration does" OFF)
option(VARVE_QUICK "Compile quickly: the library with -O1, and the tools without optimization" OFF)
set(VARVE_TEST_OPTIONS -O0 CACHE STRING "Compiler options for the code of tests")

find_program(VARVE_CCACHE ccache)
if(VARVE_CCACHE AND PROJECT_IS_TOP_LEVEL)
  # ccache guesses the compiler from its file's name, and shares precompiled headers only for GCC.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(compiler_type CCACHE_COMPILERTYPE=gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER
    ${CMAKE_COMMAND} -E env ${compiler_type} CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_SLOPPINESS=pch_defines,time_macros ${VARVE_CCACHE})
endif()
# The tests are some thirty large programs, and mold links them several times as fast as ld.
find_program(VARVE_MOLD mold)
if(VARVE_MOLD AND VARVE_BUILD_TESTS AND NOT CMAKE_CROSSCOMPILING)
  string(APPEND CMAKE_EXE_LINKER_FLAGS " -fuse-ld=mold")
endif()
# In another project these variables reach only Varve's folders, and what the project sets wins.
if(NOT PROJECT_IS_TOP_LEVEL)
  if(NOT DEFINED CMAKE_UNITY_BUILD)
    set(CMAKE_UNITY_BUILD ON)
  endif()
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    string(PREPEND CMAKE_CXX_FLAGS "-O2 -DNDEBUG ")
  endif()
endif()
if(CMAKE_UNITY_BUILD AND NOT DEFINED CMAKE_UNITY_BUILD_BATCH_SIZE)
  # Each batch makes the same templates again, which takes 10 to 15 s. So the batches are large.
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 64)
  # Such a batch needs up to 2 GiB. So one compiler may run for each 2.5 GiB of memory.
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  math(EXPR batches_at_once "${memory_mib} / 2560")
  if(batches_at_once LESS 1)
    set(batches_at_once 1)
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS varve_compile=${batches_at_once})
  set(CMAKE_JOB_POOL_COMPILE varve_compile)
endif()
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()
if(PROJECT_IS_TOP_LEVEL)
  # Line tables only: the full types of KJ's templates would be most of each object file.
  # With sanitizers -O1, which takes half of the time to compile.
  if(VARVE_SANITIZE)
    set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1 -DNDEBUG")
  elseif(VARVE_QUICK)
    set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -DNDEBUG")
  else()
    set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")
  endif()
endif()
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# Otherwise a library with a generated source waits for all libraries below it, and a core is idle.
set(CMAKE_OPTIMIZE_DEPENDENCIES ON)

add_library(varve_flags INTERFACE)
target_compile_features(varve_flags INTERFACE cxx_std_23)
target_compile_options(varve_flags INTERFACE
  -Wall -Wextra -Wpedantic $<$<CXX_COMPILER_ID:GNU>:-Wshadow=local> -Wnon-virtual-dtor
  -Woverloaded-virtual -Wno-missing-field-initializers $<$<BOOL:${VARVE_WERROR}>:-Werror>
  # g++ does not see that kj::Maybe guards the value in it.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
# Nobody replaces our functions when a program is loaded. So g++ may inline them in spite of -fPIC.
# scripts/mutants does replace them, in a debug build.
target_compile_options(varve_flags INTERFACE
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<CONFIG:Debug>>>:-fno-semantic-interposition>)
# Varve's own sources read words and keys from raw bytes. Users' programs do not get this flag.
target_compile_options(varve_flags INTERFACE -fno-strict-aliasing)
# No object file holds the path of the clone, so the compiler's cache serves every clone.
target_compile_options(varve_flags INTERFACE -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
target_include_directories(varve_flags INTERFACE
  ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/generated)
if(VARVE_PRECOMPILE)
  # Libraries and programs share precompiled headers, which fit only code with these same flags.
  target_compile_options(varve_flags INTERFACE -fPIC
    # KJ and the standard library switch these warnings off where they are wrong. g++ forgets
    # that when it reads the headers precompiled.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread>)
  target_compile_definitions(varve_flags INTERFACE
    $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
endif()
if(VARVE_SANITIZE)
  # The address sanitizer finds null pointers and wrong sizes of objects too, and those two checks
  # would take a third of the time to compile. "vptr" opens a pipe to find out whether memory can be
  # read, and fails when the process has no descriptor left.
  if(NOT VARVE_BUILD_FUZZ)
    # These two are for code that reads raw bytes, which base, editlog and fsimage do. Elsewhere they
    # would take half of the time to compile. The fuzzers have them everywhere.
    set(no_bytes $<BOOL:$<TARGET_PROPERTY:VARVE_READS_NO_BYTES>>)
    set(byte_checks "$<${no_bytes}:$<COMMA>alignment$<COMMA>pointer-overflow>")
  endif()
  target_compile_options(varve_flags INTERFACE
    -fsanitize=${VARVE_SANITIZE} -fno-sanitize=null,object-size,vptr${byte_checks}
    -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(varve_flags INTERFACE -fsanitize=${VARVE_SANITIZE})
  if(VARVE_SANITIZE MATCHES "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Each check of an address is a call. Checks in line take a quarter more time to compile.
    target_compile_options(varve_flags INTERFACE --param=asan-instrumentation-with-call-threshold=0)
  endif()
endif()
if(CMAKE_UNITY_BUILD)
  # Several sources are compiled as one. g++ then takes their anonymous namespaces for a header's.
  target_compile_options(varve_flags INTERFACE -Wno-subobject-linkage)
  # g++ collects its garbage only near the 2 GiB of a batch, which saves a seventh of its time.
  target_compile_options(varve_flags INTERFACE
    $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=900000>)
endif()

if(VARVE_BUILD_FUZZ)
  # The check of function types does not suit coroutines. KJ's macros are GNU extensions.
  target_compile_options(varve_flags INTERFACE
    -fsanitize=fuzzer-no-link -fno-sanitize=function -Wno-gnu-statement-expression)
endif()

# varve_sources(TARGET FILE... [EXCEPT FILE...]): adds sources. A FILE may be a pattern: log/*.cc.
function(varve_sources target)
  cmake_parse_arguments(arg "" "" "EXCEPT" ${ARGN})
  foreach(files ${arg_UNPARSED_ARGUMENTS})
    if(files MATCHES "[*]")
      file(GLOB files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${files})
      list(FILTER files EXCLUDE REGEX "(^|/)[.][^/]*$")  # the hidden files of editors
      list(REMOVE_ITEM files ${arg_EXCEPT})
    endif()
    target_sources(${target} PRIVATE ${files})
  endforeach()
endfunction()

# varve_library(base SOURCES *.cc LINKS fmt::fmt): the folder's static library, varve_base.
function(varve_library folder)
  cmake_parse_arguments(arg "" "" "SOURCES;LINKS" ${ARGN})
  add_library(varve_${folder} STATIC)
  varve_sources(varve_${folder} ${arg_SOURCES})
  target_link_libraries(varve_${folder} PUBLIC $<BUILD_INTERFACE:varve_flags> ${arg_LINKS})
  if(NOT folder MATCHES "^(base|editlog|fsimage)$")
    set_target_properties(varve_${folder} PROPERTIES VARVE_READS_NO_BYTES ON)
  endif()
endfunction()

# varve_schema(editlog control.capnp): the target varve_editlog_schema with the generated code. Its
# header is "editlog/control.capnp.h", in <build>/generated.
function(varve_schema folder)
  set(CAPNPC_OUTPUT_DIR ${PROJECT_BINARY_DIR}/generated/${folder})
  set(CAPNPC_SRC_PREFIX ${CMAKE_CURRENT_SOURCE_DIR})
  set(CAPNPC_IMPORT_DIRS ${PROJECT_SOURCE_DIR}/include)
  file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR})
  capnp_generate_cpp(sources headers ${ARGN})
  add_library(varve_${folder}_schema STATIC ${sources} ${headers})
  target_include_directories(varve_${folder}_schema SYSTEM PUBLIC
    $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>)
  target_compile_features(varve_${folder}_schema PUBLIC cxx_std_23)
  target_link_libraries(varve_${folder}_schema PUBLIC PkgConfig::varve_capnp)
  if(VARVE_SANITIZE)
    target_compile_options(varve_${folder}_schema PRIVATE -fsanitize=${VARVE_SANITIZE})
  endif()
endfunction()

# varve_take_system_runtime(TARGET): for a target that goes into a jar. A JVM may have loaded the
# system's C++ runtime, which Cap'n Proto needs too, and a process can have only one runtime. So the
# target takes that runtime, and holds only the newer functions itself. The oldest runtime beside
# Cap'n Proto is the system's.
file(GLOB VARVE_SYSTEM_RUNTIME ${varve_capnp_capnp_LIBDIR}/libstdc++.so.6.0.*[0-9])
list(SORT VARVE_SYSTEM_RUNTIME COMPARE NATURAL)
function(varve_take_system_runtime target)
  if(VARVE_SYSTEM_RUNTIME AND NOT VARVE_PORTABLE AND NOT VARVE_SANITIZE)
    list(GET VARVE_SYSTEM_RUNTIME 0 runtime)
    target_link_options(${target} PRIVATE
      LINKER:--push-state,--no-as-needed,${runtime},--pop-state -static-libstdc++)
  endif()
endfunction()

# varve_less_optimized(FOLDER...): their targets get -O1 in a release, which compiles in two thirds
# of the time.
function(varve_less_optimized)
  if(VARVE_SANITIZE OR VARVE_QUICK)
    return()
  endif()
  set(options -O1)
  if(VARVE_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"
     AND CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    # -O2 implies these, and g++ refuses precompiled headers that were made with other settings.
    list(APPEND options -munroll-only-small-loops -mvzeroupper)
  endif()
  foreach(folder ${ARGN})
    get_property(targets DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${folder} PROPERTY BUILDSYSTEM_TARGETS)
    set_property(TARGET ${targets} APPEND PROPERTY
      COMPILE_OPTIONS "$<$<CONFIG:RelWithDebInfo>:${options}>")
  endforeach()
endfunction()

# varve_unoptimized_for_tests(FOLDER...): for code whose tests take less time than it takes to
# optimize it. It applies to the quick build, and to the builds with sanitizers.
function(varve_unoptimized_for_tests)
  if(NOT (VARVE_SANITIZE OR VARVE_QUICK) OR VARVE_BUILD_FUZZ)
    return()
  endif()
  foreach(folder ${ARGN})
    get_property(targets DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${folder} PROPERTY BUILDSYSTEM_TARGETS)
    set_property(TARGET ${targets} APPEND PROPERTY COMPILE_OPTIONS -O0)
    set_property(TARGET ${targets} PROPERTY VARVE_PRECOMPILED_HEADERS varve_precompiled_unoptimized)
  endforeach()
endfunction()

# varve_quick_to_compile(TARGET...): compiles code of tests without optimization. Such code is
# compiled for far longer than it runs.
function(varve_quick_to_compile)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE ${VARVE_TEST_OPTIONS})
    target_link_libraries(${target} PRIVATE varve_flags GTest::gmock)  # as the precompiled headers
    set_target_properties(${target} PROPERTIES
      VARVE_READS_NO_BYTES ON VARVE_PRECOMPILED_HEADERS varve_precompiled_tests)
  endforeach()
endfunction()

# varve_long_under_sanitizers(TEST...): with a sanitizer only `scripts/test --long` runs them.
function(varve_long_under_sanitizers)
  if(VARVE_SANITIZE)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS long)
  endif()
endfunction()

# varve_test(editlog SOURCES a_test.cc LINKS varve_editlog [LABELS thread] [LONG Suite.*...]
#            [LONG_UNDER_SANITIZERS Suite.*...] [OPTIMIZED]): the executable editlog_test. Each of
# its cases is a test of ctest.
#   LABELS     the target tests_<label> builds all tests with that label
#   LONG       only `scripts/test --long` runs these cases: they are slow, or need root or a browser
#   LONG_UNDER_SANITIZERS  the same for cases that only a sanitizer makes slow
#   OPTIMIZED  for a test with a long loop of its own
function(varve_test name)
  cmake_parse_arguments(arg "OPTIMIZED" "" "SOURCES;LINKS;LABELS;LONG;LONG_UNDER_SANITIZERS" ${ARGN})
  if(VARVE_SANITIZE)
    list(APPEND arg_LONG ${arg_LONG_UNDER_SANITIZERS})
  endif()
  add_executable(${name}_test ${arg_SOURCES})
  set_target_properties(${name}_test PROPERTIES VARVE_READS_NO_BYTES ON)
  target_link_libraries(${name}_test PRIVATE
    varve_flags ${arg_LINKS} varve_test_paths GTest::gmock GTest::gtest_main)
  if(NOT arg_OPTIMIZED)
    varve_quick_to_compile(${name}_test)
  endif()
  foreach(label ${arg_LABELS})
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    add_dependencies(tests_${label} ${name}_test)
  endforeach()
  set(properties TIMEOUT 600)
  if(arg_LABELS)
    list(APPEND properties LABELS ${arg_LABELS})
  endif()
  set(discovery TEST_PREFIX ${name}. DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 120)
  if(arg_LONG)
    list(JOIN arg_LONG ":" long)
    gtest_discover_tests(${name}_test ${discovery} TEST_FILTER "${long}"
      PROPERTIES TIMEOUT 1800 LABELS long)
    list(APPEND discovery TEST_FILTER "-${long}")
  endif()
  gtest_discover_tests(${name}_test ${discovery} PROPERTIES ${properties})
endfunction()
