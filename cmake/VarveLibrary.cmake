# libvarve.so and libvarve.a, for users. Both are made of the object files of the folders' own
# libraries, which the tools, the daemon and the tests link.
set(parts base base_real base_tls editlog editlog_schema fsimage journal journal_schema backup
          health checkpointer config ha json records rm rm_schema store)
list(TRANSFORM parts REPLACE "(.+)" "$<TARGET_OBJECTS:varve_\\1>" OUTPUT_VARIABLE objects)

# libvarve.so exports what the public headers declare.
file(GLOB_RECURSE public_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/varve/*.h)
set(exports ${PROJECT_BINARY_DIR}/libvarve.map)
add_custom_command(
  OUTPUT ${exports}
  COMMAND ${PROJECT_SOURCE_DIR}/cmake/public_symbols ${public_headers} > ${exports}
  DEPENDS ${public_headers} ${PROJECT_SOURCE_DIR}/cmake/public_symbols
  VERBATIM)

add_library(varve_shared SHARED ${objects} ${exports})
add_library(varve_static STATIC ${objects})
add_library(varve::varve ALIAS varve_shared)
add_library(varve::static ALIAS varve_static)
foreach(library varve_shared varve_static)
  target_compile_features(${library} INTERFACE cxx_std_23)
  target_include_directories(${library} INTERFACE
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  if(VARVE_KJ_HEADERS)
    target_include_directories(${library} INTERFACE
      $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/${VARVE_KJ_HEADERS}>)
  endif()
  # The public headers show Cap'n Proto.
  target_link_libraries(${library} PUBLIC PkgConfig::varve_capnp)
  set_target_properties(${library} PROPERTIES OUTPUT_NAME varve LINKER_LANGUAGE CXX)
endforeach()
set(hidden_libraries Boost::filesystem fmt::fmt PkgConfig::varve_kj_http PkgConfig::xxhash
                     PkgConfig::zstd OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
target_link_libraries(varve_static PRIVATE ${hidden_libraries})
# Not PRIVATE in the same way: CMake would ask each user for these packages.
target_link_libraries(varve_shared PRIVATE
  $<TARGET_LINKER_FILE:Boost::filesystem> $<TARGET_LINKER_FILE:fmt::fmt>
  ${varve_kj_http_LINK_LIBRARIES} ${xxhash_LINK_LIBRARIES} ${zstd_LINK_LIBRARIES}
  ${OPENSSL_SSL_LIBRARY} ${OPENSSL_CRYPTO_LIBRARY})
target_link_options(varve_shared PRIVATE LINKER:--version-script=${exports})
if(NOT VARVE_SANITIZE)  # the sanitizers' own functions are in the program
  target_link_options(varve_shared PRIVATE LINKER:--no-undefined)
endif()
set_target_properties(varve_shared PROPERTIES
  EXPORT_NAME varve LINK_DEPENDS ${exports}
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
set_target_properties(varve_static PROPERTIES EXPORT_NAME static)
