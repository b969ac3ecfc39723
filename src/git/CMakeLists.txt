find_package(absl REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(libgit2 REQUIRED IMPORTED_TARGET libgit2>=1.5)
# Only its library: its flags for the compiler would differ from those of the precompiled headers.
pkg_check_modules(libdeflate REQUIRED libdeflate)
# On Debian 13, pkg-config needs a minute for the Abseil libraries that RE2 requires.
find_library(RE2_LIBRARY re2 REQUIRED)

set_source_files_properties(rules/pattern_process.cc rules/pattern_set.cc internal/pattern_dialects.cc internal/pattern_syntax.cc PROPERTIES UNITY_GROUP patterns)

# All that quorate-ssh needs. In a group with other files they would make it load libgit2 at each start.
set_source_files_properties(protocol/fetch_conversation.cc object/object_id.cc pack/pack_end.cc protocol/pkt_line.cc protocol/protocol.cc protocol/push_request.cc PROPERTIES UNITY_GROUP ssh)

quorate_module(git
  HEADERS
    command.h
    complaints.h
    config/config_value.h
    config/config_variables.h
    config/import_marks.h
    config/mirror_marks.h
    config/lfs_config.h
    config/purge_list_file.h
    config/repository_config.h
    config/repository_settings.h
    history/ancestry.h
    history/commit_table.h
    history/history_walk.h
    internal/file_names.h
    internal/flaws.h
    internal/header_check.h
    internal/pattern_dialects.h
    internal/pattern_syntax.h
    internal/tree_check.h
    memory_settings.h
    object/fsck_levels.h
    object/lfs_pointer.h
    object/libgit2.h
    object/link_scanner.h
    object/object.h
    object/object_check.h
    object/object_hasher.h
    object/object_id.h
    object/parsed_object.h
    object/small_blobs.h
    object/source_faults.h
    object/tree_diff.h
    object/tree_iterator.h
    pack/bit_set.h
    pack/bitmap_file.h
    pack/bundle_header.h
    pack/chunk_table.h
    pack/commit_graph.h
    pack/content_memory.h
    pack/delta.h
    pack/delta_resolver.h
    pack/gzip_parts.h
    pack/multi_pack_file.h
    pack/name_table.h
    pack/pack_end.h
    pack/pack_format.h
    pack/pack_index.h
    pack/pack_indexing.h
    pack/pack_reader.h
    pack/pack_scan.h
    pack/pack_stream_check.h
    pack/pack_writer.h
    pack/path_filter.h
    pack/zlib.h
    protocol/advertisement.h
    protocol/archive_request.h
    protocol/fetch_arguments.h
    protocol/fetch_conversation.h
    protocol/fetch_request.h
    protocol/pkt_line.h
    protocol/sideband_notice.h
    protocol/protocol.h
    protocol/push_report.h
    protocol/push_request.h
    default_branch.h
    ref_name.h
    remote_url.h
    repository_name.h
    rules/held_refs.h
    rules/hidden_refs.h
    rules/pattern_process.h
    rules/pattern_set.h
    rules/push_rules.h
    rules/ref_patterns.h
    rules/ref_protection.h
    view.h
  SOURCES
    command.cc
    complaints.cc
    config/config_value.cc
    config/config_variables.cc
    config/lfs_config.cc
    config/repository_config.cc
    config/repository_settings.cc
    history/ancestry.cc
    history/commit_table.cc
    history/history_walk.cc
    internal/file_names.cc
    internal/flaws.cc
    internal/header_check.cc
    internal/pattern_dialects.cc
    internal/pattern_syntax.cc
    internal/tree_check.cc
    memory_settings.cc
    object/fsck_levels.cc
    object/lfs_pointer.cc
    object/libgit2.cc
    object/link_scanner.cc
    object/object.cc
    object/object_check.cc
    object/object_hasher.cc
    object/object_id.cc
    object/parsed_object.cc
    object/small_blobs.cc
    object/source_faults.cc
    object/tree_diff.cc
    object/tree_iterator.cc
    pack/bitmap_file.cc
    pack/bundle_header.cc
    pack/chunk_table.cc
    pack/commit_graph.cc
    pack/content_memory.cc
    pack/delta.cc
    pack/delta_resolver.cc
    pack/gzip_parts.cc
    pack/multi_pack_file.cc
    pack/name_table.cc
    pack/pack_end.cc
    pack/pack_format.cc
    pack/pack_index.cc
    pack/pack_indexing.cc
    pack/pack_reader.cc
    pack/pack_scan.cc
    pack/pack_stream_check.cc
    pack/pack_writer.cc
    pack/path_filter.cc
    pack/zlib.cc
    protocol/advertisement.cc
    protocol/archive_request.cc
    protocol/fetch_arguments.cc
    protocol/fetch_conversation.cc
    protocol/fetch_request.cc
    protocol/pkt_line.cc
    protocol/sideband_notice.cc
    protocol/protocol.cc
    protocol/push_report.cc
    protocol/push_request.cc
    default_branch.cc
    ref_name.cc
    remote_url.cc
    repository_name.cc
    rules/hidden_refs.cc
    rules/pattern_process.cc
    rules/pattern_set.cc
    rules/push_rules.cc
    rules/ref_patterns.cc
    rules/ref_protection.cc
    view.cc
  TESTS
    config/config_value_test.cc
    config/config_variables_test.cc
    config/lfs_config_test.cc
    config/repository_config_test.cc
    config/repository_settings_test.cc
    object/fsck_levels_test.cc
    object/lfs_pointer_test.cc
    object/link_scanner_test.cc
    object/object_check_test.cc
    object/object_hasher_test.cc
    object/object_id_test.cc
    object/parsed_object_test.cc
    object/tree_diff_test.cc
    pack/bundle_header_test.cc
    pack/commit_graph_test.cc
    pack/delta_resolver_test.cc
    pack/delta_test.cc
    pack/pack_end_test.cc
    pack/pack_indexing_test.cc
    pack/pack_reader_test.cc
    pack/pack_stream_check_test.cc
    pack/path_filter_test.cc
    protocol/advertisement_test.cc
    protocol/archive_request_test.cc
    protocol/client_interop_test.cc
    protocol/fetch_arguments_test.cc
    protocol/fetch_conversation_test.cc
    protocol/fetch_request_test.cc
    protocol/pkt_line_test.cc
    protocol/sideband_notice_test.cc
    protocol/push_report_test.cc
    protocol/push_request_test.cc
    default_branch_test.cc
    ref_name_test.cc
    repository_name_test.cc
    rules/hidden_refs_test.cc
    rules/pattern_set_test.cc
    rules/push_rules_test.cc
    rules/ref_patterns_test.cc
    rules/ref_protection_test.cc
    view_test.cc
  TEST_DEPS env_testing git_testing
  DEPS base env
  EXTERNAL absl::flat_hash_map absl::inlined_vector
  PRIVATE_EXTERNAL quorate_engine absl::flat_hash_set absl::strings OpenSSL::Crypto PkgConfig::libgit2 ${libdeflate_LINK_LIBRARIES} ${RE2_LIBRARY} ZLIB::ZLIB)

quorate_testing(git
  HEADERS testing/checked_object.h testing/git_repo.h testing/no_children.h testing/object_map.h testing/pack_builder.h
  SOURCES testing/git_repo.cc testing/object_map.cc testing/pack_builder.cc
  DEPS env_testing)
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  target_link_libraries(quorate_git_testing PUBLIC GTest::gtest)
  add_executable(git_pattern_process testing/pattern_main.cc)
  target_link_libraries(git_pattern_process PRIVATE quorate::git)
  add_dependencies(git_test git_pattern_process)
endif()

quorate_fuzzer(git object/object_check_fuzz.cc CORPUS object_check)
quorate_fuzzer(git pack/pack_reader_fuzz.cc CORPUS pack_reader)
quorate_fuzzer(git protocol/pkt_line_fuzz.cc CORPUS pkt_line)
quorate_fuzzer(git protocol/push_request_fuzz.cc CORPUS push_request)
quorate_fuzzer(git protocol/fetch_arguments_fuzz.cc CORPUS fetch_arguments)
quorate_fuzzer(git protocol/fetch_request_fuzz.cc CORPUS fetch_request)
quorate_fuzzer(git protocol/fetch_streams_fuzz.cc CORPUS fetch_streams)
