# One program for each release, from all its files. They link the library as a user does.
varve_schema(tests_promise 0.3.0/jobs.capnp 0.6.0/files.capnp)
foreach(release 0.3.0 0.4.0 0.5.0 0.6.0 0.7.0)
  string(MAKE_C_IDENTIFIER promise_${release} name)
  varve_test(${name} LINKS varve::varve varve_tests_promise_schema LABELS thread)
  varve_sources(${name}_test ${release}/*.cc)
endforeach()
