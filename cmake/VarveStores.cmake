# The back ends of stores. Each is a module that open_builtin_store() loads by its name, so only a
# program that uses such an address needs the module's libraries. A module whose libraries are
# missing is left out.
string(COMPARE EQUAL "${VARVE_SANITIZE}" "" usually)  # real servers test only the release
option(VARVE_STORE_ZK "Build the back end for zk://, if libzookeeper_mt is there" ${usually})
option(VARVE_STORE_HTTP "Build the back ends for s3:// and hdfs://, if libcurl is there" ${usually})

add_custom_target(varve_store_back_ends)

function(varve_back_end name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINKS" ${ARGN})
  set(target varve_store_${name})
  add_library(${target} MODULE ${arg_SOURCES})
  target_link_libraries(${target} PRIVATE varve_flags varve_store ${arg_LINKS})
  # The module keeps its own copies of Varve's functions to itself.
  target_link_options(${target} PRIVATE LINKER:--exclude-libs,ALL LINKER:--as-needed)
  varve_take_system_runtime(${target})
  set_target_properties(${target} PROPERTIES
    OUTPUT_NAME ${target}-${PROJECT_VERSION} CXX_VISIBILITY_PRESET hidden
    LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  add_dependencies(varve_store_back_ends ${target})
  install(TARGETS ${target} LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
endfunction()

if(VARVE_STORE_ZK AND VARVE_ZOOKEEPER_CLIENT)
  varve_back_end(zk SOURCES store/zk/zk_sessions.cc store/zk/zk_store.cc
                            store/zk/zookeeper_names.cc store/zk/zookeeper_session.cc
                    LINKS ${VARVE_ZOOKEEPER_CLIENT})
  target_compile_definitions(varve_store_zk PRIVATE THREADED)
endif()

if(VARVE_STORE_HTTP)
  find_package(CURL 7.85 QUIET)
  find_package(EXPAT QUIET)
  find_package(nlohmann_json QUIET)
  if(CURL_FOUND AND EXPAT_FOUND AND nlohmann_json_FOUND)
    # Tests link these objects too.
    add_library(varve_http_objects OBJECT)
    varve_sources(varve_http_objects store/http/*.cc)
    target_link_libraries(varve_http_objects PUBLIC
      varve_flags varve_store CURL::libcurl EXPAT::EXPAT nlohmann_json::nlohmann_json OpenSSL::Crypto)
    set_target_properties(varve_http_objects PROPERTIES CXX_VISIBILITY_PRESET hidden)
    varve_back_end(http LINKS varve_http_objects)
  endif()
endif()
