find_package(fmt REQUIRED)

quorate_module(exporter COLD
  HEADERS
    archive_export.h
    archive_salvage.h
    bare_writer.h
    destination.h
    earlier_result.h
    export_env.h
    image.h
    newest_names.h
    node_export.h
    receipt.h
    replica_export.h
    report.h
    selection.h
    stopped_data.h
    stored_names.h
  SOURCES
    archive_export.cc
    archive_salvage.cc
    bare_writer.cc
    destination.cc
    destination_names.cc
    earlier_result.cc
    image.cc
    newest_names.cc
    node_export.cc
    receipt.cc
    replica_export.cc
    selection.cc
    stopped_data.cc
    stored_names.cc
  TESTS
    archive_export_test.cc
    destination_test.cc
    node_export_test.cc
  TEST_DEPS env_testing git_testing
  DEPS base env git objects kv log txn access cluster archive
  PRIVATE_EXTERNAL fmt::fmt)
