// CommitGraph reads the history that one event needs, within fixed bounds. An object that it cannot read counts as
// absent, so nothing here fails.
//
// One thread at a time. Calls block as long as `find` does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::hooks {

// Behaves like ObjectStore::Find().
using FindObject = std::function<Result<std::optional<git::Object>>(const git::ObjectId& id,
                                                                    std::uint64_t size_max)>;

// An event does not read a larger object.
inline constexpr std::uint64_t kEventObjectBytesMax = 8 << 20;

class CommitGraph {
 public:
  static constexpr std::size_t kReadsMax = 10'000;
  static constexpr std::size_t kReadBytesMax = 64 << 20;

  // `find` outlives it.
  explicit CommitGraph(const FindObject& find) : find_(find) {}

  struct Commit {
    git::ObjectId tree;
    std::vector<git::ObjectId> parents;
    std::uint64_t date = 0;
  };
  // Null: it is not a commit, it cannot be read, or the bounds are reached.
  const Commit* Find(const git::ObjectId& id);

  // Follows annotated tags. Returns nothing if the chain is too long or an object cannot be read.
  std::optional<git::ObjectId> Peel(git::ObjectId id);

  struct Range {
    std::vector<git::ObjectId> commits;  // The tip first.
    std::set<git::ObjectId> excluded;    // Commits that the walk reached from a base.
    bool complete = true;
  };
  // Like `git rev-list TIP --not BASES`.
  Range Walk(const git::ObjectId& tip, const std::vector<git::ObjectId>& bases);

  bool exhausted() const { return reads_ >= kReadsMax || read_bytes_ >= kReadBytesMax; }

 private:
  std::optional<git::Object> Read(const git::ObjectId& id);

  const FindObject& find_;
  std::map<git::ObjectId, Commit> commits_;
  std::size_t reads_ = 0;
  std::size_t read_bytes_ = 0;
};

}  // namespace quorate::hooks
