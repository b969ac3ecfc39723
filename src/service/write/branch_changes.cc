#include "service/write/branch_changes.h"

#include <fmt/format.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "query/history/ancestry.h"
#include "query/write/added_files.h"
#include "query/write/merge.h"
#include "service/authorize.h"
#include "service/push/default_branch.h"
#include "service/read/visible_commit.h"
#include "service/repository_settings.h"
#include "service/write/added_lfs_files.h"

namespace quorate::service {
namespace {

Result<git::ObjectId> WriteWithWords(query::Repo& repo, const git::ObjectId& tree,
                                     std::vector<git::ObjectId> parents, const CommitWords& words) {
  return query::WriteCommit(
      repo, {.tree = tree,
             .parents = std::move(parents),
             .author = words.author,
             .committer = words.committer,
             .message = words.message.ends_with('\n') ? words.message : words.message + "\n"});
}

Error NotClean(const query::Merged& merged) {
  auto conflicts = std::make_shared<MergeConflicts>();
  conflicts->paths = merged.ConflictingPaths();
  return Error(Code::kConflict, conflicts->paths.empty()
                                    ? "the merge has conflicts"
                                    : fmt::format("the merge has conflicts, the first in '{}'",
                                                  Printable(conflicts->paths.front())))
      .WithDetail(std::move(conflicts));
}

}  // namespace

// The pack must also be small enough for a check in memory. If it is not, the writer notices that later.
bool FilesCommit::is_light() const {
  constexpr std::size_t kBytesMax = 256 << 10;
  constexpr std::size_t kChangesMax = 64;
  std::size_t bytes = words.message.size();
  for (const FileChange& change : changes) {
    bytes += change.content ? change.content->size() : 0;
  }
  return bytes <= kBytesMax && changes.size() <= kChangesMax;
}

Result<git::ObjectId> BranchChanges::Commit(const BranchBase& base, const FilesCommit& commit) {
  query::Repo& repo = base.repo;
  std::vector<git::ObjectId> parents;
  git::ObjectId tree = repo.empty_tree();
  if (const std::optional<git::ObjectId> parent = QUORATE_TRY(ParentOf(base, commit))) {
    parents.push_back(*parent);
    tree = QUORATE_TRY(repo.ReadLinks(*parent)).tree;
  }
  std::vector<query::FileAction> actions;
  for (const FileChange& change : commit.changes) {
    actions.push_back(change.action);
    if (change.content) {
      actions.back().blob =
          QUORATE_TRY(repo.objects().Write(git::ObjectType::kBlob, *change.content));
    }
  }
  const git::ObjectId unconverted = QUORATE_TRY(query::ApplyActions(repo, tree, actions));
  query::AddedFiles added = QUORATE_TRY(query::ConvertAddedFiles(
      repo, tree, unconverted, actions,
      commit.applies_attributes ? query::AttributeUse::kApply : query::AttributeUse::kWarn));
  const git::ObjectId made =
      QUORATE_TRY(WriteWithWords(repo, added.tree, std::move(parents), commit.words));
  QUORATE_TRY(StoreAddedLfsFiles(worker_, context_, repository_, base, added));
  warnings_ = std::move(added.warnings);
  return made;
}

std::string BranchChanges::Warnings() const {
  std::string lines;
  for (const std::string& warning : warnings_) {
    lines += fmt::format("warning: {}\n", warning);
  }
  return lines;
}

Result<std::optional<git::ObjectId>> BranchChanges::ParentOf(const BranchBase& base,
                                                             const FilesCommit& commit) const {
  if (base.tip) {
    return base.tip;
  }
  if (!commit.start.empty()) {
    return std::optional(QUORATE_TRY(Resolve(base, commit.start)));
  }
  if (!commit.may_be_root && QUORATE_TRY(HasBranches(base.snapshot, repository_.id()))) {
    return NoBranch("; to create it, name its start");
  }
  return std::optional<git::ObjectId>();
}

Result<git::ObjectId> BranchChanges::Merge(const BranchBase& base, const BranchMerge& merge) const {
  using FastForward = BranchMerge::FastForward;
  if (!base.tip) {
    return NoBranch("");
  }
  const git::ObjectId source = QUORATE_TRY(Resolve(base, merge.source));
  const std::vector<git::ObjectId> common =
      QUORATE_TRY(query::FindMergeBases(base.repo, *base.tip, {source}));
  if (common.empty()) {
    return Error(Code::kInvalidArgument, fmt::format("'{}' and {} have no common ancestor",
                                                     Printable(merge.source), Printable(branch_)));
  }
  if (common.front() == source) {
    return *base.tip;
  }
  if (common.front() == *base.tip && merge.fast_forward != FastForward::kNever) {
    return source;
  }
  if (merge.fast_forward == FastForward::kOnly) {
    return Error(Code::kConflict, fmt::format("{} has commits that '{}' lacks", Printable(branch_),
                                              Printable(merge.source)));
  }
  const query::Merged merged = QUORATE_TRY(query::MergeCommits(base.repo, *base.tip, source));
  return merged.is_clean ? WriteWithWords(base.repo, merged.tree, {*base.tip, source}, merge.words)
                         : NotClean(merged);
}

Result<git::ObjectId> BranchChanges::Resolve(const BranchBase& base,
                                             std::string_view revision) const {
  const MayName may_name =
      MayNameOf(Authorize(worker_.services().deps.node.access(), context_, Action::kSeeHiddenRefs,
                          repository_.name())
                    .has_value(),
                QUORATE_TRY(ReadSettings(base.snapshot, repository_.id()))->checks_wants);
  if (const auto commit = QUORATE_TRY(FindVisibleCommit(base.repo, revision, may_name))) {
    return *commit;
  }
  return Error(Code::kNotFound,
               fmt::format("'{}' names no commit of {}", Printable(revision), repository_.name()));
}

Error BranchChanges::NoBranch(std::string_view advice) const {
  return {Code::kNotFound,
          fmt::format("{} has no branch {}{}", repository_.name(), Printable(branch_), advice)};
}

}  // namespace quorate::service
