find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(libgit2 REQUIRED IMPORTED_TARGET libgit2)
# Only their libraries: their flags for the compiler would differ from those of the precompiled headers.
pkg_check_modules(text REQUIRED gumbo libcmark-gfm uchardet)
find_library(RE2_LIBRARY re2 REQUIRED)

quorate_module(query
  HEADERS
    browse/author_filter.h
    browse/blame.h
    browse/document_links.h
    browse/entry_targets.h
    browse/generated.h
    browse/languages.h
    browse/license.h
    browse/markdown.h
    browse/pages.h
    browse/readme.h
    browse/safe_html.h
    browse/search.h
    browse/text_finder.h
    browse/text_patch.h
    common/glob.h
    common/growing_charge.h
    common/listing.h
    common/listing_cache.h
    common/repo.h
    files/attributes.h
    files/blob.h
    files/changes.h
    files/conversion.h
    files/declared_encodings.h
    files/decoding.h
    files/function_line.h
    files/patch.h
    files/pathspec.h
    files/renames.h
    files/similarity.h
    files/tree.h
    history/ancestry.h
    history/decorations.h
    history/git_log.h
    history/last_commits.h
    history/mailmap.h
    history/object_lists.h
    history/object_text.h
    history/ref_commits.h
    history/ref_list.h
    history/revision.h
    history/revision_set.h
    history/trailers.h
    history/walk.h
    processes/archive_survey.h
    processes/bundle.h
    processes/git_tools.h
    processes/range_diff.h
    write/added_files.h
    write/conflict_markers.h
    write/conflict_resolver.h
    write/file_actions.h
    write/merge.h
    write/new_objects.h
    write/plain_diff.h
    write/plain_mail.h
    write/tree_editor.h
  SOURCES
    browse/author_filter.cc
    browse/blame.cc
    browse/document_links.cc
    browse/entry_targets.cc
    browse/generated.cc
    browse/languages.cc
    browse/license.cc
    browse/markdown.cc
    browse/pages.cc
    browse/readme.cc
    browse/safe_html.cc
    browse/search.cc
    browse/text_finder.cc
    browse/text_patch.cc
    common/glob.cc
    common/listing.cc
    common/listing_cache.cc
    common/repo.cc
    files/attributes.cc
    files/blob.cc
    files/changes.cc
    files/conversion.cc
    files/declared_encodings.cc
    files/decoding.cc
    files/function_line.cc
    files/patch.cc
    files/pathspec.cc
    files/renames.cc
    files/similarity.cc
    files/tree.cc
    history/decorations.cc
    history/git_log.cc
    history/last_commits.cc
    history/mailmap.cc
    history/object_lists.cc
    history/object_text.cc
    history/ref_commits.cc
    history/ref_list.cc
    history/revision.cc
    history/revision_set.cc
    history/trailers.cc
    history/walk.cc
    processes/archive_survey.cc
    processes/bundle.cc
    processes/git_tools.cc
    processes/range_diff.cc
    write/added_files.cc
    write/conflict_markers.cc
    write/conflict_resolver.cc
    write/file_actions.cc
    write/merge.cc
    write/new_objects.cc
    write/plain_diff.cc
    write/plain_mail.cc
    write/tree_editor.cc
  TESTS
    browse/blame_test.cc
    browse/markdown_test.cc
    browse/pages_test.cc
    browse/readme_test.cc
    browse/search_test.cc
    browse/text_patch_test.cc
    common/glob_test.cc
    common/listing_test.cc
    files/attributes_test.cc
    files/changes_test.cc
    files/decoding_test.cc
    files/patch_test.cc
    files/tree_test.cc
    history/ancestry_test.cc
    history/last_commits_test.cc
    history/mailmap_test.cc
    history/object_text_test.cc
    history/path_filters_test.cc
    history/ref_list_test.cc
    history/revision_test.cc
    history/trailers_test.cc
    history/walk_test.cc
    write/added_files_test.cc
    write/conflict_markers_test.cc
    write/file_actions_test.cc
    write/merge_test.cc
    write/plain_diff_test.cc
    write/plain_mail_test.cc
  TEST_DEPS query_testing
  DEPS base env git objects
  EXTERNAL absl::flat_hash_map absl::flat_hash_set absl::inlined_vector
  PRIVATE_EXTERNAL absl::strings fmt::fmt PkgConfig::libgit2 ${text_LINK_LIBRARIES} ${RE2_LIBRARY})

quorate_testing(query
  HEADERS testing/random_history.h testing/test_repo.h
  SOURCES testing/random_history.cc testing/test_repo.cc
  DEPS git_testing)

quorate_fuzzer(query text_fuzz.cc CORPUS query_text)
