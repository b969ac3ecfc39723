// What WriteBranch() can put on a branch: a commit of files, a merge, a cherry-pick, a revert or patches. Also the
// object for WriteTagRef().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "query/write/file_actions.h"
#include "query/write/merge.h"
#include "query/write/new_objects.h"
#include "service/read/visible_commit.h"
#include "service/request_context.h"
#include "service/write/branch_write.h"

namespace quorate::service {

// The two people and the message of a new commit.
struct CommitWords {
  query::Identity author{};
  query::Identity committer{};
  std::string message{};
};

struct FileChange {
  query::FileAction action{};            // Without its blob.
  std::optional<std::string> content{};  // Of that blob.
};

struct FilesCommit {
  CommitWords words{};
  std::vector<FileChange> changes{};
  std::string start{};  // A revision: the parent if the branch does not exist.
  bool may_be_root =
      false;  // Otherwise only the first branch of a repository may begin without a parent.
  bool applies_attributes = false;

  // BranchWrite::is_light
  bool is_light() const;
};

// The final version of one path that is in conflict. With neither a side nor a content, the path is deleted.
struct Resolution {
  std::string path{};
  std::optional<query::ConflictSide::Stage> side{};
  std::optional<std::string> content{};
};

struct Resolutions {
  std::vector<Resolution> files{};  // None, or one for each path that is in conflict.
  bool applies_attributes = false;  // To each content.
};

struct BranchMerge {
  enum class FastForward : std::uint8_t { kNever, kAllow, kOnly };
  CommitWords words{};
  std::string source{};  // A revision.
  FastForward fast_forward = FastForward::kNever;
  bool squashes = false;  // The source does not become a parent.
  Resolutions resolutions{};
};

// A cherry-pick or a revert.
struct CommitReplay {
  query::ReplayKind kind = query::ReplayKind::kCherryPick;
  CommitWords words{};        // An empty message stands for the one that Git would write.
  bool keeps_author = false;  // The author of `commit` replaces that of `words`.
  std::string commit{};       // A revision.
  std::size_t mainline = 1;   // The parent against which the change counts, from 1.
  std::string start{};        // As in FilesCommit.
  Resolutions resolutions{};
};

struct BranchPatch {
  // With a message, `text` is a diff that becomes one commit. Otherwise it is a mailbox, and only the committer counts.
  CommitWords words{};
  std::string text{};
  std::string start{};  // As in FilesCommit.
};

struct AnnotatedTag {
  query::Identity tagger{};
  std::string message{};
  std::string target{};  // A revision.
};

// The detail of a kConflict if a merge is not clean.
struct MergeConflicts final : ErrorDetail {
  std::vector<std::string> paths{};
};

// The public functions that take a base are for BranchWrite::build. kNotFound: the branch is missing, or a revision names no
// commit that the caller may see.
class BranchChanges {
 public:
  // All outlive it.
  BranchChanges(Worker& worker, const RequestContext& context, cluster::Repository& repository,
                const std::string& branch)
      : worker_(worker), context_(context), repository_(repository), branch_(branch) {}

  // Also fails like query::ApplyActions(), query::ConvertAddedFiles() and StoreAddedLfsFiles().
  Result<git::ObjectId> Commit(const BranchBase& base, const FilesCommit& commit);
  // Returns the tip if that has the source already, or if a squash would change nothing. kConflict: a conflict has no
  // resolution, or there is no fast-forward as required. With resolutions it also fails like Commit().
  Result<git::ObjectId> Merge(const BranchBase& base, const BranchMerge& merge);
  // Returns the parent if no file would change. Fails like Merge().
  Result<git::ObjectId> Replay(const BranchBase& base, const CommitReplay& replay);
  // Also fails like ApplyPatches(). REQUIRES: the write is not light.
  Result<git::ObjectId> Patch(const BranchBase& base, const BranchPatch& patch) const;
  Result<git::ObjectId> Tag(const BranchBase& base, const AnnotatedTag& tag) const;

  // Returns the commit that a revision names for this caller. `field` is the member of the request that has it.
  Result<git::ObjectId> Resolve(const BranchBase& base, std::string_view revision,
                                std::string_view field) const;

  // Lines about the files of the last commit that was built.
  std::string Warnings() const;

 private:
  // A tree in which the caller has written files.
  struct EditedTree {
    git::ObjectId before{};
    git::ObjectId after{};
    std::vector<query::FileAction> actions{};
    bool applies_attributes = false;
  };

  static Result<EditedTree> ResolveConflicts(query::Repo& repo, const git::ObjectId& ours,
                                             const query::Merged& merged,
                                             const Resolutions& resolutions);
  // Converts the written files, and stores those that belong into LFS. If `may_be_empty` is false and no file has changed,
  // returns the first parent.
  Result<git::ObjectId> CommitTree(const BranchBase& base, const EditedTree& tree,
                                   std::vector<git::ObjectId> parents, const CommitWords& words,
                                   bool may_be_empty);
  Result<std::optional<git::ObjectId>> ParentOf(const BranchBase& base, const std::string& start,
                                                bool may_be_root) const;
  Result<git::ObjectId> RequireParent(const BranchBase& base, const std::string& start) const;
  Result<MayName> MayNameIn(const BranchBase& base) const;
  Error NoBranch(std::string_view advice) const;

  Worker& worker_;
  const RequestContext& context_;
  cluster::Repository& repository_;
  const std::string& branch_;
  std::vector<std::string> warnings_;
};

}  // namespace quorate::service
