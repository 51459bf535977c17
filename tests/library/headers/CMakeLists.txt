# Odd programs that a sentence of a public header permits. They link the library as a user does.
varve_schema(tests_headers jobs.capnp files.capnp)
varve_test(headers
  SOURCES callbacks_test.cc maps_test.cc overrides_test.cc threads_test.cc
  LINKS varve::varve varve_tests_headers_schema
  LABELS thread)
