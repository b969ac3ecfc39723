#include "service/write/branch_changes.h"

#include <fmt/format.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/field_error.h"
#include "base/to_utf8.h"
#include "query/files/tree.h"
#include "query/history/ancestry.h"
#include "query/history/object_text.h"
#include "query/write/added_files.h"
#include "query/write/conflict_resolver.h"
#include "query/write/merge.h"
#include "query/write/plain_mail.h"
#include "service/authorize.h"
#include "service/push/default_branch.h"
#include "service/read/visible_commit.h"
#include "service/repository_settings.h"
#include "service/write/added_lfs_files.h"
#include "service/write/apply_patches.h"
#include "service/write/draft.h"

namespace quorate::service {
namespace {

std::string WithLineEnd(const std::string& message) {
  return message.ends_with('\n') ? message : message + "\n";
}

Result<git::ObjectId> WriteWithWords(query::Repo& repo, const git::ObjectId& tree,
                                     std::vector<git::ObjectId> parents, const CommitWords& words) {
  return query::WriteCommit(repo, {.tree = tree,
                                   .parents = std::move(parents),
                                   .author = words.author,
                                   .committer = words.committer,
                                   .message = WithLineEnd(words.message)});
}

Error NotClean(const query::ConflictResolver::Paths& paths) {
  auto conflicts = std::make_shared<MergeConflicts>();
  conflicts->paths.assign(paths.begin(), paths.end());
  return Error(Code::kConflict, conflicts->paths.empty()
                                    ? "the merge has conflicts"
                                    : fmt::format("the merge has conflicts, the first in '{}'",
                                                  Printable(conflicts->paths.front())))
      .WithDetail(std::move(conflicts));
}

// A checkout fails at a link with such a target. A file can be a link without the request saying so.
Status CheckLinkTargets(query::Repo& repo, const git::ObjectId& tree,
                        const std::vector<query::FileAction>& actions) {
  constexpr std::size_t kTargetBytesMax = 4095;
  for (const query::FileAction& action : actions) {
    if (!action.blob) {
      continue;
    }
    const std::uint64_t size = QUORATE_TRY(repo.ReadInfo(*action.blob)).size;
    if (size > 0 && size <= kTargetBytesMax &&
        !QUORATE_TRY(repo.Read(*action.blob, git::ObjectType::kBlob)).content.contains('\0')) {
      continue;
    }
    const std::optional<query::Entry> entry =
        QUORATE_TRY(query::FindEntry(repo, tree, action.path));
    if (entry && entry->id == *action.blob && entry->mode == git::kLinkMode) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("'{}' is a symbolic link, so its content must have 1 to {} bytes, and no NUL",
                      Printable(action.path), kTargetBytesMax));
    }
  }
  return Ok();
}

// Adds an action for a resolution that has a content.
Status ApplyResolution(query::Repo& repo, const Resolution& resolution,
                       query::ConflictResolver& resolver, std::vector<query::FileAction>& actions) {
  if (!resolution.content) {
    return resolution.side ? resolver.Take(resolution.path, *resolution.side)
                           : resolver.Remove(resolution.path);
  }
  const git::ObjectId blob =
      QUORATE_TRY(repo.objects().Write(git::ObjectType::kBlob, *resolution.content));
  actions.push_back(
      {.kind = query::FileAction::Kind::kWrite, .path = resolution.path, .blob = blob});
  return resolver.Write(resolution.path, blob);
}

std::string MessageOfReplay(const query::CommitText& commit, const CommitReplay& replay) {
  std::string message = ToUtf8(commit.message, commit.encoding);
  if (replay.kind == query::ReplayKind::kCherryPick) {
    return message;
  }
  const std::string mainline =
      commit.parents.size() > 1
          ? ", reversing\nchanges made to " + commit.parents.at(replay.mainline - 1).ToHex()
          : "";
  return fmt::format("Revert \"{}\"\n\nThis reverts commit {}{}.\n",
                     message.substr(0, message.find('\n')), commit.id.ToHex(), mainline);
}

Result<CommitWords> WordsOfReplay(const query::CommitText& commit, const CommitReplay& replay) {
  CommitWords words = replay.words;
  if (words.message.empty()) {
    words.message = MessageOfReplay(commit, replay);
  }
  if (replay.keeps_author) {
    words.author = QUORATE_TRY(AboutField("author", query::AuthorOf(commit)));
    words.author.name = ToUtf8(words.author.name, commit.encoding);
  }
  return words;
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
  if (const std::optional<git::ObjectId> parent =
          QUORATE_TRY(ParentOf(base, commit.start, commit.may_be_root))) {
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
  QUORATE_TRY(AboutField("files", CheckLinkTargets(repo, unconverted, actions)));
  return CommitTree(base, {tree, unconverted, std::move(actions), commit.applies_attributes},
                    std::move(parents), commit.words, /*may_be_empty=*/true);
}

Result<git::ObjectId> BranchChanges::CommitTree(const BranchBase& base, const EditedTree& tree,
                                                std::vector<git::ObjectId> parents,
                                                const CommitWords& words, bool may_be_empty) {
  query::AddedFiles added = QUORATE_TRY(query::ConvertAddedFiles(
      base.repo, tree.before, tree.after, tree.actions,
      tree.applies_attributes ? query::AttributeUse::kApply : query::AttributeUse::kWarn));
  if (!may_be_empty && added.tree == tree.before) {
    return parents.front();
  }
  const git::ObjectId made =
      QUORATE_TRY(WriteWithWords(base.repo, added.tree, std::move(parents), words));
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
                                                             const std::string& start,
                                                             bool may_be_root) const {
  if (!base.tip && start.empty() &&
      (may_be_root || !QUORATE_TRY(HasBranches(base.snapshot, repository_.id())))) {
    return std::optional<git::ObjectId>();
  }
  return std::optional(QUORATE_TRY(RequireParent(base, start)));
}

Result<git::ObjectId> BranchChanges::RequireParent(const BranchBase& base,
                                                   const std::string& start) const {
  if (base.tip) {
    return *base.tip;
  }
  return start.empty() ? NoBranch("; to create it, name its start") : Resolve(base, start, "start");
}

Result<git::ObjectId> BranchChanges::Merge(const BranchBase& base, const BranchMerge& merge) {
  using FastForward = BranchMerge::FastForward;
  if (!base.tip) {
    return NoBranch("");
  }
  const git::ObjectId source = QUORATE_TRY(Resolve(base, merge.source, "source"));
  const std::vector<git::ObjectId> common =
      QUORATE_TRY(query::FindMergeBases(base.repo, *base.tip, {source}));
  if (common.empty()) {
    return FieldError("source", fmt::format("'{}' and {} have no common ancestor",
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
  const query::Merged merged = QUORATE_TRY(
      query::MergeCommits(base.repo, *base.tip, source, query::MergeAttributes::kOfOurs));
  const git::ObjectId ours = QUORATE_TRY(base.repo.ReadLinks(*base.tip)).tree;
  const EditedTree tree = QUORATE_TRY(ResolveConflicts(base.repo, ours, merged, merge.resolutions));
  return CommitTree(base, tree,
                    merge.squashes ? std::vector{*base.tip} : std::vector{*base.tip, source},
                    merge.words, /*may_be_empty=*/!merge.squashes);
}

Result<git::ObjectId> BranchChanges::Replay(const BranchBase& base, const CommitReplay& replay) {
  query::Repo& repo = base.repo;
  const git::ObjectId parent = QUORATE_TRY(RequireParent(base, replay.start));
  const query::CommitText commit = QUORATE_TRY(
      query::ReadCommit(repo, QUORATE_TRY(Resolve(base, replay.commit, "commit")), nullptr));
  if (replay.mainline > 1 && replay.mainline > commit.parents.size()) {
    return FieldError("mainline", fmt::format("\"mainline\" is {}, but {} has no such parent",
                                              replay.mainline, commit.id.ToHex()));
  }
  const git::ObjectId ours = QUORATE_TRY(repo.ReadLinks(parent)).tree;
  const query::Merged merged = QUORATE_TRY(query::ReplayChange(
      repo, ours, commit.id, replay.kind, replay.mainline - 1, query::MergeAttributes::kOfOurs));
  const EditedTree tree = QUORATE_TRY(ResolveConflicts(repo, ours, merged, replay.resolutions));
  return CommitTree(base, tree, {parent}, QUORATE_TRY(WordsOfReplay(commit, replay)),
                    /*may_be_empty=*/false);
}

Result<BranchChanges::EditedTree> BranchChanges::ResolveConflicts(query::Repo& repo,
                                                                  const git::ObjectId& ours,
                                                                  const query::Merged& merged,
                                                                  const Resolutions& resolutions) {
  EditedTree tree{
      .before = ours, .after = merged.tree, .applies_attributes = resolutions.applies_attributes};
  if (merged.is_clean && resolutions.files.empty()) {
    return tree;
  }
  query::ConflictResolver resolver(repo, merged);
  for (const Resolution& resolution : resolutions.files) {
    QUORATE_TRY(repo.Step());
    QUORATE_TRY(
        AboutField("resolutions", ApplyResolution(repo, resolution, resolver, tree.actions)));
  }
  if (resolutions.files.empty() || !resolver.open().empty()) {
    return NotClean(resolver.open());
  }
  tree.after = QUORATE_TRY(resolver.Finish());
  QUORATE_TRY(AboutField("resolutions", CheckLinkTargets(repo, tree.after, tree.actions)));
  return tree;
}

// No patch is merged, because it could guess the abbreviated id of a blob that only hidden references reach.
Result<git::ObjectId> BranchChanges::Patch(const BranchBase& base, const BranchPatch& patch) const {
  QUORATE_CHECK(base.draft != nullptr);
  const git::ObjectId parent = QUORATE_TRY(RequireParent(base, patch.start));
  const PatchMayUse may_use = QUORATE_TRY(MayNameIn(base)) == MayName::kNone
                                  ? PatchMayUse::kOnlyParent
                                  : PatchMayUse::kFullIds;
  if (!patch.words.message.empty()) {
    const git::ObjectId tree =
        QUORATE_TRY(AboutField("patch", ApplyDiff(*base.draft, parent, patch.text, may_use)));
    return WriteWithWords(base.repo, tree, {parent}, patch.words);
  }
  const query::MailScratch scratch{.files = worker_.services().deps.files,
                                   .folder = QUORATE_TRY(base.draft->objects().Scratch())};
  if (const std::optional<git::ObjectId> last = QUORATE_TRY(AboutField(
          "patch",
          query::ApplyPlainMails(base.repo, scratch, parent, patch.text, patch.words.committer)))) {
    return *last;
  }
  DraftFile mailbox(*base.draft);
  QUORATE_TRY(mailbox.Append(patch.text));
  return AboutField("patch",
                    ApplyPatches(*base.draft, parent, QUORATE_TRY(mailbox.ToPath()),
                                 patch.words.committer, {.may_use = may_use, .is_for_api = true}));
}

Result<git::ObjectId> BranchChanges::Tag(const BranchBase& base, const AnnotatedTag& tag) const {
  constexpr std::string_view kPrefix = "refs/tags/";
  const git::ObjectId target = QUORATE_TRY(Resolve(base, tag.target, "target"));
  return AboutField(
      "tagger", query::WriteTag(base.repo, target, std::string_view(branch_).substr(kPrefix.size()),
                                tag.tagger, WithLineEnd(tag.message)));
}

Result<MayName> BranchChanges::MayNameIn(const BranchBase& base) const {
  const bool sees_hidden_refs = Authorize(worker_.services().deps.node.access(), context_,
                                          Action::kSeeHiddenRefs, repository_.name())
                                    .has_value();
  return MayNameOf(sees_hidden_refs,
                   QUORATE_TRY(ReadSettings(base.snapshot, repository_.id()))->checks_wants);
}

Result<git::ObjectId> BranchChanges::Resolve(const BranchBase& base, std::string_view revision,
                                             std::string_view field) const {
  const MayName may_name = QUORATE_TRY(MayNameIn(base));
  if (const auto commit = QUORATE_TRY(FindVisibleCommit(base.repo, revision, may_name))) {
    return *commit;
  }
  return FieldError(
      field, fmt::format("'{}' names no commit of {}", Printable(revision), repository_.name()),
      Code::kNotFound);
}

Error BranchChanges::NoBranch(std::string_view advice) const {
  return FieldError(
      "branch",
      fmt::format("{} has no branch {}{}", repository_.name(), Printable(branch_), advice),
      Code::kNotFound);
}

}  // namespace quorate::service
