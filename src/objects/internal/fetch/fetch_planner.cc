#include "objects/internal/fetch/fetch_planner.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <span>

#include "git/object/parsed_object.h"
#include "objects/internal/fetch/negotiation.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kNearTrees = 3;
constexpr std::size_t kAllCommits = std::numeric_limits<std::size_t>::max();

}  // namespace

Result<bool> FetchPlanner::Negotiate(std::string& head) {
  if (arguments_.wants.empty()) {
    return Error(Code::kInvalidArgument, "nothing is wanted");
  }
  for (const git::ObjectId& want : arguments_.wants) {
    QUORATE_TRY(AddWant(want));
  }
  return internal::Negotiate(arguments_, commits_, head);
}

// A partial clone asks for trees and blobs by name.
Status FetchPlanner::AddWant(const git::ObjectId& id) {
  git::ObjectId at = id;
  git::ObjectType type = QUORATE_TRY(objects_.ReadHead(id)).type;
  while (type == git::ObjectType::kTag) {
    const SharedObject object = QUORATE_TRY(objects_.Read(at, type));
    const git::ParsedTag tag = QUORATE_TRY(git::ParseTag(format_, object.content));
    named_.emplace_back(at, type);
    at = tag.target;
    type = tag.type;
  }
  if (type == git::ObjectType::kCommit) {
    return commits_.AddWant(at);
  }
  if (type == git::ObjectType::kBlob && at != id && arguments_.filter == git::FetchFilter::kNone) {
    tagged_blobs_.push_back(at);
  } else {
    named_.emplace_back(at, type);
  }
  return Ok();
}

Result<FetchItems> FetchPlanner::Collect(const ForEachTag& for_each_tag) {
  QUORATE_TRY(OpenIndex());
  const bool walks_all = is_clone() && items_.index() == nullptr;
  if (walks_all) {
    objects_.LowerLimit(limits_.clone_objects_max);
  }
  Status collected = CollectHistory();
  if (!collected && collected.error().code() == Code::kResourceExhausted && walks_all) {
    return Error(limits_.is_large ? Code::kInvalidArgument : Code::kResourceExhausted,
                 "a whole history is wanted without bitmaps");
  }
  QUORATE_TRY(collected);
  QUORATE_TRY(new_objects_.ApplyFilter(arguments_.large_bytes));
  for (const auto& named : named_) {
    QUORATE_TRY(new_objects_.Add(named.first, named.second));
  }
  if (arguments_.include_tag && items_.sent.Next(0) != git::BitSet::kEnd) {
    QUORATE_TRY(CollectTags(for_each_tag));
  }
  return std::move(items_);
}

// An index that is too large for the node's cache counts for each fetch that holds it.
Status FetchPlanner::OpenIndex() {
  items_ = FetchItems(limits_.is_large ? objects_.source().FindIndex() : nullptr);
  const std::uint64_t bytes = items_.index() == nullptr ? 0 : items_.index()->memory_bytes();
  return objects_.CountMemory(objects_.source().cache().indexes.Takes(bytes) ? 0 : bytes);
}

bool FetchPlanner::stays_shallow() const {
  return arguments_.depth != git::kInfiniteDepth &&
         (commits_.has_shallows() || (arguments_.depth > 0 && !arguments_.is_relative));
}

// A bitmap has the whole history of its commit, so it says nothing about a shallow one.
Status FetchPlanner::CollectHistory() {
  const std::size_t count_max = items_.index() == nullptr || stays_shallow() ? kAllCommits
                                : is_clone()                                 ? 0
                                             : limits_.compared_commits_max;
  if (const std::optional<CommitWalk::Commits> found = QUORATE_TRY(commits_.FindNew(count_max))) {
    QUORATE_TRY(CollectCommits(*found));
    QUORATE_TRY(CollectNamedContent(*found));
    return limits_.is_large && !commits_.haves().empty() ? SubtractKnown(*found) : Ok();
  }
  CommitWalk walk(objects_);
  const CommitWalk::Commits known = QUORATE_TRY(WalkKnown(walk, new_objects_, kAllCommits));
  for (const WalkedCommit* commit : known) {
    QUORATE_TRY(new_objects_.Add(commit->id, git::ObjectType::kCommit));
    // The bitmaps of the wants have no commit from outside the index, so its changes need no
    // subtracting. But a shallow commit has the files of older ones, too.
    if (commit->is_cut || items_.index()->Find(commit->id)) {
      QUORATE_TRY(new_objects_.AddTree(commit->tree, walk.ParentTrees(*commit)));
    }
  }
  new_objects_.ForgetSent();
  QUORATE_TRY(CollectByBitmaps());
  return CollectNamedContent({});
}

// A partial clone may lack the trees of its commits, so they are no bases for what it asks for.
Status FetchPlanner::CollectNamedContent(const CommitWalk::Commits& sent) {
  const bool compares = !named_.empty() && arguments_.filter == git::FetchFilter::kNone;
  const auto bases = compares ? commits_.ClientTrees(sent) : std::vector<git::ObjectId>();
  for (const auto& named : named_) {
    QUORATE_TRY(named.second == git::ObjectType::kTree ? new_objects_.AddTree(named.first, bases)
                                                       : Ok());
  }
  for (const git::ObjectId& blob : tagged_blobs_) {
    if (!items_.seen.Has(items_.FindOrAdd(blob, git::ObjectType::kBlob))) {
      QUORATE_TRY(new_objects_.Add(blob, git::ObjectType::kBlob));
    }
  }
  return Ok();
}

// The walk ends at the client's commits. The parents of its shallow ones are among the wants.
Status FetchPlanner::CollectByBitmaps() {
  CommitWalk walk(objects_);
  for (const WalkedCommit* want : commits_.wants()) {
    QUORATE_TRY(walk.AddWant(want->id));
  }
  const auto is_covered = [this](const git::ObjectId& id) { return new_objects_.AddByBitmap(id); };
  const std::optional<CommitWalk::Commits> found =
      QUORATE_TRY(walk.FindNew(kAllCommits, is_covered));
  for (const WalkedCommit* commit : *found) {
    QUORATE_TRY(new_objects_.Add(commit->id, git::ObjectType::kCommit));
    QUORATE_TRY(new_objects_.AddTree(commit->tree, walk.ParentTrees(*commit)));
  }
  return Ok();
}

// Adds the part of the client's history that bitmaps cover to `known`. Returns the newest
// `count_max` of its other commits, each after its parents.
Result<CommitWalk::Commits> FetchPlanner::WalkKnown(CommitWalk& walk, NewObjects& known,
                                                    std::size_t count_max) {
  for (const auto* tips : {&commits_.haves(), &commits_.unshallowed()}) {
    for (const WalkedCommit* tip : *tips) {
      QUORATE_TRY(walk.AddWant(tip->id));
    }
  }
  std::vector<Item> shallows;
  for (const WalkedCommit* commit : commits_.shallows()) {
    QUORATE_TRY(walk.AddShallow(commit->id));
    if (const std::optional<Item> item = items_.Find(commit->id); item && items_.IsIndexed(*item)) {
      shallows.push_back(*item);
    }
  }
  QUORATE_TRY(walk.Cut(0, /*is_relative=*/false));
  std::size_t count = 0;
  const auto is_covered = [&](const git::ObjectId& id) {
    return known.AddByBitmap(id, shallows) || ++count > count_max;
  };
  std::optional<CommitWalk::Commits> found = QUORATE_TRY(walk.FindNew(kAllCommits, is_covered));
  return *std::move(found);
}

// After a rebase, a revert or a copy the client has files in commits that are not parents of the
// new ones. The search for them costs in proportion to the bytes that it can save.
Status FetchPlanner::SubtractKnown(const CommitWalk::Commits& sent) {
  constexpr std::size_t kComparedMin = 8;
  constexpr std::size_t kComparedMax = 1024;
  constexpr std::size_t kWalkedPerCompared = 16;  // On the way to a bitmap no tree is read.
  const std::uint64_t bytes = QUORATE_TRY(new_objects_.EstimateBlobBytes());
  const std::size_t compared =
      std::min<std::uint64_t>(bytes / limits_.bytes_per_known_commit, kComparedMax);
  if (compared < kComparedMin) {
    return Ok();
  }
  FetchItems items = items_.WithSameIndex();
  NewObjects known(format_, objects_, items, arguments_.filter);
  CommitWalk walk(objects_);
  const CommitWalk::Commits found =
      QUORATE_TRY(WalkKnown(walk, known, compared * kWalkedPerCompared));
  if (commits_.has_shallows()) {  // No bitmap supplies the files that its last commits left alone.
    for (const git::ObjectId& tree : commits_.ClientTrees(sent)) {
      QUORATE_TRY(known.AddTree(tree, {}));
    }
  }
  for (const WalkedCommit* commit : std::span(found).last(std::min(compared, found.size()))) {
    QUORATE_TRY(known.Add(commit->id, git::ObjectType::kCommit));
    QUORATE_TRY(known.AddTree(commit->tree, walk.ParentTrees(*commit)));
  }
  new_objects_.RemoveSeenBy(std::move(items));
  return Ok();
}

Status FetchPlanner::CollectCommits(const CommitWalk::Commits& found) {
  for (auto at = found.rbegin(); at != found.rend(); ++at) {
    QUORATE_TRY(new_objects_.Add((*at)->id, git::ObjectType::kCommit));
  }
  const std::vector<git::ObjectId> client_trees = commits_.ClientTrees(found);
  const WalkedCommit* previous = nullptr;
  bool is_cut = false;
  for (const WalkedCommit* commit : found) {
    std::vector<git::ObjectId> bases = commits_.ParentTrees(*commit);
    is_cut = is_cut || bases.empty();
    if (commit->deepens != nullptr) {
      bases.push_back(commit->deepens->tree);
    } else if (
        bases.empty()) {  // The history ends here for the client, but other commits are similar.
      bases = client_trees;
      bases.resize(std::min(bases.size(), kNearTrees));
      if (previous != nullptr) {
        bases.insert(bases.begin(), previous->tree);
      }
      const std::vector<git::ObjectId> parents = commits_.KnownParentTrees(*commit);
      bases.insert(bases.begin(), parents.begin(), parents.end());
    }
    QUORATE_TRY(new_objects_.AddTree(commit->tree, bases));
    previous = commit;
  }
  // A history that begins again may pass through versions that the client has in any of its commits.
  const bool looks_further = !client_trees.empty() && ((is_cut && found.size() > 1) ||
                                                       QUORATE_TRY(new_objects_.MayHaveMoved()));
  return looks_further ? new_objects_.RemoveKnown(client_trees) : Ok();
}

// Git also adds the tag of a tree or blob that it repeats or tries as a delta base. Only Git knows
// which those are, and they decide which tags a partial clone follows.
Status FetchPlanner::CollectTags(const ForEachTag& for_each_tag) {
  std::vector<git::ObjectId> tags;
  bool meets_tagged_content = false;
  QUORATE_TRY(for_each_tag([&](const git::ObjectId& tag, const git::ObjectId& peeled) {
    const std::optional<Item> item = items_.Find(peeled);
    if (!item || !items_.seen.Has(*item)) {
      return;
    }
    if (items_.TypeOf(*item) != git::ObjectType::kCommit && !new_objects_.IsSent(tag)) {
      meets_tagged_content = true;
    }
    if (items_.sent.Has(*item)) {
      tags.push_back(tag);
    }
  }));
  if (meets_tagged_content && (!commits_.haves().empty() || commits_.has_shallows())) {
    return Error(Code::kInvalidArgument, "a tag names a file or folder of the compared commits");
  }
  for (const git::ObjectId& tag : tags) {
    QUORATE_TRY(CollectTagChain(tag));
  }
  return Ok();
}

Status FetchPlanner::CollectTagChain(git::ObjectId id) {
  git::ObjectType type = git::ObjectType::kTag;
  while (type == git::ObjectType::kTag && !new_objects_.IsSent(id)) {
    const SharedObject object = QUORATE_TRY(objects_.Read(id, type));
    const git::ParsedTag tag = QUORATE_TRY(git::ParseTag(format_, object.content));
    QUORATE_TRY(new_objects_.Add(id, type));
    id = tag.target;
    type = tag.type;
  }
  return Ok();
}

}  // namespace quorate::objects::internal
