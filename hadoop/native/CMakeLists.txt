# The native part of the jar. Only hadoop/build asks for these targets.
varve_library(hadoop
  SOURCES event_queue.cc operation_reader.cc reign_gate.cc reign_watch.cc state_changes.cc
          yarn_journal.cc yarn_settings.cc
  LINKS varve_rm)

find_path(VARVE_JNI_HEADERS jni.h HINTS $ENV{JAVA_HOME}/include /usr/lib/jvm/default-java/include)
if(NOT VARVE_JNI_HEADERS)
  return()
endif()
add_library(varve_jni MODULE jni.cc)
target_include_directories(varve_jni SYSTEM PRIVATE ${VARVE_JNI_HEADERS} ${VARVE_JNI_HEADERS}/linux)
target_link_libraries(varve_jni PRIVATE varve_hadoop)
target_link_options(varve_jni PRIVATE LINKER:--no-undefined LINKER:--as-needed
  LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  target_sources(varve_jni PRIVATE older_runtime.cc)
  target_link_options(varve_jni PRIVATE
    LINKER:--wrap=_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE)
endif()
