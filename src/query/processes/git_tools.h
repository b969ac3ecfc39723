// The answers that a `git` process writes. Each gets ids, and text of the caller only where it cannot be an option.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"
#include "query/files/tree.h"
#include "query/history/revision_set.h"

namespace quorate::query {

struct BlameOptions {
  std::string path;
  std::string lines{};                   // "FIRST,LAST"; empty: all.
  std::optional<std::string> ignored{};  // The content of a file of revisions to ignore.
};
// Skips the commits on the line of first parents that do not change the file. They pass on all blame,
// and a walk in process skips them much faster than Git.
Result<RevisionSet> FindBlameStart(Repo& repo, const RevisionSet& set, const std::string& path);
// In the format --porcelain.
Status Blame(Repo& repo, const RevisionSet& set, const BlameOptions& options, const Sink& sink);

struct ArchiveOptions {
  enum class Format : std::uint8_t { kTar, kTarGzip, kTarBzip2, kZip };

  Format format = Format::kTar;
  std::string prefix{};
  std::vector<std::string> pathspecs{};
  bool with_attributes_of_head = false;  // Otherwise those of the archived tree count.
  bool with_tags = false;  // For `export-subst` in the attributes of the archived tree.
  // The command of a long-running filter that turns pointers of Git LFS into files, and its variables. Empty: pointers stay.
  std::string lfs_filter{};
  std::vector<std::string> filter_environment{};
};
// `id` is a tree, or leads to one. REQUIRES: `with_attributes_of_head`, or CheckFitsIndex().
Status WriteArchive(Repo& repo, const ObjectId& id, const ArchiveOptions& options,
                    const Sink& sink);

// Searches text files with a Perl expression and without regard to case. Each group of matches with two lines around them
// goes to `sink` at once, as lines "LABEL:PATH NUL NUMBER NUL TEXT".
Status Grep(Repo& repo, const ObjectId& tree, std::string_view label, std::string_view pattern,
            const Sink& sink);

// `git diff --full-index`, of two revisions that name trees or blobs. Fails with UnknownRevision().
Status WriteDiff(Repo& repo, std::string_view before, std::string_view after, const Sink& sink);
// `git format-patch --stdout`
Status WriteMailbox(Repo& repo, const RevisionSet& set, std::string_view signature,
                    const Sink& sink);
// `git patch-id --verbatim` of the diff. Empty if nothing differs.
Result<std::string> FindPatchId(Repo& repo, std::string_view before, std::string_view after,
                                bool with_context);
// The same as one SHA-256 of the diff without its "index" and "@@" lines. A binary file counts with the ids of its blobs.
Result<std::string> HashWholeDiff(Repo& repo, std::string_view before, std::string_view after,
                                  bool with_context);

// The bytes that the objects of the set take on this node's disk.
Result<std::uint64_t> MeasureObjects(Repo& repo, const RevisionSet& set);

// kResourceExhausted: a process would need too much memory for an index with all paths of this commit or tree.
// `visit` gets each entry up to that limit.
Status CheckFitsIndex(Repo& repo, const ObjectId& id, const Visit<Entry>& visit = {});

}  // namespace quorate::query
