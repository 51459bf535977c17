# The native part of varve.jar, and what the jar for Hadoop shares with it. Only java/build and
# hadoop/build ask for these targets.
varve_library(java_events SOURCES event_queue.cc LINKS varve_base)

find_program(VARVE_JAVAC javac HINTS ENV JAVA_HOME PATH_SUFFIXES bin)
if(VARVE_JAVAC)
  file(REAL_PATH ${VARVE_JAVAC} javac)
  cmake_path(GET javac PARENT_PATH jdk_programs)
  find_path(VARVE_JNI_HEADERS jni.h HINTS ${jdk_programs}/../include NO_CMAKE_FIND_ROOT_PATH)
endif()
# A C++ project needs neither jar, and several distributions have no static OpenSSL.
find_library(VARVE_STATIC_SSL libssl.a)
find_library(VARVE_STATIC_CRYPTO libcrypto.a)
if(NOT VARVE_JNI_HEADERS OR NOT VARVE_STATIC_SSL OR NOT VARVE_STATIC_CRYPTO)
  foreach(jar_library varve_java varve_jni)
    add_custom_target(${jar_library}
      COMMAND ${CMAKE_COMMAND} -E echo "The jars need jni.h, libssl.a and libcrypto.a."
      COMMAND ${CMAKE_COMMAND} -E false)
  endforeach()
  return()
endif()
# For the linter, which checks a header with the flags of any source beside it.
include_directories(SYSTEM ${VARVE_JNI_HEADERS} ${VARVE_JNI_HEADERS}/linux)

# varve_jni_library(NAME SOURCES ... LINKS ...): a library that a JVM loads.
function(varve_jni_library name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINKS" ${ARGN})
  # A JVM may load the machine's OpenSSL for the whole process. So this library has its own inside,
  # and exports nothing of it.
  set(inside ssl crypto)
  if(VARVE_PORTABLE)
    # The JVM may have loaded the C++ runtime of GCC 8. So all of C++ is inside too.
    list(APPEND inside kj-http capnp kj-async kj zstd xxhash z)
  endif()
  foreach(library ${inside})
    string(TOUPPER VARVE_STATIC_${library} archive)
    find_library(${archive} lib${library}.a REQUIRED)
    list(APPEND archives ${${archive}})
  endforeach()
  add_library(${name} MODULE ${arg_SOURCES})
  target_include_directories(${name} SYSTEM PRIVATE ${VARVE_JNI_HEADERS} ${VARVE_JNI_HEADERS}/linux)
  target_link_libraries(${name} PRIVATE
    ${arg_LINKS} -Wl,--whole-archive ${archives} -Wl,--no-whole-archive)
  target_link_options(${name} PRIVATE LINKER:--no-undefined LINKER:--as-needed
    LINKER:--version-script=${CMAKE_CURRENT_FUNCTION_LIST_DIR}/exports.map)
  if(VARVE_PORTABLE)
    target_link_options(${name} PRIVATE -static-libstdc++ -static-libgcc LINKER:--gc-sections)
  endif()
  varve_take_system_runtime(${name})
endfunction()

varve_jni_library(varve_java
  SOURCES java_call.cc java_machine.cc java_timers.cc named_options.cc session.cc
          jni.cc
  LINKS varve_java_events varve_ha)
# A store's thread may still run when the JVM unloads the classes.
target_link_options(varve_java PRIVATE LINKER:-z,nodelete)
add_dependencies(varve_java varve_store_back_ends)
