varve_schema(editlog control.capnp)

varve_library(editlog
  SOURCES format/*.cc log/*.cc recovery/*.cc segment/*.cc verify/*.cc
  LINKS varve_base varve_editlog_schema PkgConfig::varve_capnp)
# A program may have another one (newest_level.cc).
set_source_files_properties(format/newest_level.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
