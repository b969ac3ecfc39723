// FetchPlanner finds the objects of the answer to a fetch.
//
// It compares the trees of new commits with those of their parents. For a long history it takes what the
// bitmaps cover, and compares only the commits after them. Used by one thread. Fails like FetchAnswer::Plan().
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "objects/fetch_answer.h"
#include "objects/internal/fetch/bounded_objects.h"
#include "objects/internal/fetch/commit_walk.h"
#include "objects/internal/fetch/new_objects.h"

namespace quorate::objects::internal {

class FetchPlanner {
 public:
  // All arguments must outlive the planner.
  FetchPlanner(git::ObjectFormat format, const git::FetchArguments& arguments,
               BoundedObjects& objects, const FetchLimits& limits)
      : format_(format), arguments_(arguments), limits_(limits), objects_(objects) {}

  // Appends the part of the answer that precedes the pack to `head`. Returns whether a pack follows.
  Result<bool> Negotiate(std::string& head);
  // Returns the objects to send. Call it once, after Negotiate().
  Result<FetchItems> Collect(const ForEachTag& for_each_tag);

  bool is_clone() const {
    return !commits_.wants().empty() && commits_.haves().empty() && !commits_.has_shallows() &&
           !stays_shallow();
  }

 private:
  Status AddWant(const git::ObjectId& id);
  Status OpenIndex();
  Status CollectHistory();
  Status CollectByBitmaps();
  Result<CommitWalk::Commits> WalkKnown(CommitWalk& walk, NewObjects& known, std::size_t count_max);
  Status SubtractKnown(const CommitWalk::Commits& sent);
  Status CollectCommits(const CommitWalk::Commits& found);
  Status CollectNamedContent(const CommitWalk::Commits& sent);
  Status CollectTags(const ForEachTag& for_each_tag);
  Status CollectTagChain(git::ObjectId id);
  bool stays_shallow() const;

  const git::ObjectFormat format_;
  const git::FetchArguments& arguments_;
  const FetchLimits& limits_;
  BoundedObjects& objects_;
  CommitWalk commits_{objects_};
  FetchItems items_{nullptr};
  NewObjects new_objects_{format_, objects_, items_, arguments_.filter};
  // The wanted objects other than commits.
  std::vector<std::pair<git::ObjectId, git::ObjectType>> named_;
  // The blobs that wanted tags point at. Unlike named_, they are left out if the client has them.
  std::vector<git::ObjectId> tagged_blobs_;
};

}  // namespace quorate::objects::internal
