# The native part of the jar. Only hadoop/build asks for these targets.
varve_library(java_store SOURCES java_store.cc LINKS varve_store)
varve_library(hadoop
  SOURCES event_queue.cc operation_reader.cc quorum_watch.cc reign_gate.cc reign_watch.cc
          state_changes.cc store_calls.cc yarn_journal.cc yarn_settings.cc
  LINKS varve_rm varve_java_store)

find_path(VARVE_JNI_HEADERS jni.h HINTS $ENV{JAVA_HOME}/include /usr/lib/jvm/default-java/include
          NO_CMAKE_FIND_ROOT_PATH)
if(NOT VARVE_JNI_HEADERS OR NOT VARVE_BUILD_TOOLS)
  return()
endif()

# Hadoop may load the machine's OpenSSL for the whole process. So this library has its own inside,
# and exports nothing of it.
set(inside ssl crypto)
if(VARVE_PORTABLE)
  # The JVM may have loaded the C++ runtime of GCC 8. So all of C++ is inside too.
  list(APPEND inside kj-http capnp kj-async kj zstd xxhash z)
endif()
foreach(name ${inside})
  string(TOUPPER VARVE_STATIC_${name} archive)
  find_library(${archive} lib${name}.a REQUIRED)
  list(APPEND archives ${${archive}})
endforeach()
add_library(varve_jni MODULE jni.cc)
target_include_directories(varve_jni SYSTEM PRIVATE ${VARVE_JNI_HEADERS} ${VARVE_JNI_HEADERS}/linux)
target_link_libraries(varve_jni PRIVATE
  varve_hadoop -Wl,--whole-archive ${archives} -Wl,--no-whole-archive)
target_link_options(varve_jni PRIVATE LINKER:--no-undefined
  LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)

# The tool `varve` once more, for older systems, and its back end for stores.
add_executable(varve_jar_tool $<TARGET_OBJECTS:varve>)
get_target_property(libraries varve LINK_LIBRARIES)
list(REMOVE_ITEM libraries varve_flags)
target_link_libraries(varve_jar_tool PRIVATE ${libraries})
add_library(varve_jar_back_end MODULE piped_back_end.cc)
target_link_libraries(varve_jar_back_end PRIVATE varve_java_store)
target_link_options(varve_jar_back_end PRIVATE LINKER:--exclude-libs,ALL)
add_dependencies(varve_jni varve_jar_tool varve_jar_back_end)

if(VARVE_PORTABLE)
  target_link_options(varve_jni PRIVATE -static-libstdc++ -static-libgcc LINKER:--gc-sections)
  return()
endif()
add_library(varve_older_runtime OBJECT older_runtime.cc)
foreach(target varve_jni varve_jar_tool varve_jar_back_end)
  target_link_options(${target} PRIVATE LINKER:--as-needed)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    target_link_libraries(${target} PRIVATE varve_older_runtime)
    target_link_options(${target} PRIVATE
      LINKER:--wrap=_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE)
  endif()
endforeach()
