#include "cluster/scrubbing/replica_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/replication/replica_repair.h"
#include "cluster/repositories/open_now.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "cluster/scrubbing/inventory_audit.h"
#include "cluster/scrubbing/lfs_checks.h"
#include "env/wait.h"
#include "txn/git_view.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::hours kCheckTimeout(24);
constexpr std::chrono::seconds kShortTimeout(10);
constexpr std::chrono::seconds kCatchUpTimeout(10);
constexpr std::chrono::seconds kBusyTimeout(10);
constexpr std::chrono::milliseconds kPollPause(200);
constexpr std::chrono::minutes kReplacedWithin(60);
constexpr std::size_t kRunningMax = 2;  // For other nodes. Pushes need threads of the same pool.

// After Git has found no damage. It also finds objects that are dropped.
Status CompleteCheck(Repository& repository, const std::stop_token& cancelled,
                     objects::FsckReport& report) {
  objects::ObjectStore& objects = repository.objects();
  QUORATE_TRY(objects.AdoptPacks());  // An operator may have put files back.
  Status verified = objects.is_verified() && !objects.has_dropped()
                        ? Ok()
                        : VerifyInventory(repository, env::OnStop(cancelled));
  if (verified || verified.error().code() != Code::kCorruption) {
    return verified;
  }
  report.found += 1;
  report.damages.push_back({.kind = objects::Damage::Kind::kReference,
                            .name = "refs",
                            .reason = verified.error().message()});
  return Ok();
}

Result<std::string> DigestOfReferences(const txn::Snapshot& snapshot) {
  Sha256Hasher hasher;
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "", [&hasher](const txn::Ref& ref) {
    hasher.Update(fmt::format("{} {} {}\n", ref.name, ref.value.id.ToHex(), ref.value.symref));
    return true;
  }));
  return hasher.Finish().ToHex();
}

bool IsComplete(const CheckedReplica& replica) {
  return replica.not_checked.empty() && replica.found.found == 0;
}

// The check has asked all replicas for each damaged LFS file, and a copy would ask the same ones. If one of them reports no
// damage, the file was uploaded, purged or lost between the two checks.
bool NeedsCopyOfReplica(const objects::FsckReport& found) {
  return std::ranges::any_of(found.damages, [](const objects::Damage& damage) {
    return damage.kind != objects::Damage::Kind::kLfsFile &&
           damage.kind != objects::Damage::Kind::kRepairedLfsFile;
  });
}

void AddOtherReferences(objects::FsckReport& report) {
  report.found += 1;
  report.damages.push_back({.kind = objects::Damage::Kind::kReference,
                            .name = "refs",
                            .reason = "the references differ from those of the other nodes"});
}

// A replica that lags may be whole only because it lacks the entry of what is lost. This node's is the first; it had applied
// `begun_at` before the checks, and has applied `applied` now.
bool HasIntactSource(const std::vector<CheckedReplica*>& replicas,
                     const std::vector<internal::CheckReplicaResponse>& answers, Lsn begun_at,
                     Lsn applied) {
  bool lags_here = answers.size() > 1;
  for (std::size_t i = 1; i < answers.size(); ++i) {
    if (IsComplete(*replicas[i]) && answers[i].lsn >= begun_at) {
      return true;
    }
    lags_here = lags_here && answers[i].lsn > applied;
  }
  return IsComplete(*replicas.front()) && !lags_here;
}

// A replica that is a moment behind may refuse the first barrier. Returns whether one has passed.
bool CatchUpForCheck(Repository& repository, const std::stop_token& cancelled) {
  env::Retry retry({.pause = kPollPause, .timeout = kCatchUpTimeout, .cancelled = [&] {
                      return cancelled.stop_requested() || repository.closing().stop_requested();
                    }});
  Status current = Ok();
  const auto end = std::chrono::steady_clock::now() + kCatchUpTimeout;
  do {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
    current = internal::WaitUntilCurrent(repository.transactions(),
                                         std::max(left, std::chrono::milliseconds(0)));
  } while (!current && current.error().code() == Code::kUnavailable && retry.Pause());
  return current.has_value();
}

// The check vouches for the entries up to `first`. If this node has passed no barrier, only the others know them.
void MarkLagging(const std::vector<CheckedReplica*>& replicas,
                 const std::vector<internal::CheckReplicaResponse>& answers, Lsn first,
                 bool is_current) {
  const Lsn newest = std::ranges::max(answers, {}, &internal::CheckReplicaResponse::lsn).lsn;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const Lsn needed = i == 0 && !is_current ? newest : first;
    if (answers[i].lsn < needed && !replicas[i]->replaced) {
      replicas[i]->not_checked =
          fmt::format("its replica is behind: it has the entries up to {}, not up to {}",
                      answers[i].lsn.value, needed.value);
    }
  }
}

}  // namespace

void CompareReferences(const std::vector<internal::CheckReplicaResponse>& answers,
                       std::vector<CheckedReplica*>& replicas) {
  const auto count = [&answers](const internal::CheckReplicaResponse& wanted) {
    return std::ranges::count_if(answers, [&wanted](const internal::CheckReplicaResponse& answer) {
      return answer.lsn == wanted.lsn && answer.references == wanted.references;
    });
  };
  for (const internal::CheckReplicaResponse& usual : answers) {
    if (2 * count(usual) <= static_cast<std::ptrdiff_t>(answers.size())) {
      continue;
    }
    for (std::size_t i = 0; i < answers.size(); ++i) {
      if (answers[i].lsn == usual.lsn && answers[i].references != usual.references) {
        AddOtherReferences(replicas[i]->found);
      }
    }
    return;
  }
}

Result<CheckReport> ReplicaChecks::Run(Repository& repository, const CheckOptions& options) {
  // Before the others pass their barriers, so that each reaches `begun_at`. Without a leader the check runs all the same.
  const bool is_current = CatchUpForCheck(repository, options.cancelled);
  const txn::TransactionManager::Members members = repository.transactions().members();
  const std::string request = EncodeFields(internal::CheckReplicaRequest{repository.partition()});
  const Lsn begun_at = repository.transactions().status().applied;
  internal::Answers others;
  if (deps_.links != nullptr) {
    others = internal::CallAll(*deps_.links, NodesBut(deps_.self, members.voters, members.learners),
                               internal::kCheckReplica, request, kCheckTimeout);
  }
  Result<Checked> here = CheckHere(repository, options);
  if (!here) {
    StopOthers(others, request);
    return std::move(here).error();
  }
  std::vector<Checked> answers = {*std::move(here)};
  CheckReport report;
  report.replicas.reserve(others.size() + 1);  // Others point into it.
  report.replicas.push_back({.node = deps_.self, .found = answers.front().objects});
  std::vector<CheckedReplica*> checked = {&report.replicas.front()};
  Status all_finished = Ok();
  bool has_fenced = false;
  for (auto& [node, answer] : others) {
    options.on_step(fmt::format("waiting for node {}", node.value));
    Result<std::string> bytes = internal::AwaitAnswer(answer, env::OnStop(options.cancelled));
    // Damaged nodes check at the same time, and the refusals keep them from fencing each other.
    if (IsComplete(report.replicas.front())) {
      bytes = AskWhileBusy(node, repository.partition(), std::move(bytes), options.cancelled);
    }
    if (!bytes && options.cancelled.stop_requested()) {
      StopOthers(others, request);
      return bytes.error();
    }
    // Its replica has closed, or another check was cancelled. The rest runs to its end, because two checks
    // that are repeated could stop each other for ever.
    if (!bytes && bytes.error().code() == Code::kCancelled) {
      all_finished = Error(Code::kUnavailable,
                           fmt::format("the check on node {} was stopped; try again", node.value));
    }
    has_fenced = has_fenced || (!bytes && bytes.error().code() == Code::kCorruption);
    const auto decoded = bytes ? DecodeFields<Checked>(*bytes) : std::optional<Checked>();
    CheckedReplica& replica = report.replicas.emplace_back(CheckedReplica{.node = node});
    if (decoded) {
      replica.found = decoded->objects;
      answers.push_back(*decoded);
      checked.push_back(&replica);
    } else {
      replica.not_checked = bytes ? "its answer cannot be read" : bytes.error().message();
    }
  }
  QUORATE_TRY(all_finished);
  CompareReferences(answers, checked);
  NoteComparison(repository, checked, answers, has_fenced);
  if (IsComplete(report.replicas.front())) {
    QUORATE_TRY(FindLostLfsFiles(repository, options, report));
  }
  const Lsn applied = repository.transactions().status().applied;
  const bool all_answered = HaveVotersAnswered(report, members.voters);
  if ((all_answered || deps_.verdict_on(repository.partition()).fenced) &&
      HasIntactSource(checked, answers, begun_at, applied)) {
    ReplaceDamaged(repository.partition(), options, all_answered, report);
  }
  MarkLagging(checked, answers, begun_at, is_current);  // Last: a lag delays no repair.
  return report;
}

// One at a time, so that the others go on serving.
void ReplicaChecks::ReplaceDamaged(PartitionId partition, const CheckOptions& options,
                                   bool all_answered, CheckReport& report) {
  for (CheckedReplica& replica : report.replicas) {
    if (all_answered && NeedsCopyOfReplica(replica.found) && replica.node != deps_.self) {
      Replace(partition, options, replica);
      if (!replica.replaced) {
        return;
      }
    }
  }
  report.replace_here =
      NeedsCopyOfReplica(report.replicas.front().found) && !options.cancelled.stop_requested();
}

// The node runs another check, or its replica is about to open or arrive.
Result<std::string> ReplicaChecks::AskWhileBusy(NodeId node, PartitionId partition,
                                                Result<std::string> answer,
                                                const std::stop_token& cancelled) {
  env::Retry retry(
      {.pause = kPollPause, .timeout = kBusyTimeout, .cancelled = env::OnStop(cancelled)});
  while (!answer && answer.error().code() == Code::kUnavailable && deps_.links->IsAlive(node) &&
         retry.Pause()) {
    answer = Ask(node, internal::kCheckReplica, partition, cancelled);
  }
  return answer;
}

// `replicas` are those that have answered, with that of this node first. `answers` lack what the comparison has found.
// `has_fenced`: another replica has refused the check, because it is fenced.
void ReplicaChecks::NoteComparison(Repository& repository,
                                   const std::vector<CheckedReplica*>& replicas,
                                   const std::vector<Checked>& answers, bool has_fenced) {
  if (repository.closing().stop_requested()) {
    return;
  }
  const PartitionId partition = repository.partition();
  std::vector<NodeId> better;
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    if (!NeedsCopyOfReplica(replicas[i]->found)) {
      better.push_back(replicas[i]->node);
    } else if (NeedsCopyOfReplica(answers[i].objects)) {
      continue;  // Its own check has recorded that.
    } else if (i == 0) {
      deps_.on_checked(partition, KnownDamage::kReferences);
    } else {
      ReportDamage(*deps_.links, replicas[i]->node, partition);
    }
  }
  // Without any answer the others may be better all the same.
  if ((replicas.size() > 1 || has_fenced) && NeedsCopyOfReplica(replicas.front()->found)) {
    deps_.on_compared(partition, better);
  }
}

// A silent voter may be fenced, and would not be replaced if another one stopped at the same entry. But a removed node never
// returns, so it need not answer if the others are a majority without the damaged replica. Nor need a learner, which may
// be waiting for its copy from the damaged replica.
bool ReplicaChecks::HaveVotersAnswered(const CheckReport& report,
                                       const std::vector<ReplicaId>& voters) const {
  std::vector<NodeId> silent;
  for (const CheckedReplica& one : report.replicas) {
    if (!one.not_checked.empty() && std::ranges::count(voters, one.node, NodeOf) > 0) {
      silent.push_back(one.node);
    }
  }
  return silent.empty() ||
         (2 * (silent.size() + 1) < voters.size() && std::ranges::all_of(silent, deps_.is_removed));
}

// Their checks take a thread each, perhaps for hours.
void ReplicaChecks::StopOthers(const internal::Answers& others, const std::string& request) {
  for (const auto& [node, answer] : others) {
    deps_.links->Call(node, peer::Channel::kCalls, std::string(internal::kStopCheck), request,
                      kShortTimeout, [](const Result<std::string>&) {});
  }
}

void ReplicaChecks::Replace(PartitionId partition, const CheckOptions& options,
                            CheckedReplica& replica) {
  options.on_step(fmt::format("the replica of node {} is damaged, and is being replaced by a copy",
                              replica.node.value));
  const auto replace = [&]() -> Result<Checked> {
    QUORATE_TRY(Ask(replica.node, internal::kGiveUpReplica, partition, options.cancelled));
    QUORATE_TRY(WaitUntilComplete(replica.node, partition, options.cancelled));
    const std::string bytes =
        QUORATE_TRY(Ask(replica.node, internal::kCheckReplica, partition, options.cancelled));
    const auto again = DecodeFields<Checked>(bytes);
    return again ? Result<Checked>(*again)
                 : Result<Checked>(Error(Code::kInternal, "its answer cannot be read"));
  };
  const Result<Checked> again = replace();
  if (!again) {
    deps_.env.logger.Warn("damaged replica not replaced yet",
                          {{"partition", partition.value},
                           {"node", replica.node.value},
                           {"reason", again.error().ToString()}});
    return;
  }
  replica.replaced = again->objects.found == 0;
  if (!replica.replaced) {
    replica.found = again->objects;
  }
}

Result<std::string> ReplicaChecks::Ask(NodeId node, std::string_view method, PartitionId partition,
                                       const std::stop_token& cancelled) {
  if (cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the check was stopped");
  }
  const std::string request = EncodeFields(internal::CheckReplicaRequest{partition});
  internal::Answers answer =
      internal::CallAll(*deps_.links, {node}, method, request, kCheckTimeout);
  return internal::AwaitAnswer(answer.begin()->second, env::OnStop(cancelled));
}

Status ReplicaChecks::WaitUntilComplete(NodeId node, PartitionId partition,
                                        const std::stop_token& cancelled) {
  env::Retry retry(
      {.pause = kPollPause, .timeout = kReplacedWithin, .cancelled = env::OnStop(cancelled)});
  do {
    const Result<std::string> bytes = internal::WaitForCall(
        *deps_.links, node, internal::kDescribeReplica,
        EncodeFields(internal::DescribeReplicaRequest{partition}), kShortTimeout);
    const auto answer =
        bytes ? DecodeFields<internal::DescribeReplicaResponse>(*bytes) : std::nullopt;
    if (answer && answer->open && !answer->damaged) {
      return Ok();
    }
  } while (retry.Pause());
  return Error(Code::kUnavailable, "the copy is not complete yet");
}

Result<std::string> ReplicaChecks::Answer(const Call& call) {
  const auto request = DecodeFields<internal::CheckReplicaRequest>(call.request);
  if (!request) {
    return Error(Code::kInvalidArgument, "the call cannot be read");
  }
  if (call.method == internal::kStopCheck) {
    const MutexLock lock(mutex_);
    if (const auto running = running_.find(*request); running != running_.end()) {
      running->second.request_stop();
    }
    return std::string();
  }
  const std::shared_ptr<Repository> repository =
      QUORATE_TRY(internal::OpenAndHold(deps_.repositories, *request));
  if (call.method != internal::kGiveUpReplica) {
    return CheckForOthers(*repository, call.from);
  }
  if (!WasReplacedSinceCheck(*request, call.from)) {
    GiveUp(*repository);
  }
  return std::string();
}

// This node repairs its own damage too, and may be faster than the caller's check of all replicas.
bool ReplicaChecks::WasReplacedSinceCheck(PartitionId partition, NodeId caller) {
  const bool is_damaged = deps_.verdict_on(partition).needs_copy();
  const MutexLock lock(mutex_);
  return reported_.erase({partition, caller}) > 0 && !is_damaged;
}

void ReplicaChecks::GiveUp(Repository& repository) {
  if (!repository.closing().stop_requested()) {
    deps_.on_given_up(repository.partition());
  }
  if (const auto partition = deps_.registry.Find(repository.partition())) {
    partition->NoteFailedCheck();
  }
  env::AwaitDone([&](env::Task done) {
    repository.transactions().GiveUp("objects are missing or damaged", std::move(done));
  });
  deps_.forget_answers();
}

// Shared storage may fail on all nodes for a moment. Fenced replicas would not come back by themselves.
bool ReplicaChecks::GiveUpUnreadable(PartitionId partition, const Error& why,
                                     const std::stop_token& cancelled) {
  if (deps_.links == nullptr) {
    return false;
  }
  const auto leads = [&](const peer::PeerState& peer) {
    const auto state = peer.alive ? AskForState(*deps_.links, peer.node, partition) : std::nullopt;
    return state && state->leading && !state->damaged;
  };
  // The first question wakes a sleeping group.
  if (!env::RetryUntil(
          {.pause = kPollPause, .timeout = kCatchUpTimeout, .cancelled = env::OnStop(cancelled)},
          [&] { return std::ranges::any_of(deps_.links->Peers(), leads); })) {
    return false;
  }
  return deps_.repositories.KeepClosed(partition, Error(Code::kCorruption, why.message()))
      .has_value();
}

bool ReplicaChecks::HandOver(PartitionId partition, const std::vector<NodeId>& better) {
  const std::shared_ptr<Partition> open = deps_.registry.Find(partition);
  if (open == nullptr || !open->transactions().status().leading) {
    return false;
  }
  for (const ReplicaId voter : open->transactions().members().voters) {
    if (std::ranges::count(better, NodeOf(voter)) > 0 && deps_.links->IsAlive(NodeOf(voter))) {
      static_cast<void>(open->TransferLeadership(voter));  // The caller tries again.
      return true;
    }
  }
  return false;
}

Result<std::string> ReplicaChecks::CheckForOthers(Repository& repository, NodeId caller) {
  std::stop_source stop;
  {
    const MutexLock lock(mutex_);
    if (running_.size() >= kRunningMax || !running_.emplace(repository.partition(), stop).second) {
      return Error(Code::kUnavailable, "other checks run there; try again later");
    }
  }
  const std::stop_callback closing(repository.closing(), [&stop] { stop.request_stop(); });
  CatchUpForCheck(repository, stop.get_token());  // The caller compares the LSNs.
  const Result<Checked> checked = CheckHere(repository, {.cancelled = stop.get_token()});
  const MutexLock lock(mutex_);
  running_.erase(repository.partition());
  if (checked && NeedsCopyOfReplica(checked->objects)) {
    reported_.emplace(repository.partition(), caller);
  } else {
    reported_.erase({repository.partition(), caller});
  }
  return checked ? EncodeFields(*checked) : Result<std::string>(checked.error());
}

Result<ReplicaChecks::Checked> ReplicaChecks::CheckHere(Repository& repository,
                                                        const CheckOptions& options) {
  std::optional<txn::Snapshot> snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  const auto info = QUORATE_TRY(snapshot->FindRepository(repository.id()));
  if (!info) {
    return Error(Code::kNotFound, "the repository was deleted");
  }
  Checked checked{.objects = {},
                  .lsn = snapshot->lsn(),
                  .references = QUORATE_TRY(DigestOfReferences(*snapshot))};
  const std::string view =
      fmt::format("{}/check-{:016x}.git", deps_.views, deps_.env.random.Next());
  QUORATE_TRY(txn::WriteGitView(deps_.env.files, *snapshot, *info, view,
                                {repository.objects().objects_directory()}, {.as_stored = true}));
  snapshot
      .reset();  // The check may take long, and purged bytes stay on the disk while one is held.
  Result<objects::FsckReport> found = repository.objects().Fsck(
      {.view = view, .cancelled = options.cancelled, .on_step = options.on_step});
  static_cast<void>(deps_.env.files.RemoveAll(view));  // The next start removes what is left.
  checked.objects = QUORATE_TRY(std::move(found));
  if (checked.objects.found == 0) {
    QUORATE_TRY(CompleteCheck(repository, options.cancelled, checked.objects));
  }
  QUORATE_TRY(CheckLfsFiles(repository, options, checked.objects));
  Judge(repository, checked.objects);
  return checked;
}

void ReplicaChecks::Judge(Repository& repository, objects::FsckReport& found) {
  if (repository.closing().stop_requested()) {
    return;  // A copy may have taken its place.
  }
  const PartitionId partition = repository.partition();
  KnownDamage damage = found.found == 0 ? KnownDamage::kNone : KnownDamage::kLfsFiles;
  if (NeedsCopyOfReplica(found)) {
    damage = KnownDamage::kObjects;
  } else if (deps_.verdict_on(partition).damage == KnownDamage::kReferences &&
             repository.transactions().members().voters.size() > 1) {
    // Wrong references stay wrong, but only a majority at the same entry shows them. Those of a sole voter are right.
    AddOtherReferences(found);
    damage = KnownDamage::kReferences;
  }
  deps_.on_checked(partition, damage);
}

void ReplicaChecks::Register(RpcServer& rpc) {
  rpc.Handle({internal::kCheckReplica, internal::kStopCheck, internal::kGiveUpReplica},
             Pool::kRemote, [this](const Call& call) { return Answer(call); });
}

}  // namespace quorate::cluster
