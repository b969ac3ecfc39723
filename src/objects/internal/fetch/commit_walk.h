// CommitWalk finds the commits that a client wants and does not have.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <queue>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/internal/fetch/bounded_objects.h"

namespace quorate::objects::internal {

struct WalkedCommit : git::CommitLinks {
  git::ObjectId id;

  bool client_has = false;  // The client has this commit, and its ancestors up to the shallow ones.
  bool client_shallow = false;  // The client lacks this commit's parents.
  bool is_cut = false;          // The walk does not follow this commit's parents.
  bool seen = false;            // The commit has been in the queue.
  bool queued = false;          // The commit is in the queue now.
  bool ordered = false;         // ParentsFirst() has reached the commit, or must leave it out.
  // The depth is 1 for a commit at which counting begins, and 0 for a commit beyond the requested depth.
  std::uint32_t depth = 0;
  // If this commit deepens the client's shallow history, `deepens` is a descendant that the client has.
  const WalkedCommit* deepens = nullptr;
};

// Used by one thread. All functions fail like BoundedObjects.
class CommitWalk {
 public:
  // `objects` outlives the walk.
  explicit CommitWalk(BoundedObjects& objects) : objects_(objects) {}

  CommitWalk(const CommitWalk&) = delete;
  CommitWalk& operator=(const CommitWalk&) = delete;

  Status AddWant(const git::ObjectId& id);
  // Adds a commit that the client has, and returns whether it exists here. A commit that does not exist is ignored.
  Result<bool> AddHave(const git::ObjectId& id);
  // Adds a commit whose parents the client lacks. One that does not exist here is ignored.
  Status AddShallow(const git::ObjectId& id);

  // Returns whether the client can stop listing its haves. It can if each want has an ancestor among the haves and
  // their parents. Like Git, the walk does not follow commits that are older than all haves.
  Result<bool> EachWantHasCommonCommit();

  // Boundary describes how the list of the client's shallow commits changes.
  struct Boundary {
    std::vector<git::ObjectId> shallow;
    std::vector<git::ObjectId> unshallow;
  };
  // Ends the history at the client's shallow commits and, unless `depth` is 0, that many commits from the
  // wants. Call it once, after all wants and shallow commits are added.
  // A relative depth counts from the parents of the shallow commits. It fails with kInvalidArgument if one of
  // them is not found in the history of the wants, because Git must then search from all references.
  Result<Boundary> Cut(std::uint32_t depth, bool is_relative);

  // FindNew() returns the commits to send, each after its parents, or nullopt if there are more than `count_max`. If
  // commits are older than their parents, the result may contain commits that the client has. If `is_covered` returns
  // true for a commit, the walk leaves it out and does not follow its parents. Call FindNew() once.
  using Commits = std::vector<const WalkedCommit*>;
  using IsCovered = std::function<bool(const git::ObjectId&)>;
  Result<std::optional<Commits>> FindNew(std::size_t count_max, const IsCovered& is_covered = {});
  // Returns the trees of those parents of `commit` that the client has or gets. `commit` is a result of FindNew().
  std::vector<git::ObjectId> ParentTrees(const WalkedCommit& commit) const;
  // Returns the trees of those parents of `commit` that the client has, even if the history is cut at the commit.
  std::vector<git::ObjectId> KnownParentTrees(const WalkedCommit& commit) const;
  // Returns the trees of commits that the client has, beginning with the commits next to the `found` ones.
  std::vector<git::ObjectId> ClientTrees(const std::vector<const WalkedCommit*>& found) const;

  const std::vector<WalkedCommit*>& wants() const { return wants_; }
  const std::vector<WalkedCommit*>& haves() const { return haves_; }
  const std::vector<WalkedCommit*>& shallows() const { return shallows_; }
  const std::vector<WalkedCommit*>& unshallowed() const { return unshallowed_; }
  bool has_shallows() const { return !shallows_.empty(); }

 private:
  struct Queued {
    std::uint64_t date;
    std::size_t order;  // Commits with the same date leave the queue in this order.
    WalkedCommit* commit;

    bool operator<(const Queued& other) const {
      return date != other.date ? date < other.date : order > other.order;
    }
  };

  Result<WalkedCommit*> Find(const git::ObjectId& id);
  Result<WalkedCommit*> Load(const git::ObjectId& id);
  Status CheckWantsReachShallows();
  Status CutAtDepth(const std::vector<WalkedCommit*>& tips, std::uint32_t depth,
                    Boundary& boundary);
  void Enqueue(WalkedCommit& commit);
  void MarkClientHas(WalkedCommit& commit);
  Status EnqueueParents(const WalkedCommit& commit);
  std::vector<const WalkedCommit*> ParentsFirst(const std::vector<WalkedCommit*>& found);

  BoundedObjects& objects_;
  std::deque<WalkedCommit> commits_;
  absl::flat_hash_map<git::ObjectId, WalkedCommit*> by_id_;
  std::vector<WalkedCommit*> wants_;
  std::vector<WalkedCommit*> haves_;
  std::vector<WalkedCommit*> shallows_;
  std::vector<WalkedCommit*> unshallowed_;

  std::priority_queue<Queued> queue_;
  std::size_t enqueued_ = 0;
  std::size_t new_queued_ = 0;  // The number of queued commits without `client_has`.
};

}  // namespace quorate::objects::internal
