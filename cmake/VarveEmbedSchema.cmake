# varve_embed_schema(TARGET FILE.capnp...): compiles Cap'n Proto schemas into the target. For
# jobs.capnp its sources can include
#   "jobs.capnp.h"   the types, as Cap'n Proto generates them
#   "jobs.schema.h"  varve::schemas::jobs(): the compiled schema, for SchemaInfo::compiled
# A schema may import "/varve/varve.capnp", and others by names that begin at the current folder.
# For an absolute path outside that folder, names begin at the folder of the schema.
find_program(VARVE_CAPNP capnp REQUIRED)
find_program(VARVE_CAPNPC_CXX capnpc-c++ REQUIRED)

function(varve_embed_schema target)
  get_property(imports GLOBAL PROPERTY VARVE_SCHEMA_IMPORTS)
  set(output ${CMAKE_CURRENT_BINARY_DIR}/${target}.schemas)
  set(scripts ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  foreach(schema ${ARGN})
    set(root ${CMAKE_CURRENT_SOURCE_DIR})
    if(IS_ABSOLUTE ${schema})
      cmake_path(IS_PREFIX root ${schema} NORMALIZE is_below)
      if(NOT is_below)
        get_filename_component(root ${schema} DIRECTORY)
      endif()
      file(RELATIVE_PATH schema ${root} ${schema})
    endif()
    string(REGEX REPLACE "\\.capnp$" "" stem ${schema})
    get_filename_component(name ${stem} NAME)
    string(MAKE_C_IDENTIFIER ${name} function)
    get_filename_component(folder ${output}/${stem} DIRECTORY)
    file(MAKE_DIRECTORY ${folder})
    # capnp warns if PWD is not its working directory, as under `cmake --build`.
    add_custom_command(
      OUTPUT ${output}/${schema}.h ${output}/${schema}.c++
      COMMAND ${CMAKE_COMMAND} -E env --unset=PWD
              ${VARVE_CAPNP} compile --src-prefix=${root} -I${root} -I${imports}
              -o${VARVE_CAPNPC_CXX}:${output} ${root}/${schema}
      DEPENDS ${ARGN}
      VERBATIM)
    add_custom_command(
      OUTPUT ${output}/${stem}.schema.cc
      COMMAND ${CMAKE_COMMAND} -DCAPNP=${VARVE_CAPNP} -DROOT=${root} -DIMPORTS=${imports}
              -DSCHEMA=${schema} -DOUTPUT=${output}/${stem}.schema -P ${scripts}/CompileSchema.cmake
      COMMAND ${CMAKE_COMMAND} -DINPUT=${output}/${stem}.schema -DOUTPUT=${output}/${stem}.schema.cc
              -DNAMESPACE=varve::schemas -DFUNCTION=${function} -P ${scripts}/EmbedFile.cmake
      DEPENDS ${ARGN}
      VERBATIM)
    file(CONFIGURE OUTPUT ${output}/${stem}.schema.h CONTENT "// Generated from ${schema}.
#pragma once

#include <string_view>

namespace varve::schemas {

std::string_view ${function}();

}  // namespace varve::schemas
")
    target_sources(${target} PRIVATE
      ${output}/${schema}.h ${output}/${schema}.c++ ${output}/${stem}.schema.cc)
    set_source_files_properties(${output}/${schema}.c++ PROPERTIES
      COMPILE_OPTIONS -w SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
  endforeach()
  target_include_directories(${target} SYSTEM PRIVATE ${output})
endfunction()
