#include "cluster/other_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/liveness/accepted_links.h"
#include "cluster/partition/partition.h"
#include "cluster/recovery/damaged_log.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/detour_call.h"
#include "cluster/rpc/init_call.h"
#include "cluster/rpc/proto_calls.h"
#include "env/wait.h"
#include "peer/refusal.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kReportTimeout(10000);  // No message passes before its answer.
constexpr milliseconds kRollbackReportTimeout(2000);
constexpr milliseconds kHandOverMax(2000);
constexpr milliseconds kDisksWatchedAtRest(2000);
constexpr int kAsksPerWarning = 20;
constexpr int kQuiescedTicksAtOnce = 30;

// Nodes make these calls periodically, and the calls leave no work for the tasks of their receiver.
constexpr std::array kCallsAtRest = {internal::kReportHealth,      internal::kWritten,
                                     internal::kQuiesce,           internal::kFreeSpace,
                                     internal::kVersion,           internal::kReportUsage,
                                     internal::kRunMirrors,        internal::kSurveyGroups,
                                     internal::kListChangedGroups, internal::kCompareHistories};

}  // namespace

OtherNodes::OtherNodes(ClusterServices::Base base, const kv::WriteNumbers& writes,
                       DiskTimes& disk_times, DiskProbes& disk_probes)
    : base_(std::move(base)),
      disk_stalls_(disk_times),
      disk_probes_(disk_probes),
      nodes_([this](NodeId node, const NodeRecord& record) {
        if (joined_) {
          const bool removed = record.state == NodeRecord::State::kRemoved;
          addresses_->Listed(node, removed ? std::string() : record.peer_address);
        }
      }),
      rollback_(writes, base_.records, env_.logger, env_.random.Next()) {
}

OtherNodes::~OtherNodes() {
  base_.stores->logs->JoinSyncs(nullptr);
}

Status OtherNodes::Open() {
  if (QUORATE_TRY(base_.records.IsFencedLearner())) {
    return ExplainFencedLearner(base_.records.identity()->node);
  }
  peer::Identity self{.cluster = {},
                      .node = {},
                      .peer_address = base_.options.peer_address,
                      .http_address = {},
                      .versions = identity_.versions()};
  if (const std::optional<NodeIdentity>& known = base_.records.identity()) {
    self.cluster = known->cluster;
    self.node = known->node;
    self.incarnation = known->incarnation;
  } else {
    self.incarnation = QUORATE_TRY(base_.records.ChooseIncarnation(env_.random.Next()));
    waiting_incarnation_ = self.incarnation;
  }
  QUORATE_TRY(CheckForLostWrites());
  QUORATE_TRY(Connect(self));
  if (links_ == nullptr) {
    return Ok();
  }
  joiner_.emplace(Joiner::Deps{.options = base_.options,
                               .env = base_.env,
                               .stores = *base_.stores,
                               .data = base_.data,
                               .records = base_.records,
                               .nodes = nodes_,
                               .events = base_.events,
                               .rollback = rollback_,
                               .identity = identity_,
                               .links = *links_});
  fencing_.emplace(RollbackFencing::Deps{.options = base_.options,
                                         .env = base_.env,
                                         .stores = *base_.stores,
                                         .records = base_.records,
                                         .rollback = rollback_,
                                         .events = base_.events,
                                         .links = *links_});
  // A member that rejoins may wait long, and `cluster init` is no remedy.
  if (base_.options.init != nullptr && base_.records.identity()) {
    base_.options.init->Close(std::size_t{0});
  }
  meta_copier_.emplace(MetaCopier::Deps{.options = base_.options,
                                        .env = base_.env,
                                        .stores = *base_.stores,
                                        .guard = base_.guard,
                                        .data = base_.data,
                                        .records = base_.records,
                                        .router = router_,
                                        .rpc = rpc_,
                                        .links = *links_});
  QUORATE_TRY(joiner_->JoinIfNecessary(self.incarnation));
  waiting_incarnation_ = 0;
  if (base_.options.init != nullptr) {
    base_.options.init->Close(joiner_->bootstrapped_for());
  }
  descriptors_.SetCluster(base_.records.identity()->cluster);
  std::vector<std::string> join = base_.options.join;
  std::erase(join, self.peer_address);  // All nodes may have the same list.
  addresses_.emplace(base_.records.identity()->node, std::move(join), *links_, env_.logger);
  joined_ = true;
  StartTasks();
  return Ok();
}

Status OtherNodes::CheckForLostWrites() {
  const LostWrites lost = QUORATE_TRY(FindLostWrites(base_.data, env_.files));
  QUORATE_TRY(rollback_.Begin(lost.any));
  if (!lost.others.empty()) {
    QUORATE_TRY(rollback_.NoteRejoins(lost.others));
  }
  if (lost.any) {
    QUORATE_TRY(env_.files.RemoveAll(base_.data.lost_writes()));
    QUORATE_TRY(env_.files.Sync(base_.data.path()));
  }
  return Ok();
}

Status OtherNodes::Connect(peer::Identity& self) {
  peer::Handlers handlers{
      .on_message =
          [this](NodeId from, const std::string& bytes) {
            env_.rest->Disturb();
            router_.OnMessage(from, bytes);
          },
      .on_call =
          [this](const peer::Identity& from, std::string_view method, std::string request,
                 Respond respond) { OnCall(from, method, std::move(request), std::move(respond)); },
      .on_change = [this](NodeId node, bool alive,
                          bool refused) { OnChange(node, alive, refused); }};
  peer::Handlers direct = handlers;
  direct.on_call = [this](const peer::Identity& from, std::string_view method, std::string request,
                          Respond respond) {
    // A single call, as through `join`, does not show that the caller can connect to this node's address.
    if (method == internal::kWritten || method == internal::kReportHealth) {
      reach_.NoteCall(from.node);
    }
    OnCall(from, method, std::move(request), std::move(respond));
  };
  std::unique_ptr<peer::Links> made = QUORATE_TRY(base_.options.links(self, std::move(direct)));
  if (made == nullptr) {
    return Ok();
  }
  handlers.on_change = [this](NodeId node, bool alive, bool) { NoteReach(node, alive, false); };
  auto detours =
      std::make_unique<DetourLinks>(std::move(made), std::move(handlers), env_.clock, env_.logger);
  detours_ = detours.get();
  links_ = std::make_unique<internal::AcceptedLinks>(std::move(detours), rollback_, *pace_);
  links_->SetIdentity(self);  // Its port may have been chosen just now.
  identity_.SetPeerAddress(self.peer_address);
  base_.stores->logs->JoinSyncs([this](kv::WriteBatch& batch) { rollback_.SaveWith(batch); });
  return Ok();
}

void OtherNodes::StartTasks() {
  using namespace std::chrono_literals;
  const PeriodicTasks::Schedule tick{
      .period = txn::Pace::kPeriod, .first = 0ms, .at_rest = base_.options.sync_interval};
  ticking_.Add("tick", tick, [this] {
    for (const std::shared_ptr<Partition>& partition : base_.registry.ListTicking()) {
      partition->Tick();
    }
  });
  ticking_.Add("count_quiet", {kQuiescedTicksAtOnce * tick.period}, [this] {
    for (const std::shared_ptr<Partition>& partition : base_.registry.List()) {
      partition->CountQuiescedTicks(kQuiescedTicksAtOnce);
    }
  });
  ticking_.Add("report_writes", tick, [this] { ReportWrites(); });
  ticking_.Add("find_detours", tick, [this] { detours_->Tick(); });
  ticking_.Add("find_addresses", {.period = 1s, .at_rest = base_.options.sync_interval},
               [this] { addresses_->Search(); });
  watching_.Add(
      "watch_disk",
      {.period = DiskStallDetector::kPeriod, .first = 0ms, .at_rest = kDisksWatchedAtRest},
      [this] { WatchDisks(); });
  ticking_.Start();
  watching_.Start();
}

void OtherNodes::WatchDisks() {
  const std::chrono::nanoseconds now = env_.clock.Monotonic();
  const auto since = std::chrono::round<milliseconds>(now - std::exchange(watched_disks_at_, now));
  disk_stalls_.Tick(std::min(since, kDisksWatchedAtRest));
  env_.rest->DisturbIf(disk_stalls_.NeedsWatching());
  if (!links_->Peers().empty()) {  // The disks of a single node need no probes.
    disk_probes_.Poll(env_.rest->resting());
  }
}

void OtherNodes::LoadNodes(txn::TransactionManager& meta) {
  if (const Status loaded = nodes_.Load(meta); !loaded) {
    env_.logger.Warn("nodes not read", {{"reason", loaded.error().ToString()}});
  }
}

Status OtherNodes::FindOthers(Partition& meta) {
  LoadNodes(meta.transactions());
  QUORATE_TRY(joiner_->CheckRole());
  const bool decides_alone = meta.transactions().members().voters == std::vector{meta.replica()} &&
                             !base_.records.recovery();
  // The data may be a copy from before the others joined, or its first start may have lacked --join. A node that has or had
  // others continues whatever answers there: one of them may have bootstrapped a cluster by mistake.
  bool is_older = false;
  if (nodes_.List().size() <= 1) {
    const bool waits = decides_alone && !base_.data.was_restored() && base_.data.bootstrapped();
    is_older = QUORATE_TRY(AskJoinAddresses(waits)) && waits;
  }
  // A sole voter would serve an old copy until another node objects.
  const bool settled = env::RetryUntil(
      {.pause = milliseconds(10),
       .timeout = is_older ? env::kForever : kRollbackReportTimeout,
       .cancelled = is_older ? base_.options.cancelled : nullptr},
      [&] { return !decides_alone || links_->Peers().empty() || rollback_.durable() != 0; });
  return settled || !is_older ? Ok() : Error(Code::kCancelled, "the node is stopping");
}

// Returns whether a node of this cluster has answered. If it `waits`, it asks until one does, or until all have
// said that they are no members. Those that have yet to join may be waiting for this node.
Result<bool> OtherNodes::AskJoinAddresses(bool waits) {
  for (int asks = 0;; ++asks) {
    const std::vector<Error> errors = addresses_->AskJoinAddresses();
    for (const Error& error : errors) {
      if (peer::RefusalIn(error.message()) == peer::Refusal::kOtherCluster) {
        return Error(
            Code::kInvalidArgument,
            fmt::format("data directory {} has a cluster of its own, and --join names another one "
                        "({}). To join that one, start with an empty directory",
                        base_.data.path(), error.message()));
      }
      if (waits && peer::RefusalIn(error.message()) == peer::Refusal::kRemoved) {
        return Error(Code::kInvalidArgument,
                     "this node was removed from its cluster; it can join again with an empty data "
                     "directory");
      }
    }
    const bool answered = errors.size() < addresses_->CountJoinAddresses();
    const auto is_no_member = [](const Error& error) {
      return peer::SaysNotJoined(error.message()) || error.code() == Code::kInvalidArgument;
    };
    if (answered || !waits || std::ranges::all_of(errors, is_no_member)) {
      return answered;
    }
    QUORATE_TRY(base_.options.on_waiting());
    if (asks % kAsksPerWarning == 0) {
      env_.logger.Warn(
          "waiting for a node that --join names: this data directory knows of none, and may be an "
          "old copy. "
          "To serve alone, start without --join",
          {{"reason", errors.front().ToString()}});
    }
    if (!env::Sleep(milliseconds(500), base_.options.cancelled)) {
      return Error(Code::kCancelled, "the node is stopping");
    }
  }
}

void OtherNodes::WaitForPeers() {
  env::RetryUntil({.pause = milliseconds(10), .timeout = kRollbackReportTimeout},
                  [this] { return std::ranges::all_of(links_->Peers(), &peer::PeerState::alive); });
}

void OtherNodes::Serve(ClusterServices::Local local) {
  LoadNodes(local.meta);
  if (const Status loaded = descriptors_.Load(local.meta); !loaded) {
    env_.logger.Warn("descriptors not read", {{"reason", loaded.error().ToString()}});
  }
  joiner_->FinishRecovery();
  const ClusterServices::Network network{
      .links = *links_,
      .rpc = rpc_,
      .router = router_,
      .nodes = nodes_,
      .descriptors = descriptors_,
      .identity = identity_,
      .joiner = *joiner_,
      .rollback = rollback_,
      .reach = reach_,
      .pace = *pace_,
      .disk_stalls = disk_stalls_,
      .has_ended = [this](NodeId node) { return HasEnded(node); }};
  serves_ = true;
  services_.emplace(base_, network, std::move(local)).Start();
}

// These calls are answered also while the node starts and stops.
void OtherNodes::OnCall(const peer::Identity& from, std::string_view method, std::string request,
                        Respond respond) {
  env_.rest->DisturbIf(!std::ranges::contains(kCallsAtRest, method));
  // A node makes one of these calls every second.
  if (joined_ && (method == internal::kWritten || method == internal::kReportHealth ||
                  method == internal::kAddresses)) {
    addresses_->Heard(from.node, from.peer_address);
  }
  if (joined_ && method == internal::kAddresses) {
    std::move(respond)(addresses_->Answer());
  } else if (joined_ && method == internal::kDetour) {
    detours_->OnDetour(from.node, std::move(request), std::move(respond));
  } else if (method == internal::kJoin && waiting_incarnation_ != 0) {
    std::move(respond)(RefuseJoinWhileWaiting(from));
  } else if (method == internal::kInit) {
    AnswerInit(request, std::move(respond));
  } else if (method == internal::kWritten) {
    std::move(respond)(rollback_.Answer(from.node, request));
  } else if (method == internal::kFenceLearner && joined_) {
    rpc_.tasks().Post(env_.storage,
                      [this, request = std::move(request), respond = std::move(respond)]() mutable {
                        std::move(respond)(fencing_->Answer(request));
                      });
  } else {
    rpc_.OnCall(from.node, method, std::move(request), std::move(respond));
  }
}

// A caller on the peer port may do whatever a node may, so it needs no further proof.
void OtherNodes::AnswerInit(const std::string& request, Respond respond) {
  const auto nodes = DecodeFields<std::uint64_t>(request);
  if (!nodes) {
    std::move(respond)(MalformedCall(internal::kInit));
  } else if (rpc_.is_open()) {
    std::move(respond)(EncodeFields(internal::InitResponse{
        .founded = false, .nodes = std::max<std::size_t>(services_->ListNodes().size(), 1)}));
  } else if (waiting_incarnation_ == 0 || base_.options.init == nullptr) {
    std::move(respond)(Error(Code::kUnavailable, "the node is starting or stopping"));
  } else {
    base_.options.init->Make(
        {.nodes = *nodes, .unattended = true},
        [respond = std::move(respond)](const Result<std::size_t>& founded_for) mutable {
          std::move(respond)(founded_for ? Result<std::string>(EncodeFields(internal::InitResponse{
                                               .founded = *founded_for > 0, .nodes = 0}))
                                         : founded_for.error());
        });
  }
}

Error OtherNodes::RefuseJoinWhileWaiting(const peer::Identity& from) const {
  const InitRequest* const init = base_.options.init;
  // In this order: Open() ends the waiting before it ends the request.
  const bool bootstraps = (init != nullptr && init->is_begun()) || waiting_incarnation_ == 0;
  const std::string_view why = from.incarnation == waiting_incarnation_ ? peer::kAskedItself
                               : bootstraps                             ? kIsBootstrapping
                                                                        : peer::kNotJoined;
  return {Code::kUnavailable, std::string(why)};
}

void OtherNodes::OnChange(NodeId node, bool alive, bool refused) {
  env_.logger.Info(alive ? "node reachable" : "node not reachable",
                   {{"node", node.value}, {"refused", refused}});
  {
    const MutexLock lock(mutex_);
    if (refused) {
      ended_.insert(node);
    } else {
      ended_.erase(node);
    }
  }
  NoteReach(node, alive, refused);
}

// A firewall can refuse connections too, and then a third node may still reach it.
bool OtherNodes::HasEnded(NodeId node) const {
  if (links_->Reaches(node)) {
    return false;
  }
  const MutexLock lock(mutex_);
  return ended_.contains(node);
}

void OtherNodes::NoteReach(NodeId node, bool alive, bool refused) {
  env_.rest->Disturb();
  if (alive) {
    rollback_.Reconnected(node);
    if (joined_) {
      ticking_.Post([this] { ReportWrites(); });  // Until then it gets no messages.
    }
  }
  if (alive) {
    return;
  }
  // A quiesced catalog has counted no time, but the link's silence may have outlasted its election timeout.
  const auto is_silent = [&](const peer::PeerState& peer) {
    return peer.node == node && peer.unreached_for() >= 2 * pace_->election_timeout();
  };
  const bool has_timed_out = joined_ && std::ranges::any_of(links_->Peers(), is_silent);
  for (const std::shared_ptr<Partition>& partition : base_.registry.List()) {
    partition->NoteUnreachable(node);
    if (refused || (has_timed_out && partition->id() == kMetaPartition)) {
      partition->ForgetLeader(node);
    }
  }
}

void OtherNodes::ReportWrites() {
  for (const peer::PeerState& peer : links_->Peers()) {
    const std::optional<std::string> report =
        links_->Reaches(peer.node) ? rollback_.NextReport(peer.node) : std::nullopt;
    if (!report) {
      continue;
    }
    links_->Call(peer.node, peer::Channel::kControl, std::string(internal::kWritten), *report,
                 kReportTimeout, [this, node = peer.node](const Result<std::string>& answer) {
                   Heed(node, rollback_.Answered(node, answer));
                 });
  }
}

void OtherNodes::Heed(NodeId node, RollbackDetector::Verdict verdict) {
  if (verdict == RollbackDetector::Verdict::kAccepted) {
    rpc_.tasks().Post(env_.storage, [this] { rollback_.NoteAccepted(); });
  } else if (verdict == RollbackDetector::Verdict::kForgotten) {
    rpc_.tasks().Post(env_.remote, [this, node, serves = serves_.load()] {
      if (fencing_->Stands(node, serves) && rollback_.GiveWay()) {
        joiner_->StartOver(node);
      }
    });
  }
}

void OtherNodes::Behind(PartitionId partition, ReplicaId leader) {
  if (rpc_.is_open() && partition != kMetaPartition) {
    services_->provisioner().Behind(partition, leader);
  }
}

void OtherNodes::Renamed(PartitionId partition) {
  if (rpc_.is_open()) {
    services_->NoteRenamed(partition);
  }
}

void OtherNodes::UseVersion(std::uint32_t version) {
  identity_.SetOldestVersion(version);
  if (links_ != nullptr) {
    links_->SetIdentity(identity_.ForPeers());
  }
}

void OtherNodes::Announce(std::string http_address) {
  identity_.SetHttpAddress(std::move(http_address));
  links_->SetIdentity(identity_.ForPeers());
  services_->AnnounceSoon();
}

void OtherNodes::HandOver() {
  if (base_.recovery.held()) {  // No other node would notice.
    return;
  }
  std::vector<std::shared_ptr<Partition>> handed;
  for (const std::shared_ptr<Partition>& partition : base_.registry.List()) {
    if (!partition->transactions().status().leading) {
      continue;
    }
    Partition::Group group = partition->DescribeGroup();
    std::erase_if(group.progress, [&](const consensus::PeerProgress& peer) {
      return peer.learner || !peer.recent_active || peer.id == partition->replica();
    });
    const auto next = std::ranges::min_element(group.progress, {}, [&](const auto& peer) {
      // An unproven node is as good as any: the time for a stop is short, so the longer log decides.
      const Fitness fitness =
          services_ ? services_->health().table().FitnessOf(NodeOf(peer.id)) : Fitness::kFit;
      const bool outside =
          services_ && services_->health().Of(NodeOf(peer.id)).outside_leader_zones;
      return std::tuple(std::max(fitness, Fitness::kUnproven), outside,
                        group.last.value - peer.matched.value);
    });
    if (next != group.progress.end() && partition->TransferLeadership(next->id)) {
      handed.push_back(partition);
    }
  }
  const auto leads = [](const std::shared_ptr<Partition>& partition) {
    return partition->transactions().status().leading;
  };
  env::RetryUntil({.pause = milliseconds(10), .timeout = kHandOverMax + 2 * pace_->round()},
                  [&] { return std::ranges::none_of(handed, leads); });
}

void OtherNodes::StopServing() {
  if (services_) {
    services_->StopServing();
  }
}

void OtherNodes::Stop() {
  ticking_.Stop();
  watching_.Stop();
  if (links_ != nullptr) {
    links_->Stop();
    ticking_.Stop();  // OnChange() may have posted meanwhile.
  }
  // These wait for partitions and other nodes, which answer no more.
  if (services_) {
    services_->Stop();
  }
  rpc_.tasks().Wait();
  disk_probes_.Stop();
}

}  // namespace quorate::cluster
