# The compiler and the libraries of the portable build, whose files need only glibc 2.28.
# `scripts/setup --portable` installs them.
if(DEFINED ENV{VARVE_PORTABLE_TOOLS})
  set(tools $ENV{VARVE_PORTABLE_TOOLS}/toolchain)
else()
  set(tools $ENV{HOME}/.cache/varve/portable/toolchain)
endif()
set(VARVE_PORTABLE ${tools} CACHE PATH "The toolchain of the portable build")

set(CMAKE_C_COMPILER ${VARVE_PORTABLE}/bin/x86_64-conda-linux-gnu-gcc)
set(CMAKE_CXX_COMPILER ${VARVE_PORTABLE}/bin/x86_64-conda-linux-gnu-g++)
set(CMAKE_PREFIX_PATH ${VARVE_PORTABLE})
set(CMAKE_FIND_ROOT_PATH ${VARVE_PORTABLE} ${VARVE_PORTABLE}/x86_64-conda-linux-gnu/sysroot)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_LIBDIR} ${VARVE_PORTABLE}/lib/pkgconfig:${VARVE_PORTABLE}/share/pkgconfig)
set(ENV{PKG_CONFIG_PATH} "")

# conda-forge has no static fmt, which the JNI library would need. steady_waits.cc explains the
# include directory and the two wrapped functions.
set(CMAKE_CXX_FLAGS_INIT "-DFMT_HEADER_ONLY -isystem ${CMAKE_CURRENT_LIST_DIR}/include")
foreach(kind EXE SHARED MODULE)
  set(CMAKE_${kind}_LINKER_FLAGS_INIT
    "-pthread -Wl,--as-needed,--wrap=_ZNSt18condition_variableC1Ev,--wrap=pthread_cond_clockwait")
endforeach()
set(CMAKE_CXX_STANDARD_LIBRARIES -ldl)
