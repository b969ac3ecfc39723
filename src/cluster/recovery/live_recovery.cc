#include "cluster/recovery/live_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "env/wait.h"
#include "kv/frozen_store.h"
#include "peer/refusal.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A node that was heard of more recently may only be slow, or restarting.
constexpr seconds kSilentMin(5);
constexpr seconds kRecoveryTimeout(30);
constexpr seconds kQuestionTimeout(5);
constexpr seconds kDecisionTimeout(10);
// A coordinator that needs longer between its first two steps has crashed.
constexpr std::chrono::minutes kHoldMax(2);

constexpr std::string_view kContinues = "goes on";
constexpr std::string_view kNotDecided = "not decided";
constexpr std::string_view kDropped = "dropped";

Error CannotTakePart(NodeId node, const Error& error) {
  return Error(Code::kUnavailable,
               fmt::format("node {} does not take part: {}. Try again, or stop all survivors, and "
                           "use `quorate recover summary`, `plan` and `apply`",
                           node.value, error.message()));
}

Status ChooseAll(const std::vector<HistoryChoice>& choices, Survivors& survivors) {
  QUORATE_TRY(survivors.Choose(choices));
  return QUORATE_TRY(survivors.Plan()).CheckDecided();
}

}  // namespace

Status LiveRecovery::Load() {
  const MutexLock lock(mutex_);
  stored_ = QUORATE_TRY(LoadRecovery(deps_.data, deps_.env.files));
  held_ = stored_.has_value();
  return Ok();
}

// --- Summaries ---

// A log that changes while it is read looks damaged.
Result<std::string> LiveRecovery::Summary() {
  kv::FrozenStore store(*deps_.stores.store);
  const log::LogStore logs(store, deps_.env.log.NewStrand(), {}, deps_.env.logger,
                           deps_.env.metrics);
  NodeSummary summary = QUORATE_TRY(Summarize(store, logs));
  QUORATE_TRY(NoteDamagedReplicas(*deps_.stores.store, logs, deps_.env.files, deps_.data, summary));
  return EncodeSummary(summary);
}

std::vector<NodeId> LiveRecovery::FindOthers() const {
  std::vector<NodeId> others;
  if (links() == nullptr) {
    return others;
  }
  const auto is_uncertain = [](const peer::PeerState& peer) {
    return !peer.alive && peer.silent_for < kSilentMin;
  };
  std::vector<peer::PeerState> peers;
  env::RetryUntil({.pause = milliseconds(100)}, [&] {
    peers = links()->Peers();
    return std::ranges::none_of(peers, is_uncertain);
  });
  for (const peer::PeerState& peer : peers) {
    if (peer.alive && peer.node != self()) {
      others.push_back(peer.node);
    }
  }
  return others;
}

Result<std::vector<std::string>> LiveRecovery::AskAll(const std::vector<NodeId>& others) {
  internal::Answers answers;
  if (!others.empty()) {
    answers = internal::CallAll(*links(), others, internal::kRecoverSummary, "", kRecoveryTimeout);
  }
  std::vector<std::string> summaries = {QUORATE_TRY(Summary())};
  for (auto& [node, answer] : answers) {
    Result<std::string> summary = answer.get();
    if (!summary) {
      return CannotTakePart(node, summary.error());
    }
    summaries.push_back(*std::move(summary));
  }
  return summaries;
}

Result<Survivors> LiveRecovery::Gather(const std::vector<NodeId>& others) {
  Survivors survivors;
  for (const std::string& summary : QUORATE_TRY(AskAll(others))) {
    if (const Status added = survivors.Add(summary); !added) {
      return Error(added.error().code(), "the summary of a node " + added.error().message());
    }
  }
  return survivors;
}

Result<std::vector<std::string>> LiveRecovery::Ask() {
  return QUORATE_TRY(GatherIfNeeded()).texts();
}

Result<Survivors> LiveRecovery::GatherIfNeeded() {
  Survivors survivors = QUORATE_TRY(Gather(FindOthers()));
  const RecoveryPlan plan = QUORATE_TRY(survivors.Plan());
  const std::set<PartitionId> available = QUORATE_TRY(deps_.available());
  const bool needed = std::ranges::any_of(plan.groups, [&](const RecoveryPlan::Group& group) {
    return group.impaired || (!group.complete && !available.contains(group.partition));
  });
  if (!needed && plan.forks.empty()) {
    return Error(Code::kConflict,
                 "every repository has a majority of its replicas within reach. A recovery could "
                 "only lose data");
  }
  return survivors;
}

// --- The coordinator ---

Status LiveRecovery::Tell(const std::vector<NodeId>& others, std::string_view method,
                          const std::string& request) {
  if (others.empty()) {
    return Ok();
  }
  Status told = Ok();
  for (auto& [node, answer] :
       internal::CallAll(*links(), others, method, request, kRecoveryTimeout)) {
    if (const Result<std::string> result = answer.get(); !result && told) {
      told = CannotTakePart(node, result.error());
    }
  }
  return told;
}

Result<std::string> LiveRecovery::Begin(std::vector<NodeId> survivors,
                                        const std::vector<HistoryChoice>& choices) {
  if (coordinating_.exchange(true)) {
    return Error(Code::kConflict, "a recovery is under way");
  }
  std::ranges::sort(survivors);
  Result<std::string> cluster = Decide(survivors, choices);
  if (cluster) {
    deps_.proceed();
    return cluster;
  }
  std::erase(survivors, self());
  GiveUp(survivors);
  coordinating_ = false;
  return cluster;
}

// Its own file comes first. Perhaps that says that the recovery is decided, although the write failed, and
// the next start would carry it out. As long as the file may be there, the others keep their promise. They
// ask, and so does one that is not told.
void LiveRecovery::GiveUp(const std::vector<NodeId>& others) {
  const std::string cluster = OwnUndecided();
  if (!DropOwn(cluster)) {
    return;
  }
  if (const Status told = Tell(others, internal::kRecoverDrop, cluster); !told) {
    deps_.env.logger.Warn("a node has not heard that the recovery was given up",
                          {{"reason", told.error().message()}});
  }
}

bool LiveRecovery::DropOwn(const std::string& cluster) {
  const Status dropped = Drop(self(), cluster);
  if (!dropped) {
    deps_.env.logger.Warn("recovery not removed", {{"reason", dropped.error().ToString()}});
  }
  return dropped.has_value();
}

// The recovery that this node coordinates. Empty: none, or it is decided.
std::string LiveRecovery::OwnUndecided() {
  const MutexLock lock(mutex_);
  const bool is_own = stored_ && !stored_->decided && stored_->coordinator == self();
  return is_own ? stored_->survivors.cluster() : std::string();
}

Result<std::string> LiveRecovery::Decide(const std::vector<NodeId>& survivors,
                                         const std::vector<HistoryChoice>& choices) {
  Poll();  // This node may have missed a decision.
  {
    const MutexLock lock(mutex_);
    if (stored_ && stored_->decided) {
      return Error(Code::kConflict, "a recovery is under way");
    }
  }
  QUORATE_TRY(Drop(self(), OwnUndecided()));  // What an earlier attempt could not remove.
  Survivors running = QUORATE_TRY(GatherIfNeeded());
  QUORATE_TRY(ChooseAll(choices, running));  // Before any survivor is held.
  std::vector<NodeId> others = FindOthers();
  std::vector<NodeId> reached = others;
  reached.push_back(self());
  std::ranges::sort(reached);
  if (reached != survivors) {
    return Error(Code::kConflict, "other nodes can be reached now than before. Try again");
  }
  QUORATE_TRY(Hold(self()));
  QUORATE_TRY(Tell(others, internal::kRecoverHold, ""));
  StoredRecovery recovery{.coordinator = self(), .survivors = QUORATE_TRY(Gather(others))};
  QUORATE_TRY(ChooseAll(choices, recovery.survivors));
  const std::string cluster = recovery.survivors.cluster();
  {
    const MutexLock lock(mutex_);
    stored_ = recovery;  // For survivors that ask. Its file begins with the decision.
  }
  QUORATE_TRY(Tell(others, internal::kRecoverStore, EncodeRecovery(recovery)));
  QUORATE_FAULT("cluster.recover_before_decision");
  recovery.decided = true;
  {
    const MutexLock lock(mutex_);
    QUORATE_TRY(SaveRecovery(recovery, deps_.data, deps_.env.files));
    stored_ = recovery;
  }
  QUORATE_FAULT("cluster.recover_after_decision");
  deps_.env.logger.Info("recovery decided: this node goes on in a new cluster",
                        {{"cluster", HexEncode(cluster)}});
  TellDecision(others, EncodeRecovery(recovery));
  return cluster;
}

// As long as they can be reached. One that restarts meanwhile asks.
void LiveRecovery::TellDecision(const std::vector<NodeId>& others, const std::string& decision) {
  std::vector<NodeId> left = others;
  env::Retry retry({.pause = milliseconds(200), .timeout = kDecisionTimeout});
  while (!left.empty()) {
    auto answers =
        internal::CallAll(*links(), left, internal::kRecoverContinue, decision, kQuestionTimeout);
    std::erase_if(left, [&](NodeId node) {
      return answers.at(node).get().has_value() || !links()->IsAlive(node);
    });
    if (!left.empty() && !retry.Pause()) {
      return;
    }
  }
}

// --- Each survivor ---

// Two coordinators at the same time both fail. If one is lost for good, its promise is given to the next.
Status LiveRecovery::Hold(NodeId coordinator) {
  const MutexLock lock(mutex_);
  const bool is_taken = held_ && !stored_ && held_by_ != coordinator;
  if (is_taken || (stored_ && stored_->decided) || (coordinating_ && coordinator != self())) {
    return Error(Code::kConflict, "another recovery is under way");
  }
  held_by_ = coordinator;
  held_since_ = deps_.env.clock.Monotonic();
  held_ = true;
  return Ok();
}

Status LiveRecovery::Store(const std::string& text) {
  StoredRecovery recovery = QUORATE_TRY(DecodeRecovery(text));
  if (recovery.survivors.Find(self()) == nullptr) {
    return Error(Code::kConflict, "its summary is missing");
  }
  const MutexLock lock(mutex_);
  if (!held_ || (stored_ && stored_->decided)) {
    return Error(Code::kConflict, "it has begun another recovery, or waited too long for this one");
  }
  recovery.decided = false;
  QUORATE_TRY(SaveRecovery(recovery, deps_.data, deps_.env.files));
  stored_ = std::move(recovery);
  return Ok();
}

// Whatever this node has promised or forgotten meanwhile: the decision is final, and the others continue.
Status LiveRecovery::Confirm(StoredRecovery recovery) {
  const std::string cluster = recovery.survivors.cluster();
  if (recovery.survivors.Find(self()) == nullptr) {
    return Error(Code::kConflict, "its summary is missing");
  }
  {
    const MutexLock lock(mutex_);
    if (stored_ && stored_->decided) {
      return stored_->survivors.cluster() == cluster
                 ? Ok()
                 : Status(Error(Code::kConflict, "another recovery is under way"));
    }
    recovery.decided = true;
    QUORATE_TRY(SaveRecovery(recovery, deps_.data, deps_.env.files));
    stored_ = std::move(recovery);
    held_ = true;
  }
  deps_.env.logger.Info("recovery decided: this node goes on in a new cluster",
                        {{"cluster", HexEncode(cluster)}});
  deps_.proceed();
  return Ok();
}

Status LiveRecovery::Drop(NodeId coordinator, const std::string& cluster) {
  const MutexLock lock(mutex_);
  if (stored_ ? stored_->decided || stored_->survivors.cluster() != cluster
              : held_by_ != coordinator) {
    return Ok();
  }
  // This also removes a file that could not be synced.
  QUORATE_TRY(RemoveRecovery(deps_.data, deps_.env.files));
  stored_.reset();
  held_ = false;
  return Ok();
}

std::string LiveRecovery::WhatBecameOf(const std::string& cluster) {
  const MutexLock lock(mutex_);
  if (stored_ && stored_->survivors.cluster() == cluster) {
    return std::string(stored_->decided ? kContinues : kNotDecided);
  }
  return std::string(kDropped);
}

Result<std::string> LiveRecovery::Answer(NodeId from, std::string_view method,
                                         const std::string& request) {
  if (method == internal::kRecoverSummary) {
    return Summary();
  }
  if (method == internal::kRecoverOutcome) {
    return WhatBecameOf(request);
  }
  if (method == internal::kRecoverHold) {
    QUORATE_TRY(Hold(from));
  } else if (method == internal::kRecoverStore) {
    QUORATE_TRY(Store(request));
  } else if (method == internal::kRecoverContinue) {
    StoredRecovery decided = QUORATE_TRY(DecodeRecovery(request));
    QUORATE_TRY(Confirm(std::move(decided)));
  } else if (method == internal::kRecoverDrop) {
    QUORATE_TRY(Drop(from, request));
  } else {
    return Error(Code::kInvalidArgument, "there is no such call");
  }
  return std::string();
}

void LiveRecovery::Poll() {
  if (const std::string own = OwnUndecided(); !own.empty()) {
    if (!coordinating_) {
      DropOwn(own);
    }
    return;
  }
  StoredRecovery recovery;
  {
    const MutexLock lock(mutex_);
    if (!stored_ && held_ && !coordinating_ &&
        deps_.env.clock.Monotonic() - held_since_ > kHoldMax) {
      held_ = false;
    }
    if (!stored_ || stored_->decided || links() == nullptr) {
      return;
    }
    recovery = *stored_;
  }
  const std::string cluster = recovery.survivors.cluster();
  const Result<RecoveryPlan> plan = recovery.survivors.Plan();
  for (const ListedNode& survivor : plan ? plan->survivors : std::vector<ListedNode>()) {
    if (survivor.node == self()) {
      continue;
    }
    const auto answer = env::Await<Result<peer::Links::Answer>>([&](auto done) {
      links()->CallAddress(survivor.address, std::string(internal::kRecoverOutcome), cluster,
                           kQuestionTimeout, std::move(done));
    });
    // A survivor that has already restarted in the new cluster refuses this node.
    const bool continues = answer ? answer->bytes == kContinues
                                  : peer::IsRefusalByCluster(answer.error().message(), cluster);
    Status done = Ok();
    if (continues) {
      done = Confirm(std::move(recovery));
    } else if (answer && answer->bytes == kDropped && survivor.node == recovery.coordinator) {
      done = Drop(recovery.coordinator, cluster);
    } else {
      continue;
    }
    if (!done) {
      deps_.env.logger.Warn("recovery not noted", {{"reason", done.error().ToString()}});
    }
    return;
  }
}

void LiveRecovery::Register(RpcServer& rpc) {
  rpc.Handle({internal::kRecoverHold, internal::kRecoverSummary, internal::kRecoverStore,
              internal::kRecoverContinue, internal::kRecoverDrop, internal::kRecoverOutcome},
             Pool::kStorage,
             [this](const Call& call) { return Answer(call.from, call.method, call.request); });
}

}  // namespace quorate::cluster
