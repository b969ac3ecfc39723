#include "query/write/merge.h"

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "query/files/attributes.h"
#include "query/files/tree.h"
#include "query/history/ancestry.h"
#include "query/history/object_text.h"
#include "query/write/tree_editor.h"

namespace quorate::query {
namespace {

// Takes each entry from the side that has changed it. It needs no detection of renames: those matter only if the other
// side has changed the old or the new path too.
class PlainMerge {
 public:
  PlainMerge(Repo& repo, const ObjectId& ours) : repo_(repo), ours_(ours), editor_(repo, ours) {}

  // Nothing: both sides have changed a path.
  Result<std::optional<ObjectId>> Run(const ObjectId& base, const ObjectId& theirs) {
    open_.push_back({"", {base, ours_, theirs}});
    while (!open_.empty()) {
      const Folder folder = std::move(open_.back());
      open_.pop_back();
      if (!QUORATE_TRY(MergeFolder(folder))) {
        return std::optional<ObjectId>();
      }
    }
    // After all additions, so that no folder is empty in between.
    for (const std::string& path : removed_) {
      QUORATE_TRY(editor_.Remove(path));
    }
    return std::optional(QUORATE_TRY(editor_.Finish()));
  }

 private:
  struct Folder {
    std::string path;
    std::array<ObjectId, 3> trees;  // The base, ours and theirs.
  };
  using Version = std::pair<std::uint32_t, ObjectId>;  // Mode 0: there is none.

  // A few trees can name each other so often that they have billions of paths.
  Status Count(const std::string& path) {
    constexpr std::size_t kEntryBytes = 150;
    constexpr std::size_t kBytesMax = 96 << 20;
    bytes_ += path.size() + kEntryBytes;
    return bytes_ <= kBytesMax
               ? Ok()
               : Error(Code::kResourceExhausted,
                       "the folders that both sides have changed have too many entries");
  }

  Result<bool> MergeFolder(const Folder& folder) {
    constexpr std::size_t kPathBytesMax = 4096;
    std::map<std::string, std::array<Version, 3>> entries;
    for (std::size_t side = 0; side < folder.trees.size(); ++side) {
      for (Entry& entry : QUORATE_TRY(ListFolder(repo_, folder.trees.at(side), folder.path))) {
        entries[std::move(entry.path)].at(side) = {CanonicalMode(entry.mode), entry.id};
      }
    }
    for (const auto& [path, versions] : entries) {
      QUORATE_TRY(Count(path));
      const auto& [base, ours, theirs] = versions;
      if (theirs == base) {
        continue;
      }
      if (ours == base && theirs.first == 0) {
        removed_.push_back(path);
      } else if (ours == base) {
        QUORATE_TRY(editor_.Set({path, theirs.first, theirs.second}));
      } else if (ours.first == git::kDirectoryMode && theirs.first == git::kDirectoryMode &&
                 (base.first == git::kDirectoryMode || base.first == 0) &&
                 path.size() < kPathBytesMax) {
        open_.push_back(
            {path,
             {base.first == 0 ? repo_.empty_tree() : base.second, ours.second, theirs.second}});
      } else {
        return false;
      }
    }
    return true;
  }

  Repo& repo_;
  const ObjectId ours_;
  TreeEditor editor_;
  std::vector<Folder> open_;
  std::vector<std::string> removed_;
  std::size_t bytes_ = 0;
};

// Git writes no object whose bytes it finds, but the store may have removed it.
Status RewriteRemovedObjects(Repo& repo, const ObjectId& tree) {
  std::set<ObjectId> seen;
  for (std::vector<std::pair<ObjectId, ObjectType>> open = {{tree, ObjectType::kTree}};
       !open.empty();) {
    const auto [id, type] = open.back();
    open.pop_back();
    if (!QUORATE_TRY(repo.FindInfo(id))) {
      QUORATE_TRY(repo.objects().Write(
          type, QUORATE_TRY(repo.AskGit(
                    {.arguments = {"cat-file", std::string(git::TypeName(type)), id.ToHex()}}))));
    }
    if (type == ObjectType::kTree && QUORATE_TRY(repo.objects().IsQuarantined(id)) &&
        seen.insert(id).second) {
      for (const Entry& entry : QUORATE_TRY(ListFolder(repo, id, ""))) {
        if (!entry.is_submodule()) {
          open.emplace_back(entry.id, entry.is_folder() ? ObjectType::kTree : ObjectType::kBlob);
        }
      }
    }
  }
  return Ok();
}

// "MODE ID STAGE\tPATH"
ConflictSide ParseConflictSide(const Repo& repo, std::string_view record) {
  std::string_view fields = TakeLine(record, '\t');
  ConflictSide side{.path = std::string(record),
                    .stage = fields.ends_with('1')   ? ConflictSide::Stage::kBase
                             : fields.ends_with('2') ? ConflictSide::Stage::kOurs
                                                     : ConflictSide::Stage::kTheirs};
  std::from_chars(fields.data(), fields.data() + fields.size(), side.mode, 8);
  TakeLine(fields, ' ');
  side.id = ObjectId::FromHex(repo.format(), TakeLine(fields, ' ')).value_or(repo.zero());
  return side;
}

Result<Merged> MergeByGit(Repo& repo, const ObjectId& ours, const ObjectId& theirs,
                          MergeAttributes attributes) {
  GitCommand command{.arguments = {"-c", "core.fsync=none", "merge-tree", "-z", "--write-tree",
                                   "--no-messages", "--allow-unrelated-histories", ours.ToHex(),
                                   theirs.ToHex()}};
  const ObjectId our_tree = QUORATE_TRY(repo.ReadLinks(ours)).tree;
  QUORATE_TRY(attributes == MergeAttributes::kOfHead ? UseAttributes(repo, command)
                                                     : UseAttributesOf(repo, our_tree, command));
  std::optional<ObjectId> tree;
  std::vector<ConflictSide> conflicts;
  const GitOutcome outcome =
      QUORATE_TRY(repo.host().RunGit(command, RecordSplitter('\0', [&](std::string_view record) {
                                       if (!tree) {
                                         tree = ObjectId::FromHex(repo.format(), record);
                                       } else if (!record.empty()) {
                                         conflicts.push_back(ParseConflictSide(repo, record));
                                       }
                                       return Ok();
                                     })));
  if (!tree || (outcome.status != 0 && outcome.status != 1)) {
    return Error(Code::kInternal, "git merge-tree has failed: " + outcome.errors);
  }
  QUORATE_TRY(RewriteRemovedObjects(repo, *tree));
  return Merged{*tree, outcome.status == 0, std::move(conflicts)};
}

Result<ObjectId> TreeOfCommit(Repo& repo, const ObjectId& commit) {
  return QUORATE_TRY(repo.ReadLinks(commit)).tree;
}

Result<ObjectId> TreeOfParent(Repo& repo, const git::CommitLinks& links, std::size_t parent) {
  return links.parents.empty() ? repo.empty_tree() : TreeOfCommit(repo, links.parents.at(parent));
}

// Returns `tip` if the change has become empty. A commit that was empty before stays.
Result<CommitOrConflict> Replay(Repo& repo, const ObjectId& tip, const ObjectId& commit,
                                const Identity& committer) {
  const git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(commit));
  const ObjectId before = QUORATE_TRY(TreeOfParent(repo, links, 0));
  const ObjectId onto = QUORATE_TRY(TreeOfCommit(repo, tip));
  const Merged merged = QUORATE_TRY(ApplyChange(repo, onto, before, links.tree));
  if (!merged.is_clean) {
    return CommitOrConflict{.conflicts = merged.ConflictingPaths()};
  }
  if (merged.tree == onto && before != links.tree) {
    return CommitOrConflict{.commit = tip};
  }
  NewCommit copy{.tree = merged.tree, .parents = {tip}, .committer = committer};
  copy.author = QUORATE_TRY(AuthorOf(repo, commit));
  copy.message = QUORATE_TRY(ReadCommit(repo, commit, nullptr)).message;
  return CommitOrConflict{.commit = QUORATE_TRY(WriteCommit(repo, copy))};
}

}  // namespace

std::vector<std::string> Merged::ConflictingPaths() const {
  std::vector<std::string> paths;
  for (const ConflictSide& side : conflicts) {
    if (paths.empty() || paths.back() != side.path) {
      paths.push_back(side.path);
    }
  }
  return paths;
}

Result<Merged> MergeCommits(Repo& repo, const ObjectId& ours, const ObjectId& theirs,
                            MergeAttributes attributes) {
  const std::vector<ObjectId> bases = QUORATE_TRY(FindMergeBases(repo, ours, {theirs}));
  if (bases.size() == 1) {
    PlainMerge plain(repo, QUORATE_TRY(TreeOfCommit(repo, ours)));
    const ObjectId base = QUORATE_TRY(TreeOfCommit(repo, bases.front()));
    if (const auto tree = QUORATE_TRY(plain.Run(base, QUORATE_TRY(TreeOfCommit(repo, theirs))))) {
      return Merged{.tree = *tree};
    }
  }
  return MergeByGit(repo, ours, theirs, attributes);
}

// Git 2.39 takes no base, so three scratch commits give it one. No tip reaches them, so no pack has them.
Result<Merged> ApplyChange(Repo& repo, const ObjectId& onto, const ObjectId& before,
                           const ObjectId& after, MergeAttributes attributes) {
  if (const auto tree = QUORATE_TRY(PlainMerge(repo, onto).Run(before, after))) {
    return Merged{.tree = *tree};
  }
  const auto scratch = [&repo](const ObjectId& tree, std::vector<ObjectId> parents,
                               std::string message) {
    const Identity anybody{.name = "Quorate"};
    return WriteCommit(repo, {.tree = tree,
                              .parents = std::move(parents),
                              .author = anybody,
                              .committer = anybody,
                              .message = std::move(message)});
  };
  const ObjectId base = QUORATE_TRY(scratch(before, {}, "base"));
  const ObjectId ours = QUORATE_TRY(scratch(onto, {base}, "ours"));
  return MergeByGit(repo, ours, QUORATE_TRY(scratch(after, {base}, "theirs")), attributes);
}

Result<Merged> ReplayChange(Repo& repo, const ObjectId& onto, const ObjectId& commit,
                            ReplayKind kind, std::size_t parent, MergeAttributes attributes) {
  const git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(commit));
  const ObjectId before = QUORATE_TRY(TreeOfParent(repo, links, parent));
  return kind == ReplayKind::kRevert ? ApplyChange(repo, onto, links.tree, before, attributes)
                                     : ApplyChange(repo, onto, before, links.tree, attributes);
}

Result<CommitOrConflict> Rebase(Repo& repo, const ObjectId& upstream, const ObjectId& branch,
                                const Identity& committer) {
  const std::vector<ObjectId> bases = QUORATE_TRY(FindMergeBases(repo, upstream, {branch}));
  if (bases.empty()) {
    return Error(Code::kInvalidArgument, "the commits have no common ancestor");
  }
  if (bases.front() == upstream || bases.front() == branch) {
    return CommitOrConflict{.commit = bases.front() == upstream ? branch : upstream};
  }
  const std::string list = QUORATE_TRY(repo.AskGit(
      {.arguments = {"rev-list", "--cherry-pick", "--right-only", "--no-merges", "--topo-order",
                     "--reverse", upstream.ToHex() + "..." + branch.ToHex()}}));
  CommitOrConflict rebased{.commit = upstream};
  for (std::string_view rest = list; rebased.commit && !rest.empty();) {
    const std::optional<ObjectId> commit = ObjectId::FromHex(repo.format(), TakeLine(rest));
    if (!commit) {
      return Error(Code::kInternal, "git rev-list has written a malformed line");
    }
    rebased = QUORATE_TRY(Replay(repo, *rebased.commit, *commit, committer));
  }
  return rebased;
}

}  // namespace quorate::query
