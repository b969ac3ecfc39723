// The lists that clients read page by page (query/common/listing.h). Each function visits the items from the start of the page on,
// until its visitor fails, and fails like it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "query/common/listing.h"
#include "query/common/repo.h"
#include "query/files/changes.h"
#include "query/files/tree.h"
#include "query/history/walk.h"

namespace quorate::query {

// FindEntry() for a request that is repeated with each page.
Result<std::optional<Entry>> FindEntryCached(Repo& repo, const ObjectId& tree,
                                             const std::string& path);

// Folders come first.
Status PageFolder(Repo& repo, const Entry& folder, const ListPageRange& page,
                  const Visit<Entry>& visit);
// Lists all that is below the folder, like `git ls-tree -r -t`. kResourceExhausted: the page lies beyond 2,000,000 paths.
Status PageTree(Repo& repo, const Entry& folder, const ListPageRange& page,
                const Visit<Entry>& visit);
// The last commit of each entry of PageFolder(). `folder` belongs to `commit`.
Status PageLastCommits(Repo& repo, const ObjectId& commit, const Entry& folder,
                       const ListPageRange& page, const Visit<ObjectId>& visit);

// As WalkCommits(). The name of an item is its raw id. REQUIRES: the options have no `count_max`, `maps_authors` or
// `with_totals`.
Status PageCommits(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                   const ListPageRange& page, const Visit<Walked>& visit);

// As FindChanges(). Returns the number of all changes, also after Enough().
Result<std::uint64_t> PageChanges(Repo& repo, const ObjectId& before, const ObjectId& after,
                                  const ChangeOptions& options, const ListPageRange& page,
                                  const Visit<Change>& visit);

}  // namespace quorate::query
