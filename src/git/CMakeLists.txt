find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(libgit2 REQUIRED IMPORTED_TARGET libgit2>=1.5)
# Only its library: its flags for the compiler would differ from those of the precompiled headers.
pkg_check_modules(re2 REQUIRED re2)
pkg_check_modules(libdeflate REQUIRED libdeflate)

set(protocol_headers advertisement.h config_value.h config_variables.h fetch_arguments.h fetch_request.h held_refs.h hidden_refs.h
  pkt_line.h protocol.h push_report.h push_request.h push_rules.h ref_protection.h repository_config.h repository_name.h repository_settings.h tree_diff.h view.h)
set(protocol_sources advertisement.cc config_value.cc config_variables.cc fetch_arguments.cc fetch_request.cc
  hidden_refs.cc pkt_line.cc protocol.cc push_report.cc push_request.cc push_rules.cc ref_protection.cc repository_config.cc repository_name.cc
  repository_settings.cc tree_diff.cc view.cc)
set(protocol_tests advertisement_test.cc client_interop_test.cc config_value_test.cc config_variables_test.cc
  fetch_arguments_test.cc fetch_request_test.cc hidden_refs_test.cc pkt_line_test.cc push_report_test.cc
  push_request_test.cc push_rules_test.cc ref_protection_test.cc repository_config_test.cc repository_name_test.cc repository_settings_test.cc
  tree_diff_test.cc view_test.cc)
set(pattern_headers pattern_process.h pattern_set.h internal/pattern_dialects.h internal/pattern_syntax.h)
set(pattern_sources pattern_process.cc pattern_set.cc internal/pattern_dialects.cc internal/pattern_syntax.cc)
set_source_files_properties(${pattern_sources} PROPERTIES UNITY_GROUP patterns)

# All that quorate-ssh needs. In a group with other files they would make it load libgit2 at each start.
set_source_files_properties(fetch_conversation.cc object_id.cc pack_end.cc pkt_line.cc protocol.cc push_request.cc PROPERTIES UNITY_GROUP ssh)

quorate_module(git
  HEADERS archive_request.h bundle_header.h chunk_table.h commit_graph.h delta.h fetch_conversation.h fsck_levels.h gzip_parts.h import_marks.h lfs_pointer.h libgit2.h name_table.h object.h object_check.h object_id.h pack_end.h pack_format.h pack_index.h pack_reader.h pack_stream_check.h pack_writer.h
          parsed_object.h ref_name.h zlib.h
          internal/file_names.h internal/flaws.h internal/header_check.h internal/tree_check.h
          ${pattern_headers} ${protocol_headers}
  SOURCES archive_request.cc bundle_header.cc chunk_table.cc commit_graph.cc delta.cc fetch_conversation.cc fsck_levels.cc gzip_parts.cc lfs_pointer.cc libgit2.cc name_table.cc object.cc object_check.cc object_id.cc pack_end.cc pack_format.cc pack_index.cc pack_reader.cc
          pack_stream_check.cc pack_writer.cc parsed_object.cc ref_name.cc zlib.cc
          internal/file_names.cc internal/flaws.cc internal/header_check.cc internal/tree_check.cc
          ${pattern_sources} ${protocol_sources}
  TESTS archive_request_test.cc bundle_header_test.cc commit_graph_test.cc delta_test.cc fetch_conversation_test.cc fsck_levels_test.cc lfs_pointer_test.cc object_check_test.cc object_id_test.cc pack_end_test.cc pack_reader_test.cc pack_stream_check_test.cc ref_name_test.cc
        ${protocol_tests} pattern_set_test.cc
  TEST_DEPS env_testing git_testing
  DEPS base env
  PRIVATE_EXTERNAL OpenSSL::Crypto PkgConfig::libgit2 ${libdeflate_LINK_LIBRARIES} ${re2_LINK_LIBRARIES} ZLIB::ZLIB)

quorate_testing(git
  HEADERS testing/git_repo.h testing/no_children.h testing/object_map.h testing/pack_builder.h
  SOURCES testing/git_repo.cc testing/object_map.cc testing/pack_builder.cc
  DEPS env_testing)
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  target_link_libraries(quorate_git_testing PUBLIC GTest::gtest)
  add_executable(git_pattern_process testing/pattern_main.cc)
  target_link_libraries(git_pattern_process PRIVATE quorate::git)
  add_dependencies(git_test git_pattern_process)
endif()

quorate_fuzzer(git object_check_fuzz.cc CORPUS object_check)
quorate_fuzzer(git pack_reader_fuzz.cc CORPUS pack_reader)
quorate_fuzzer(git pkt_line_fuzz.cc CORPUS pkt_line)
quorate_fuzzer(git push_request_fuzz.cc CORPUS push_request)
quorate_fuzzer(git fetch_arguments_fuzz.cc CORPUS fetch_arguments)
quorate_fuzzer(git fetch_request_fuzz.cc CORPUS fetch_request)
quorate_fuzzer(git fetch_streams_fuzz.cc CORPUS fetch_streams)
