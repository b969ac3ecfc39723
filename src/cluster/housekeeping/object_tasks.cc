#include "cluster/housekeeping/object_tasks.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/repositories/open_now.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "env/wait.h"
#include "git/object/lfs_pointer.h"
#include "objects/lfs_store.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCurrentTimeout(10);
constexpr std::chrono::minutes kObjectTaskTimeout(30);
// A member that a fork leaves out must copy all its objects, so a short wait is cheaper.
constexpr std::chrono::seconds kLateMemberWait(6);

std::size_t CountDispensable(const txn::TransactionManager::Members& group) {
  return (std::max<std::size_t>(group.voters.size(), 1) - 1) / 2;
}

}  // namespace

Status ObjectTasks::Share(Repository& origin, Lsn lsn, Repository& fork) {
  const std::string request = EncodeFields(internal::ShareObjectsRequest{
      .origin = origin.partition(), .lsn = lsn, .fork = fork.partition()});
  const txn::TransactionManager::Members group = fork.transactions().members();
  const std::vector<NodeId> failed =
      OnAll(fork, NodesBut(deps_.self, group.voters, group.learners), internal::kShareObjects,
            request, CountDispensable(group),
            [&] { return ShareHere(origin.partition(), lsn, fork.partition()); });
  const bool here = !std::ranges::contains(failed, deps_.self);
  return here && failed.size() <= CountDispensable(group)
             ? Ok()
             : Status(Error(Code::kUnavailable,
                            "most nodes could not share the objects; their logs have the reasons"));
}

void ObjectTasks::ShareLfsFiles(Repository& origin, const std::vector<Sha256Digest>& ids,
                                Repository& fork) {
  internal::ShareLfsFilesRequest call{
      .origin = origin.partition(), .fork = fork.partition(), .ids = {}};
  call.ids.reserve(ids.size());
  for (const Sha256Digest& id : ids) {
    call.ids.push_back(id.ToHex());
  }
  const txn::TransactionManager::Members group = fork.transactions().members();
  OnAll(fork, NodesBut(deps_.self, group.voters, group.learners), internal::kShareLfsFiles,
        EncodeFields(call), CountDispensable(group), [&] { return LinkLfsFilesHere(call); });
}

std::vector<NodeId> ObjectTasks::Unshare(Repository& repository, const std::function<void()>& here,
                                         const std::stop_token& cancelled) {
  proto::PartitionRequest request;
  request.set_partition(repository.partition().value);
  const txn::TransactionManager::Members group = repository.transactions().members();
  return OnAll(
      repository, NodesBut(deps_.self, group.voters, group.learners), internal::kUnshareObjects,
      request.SerializeAsString(), /*dispensable=*/0,
      [&here] {
        here();
        return Ok();
      },
      cancelled);
}

std::vector<NodeId> ObjectTasks::Erase(Repository& repository, Lsn entry, Erasure here,
                                       const std::function<void(std::string_view)>& on_step) {
  on_step("removing the bytes from packs and log");
  const std::string request = EncodeFields(
      internal::EraseObjectsRequest{.partition = repository.partition(), .entry = entry});
  std::vector<NodeId> others;
  for (const peer::PeerState& peer :
       deps_.links == nullptr ? std::vector<peer::PeerState>() : deps_.links->Peers()) {
    others.push_back(peer.node);
  }
  return OnAll(repository, others, internal::kEraseObjects, request, /*dispensable=*/0,
               [&] { return EraseHere(repository.partition(), entry, here); });
}

std::vector<NodeId> ObjectTasks::OnAll(Repository& repository, const std::vector<NodeId>& others,
                                       std::string_view method, const std::string& request,
                                       std::size_t dispensable, const std::function<Status()>& here,
                                       const std::stop_token& cancelled) {
  const std::chrono::nanoseconds begun = deps_.env.clock.Monotonic();
  internal::Answers answers;
  if (deps_.links != nullptr) {
    answers = internal::CallAll(*deps_.links, others, method, request, kObjectTaskTimeout);
  }
  std::vector<NodeId> failed;
  const auto note = [&](NodeId node, const Status& done) {
    if (!done) {
      deps_.env.logger.Warn("objects not changed on a node",
                            {{"repository", std::string_view(repository.name())},
                             {"node", node.value},
                             {"reason", done.error().ToString()}});
      failed.push_back(node);
    }
  };
  note(deps_.self, here());
  // The others have the same work, so they get at least as much time again.
  const std::chrono::nanoseconds took = deps_.env.clock.Monotonic() - begun;
  const std::chrono::nanoseconds late_at =
      begun + took +
      std::max<std::chrono::nanoseconds>(
          took, repository.transactions().pace().ExtendCall(kLateMemberWait));
  const auto is_late = [&](const auto& one) {
    return deps_.env.clock.Monotonic() > late_at || deps_.has_slow_disk(one.first);
  };
  while (!answers.empty() && !cancelled.stop_requested()) {
    for (auto one = answers.begin(); one != answers.end();) {
      const auto result = one->second.get({.timeout = std::chrono::milliseconds(100)});
      if (result) {
        note(one->first, *result ? Ok() : Status(result->error()));
      }
      one = result ? answers.erase(one) : std::next(one);
    }
    if (failed.size() + answers.size() <= dispensable && std::ranges::all_of(answers, is_late)) {
      break;
    }
  }
  for (const auto& [node, answer] : answers) {
    note(node, cancelled.stop_requested()
                   ? Error(Code::kCancelled, "the caller no longer waits for it")
                   : Error(Code::kDeadlineExceeded, "it is much slower than the others"));
  }
  return failed;
}

void ObjectTasks::OnErased(std::function<void()> forget) {
  const MutexLock lock(mutex_);
  forget_ = std::move(forget);
}

void ObjectTasks::ForgetCopies() {
  const MutexLock lock(mutex_);
  if (forget_) {
    forget_();
  }
}

Result<std::string> ObjectTasks::Answer(std::string_view method, const std::string& request) {
  if (method == internal::kShareObjects) {
    const auto call = DecodeFields<internal::ShareObjectsRequest>(request);
    QUORATE_TRY(call ? ShareHere(call->origin, call->lsn, call->fork)
                     : Status(Error(Code::kInvalidArgument, "the call cannot be read")));
  } else {
    const auto call = DecodeFields<internal::EraseObjectsRequest>(request);
    QUORATE_TRY(call ? EraseHere(call->partition, call->entry)
                     : Status(Error(Code::kInvalidArgument, "the call cannot be read")));
  }
  return std::string();
}

// The objects of `lsn` are there once this replica is current.
Status ObjectTasks::ShareHere(PartitionId origin, Lsn lsn, PartitionId fork) {
  const std::shared_ptr<Repository> from =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, origin));
  const std::shared_ptr<Repository> to =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, fork));
  QUORATE_TRY(internal::WaitUntilCurrent(from->transactions(), kCurrentTimeout));
  // The fork may have gone on without this member. Then only a copy of its state makes the replica current.
  QUORATE_TRY(internal::WaitUntilCurrent(to->transactions(), kCurrentTimeout));
  if (to->objects().CheckOrigin(origin, lsn)) {
    return Ok();
  }
  return to->objects().ShareWith(from->objects(), origin, lsn);
}

Status ObjectTasks::UnshareHere(PartitionId partition) {
  const std::shared_ptr<Repository> repository =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, partition));
  QUORATE_TRY(internal::WaitUntilCurrent(repository->transactions(), kCurrentTimeout));
  QUORATE_TRY(repository->transactions().SyncObjects());
  QUORATE_TRY(repository->Repack({.everything = true, .unshares = true}));
  return Ok();
}

Status ObjectTasks::LinkLfsFilesHere(const internal::ShareLfsFilesRequest& call) {
  const std::shared_ptr<Repository> from =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, call.origin));
  const std::shared_ptr<Repository> to =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, call.fork));
  Status result;
  for (const std::string& hex : call.ids) {
    const std::optional<Sha256Digest> id = git::ParseLfsId(hex);
    const Status linked = id ? to->objects().lfs().LinkOrCopy(from->objects().lfs(), *id)
                             : Status(MalformedCall(internal::kShareLfsFiles));
    result = linked ? result : linked;
  }
  return result;
}

// The log of a replica that was removed is deleted, but its bytes stay in the store's files for a while.
Status ObjectTasks::EraseWithoutReplica(PartitionId partition) {
  ForgetCopies();
  env::Retry retry({.pause = std::chrono::milliseconds(100), .timeout = std::chrono::minutes(1)});
  const auto wait = [&]() -> Status {
    if (!retry.Pause()) {
      return Error(Code::kDeadlineExceeded,
                   "a clone, a check or a backup still reads an older state");
    }
    return Ok();
  };
  while (deps_.repositories.IsHandingOver(partition)) {
    QUORATE_TRY(wait());
  }
  return deps_.store.EraseDeleted(kv::Family::kLog, wait);
}

Status ObjectTasks::EraseHere(PartitionId partition, Lsn entry, Erasure erasure) {
  if (!deps_.repositories.HasReplica(partition)) {
    return EraseWithoutReplica(partition);
  }
  const std::shared_ptr<Repository> repository =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, partition));
  QUORATE_TRY(internal::WaitUntilCurrent(repository->transactions(), kCurrentTimeout));
  ForgetCopies();
  // A recovery may have lost the entry of a missed purge.
  return repository->EraseRemoved(std::min(entry, repository->transactions().status().applied),
                                  erasure);
}

// The origin cannot catch up on a full or hung disk, and each fork would wait for that.
void ObjectTasks::Register(RpcServer& rpc, const std::function<Status()>& check_disks) {
  rpc.HandleFields<internal::ShareLfsFilesRequest>(
      internal::kShareLfsFiles, Pool::kRemote,
      [this](const auto& call, NodeId) { return EmptyResponse(LinkLfsFilesHere(call)); });
  rpc.HandleProto<proto::PartitionRequest>(
      internal::kUnshareObjects, Pool::kRemote, [this](const auto& call, NodeId) {
        return EmptyResponse(UnshareHere(PartitionId{call.partition()}));
      });
  rpc.Handle({internal::kShareObjects, internal::kEraseObjects}, Pool::kRemote,
             [this, check_disks](const Call& call) -> Result<std::string> {
               QUORATE_TRY(call.method == internal::kShareObjects ? check_disks() : Ok());
               return Answer(call.method, call.request);
             });
}

}  // namespace quorate::cluster
