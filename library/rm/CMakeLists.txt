varve_schema(rm rm.capnp)

# The compiled schema as it goes into every segment and image. Its bytes have the name rm/rm.capnp,
# wherever the tree stands.
set(scripts ${PROJECT_SOURCE_DIR}/cmake)
set(schema ${CMAKE_CURRENT_BINARY_DIR}/rm_schema)
add_custom_command(
  OUTPUT ${schema}.cc
  COMMAND ${CMAKE_COMMAND} -DCAPNP=${CAPNP_EXECUTABLE} -DROOT=${PROJECT_SOURCE_DIR}/library
          -DIMPORTS=${PROJECT_SOURCE_DIR}/include
          -DSCHEMA=rm/rm.capnp -DOUTPUT=${schema}.bin -P ${scripts}/CompileSchema.cmake
  COMMAND ${CMAKE_COMMAND} -DINPUT=${schema}.bin -DOUTPUT=${schema}.cc -DFUNCTION=rm_schema
          -P ${scripts}/EmbedFile.cmake
  DEPENDS rm.capnp ${PROJECT_SOURCE_DIR}/include/varve/varve.capnp ${scripts}/CompileSchema.cmake
          ${scripts}/EmbedFile.cmake
  VERBATIM)

varve_library(rm
  SOURCES *.cc ${schema}.cc
  LINKS varve_ha varve_records varve_rm_schema)
# An object of its own: it alone needs varve_ha.
set_source_files_properties(open_rm_store.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
