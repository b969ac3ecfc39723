#include "query/history/last_commits.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/pack/path_filter.h"
#include "query/files/changes.h"
#include "query/files/tree.h"
#include "query/history/ancestry.h"

namespace quorate::query {
namespace {

std::string_view FolderOfEntry(const Entry& entry) {
  return std::string_view(entry.path).substr(0, entry.path.rfind('/') + 1);
}

// Each name moves from a commit to its first parent that has the same entry. If there is none, the commit is the answer.
// The newest commit goes first, so that names which took different ways travel together again.
class LastCommitWalk {
 public:
  // `members` are the entries of one folder.
  LastCommitWalk(Repo& repo, const std::vector<const Entry*>& members, bool uses_filters)
      : repo_(repo),
        members_(members),
        uses_filters_(uses_filters),
        folder_(FolderOfEntry(*members.front())),
        folder_keys_(git::PathKey::WithFolders(folder_)),
        table_(CommitsOf(repo)),
        found_(members.size()),
        changed_(members.size()) {
    for (std::uint32_t i = 0; i < members.size(); ++i) {
      numbers_.emplace(members[i]->name(), i);
      keys_.emplace_back(members[i]->path);
    }
  }

  // Returns no commits if the filters have hidden a change.
  Result<std::vector<ObjectId>> Run(const ObjectId& commit) {
    Travellers all{.names = std::vector<std::uint32_t>(found_.size())};
    std::iota(all.names.begin(), all.names.end(), 0);
    Send(*QUORATE_TRY(table_.Get(commit)), std::move(all));
    while (!queue_.empty()) {
      QUORATE_TRY(repo_.Step());
      git::CommitNode& node = queue_.Pop();
      Travellers here = std::move(waiting_.extract(&node).mapped());
      if (const ObjectId reached = Skip(node, here.names); reached != node.id) {
        has_skipped_ = true;
        Send(*QUORATE_TRY(table_.Get(reached)), {.names = std::move(here.names)});
        continue;
      }
      const ObjectId folder = here.folder ? *here.folder : QUORATE_TRY(FolderIn(node));
      for (std::size_t i = 0; i < node.parents.size() && !here.names.empty(); ++i) {
        QUORATE_TRY(PassOn(folder, here.names, *node.parents[i]));
      }
      if (has_skipped_ && !QUORATE_TRY(HasSameFolders(folder, here.names))) {
        return std::vector<ObjectId>();
      }
      for (const std::uint32_t name : here.names) {
        found_[name] = node.id;
      }
    }
    return std::move(found_);
  }

 private:
  using Names = std::vector<std::uint32_t>;
  struct Travellers {
    std::optional<ObjectId> folder{};  // Unknown after a skip.
    Names names{};
  };

  // Stops at the date of the next commit of the queue, where other names may join.
  ObjectId Skip(const git::CommitNode& node, const Names& names) {
    constexpr std::size_t kNamesMax = 512;  // Nearly every filter matches one of so many by chance.
    const auto may_change = [this, &names](const git::PathFilter& filter) {
      const auto may_have = [&](std::uint32_t name) { return filter.MayHave(keys_[name]); };
      return filter.MayHaveAll(folder_keys_) &&
             (names.size() > kNamesMax || std::ranges::any_of(names, may_have));
    };
    const std::uint64_t date_min = queue_.empty() ? 0 : std::min(node.date, queue_.top().date + 1);
    return uses_filters_ ? repo_.SkipUnchanged(node.id, may_change, date_min) : node.id;
  }

  // Whether `tree` has the folders among `names` as the listing does. Filters omit a folder that changes without any of
  // its files, such as an empty one.
  Result<bool> HasSameFolders(const ObjectId& tree, const Names& names) {
    absl::flat_hash_map<std::string_view, ObjectId> wanted;
    for (const std::uint32_t name : names) {
      if (members_[name]->is_folder()) {
        wanted.emplace(members_[name]->name(), members_[name]->id);
      }
    }
    if (wanted.empty()) {
      return true;
    }
    const objects::SharedObject folder = QUORATE_TRY(repo_.Read(tree, ObjectType::kTree));
    for (std::string_view rest = folder.content; !rest.empty() && !wanted.empty();) {
      const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(repo_.format(), rest));
      if (const auto found = wanted.find(entry.name);
          found != wanted.end() && found->second == entry.id) {
        wanted.erase(found);
      }
    }
    return wanted.empty();
  }

  Result<ObjectId> FolderIn(const git::CommitNode& node) {
    const std::optional<Entry> entry = QUORATE_TRY(FindEntry(repo_, node.tree, folder_));
    return entry && entry->is_folder() ? entry->id : repo_.empty_tree();
  }

  // Leaves in `names` those that the parent has otherwise than `folder`.
  Status PassOn(const ObjectId& folder, Names& names, git::CommitNode& parent) {
    QUORATE_TRY(table_.Load(parent));
    const ObjectId before = QUORATE_TRY(FolderIn(parent));
    Travellers leaving{.folder = before, .names = std::exchange(names, {})};
    if (before != folder) {
      QUORATE_TRY(MarkChanged(before, folder));
      std::erase_if(leaving.names, [&](std::uint32_t name) {
        if (changed_[name] == comparisons_) {
          names.push_back(name);
        }
        return changed_[name] == comparisons_;
      });
    }
    Send(parent, std::move(leaving));
    return Ok();
  }

  Status MarkChanged(const ObjectId& before, const ObjectId& after) {
    comparisons_ += 1;
    git::TreeCursor a = QUORATE_TRY(OpenTree(repo_, before));
    git::TreeCursor b = QUORATE_TRY(OpenTree(repo_, after));
    while (const std::optional<git::EntryPair> pair = QUORATE_TRY(a.TakeDifference(b))) {
      if (const auto found = numbers_.find(pair->name); found != numbers_.end()) {
        changed_[found->second] = comparisons_;
      }
    }
    return Ok();
  }

  void Send(git::CommitNode& node, Travellers travellers) {
    if (travellers.names.empty()) {
      return;
    }
    if (const auto there = waiting_.find(&node); there != waiting_.end()) {
      there->second.names.insert(there->second.names.end(), travellers.names.begin(),
                                 travellers.names.end());
    } else {
      waiting_.emplace(&node, std::move(travellers));
      queue_.Push(node);
    }
  }

  Repo& repo_;
  const std::vector<const Entry*>& members_;
  const bool uses_filters_;
  bool has_skipped_ = false;
  const std::string_view folder_;
  const std::vector<git::PathKey> folder_keys_;
  std::vector<git::PathKey> keys_;  // Of the members.
  git::CommitTable table_;
  git::DateQueue queue_;
  absl::flat_hash_map<const git::CommitNode*, Travellers>
      waiting_;  // For the commits of the queue.
  absl::flat_hash_map<std::string_view, std::uint32_t> numbers_;
  std::vector<ObjectId> found_;
  std::vector<std::uint64_t> changed_;  // The last comparison in which each name differed.
  std::uint64_t comparisons_ = 0;
};

}  // namespace

Result<std::vector<ObjectId>> FindLastCommits(Repo& repo, const ObjectId& commit,
                                              const std::vector<Entry>& entries) {
  std::map<std::string_view, std::vector<const Entry*>> folders;
  for (const Entry& entry : entries) {
    folders[FolderOfEntry(entry)].push_back(&entry);
  }
  std::vector<ObjectId> last(entries.size());
  for (const auto& [folder, members] : folders) {
    std::vector<ObjectId> found =
        QUORATE_TRY(LastCommitWalk(repo, members, /*uses_filters=*/true).Run(commit));
    if (found.empty()) {
      found = QUORATE_TRY(LastCommitWalk(repo, members, /*uses_filters=*/false).Run(commit));
    }
    for (std::size_t i = 0; i < members.size(); ++i) {
      last[static_cast<std::size_t>(members[i] - entries.data())] = found[i];
    }
  }
  return last;
}

}  // namespace quorate::query
