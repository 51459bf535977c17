// The version of Varve. CMakeLists.txt reads it from here.
#pragma once

#define VARVE_VERSION "0.10.0"
// For comparisons: #if VARVE_VERSION_NUMBER >= 10200 asks for 1.2.0.
#define VARVE_VERSION_NUMBER 1000  // major * 10000 + minor * 100 + patch
