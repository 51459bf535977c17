# Only tests/process/upgrade/from_release builds these: version 1 in the tree of an earlier release.
foreach(version 1 2)
  set(target union-ledger-v${version})
  add_executable(${target} EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/examples/ledger/main.cc)
  varve_embed_schema(${target} ledger.capnp)
  target_compile_definitions(${target} PRIVATE
    LEDGER_HEADER="unions/ledger.h" LEDGER_VERSION_${version})
  target_include_directories(${target} PRIVATE ..)
  target_link_libraries(${target} PRIVATE varve::varve)
endforeach()
