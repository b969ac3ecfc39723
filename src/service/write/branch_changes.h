// What WriteBranch() can put on a branch: a commit of files, or a merge.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "query/write/file_actions.h"
#include "query/write/new_objects.h"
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

struct BranchMerge {
  enum class FastForward : std::uint8_t { kNever, kAllow, kOnly };
  CommitWords words{};
  std::string source{};  // A revision.
  FastForward fast_forward = FastForward::kNever;
};

// The detail of a kConflict if a merge is not clean.
struct MergeConflicts final : ErrorDetail {
  std::vector<std::string> paths{};
};

// Both functions are for BranchWrite::build. kNotFound: the branch is missing, or a revision names no commit that the
// caller may see.
class BranchChanges {
 public:
  // All outlive it.
  BranchChanges(Worker& worker, const RequestContext& context, cluster::Repository& repository,
                const std::string& branch)
      : worker_(worker), context_(context), repository_(repository), branch_(branch) {}

  // Also fails like query::ApplyActions(), query::ConvertAddedFiles() and StoreAddedLfsFiles().
  Result<git::ObjectId> Commit(const BranchBase& base, const FilesCommit& commit);
  // Returns the tip if that has the source already. kConflict: the merge is not clean, or no fast-forward as required.
  Result<git::ObjectId> Merge(const BranchBase& base, const BranchMerge& merge) const;

  // Returns the commit that a revision names for this caller.
  Result<git::ObjectId> Resolve(const BranchBase& base, std::string_view revision) const;

  // Lines about the files of the last Commit().
  std::string Warnings() const;

 private:
  Result<std::optional<git::ObjectId>> ParentOf(const BranchBase& base,
                                                const FilesCommit& commit) const;
  Error NoBranch(std::string_view advice) const;

  Worker& worker_;
  const RequestContext& context_;
  cluster::Repository& repository_;
  const std::string& branch_;
  std::vector<std::string> warnings_;
};

}  // namespace quorate::service
