#include "objects/fetch_answer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "git/protocol/pkt_line.h"
#include "objects/internal/fetch/bounded_objects.h"
#include "objects/internal/fetch/commit_walk.h"
#include "objects/internal/fetch/negotiation.h"
#include "objects/internal/fetch/new_objects.h"
#include "objects/internal/fetch/pack_stream.h"

namespace quorate::objects {
namespace {

using internal::BoundedObjects;
using internal::CommitWalk;
using internal::NewObjects;
using internal::WalkedCommit;

constexpr std::size_t kNearTrees = 3;

// Finds the objects of an answer.
class FetchPlanner {
 public:
  FetchPlanner(git::ObjectFormat format, const git::FetchArguments& arguments, FetchSource& source,
               const FetchLimits& limits)
      : format_(format),
        arguments_(arguments),
        limits_(limits),
        objects_(source, limits.objects_max, limits.bytes_max),
        commits_(objects_),
        new_objects_(format, objects_, arguments.no_blobs) {}

  // Appends what precedes the pack. Returns whether a pack follows.
  Result<bool> Negotiate(std::string& head);
  Status Collect(const ForEachTag& for_each_tag);

  bool is_clone() const {
    return commits_.has_wants() && commits_.haves().empty() && arguments_.depth == 0 &&
           arguments_.shallows.empty();
  }
  NewObjects& new_objects() { return new_objects_; }

 private:
  Status AddWant(const git::ObjectId& id);
  Status CollectCommits();
  Status CollectTags(const ForEachTag& for_each_tag);
  Status CollectTagChain(git::ObjectId id);

  const git::ObjectFormat format_;
  const git::FetchArguments& arguments_;
  const FetchLimits limits_;
  BoundedObjects objects_;
  CommitWalk commits_;
  NewObjects new_objects_;
  std::vector<std::pair<git::ObjectId, git::ObjectType>> named_;  // Wanted tags and blobs.
};

Result<bool> FetchPlanner::Negotiate(std::string& head) {
  if (arguments_.wants.empty()) {
    return Error(Code::kInvalidArgument, "nothing is wanted");
  }
  for (const git::ObjectId& want : arguments_.wants) {
    QUORATE_TRY(AddWant(want));
  }
  return internal::Negotiate(arguments_, commits_, head);
}

// A partial clone asks for blobs by name.
Status FetchPlanner::AddWant(const git::ObjectId& id) {
  git::ObjectId at = id;
  git::ObjectType type = QUORATE_TRY(objects_.ReadType(id));
  if (type == git::ObjectType::kBlob) {
    named_.emplace_back(id, type);
    return Ok();
  }
  while (type == git::ObjectType::kTag) {
    const SharedObject object = QUORATE_TRY(objects_.Read(at, type));
    const git::ParsedTag tag = QUORATE_TRY(git::ParseTag(format_, object.content));
    named_.emplace_back(at, type);
    at = tag.target;
    type = tag.type;
  }
  return type == git::ObjectType::kCommit
             ? commits_.AddWant(at)
             : Error(Code::kInvalidArgument, "object " + id.ToHex() + " leads to no commit");
}

Status FetchPlanner::Collect(const ForEachTag& for_each_tag) {
  if (is_clone()) {
    objects_.LowerLimit(limits_.clone_objects_max);
  }
  Status collected = CollectCommits();
  if (!collected && collected.error().code() == Code::kResourceExhausted && is_clone()) {
    return Error(Code::kInvalidArgument, "a whole history is wanted");
  }
  QUORATE_TRY(collected);
  for (const auto& named : named_) {
    QUORATE_TRY(new_objects_.Add(named.first, named.second));
  }
  return arguments_.include_tag && new_objects_.count() > 0 ? CollectTags(for_each_tag) : Ok();
}

Status FetchPlanner::CollectCommits() {
  const std::vector<const WalkedCommit*> found = QUORATE_TRY(commits_.FindNew(limits_.commits_max));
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
    }
    QUORATE_TRY(new_objects_.AddTree(commit->tree, bases));
    previous = commit;
  }
  // A history that begins again may pass through versions that the client has in any of its commits.
  const bool looks_further = !client_trees.empty() && ((is_cut && found.size() > 1) ||
                                                       QUORATE_TRY(new_objects_.MayHaveMoved()));
  return looks_further ? new_objects_.RemoveKnown(client_trees) : Ok();
}

Status FetchPlanner::CollectTags(const ForEachTag& for_each_tag) {
  std::vector<git::ObjectId> tags;
  QUORATE_TRY(for_each_tag([&](const git::ObjectId& tag, const git::ObjectId& peeled) {
    if (new_objects_.IsSent(peeled)) {
      tags.push_back(tag);
    }
  }));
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

}  // namespace

FetchAnswer::FetchAnswer(std::unique_ptr<FetchSource> source, std::size_t band_bytes)
    : source_(std::move(source)), band_bytes_(band_bytes) {
}

FetchAnswer::~FetchAnswer() = default;

Result<std::unique_ptr<FetchAnswer>> FetchAnswer::Plan(git::ObjectFormat format,
                                                       const git::FetchArguments& arguments,
                                                       std::unique_ptr<FetchSource> source,
                                                       const ForEachTag& for_each_tag,
                                                       const FetchLimits& limits) {
  std::unique_ptr<FetchAnswer> answer(new FetchAnswer(std::move(source), arguments.band_bytes));
  FetchPlanner planner(format, arguments, *answer->source_, limits);
  if (!QUORATE_TRY(planner.Negotiate(answer->head_))) {
    return answer;
  }
  QUORATE_TRY(planner.Collect(for_each_tag));
  answer->is_clone_ = planner.is_clone();
  if (!arguments.no_progress && arguments.band_bytes > 0) {
    git::AppendSideband(
        answer->head_, git::Band::kProgress,
        "Enumerating objects: " + std::to_string(planner.new_objects().count()) + ", done.\n");
  }
  answer->pack_ = std::make_unique<internal::PackStream>(
      format, *answer->source_, planner.new_objects().TakeItems(),
      internal::PackStream::Options{arguments.thin, arguments.offset_deltas});
  QUORATE_TRY(answer->pack_->Plan());
  return answer;
}

Result<std::string> FetchAnswer::Next(std::size_t bytes) {
  std::string piece = std::exchange(head_, {});
  if (pack_ == nullptr) {
    return piece;
  }
  const std::string_view data = QUORATE_TRY(pack_->Next(bytes));
  if (band_bytes_ == 0) {
    piece += data;
  } else {
    piece.reserve(piece.size() + data.size() + 8 * (data.size() / band_bytes_ + 2));
    git::AppendSideband(piece, git::Band::kData, data, band_bytes_);
  }
  if (pack_->done()) {
    pack_ = nullptr;
    if (band_bytes_ > 0) {
      git::AppendFlush(piece);
    }
  }
  return piece;
}

std::string FetchAnswer::Abort(std::string_view message) const {
  std::string packet;
  if (band_bytes_ > 0) {
    git::AppendSideband(packet, git::Band::kError, message, band_bytes_);
  }
  return packet;
}

}  // namespace quorate::objects
