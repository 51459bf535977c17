varve_library(base
  SOURCES *.cc text/*.cc
  LINKS PkgConfig::varve_capnp Boost::filesystem fmt::fmt PkgConfig::xxhash Threads::Threads)
# At -O2 gcc leaves xxHash's inner loop as a call: 17 against 21 GB/s on the reference machine.
set_source_files_properties(digest.cc wide_digest.cc PROPERTIES
  COMPILE_OPTIONS "$<$<NOT:$<CONFIG:Debug>>:-O3>" SKIP_PRECOMPILE_HEADERS ON)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  set_property(SOURCE wide_digest.cc APPEND PROPERTY COMPILE_OPTIONS -mavx2)
endif()
if(VARVE_PORTABLE)
  set(waits ${PROJECT_SOURCE_DIR}/packaging/portable/steady_waits.cc)
  target_sources(varve_base PRIVATE ${waits})
  set_source_files_properties(${waits} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()

# The seams' real forms, for main() of tools and for open() of the public library.
varve_library(base_real
  SOURCES real/*.cc ../store/real/builtin_stores.cc
  LINKS varve_base varve_store ${CMAKE_DL_LIBS})

# Beside them, so that who needs no TLS does not load OpenSSL.
varve_library(base_tls
  SOURCES loop/*.cc tls/*.cc
  LINKS varve_base_real OpenSSL::SSL OpenSSL::Crypto)
