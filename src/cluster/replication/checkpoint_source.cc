#include "cluster/replication/checkpoint_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_until_current.h"
#include "env/device_error.h"
#include "env/wait.h"
#include "git/object/lfs_pointer.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kUnusedMax(120);
constexpr std::chrono::seconds kIdleTurnMax(20);
constexpr long kTurnsMax = 2;
constexpr std::chrono::seconds kBarrierTimeout(20);
constexpr int kApplyAttempts = 1000;             // Every 10 ms.
constexpr std::chrono::seconds kWaitingMax(10);  // Without being asked again.

template <class Request>
Result<Request> DecodeCall(std::string_view bytes) {
  std::optional<Request> call = DecodeFields<Request>(bytes);
  if (!call) {
    return Error(Code::kInvalidArgument, "a call about a checkpoint cannot be read");
  }
  return *std::move(call);
}

// Another replica of the group was closed before this call. The barrier shows that no later leader has
// got entries to it, and those of this leader are in its log.
Status ApplyWholeLog(Partition& partition) {
  QUORATE_TRY(internal::WaitUntilCurrent(partition.transactions(), kBarrierTimeout));
  const Partition::Group group = partition.DescribeGroup();
  if (group.leading &&
      env::RetryUntil({.pause = std::chrono::milliseconds(10), .attempts = kApplyAttempts},
                      [&] { return partition.DescribeGroup().applied >= group.last; })) {
    return Ok();
  }
  return Error(Code::kUnavailable, "this replica does not lead, or does not apply its log");
}

}  // namespace

Result<std::string> CheckpointSource::Answer(NodeId from, std::string_view method,
                                             std::string_view request) {
  if (method == internal::kOpenCheckpoint) {
    return Open(from, QUORATE_TRY(DecodeCall<internal::OpenCheckpointRequest>(request)));
  }
  if (method == internal::kCompareRanges) {
    return CompareRanges(QUORATE_TRY(DecodeCall<internal::CompareRangesRequest>(request)));
  }
  if (method == internal::kReadFilePiece) {
    return ReadPiece(QUORATE_TRY(DecodeCall<internal::ReadPieceRequest>(request)));
  }
  if (method == internal::kPackObjects) {
    return PackObjects(QUORATE_TRY(DecodeCall<internal::PackObjectsRequest>(request)));
  }
  if (method == internal::kCloseCheckpoint) {
    return Close(QUORATE_TRY(DecodeCall<internal::CloseCheckpointRequest>(request)));
  }
  return Error(Code::kInvalidArgument, fmt::format("this release does not know {}", method));
}

Result<std::string> CheckpointSource::Open(NodeId from,
                                           const internal::OpenCheckpointRequest& call) {
  const std::shared_ptr<Partition> partition = find_(call.partition);
  if (partition == nullptr) {
    return Error(Code::kUnavailable, "the partition is not open here");
  }
  // A node copies a partition once at a time. If it asks again, it has lost the answer, or has given up.
  ReleaseIf([&](const Checkpoint& one) {
    return one.from == from && one.partition->id() == call.partition;
  });
  Turn turn;
  if (partition->has_objects()) {
    turn = TakeTurn(from, call.ticket);
    if (turn == nullptr) {
      ReleaseTurnsOfLostNodes();  // For the caller's next question.
      return EncodeFields(internal::OpenCheckpointResponse{});
    }
  }
  if (call.complete) {
    QUORATE_TRY(ApplyWholeLog(*partition));
  }
  objects::LfsStore::Hold lfs_files =
      partition->has_objects() ? partition->objects().lfs().HoldAll() : nullptr;
  // The snapshot first: the files then have all objects of its entries, and perhaps more.
  const Partition::GroupSnapshot state = QUORATE_TRY(partition->TakeGroupSnapshot());
  std::unique_ptr<objects::StoreSource> objects;
  internal::OpenCheckpointResponse answer{.lsn = state.snapshot.lsn(),
                                          .term = state.snapshot.position().term,
                                          .conf_state = state.members.Encode(),
                                          .files = {}};
  if (partition->has_objects()) {
    objects = QUORATE_TRY(objects::StoreSource::Open(
        partition->objects(),
        {.files = env_.files, .children = env_.children, .random = env_.random},
        partition->stopping()));
    answer.files = objects->files();
  }
  auto records = std::make_unique<StateFile>(state.snapshot.view(), state.snapshot.storage_id());
  answer.checkpoint = env_.random.Next() | 1;
  const MutexLock lock(mutex_);
  checkpoints_.emplace(answer.checkpoint, std::make_shared<Checkpoint>(
                                              Checkpoint{.from = from,
                                                         .turn = std::move(turn),
                                                         .partition = partition,
                                                         .snapshot = state.snapshot,
                                                         .state = std::move(records),
                                                         .objects = std::move(objects),
                                                         .lfs_files = std::move(lfs_files),
                                                         .last_used = env_.clock.Monotonic()}));
  return EncodeFields(answer);
}

// The caller that waits may be the replacement of such a node. If the node comes back, it opens another checkpoint and
// keeps the files that it has.
void CheckpointSource::ReleaseTurnsOfLostNodes() {
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  ReleaseIf([&](const Checkpoint& one) {
    return one.turn != nullptr && now - one.last_used >= lost_after_ && !is_alive_(one.from);
  });
  // The call that closes a checkpoint may be lost. If the copy is only slow, it continues without a turn.
  const MutexLock lock(mutex_);
  for (const auto& [id, checkpoint] : checkpoints_) {
    if (now - checkpoint->last_used >= kIdleTurnMax) {
      checkpoint->turn.reset();
    }
  }
}

// Null: others are before the caller.
CheckpointSource::Turn CheckpointSource::TakeTurn(NodeId from, std::uint64_t ticket) {
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  const MutexLock lock(mutex_);
  Line& line = is_read_replica_(from) ? read_replicas_ : full_nodes_;
  std::erase_if(line.waiting, [&](const Waiting& caller) {
    return caller.ticket != ticket && now - caller.last_asked > kWaitingMax;
  });
  auto place = std::ranges::find(line.waiting, ticket, &Waiting::ticket);
  if (place == line.waiting.end()) {
    place = line.waiting.insert(place, Waiting{.ticket = ticket, .last_asked = now});
  }
  place->last_asked = now;
  const long taken = line.turns.use_count() - 1;
  if (place - line.waiting.begin() >= kTurnsMax - taken) {
    return nullptr;
  }
  line.waiting.erase(place);
  return line.turns;
}

Result<std::shared_ptr<CheckpointSource::Checkpoint>> CheckpointSource::Use(std::uint64_t id) {
  const MutexLock lock(mutex_);
  const auto found = checkpoints_.find(id);
  if (found == checkpoints_.end()) {
    return Error(Code::kNotFound, "the checkpoint was released");
  }
  found->second->last_used = env_.clock.Monotonic();
  return found->second;
}

Result<std::shared_ptr<CheckpointSource::Checkpoint>> CheckpointSource::UseObjects(
    std::uint64_t id) {
  std::shared_ptr<Checkpoint> checkpoint = QUORATE_TRY(Use(id));
  if (checkpoint->objects == nullptr) {
    return Error(Code::kInvalidArgument, "the checkpoint has no objects");
  }
  return checkpoint;
}

Result<std::string> CheckpointSource::ReadPiece(const internal::ReadPieceRequest& call) {
  if (call.name == kStateFile) {
    const std::shared_ptr<Checkpoint> checkpoint = QUORATE_TRY(Use(call.holder));
    return checkpoint->state->Read(call.offset, call.length);
  }
  const std::shared_ptr<Checkpoint> checkpoint = QUORATE_TRY(UseObjects(call.holder));
  const auto file = git::ParseLfsId(std::string_view(call.name).substr(call.name.rfind('/') + 1));
  if (!file || call.name != objects::NameOfLfsFile(*file)) {
    return checkpoint->objects->ReadRange(call.name, call.offset, call.length);
  }
  Result<std::string> piece =
      checkpoint->partition->objects().lfs().Read(*file, call.offset, call.length);
  // For the caller, kNotFound means that the checkpoint is gone.
  return piece || env::IsShortage(piece)
             ? std::move(piece)
             : Error(Code::kCorruption, "an LFS file cannot be read: " + piece.error().message());
}

Result<std::string> CheckpointSource::CompareRanges(const internal::CompareRangesRequest& call) {
  const std::shared_ptr<Checkpoint> checkpoint = QUORATE_TRY(UseObjects(call.checkpoint));
  return EncodeFields(QUORATE_TRY(checkpoint->objects->Compare(call.first, call.ranges)));
}

Result<std::string> CheckpointSource::PackObjects(const internal::PackObjectsRequest& call) {
  const std::shared_ptr<Checkpoint> checkpoint = QUORATE_TRY(UseObjects(call.checkpoint));
  return EncodeFields(QUORATE_TRY(checkpoint->objects->Pack(call.names)));
}

Result<std::string> CheckpointSource::Close(std::uint64_t id) {
  decltype(checkpoints_)::node_type closed;  // Released without the mutex.
  const MutexLock lock(mutex_);
  closed = checkpoints_.extract(id);
  return std::string();
}

void CheckpointSource::Expire(bool all) {
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  ReleaseIf([&](const Checkpoint& one) {
    // A purge waits for the checkpoint, and must not wait for a read replica that is away.
    const bool is_away = is_read_replica_(one.from) && !is_alive_(one.from);
    return all || now - one.last_used >= (is_away ? lost_after_ : kUnusedMax);
  });
}

template <class Condition>
void CheckpointSource::ReleaseIf(Condition condition) {
  std::vector<std::shared_ptr<Checkpoint>> released;  // Without the mutex.
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  const MutexLock lock(mutex_);
  for (auto at = checkpoints_.begin(); at != checkpoints_.end();) {
    if (at->second.use_count() > 1) {  // A call runs.
      at->second->last_used = now;
    }
    if (condition(std::as_const(*at->second))) {
      released.push_back(std::move(at->second));
      at = checkpoints_.erase(at);
    } else {
      ++at;
    }
  }
}

std::size_t CheckpointSource::open() const {
  const MutexLock lock(mutex_);
  return checkpoints_.size();
}

void CheckpointSource::Register(RpcServer& rpc) {
  const auto answer = [this](const Call& call) -> Result<std::string> {
    Result<std::string> answered = Answer(call.from, call.method, call.request);
    if (!answered && env::IsDeviceError(answered.error())) {
      // The caller reports the damage, and tries another source.
      return Error(Code::kCorruption, answered.error().message());
    }
    return answered;
  };
  rpc.Handle({internal::kReadFilePiece}, Pool::kStorage, answer);
  rpc.Handle({internal::kOpenCheckpoint, internal::kCompareRanges, internal::kPackObjects,
              internal::kCloseCheckpoint},
             Pool::kRemote, answer);
}

}  // namespace quorate::cluster
