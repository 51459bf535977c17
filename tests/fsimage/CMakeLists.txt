varve_test(fsimage
  SOURCES
    chunk_test.cc
    image_crash_test.cc
    image_damage_test.cc
    image_determinism_test.cc
    image_directory_test.cc
    image_example_test.cc
    image_faults_test.cc
    image_memory_test.cc
    image_names_test.cc
    image_threads_test.cc
    received_image_test.cc
    table_of_contents_test.cc
  LINKS varve_fsimage varve_base_real varve_test_support
  LABELS thread)
