find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(libgit2 REQUIRED IMPORTED_TARGET libgit2)
# Only their libraries: their flags for the compiler would differ from those of the precompiled headers.
pkg_check_modules(text REQUIRED gumbo libcmark-gfm re2)

quorate_module(query
  HEADERS
    added_files.h
    ancestry.h
    archive_survey.h
    attributes.h
    blob.h
    bundle.h
    changes.h
    conflict_markers.h
    decoding.h
    conversion.h
    decorations.h
    document_links.h
    entry_targets.h
    file_actions.h
    function_line.h
    generated.h
    git_log.h
    git_tools.h
    glob.h
    growing_charge.h
    languages.h
    last_commits.h
    license.h
    listing.h
    listing_cache.h
    mailmap.h
    markdown.h
    merge.h
    new_objects.h
    object_lists.h
    object_text.h
    pages.h
    patch.h
    pathspec.h
    range_diff.h
    readme.h
    ref_commits.h
    ref_list.h
    repo.h
    revision.h
    revision_set.h
    safe_html.h
    search.h
    text_finder.h
    trailers.h
    tree.h
    tree_editor.h
    walk.h
  SOURCES
    archive_survey.cc
    added_files.cc
    attributes.cc
    blob.cc
    bundle.cc
    changes.cc
    conflict_markers.cc
    decoding.cc
    conversion.cc
    decorations.cc
    document_links.cc
    entry_targets.cc
    file_actions.cc
    function_line.cc
    generated.cc
    git_log.cc
    git_tools.cc
    glob.cc
    languages.cc
    last_commits.cc
    license.cc
    listing.cc
    listing_cache.cc
    mailmap.cc
    markdown.cc
    merge.cc
    new_objects.cc
    object_lists.cc
    object_text.cc
    pages.cc
    patch.cc
    pathspec.cc
    range_diff.cc
    readme.cc
    ref_commits.cc
    ref_list.cc
    repo.cc
    revision.cc
    revision_set.cc
    safe_html.cc
    search.cc
    text_finder.cc
    trailers.cc
    tree.cc
    tree_editor.cc
    walk.cc
  TESTS
    added_files_test.cc
    ancestry_test.cc
    attributes_test.cc
    changes_test.cc
    conflict_markers_test.cc
    decoding_test.cc
    file_actions_test.cc
    glob_test.cc
    last_commits_test.cc
    listing_test.cc
    mailmap_test.cc
    markdown_test.cc
    merge_test.cc
    object_text_test.cc
    pages_test.cc
    patch_test.cc
    path_filters_test.cc
    readme_test.cc
    ref_list_test.cc
    revision_test.cc
    search_test.cc
    trailers_test.cc
    tree_test.cc
    walk_test.cc
  TEST_DEPS query_testing
  DEPS base env git objects
  EXTERNAL absl::flat_hash_map absl::flat_hash_set absl::inlined_vector
  PRIVATE_EXTERNAL absl::strings fmt::fmt PkgConfig::libgit2 ${text_LINK_LIBRARIES})

quorate_testing(query
  HEADERS testing/random_history.h testing/test_repo.h
  SOURCES testing/random_history.cc testing/test_repo.cc
  DEPS git_testing)

quorate_fuzzer(query text_fuzz.cc CORPUS query_text)
