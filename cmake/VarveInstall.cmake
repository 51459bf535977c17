# What `cmake --install` puts in place: the public headers, the library, the programs, the manual,
# and the files for find_package(varve) and pkg-config.
include(CMakePackageConfigHelpers)

if(NOT VARVE_INSTALL)
  # The other project's programs need the library when they run, and the back ends beside it.
  install(TARGETS varve_shared LIBRARY NAMELINK_SKIP)
  return()
endif()

set(config_directory ${CMAKE_INSTALL_LIBDIR}/cmake/varve)
install(TARGETS varve_shared EXPORT varve)
install(EXPORT varve NAMESPACE varve:: FILE varveTargets.cmake DESTINATION ${config_directory})
install(TARGETS varve_static EXPORT varve_static)
install(EXPORT varve_static NAMESPACE varve:: FILE varveStaticTargets.cmake
        DESTINATION ${config_directory})

configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/varveConfig.cmake.in
  ${PROJECT_BINARY_DIR}/varveConfig.cmake
  INSTALL_DESTINATION ${config_directory} PATH_VARS CMAKE_INSTALL_INCLUDEDIR)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/varveConfigVersion.cmake
  COMPATIBILITY SameMinorVersion)  # each minor release may need edits: see the changelog
install(FILES ${PROJECT_BINARY_DIR}/varveConfig.cmake ${PROJECT_BINARY_DIR}/varveConfigVersion.cmake
              cmake/VarveEmbedSchema.cmake cmake/CompileSchema.cmake cmake/EmbedFile.cmake
        DESTINATION ${config_directory})

# From the folder of varve.pc to the prefix, so that the installed tree can be moved.
file(RELATIVE_PATH prefix_from_pc /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
if(VARVE_KJ_HEADERS)
  set(kj_headers_for_pc " -I\${includedir}/${VARVE_KJ_HEADERS}")
endif()
configure_file(cmake/varve.pc.in ${PROJECT_BINARY_DIR}/varve.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/varve.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

install(DIRECTORY include/varve/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/varve
        FILES_MATCHING PATTERN "*.h" PATTERN "*.capnp")
# The pages link only to each other and to their pictures; tests/sources/links_exist checks that.
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR}
        FILES_MATCHING PATTERN "*.md" PATTERN "*.png")
install(DIRECTORY examples/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples
        REGEX "/examples/(CMakeLists.txt|Findvarve.cmake)$" EXCLUDE)
install(DIRECTORY python/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/python
        REGEX "/(setup|libraries.txt|__pycache__)$" EXCLUDE)
if(VARVE_BUILD_TOOLS)
  # The back ends of stores lie beside the library.
  file(RELATIVE_PATH lib_from_bin ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR})
  set_property(TARGET varve varve-demo varve-bench APPEND PROPERTY
    INSTALL_RPATH $ORIGIN/${lib_from_bin})
  install(TARGETS varve varve-demo varve-bench journalnode)
  # The unit names the daemon by its whole path, and `cmake --install --prefix` can change that.
  install(CODE "
    get_filename_component(prefix \"\${CMAKE_INSTALL_PREFIX}/\" ABSOLUTE)
    get_filename_component(CMAKE_INSTALL_FULL_BINDIR [[${CMAKE_INSTALL_BINDIR}]]
                           ABSOLUTE BASE_DIR \"\${prefix}\")
    get_filename_component(CMAKE_INSTALL_FULL_DOCDIR [[${CMAKE_INSTALL_DOCDIR}]]
                           ABSOLUTE BASE_DIR \"\${prefix}\")
    # For systemd a blank ends a word, and % begins a specifier.
    string(REPLACE % %% DAEMON \"\${CMAKE_INSTALL_FULL_BINDIR}/journalnode\")
    if(DAEMON MATCHES [[ ]])
      string(CONCAT DAEMON [[\"]] \"\${DAEMON}\" [[\"]])
    endif()
    string(REPLACE % %%25 DOCDIR \"\${CMAKE_INSTALL_FULL_DOCDIR}\")
    string(REPLACE [[ ]] %%20 DOCDIR \"\${DOCDIR}\")
    configure_file([[${PROJECT_SOURCE_DIR}/packaging/journalnode.service.in]]
                   [[${PROJECT_BINARY_DIR}/journalnode.service]] @ONLY)")
  install(FILES ${PROJECT_BINARY_DIR}/journalnode.service DESTINATION lib/systemd/system)
  # The sample configuration, the alert rules, the dashboard, and the files for containers.
  install(DIRECTORY packaging/ DESTINATION ${CMAKE_INSTALL_DOCDIR}
          FILES_MATCHING PATTERN "*.toml" PATTERN "*.yml" PATTERN "*.json" PATTERN Containerfile
          PATTERN debian EXCLUDE PATTERN portable EXCLUDE)
endif()
