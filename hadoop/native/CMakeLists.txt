# The native part of the jar. Only hadoop/build asks for these targets.
varve_library(java_store SOURCES java_store.cc LINKS varve_store)
varve_library(hadoop
  SOURCES operation_reader.cc reign_gate.cc reign_watch.cc state_changes.cc
          yarn_journal.cc yarn_settings.cc
  LINKS varve_rm varve_java_events varve_java_store)

if(NOT COMMAND varve_jni_library OR NOT VARVE_BUILD_TOOLS)
  return()
endif()

varve_jni_library(varve_jni SOURCES jni.cc LINKS varve_hadoop)

# The tool `varve` once more, with only the libraries that it calls, and its back end for stores.
add_executable(varve_jar_tool $<TARGET_OBJECTS:varve>)
get_target_property(libraries varve LINK_LIBRARIES)
list(REMOVE_ITEM libraries varve_flags)
target_link_libraries(varve_jar_tool PRIVATE ${libraries})
target_link_options(varve_jar_tool PRIVATE LINKER:--as-needed)
add_library(varve_jar_back_end MODULE piped_back_end.cc)
target_link_libraries(varve_jar_back_end PRIVATE varve_java_store)
target_link_options(varve_jar_back_end PRIVATE LINKER:--exclude-libs,ALL LINKER:--as-needed)
varve_take_system_runtime(varve_jar_tool)
varve_take_system_runtime(varve_jar_back_end)
add_dependencies(varve_jni varve_jar_tool varve_jar_back_end)
