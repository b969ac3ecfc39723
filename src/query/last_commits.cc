#include "query/last_commits.h"

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/ancestry.h"
#include "query/changes.h"
#include "query/tree.h"

namespace quorate::query {
namespace {

std::string_view FolderOfEntry(const Entry& entry) {
  return std::string_view(entry.path).substr(0, entry.path.rfind('/') + 1);
}

// Each name moves from a commit to its first parent that has the same entry. If there is none, the commit is the answer.
// The newest commit goes first, so that names which took different ways travel together again.
class LastCommitWalk {
 public:
  // `members` are the indexes of the entries of one folder.
  LastCommitWalk(Repo& repo, const std::vector<Entry>& entries,
                 const std::vector<std::size_t>& members)
      : repo_(repo),
        folder_(FolderOfEntry(entries[members.front()])),
        table_(CommitsOf(repo)),
        found_(members.size()),
        changed_(members.size()) {
    for (std::uint32_t i = 0; i < members.size(); ++i) {
      numbers_.emplace(entries[members[i]].name(), i);
    }
  }

  Result<std::vector<ObjectId>> Run(const ObjectId& commit) {
    git::CommitNode& tip = *QUORATE_TRY(table_.Get(commit));
    Travellers all{.folder = QUORATE_TRY(FolderIn(tip)),
                   .names = std::vector<std::uint32_t>(found_.size())};
    std::iota(all.names.begin(), all.names.end(), 0);
    Send(tip, std::move(all));
    while (!queue_.empty()) {
      git::CommitNode& node = queue_.Pop();
      Travellers here = std::move(waiting_.extract(&node).mapped());
      for (std::size_t i = 0; i < node.parents.size() && !here.names.empty(); ++i) {
        QUORATE_TRY(PassOn(here, *node.parents[i]));
      }
      for (const std::uint32_t name : here.names) {
        found_[name] = node.id;
      }
    }
    return std::move(found_);
  }

 private:
  struct Travellers {
    ObjectId folder;
    std::vector<std::uint32_t> names{};
  };

  Result<ObjectId> FolderIn(const git::CommitNode& node) {
    const std::optional<Entry> entry = QUORATE_TRY(FindEntry(repo_, node.tree, folder_));
    return entry && entry->is_folder() ? entry->id : repo_.empty_tree();
  }

  // Leaves in `here` the names that the parent has otherwise.
  Status PassOn(Travellers& here, git::CommitNode& parent) {
    QUORATE_TRY(table_.Load(parent));
    Travellers leaving{.folder = QUORATE_TRY(FolderIn(parent))};
    leaving.names = std::exchange(here.names, {});
    if (leaving.folder != here.folder) {
      QUORATE_TRY(MarkChanged(leaving.folder, here.folder));
      std::erase_if(leaving.names, [&](std::uint32_t name) {
        if (changed_[name] == comparisons_) {
          here.names.push_back(name);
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
  const std::string_view folder_;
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
  std::map<std::string_view, std::vector<std::size_t>> folders;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    folders[FolderOfEntry(entries[i])].push_back(i);
  }
  std::vector<ObjectId> last(entries.size());
  for (const auto& [folder, members] : folders) {
    const std::vector<ObjectId> found =
        QUORATE_TRY(LastCommitWalk(repo, entries, members).Run(commit));
    for (std::size_t i = 0; i < members.size(); ++i) {
      last[members[i]] = found[i];
    }
  }
  return last;
}

}  // namespace quorate::query
