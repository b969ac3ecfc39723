#include "objects/internal/prune/connectivity_check.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/object/link_scanner.h"
#include "git/object/parsed_object.h"
#include "git/pack/pack_format.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/common/name_set.h"
#include "objects/internal/prune/find_lfs_pointers.h"
#include "objects/internal/prune/fork_memory.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

class ConnectivityCheck {
 public:
  ConnectivityCheck(StoreContext& context, const ConnectivityRequest& request)
      : context_(context), request_(request), removed_(context.format, request.removal.objects) {}

  Status Run(const OnReached& on_reached = {});

 private:
  static Error Missing(const git::ObjectId& id) {
    return {Code::kCorruption, "object " + id.ToHex() + " is needed and missing"};
  }
  void Reach(const git::ObjectId& id) {
    if (seen_.insert(id).second) {
      next_.push_back(id);
    }
  }
  Status Visit(const git::ObjectId& id);
  Status CheckBlob(const git::ObjectId& id);
  Status Follow(const git::ObjectId& id, const ObjectHead& head);
  Status FollowLarge(const git::ObjectId& id, const ObjectHead& head);

  StoreContext& context_;
  const ConnectivityRequest& request_;
  const NameSet removed_;
  const git::OnLink reach_ = [this](const git::ObjectId& id) { Reach(id); };
  absl::flat_hash_set<git::ObjectId> seen_;
  std::vector<git::ObjectId> next_;
};

Status ConnectivityCheck::Run(const OnReached& on_reached) {
  for (const git::ObjectId& tip : request_.tips) {
    if (QUORATE_TRY(context_.reader.FindHead(tip))) {
      Reach(tip);
    }
  }
  std::ranges::for_each(request_.references, reach_);
  while (!next_.empty()) {
    if (request_.cancelled && request_.cancelled()) {
      return Error(Code::kCancelled, "the check of connectivity was cancelled");
    }
    const git::ObjectId id = next_.back();
    next_.pop_back();
    const auto waiting = std::ssize(next_);
    QUORATE_TRY(on_reached ? on_reached(id, Visit(id)) : Visit(id));
    // A commit's tree comes before its parents, as in a pack, so the bases of deltas are still cached.
    std::reverse(next_.begin() + waiting, next_.end());
  }
  return Ok();
}

Status ConnectivityCheck::Visit(const git::ObjectId& id) {
  if (removed_.Contains(id)) {
    return Error(Code::kConflict, "object " + id.ToHex() + " is still needed");
  }
  const std::optional<ObjectHead> head = QUORATE_TRY(context_.reader.FindHead(id));
  if (!head) {
    return Missing(id);
  }
  if (request_.is_complete && request_.is_complete(id)) {
    return Ok();
  }
  return head->type == git::ObjectType::kBlob ? CheckBlob(id) : Follow(id, *head);
}

Status ConnectivityCheck::CheckBlob(const git::ObjectId& id) {
  if (request_.removal.lfs_files.empty()) {
    return Ok();
  }
  const std::optional<git::LfsPointer> pointer = QUORATE_TRY(ReadLfsPointer(context_, id));
  if (pointer && request_.removal.lfs_files.contains(pointer->id)) {
    return Error(Code::kConflict, "LFS file " + pointer->id.ToHex() + " is still needed");
  }
  return Ok();
}

Status ConnectivityCheck::Follow(const git::ObjectId& id, const ObjectHead& head) {
  Result<std::optional<git::Object>> found = context_.reader.Find(id, git::kParsedObjectBytesMax);
  if (!found && found.error().code() == Code::kResourceExhausted) {
    return FollowLarge(id, head);
  }
  const std::optional<git::Object> object = QUORATE_TRY(std::move(found));
  if (!object) {
    return Missing(id);
  }
  git::ForEachLink(context_.format, object->type, object->content, reach_);
  return Ok();
}

// A process unpacks the object, so that it needs none of the server's memory.
Status ConnectivityCheck::FollowLarge(const git::ObjectId& id, const ObjectHead& head) {
  const GitPlace place = QUORATE_TRY(context_.ForGit());
  const auto step = QUORATE_TRY(GitStep::Start(
      context_.children, place, {},
      WithoutDerivedIndexes({"cat-file", std::string(git::TypeName(head.type)), id.ToHex()}),
      /*background=*/true));
  git::LinkScanner links(context_.format, head.type);
  git::PackHasher hasher(context_.format);
  hasher.Update(git::ObjectHeader(head.type, head.size));
  QUORATE_TRY(step->Finish([&](std::string_view bytes) {
    hasher.Update(bytes);
    links.Add(bytes, reach_);
    return Ok();
  }));
  if (hasher.Finish() != id.raw()) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
  }
  return Ok();
}

// Blobs are not hashed, so one flipped bit could let a tree pass for a blob, and hide what it reaches.
Status VerifyAllPacks(StoreContext& context, const ConnectivityRequest& request) {
  for (const PackFile& pack : QUORATE_TRY(ListPacks(context.files, context.packs()))) {
    for (const char* const suffix : {".idx", ".pack"}) {
      Status intact = VerifyChecksum(context.files, context.format,
                                     context.packs() + "/" + pack.name + suffix, request.cancelled);
      if (!intact &&
          context.inventory.HasPack(pack.name)) {  // Otherwise housekeeping has replaced it.
        return intact;
      }
    }
  }
  return Ok();
}

// The check for a new fork. It reads only what no check for the same origin has read.
class ForkCheck {
 public:
  ForkCheck(StoreContext& context, const ConnectivityRequest& request)
      : context_(context), request_(request) {}

  Status Run() {
    ForkMemory memory = RecallForks(context_, ForkMemory::Of::kCheck);
    const std::set<git::ObjectId> tips =
        QUORATE_TRY(FindPresentTips(context_, request_.references, request_.tips));
    QUORATE_TRY(
        memory.reached.Update(tips, request_.fork, std::bind_front(&ForkCheck::Walk, this)));
    const NameSet removed(context_.format, request_.removal.objects);
    for (std::size_t i = 0; i < removed.count(); ++i) {
      if (memory.reached.Contains(removed.At(i))) {
        ForgetForks(context_, ForkMemory::Of::kCheck);  // Either witness may be the wrong one.
        return Error(Code::kConflict, "object " + HexEncode(removed.At(i)) + " is still needed");
      }
    }
    RememberForks(context_, ForkMemory::Of::kCheck, std::move(memory));
    return Ok();
  }

 private:
  Result<NameSet> Walk(const ReachLayers::Ids& tips, const ReachLayers::IsKnown& is_known) {
    QUORATE_TRY(is_known ? Ok() : VerifyPacks());
    ReachLayers::Ids added;
    const auto add = [&](const git::ObjectId& id, const Status& read) -> Status {
      if (!read || (is_known && is_known(id))) {
        return read;
      }
      added.push_back(id);
      return Verify(id);
    };
    const ConnectivityRequest part{
        .references = tips, .is_complete = is_known, .cancelled = request_.cancelled};
    QUORATE_TRY(ConnectivityCheck(context_, part).Run(add));
    return SortedNamesOf(context_.format, std::move(added));
  }

  // The hash of an object proves its type, as the checksums of the packs do.
  Status Verify(const git::ObjectId& id) {
    return has_verified_packs_ || context_.reader.Find(id, git::kParsedObjectBytesMax)
               ? Ok()
               : VerifyPacks();
  }

  Status VerifyPacks() {
    return std::exchange(has_verified_packs_, true)
               ? Ok()
               : context_.damage.Reported(VerifyAllPacks(context_, request_));
  }

  StoreContext& context_;
  const ConnectivityRequest& request_;
  bool has_verified_packs_ = false;
};

}  // namespace

Status CheckConnectivity(StoreContext& context, const ConnectivityRequest& request) {
  const Removal& removal = request.removal;
  const bool is_of_fork =
      !request.fork.tips.empty() && !removal.objects.empty() && removal.lfs_files.empty();
  if (!is_of_fork && (!removal.objects.empty() || !removal.lfs_files.empty())) {
    QUORATE_TRY(context.damage.Reported(VerifyAllPacks(context, request)));
  }
  Status connected =
      is_of_fork ? ForkCheck(context, request).Run() : ConnectivityCheck(context, request).Run();
  if (!connected && connected.error().code() == Code::kCorruption &&
      context.dropped.newest() > request.as_of) {
    return Error(Code::kUnavailable, "objects were removed during the check of connectivity");
  }
  return context.damage.Reported(std::move(connected));
}

Status WalkConnected(StoreContext& context, const ConnectivityRequest& request,
                     const OnReached& on_reached) {
  return ConnectivityCheck(context, request).Run(on_reached);
}

}  // namespace quorate::objects::internal
