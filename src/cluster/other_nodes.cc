#include "cluster/other_nodes.h"

#include <algorithm>
#include <chrono>
#include <latch>
#include <map>
#include <thread>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr milliseconds kTick(100);
constexpr int kTicksPerPlacement = 5;
constexpr int kTicksPerQuestion = 10;
constexpr int kTicksPerRoom = 100;
constexpr seconds kReportTimeout(2);
constexpr seconds kTransferTimeout(10);
constexpr milliseconds kFoundTimeout(2000);
constexpr milliseconds kHandOverMax(2000);

}  // namespace

OtherNodes::OtherNodes(const NodeOptions& options, const NodeEnv& env, const DiskGuard& guard,
                       std::shared_ptr<const NodeStores> stores, const kv::WriteNumbers& writes,
                       DataDirectory& data, LocalRecords& records, PartitionRegistry& registry,
                       ClusterVersion& version, LiveRecovery& recovery, NodeEvents& events)
    : options_(options),
      env_(env),
      guard_(guard),
      stores_(std::move(stores)),
      data_(data),
      records_(records),
      registry_(registry),
      version_(version),
      recovery_(recovery),
      events_(events),
      clock_strand_(env_.storage.NewStrand()),
      nodes_([this](NodeId node, const NodeRecord& record) {
        if (joined_) {
          const bool removed = record.state == NodeRecord::State::kRemoved;
          addresses_->Listed(node, removed ? std::string() : record.peer_address);
        }
      }),
      old_copies_(writes, records_, env_.logger, env_.random.Next()),
      contact_(env_.clock) {
}

OtherNodes::~OtherNodes() {
  stores_->logs->JoinSyncs(nullptr);
}

void OtherNodes::Serve(txn::TransactionManager& meta, Catalog& catalog, Repositories& repositories,
                       ObjectTasks& object_tasks, ReplicaChecks& replica_checks, Reporter report) {
  object_tasks_ = &object_tasks;
  replica_checks_ = &replica_checks;
  report_ = std::move(report);
  meta_ = &meta;
  catalog_ = &catalog;
  repositories_ = &repositories;
  if (const Status loaded = nodes_.Load(meta); !loaded) {
    env_.logger.Warn("nodes not read", {{"reason", loaded.error().ToString()}});
  }
  FinishRecovery();
  checkpoints_ = std::make_unique<CheckpointSource>(
      env_, [this](PartitionId id) { return registry_.Find(id); });
  health_ = std::make_unique<NodeHealth>(
      NodeHealth::Deps{.clock = env_.clock, .log = log_watch_, .guard = guard_, .links = *links_});
  lagging_ = std::make_unique<LaggingReplicas>(LaggingReplicas::Deps{.self = self(),
                                                                     .clock = env_.clock,
                                                                     .guard = guard_,
                                                                     .health = *health_,
                                                                     .registry = registry_,
                                                                     .links = *links_});
  keeper_ = std::make_unique<ReplicaProvisioner>(
      ReplicaProvisioner::Deps{.env = env_,
                               .stores = stores_,
                               .data = data_,
                               .records = records_,
                               .catalog = catalog,
                               .repositories = repositories,
                               .links = *links_,
                               .registry = registry_,
                               .guard = guard_,
                               .lagging = *lagging_,
                               .events = events_,
                               .copy_bytes_per_second = options_.copy_bytes_per_second});
  survey_ = std::make_unique<GroupSurvey>(GroupSurvey::Deps{.env = env_,
                                                            .stores = *stores_,
                                                            .records = records_,
                                                            .registry = registry_,
                                                            .catalog = catalog,
                                                            .links = *links_});
  rooms_ = std::make_unique<NodeCapacity>(
      NodeCapacity::Deps{.guard = guard_, .records = records_, .links = *links_});
  sizes_ = std::make_unique<ReplicaSizes>(env_, *stores_, records_);
  repair_ = std::make_unique<ReplicaRepair>(ReplicaRepair::Deps{.env = env_,
                                                                .stores = *stores_,
                                                                .records = records_,
                                                                .registry = registry_,
                                                                .catalog = catalog,
                                                                .repositories = repositories,
                                                                .keeper = *keeper_,
                                                                .survey = *survey_,
                                                                .links = *links_});
  orders_ = std::make_unique<ManualMoves>(meta, env_.clock);
  placement_ =
      std::make_unique<Placement>(Placement::Deps{.env = env_,
                                                  .stores = *stores_,
                                                  .records = records_,
                                                  .registry = registry_,
                                                  .catalog = catalog,
                                                  .nodes = nodes_,
                                                  .meta = meta,
                                                  .repositories = repositories,
                                                  .survey = *survey_,
                                                  .health = *health_,
                                                  .rooms = *rooms_,
                                                  .orders = *orders_,
                                                  .links = *links_,
                                                  .replace_after = options_.replace_after});
  balancer_ = std::make_unique<Balancer>(Balancer::Deps{.env = env_,
                                                        .records = records_,
                                                        .meta = meta,
                                                        .survey = *survey_,
                                                        .rooms = *rooms_,
                                                        .orders = *orders_,
                                                        .placement = *placement_,
                                                        .links = *links_});
  sleep_ = std::make_unique<Hibernation>(Hibernation::Deps{.env = env_,
                                                           .records = records_,
                                                           .registry = registry_,
                                                           .catalog = catalog,
                                                           .placement = *placement_,
                                                           .lagging = *lagging_,
                                                           .health = *health_,
                                                           .repositories = repositories,
                                                           .links = *links_});
  referrals_ = std::make_unique<ReplicaLocator>(
      ReplicaLocator::Deps{.random = env_.random,
                           .clock = env_.clock,
                           .version = version_,
                           .catalog = catalog,
                           .nodes = nodes_,
                           .meta = meta,
                           .repositories = repositories,
                           .lagging = *lagging_,
                           .links = *links_,
                           .self = [this] { return SelfForRequests(); }});
  serving_ = true;
  StoreAnnouncement();
}

void OtherNodes::OnChange(NodeId node, bool alive, bool refused) {
  env_.logger.Info(alive ? "node reachable" : "node not reachable",
                   {{"node", node.value}, {"refused", refused}});
  if (alive) {
    old_copies_.Reconnected(node);
    ++calls_;
    clock_strand_->Post([this] {
      if (!stopped_) {
        ReportWrites();  // Until then it gets no messages.
      }
      --calls_;
    });
  }
  if (alive || !refused) {
    return;
  }
  for (const std::shared_ptr<Partition>& partition : registry_.List()) {
    partition->ForgetLeader(node);
  }
}

// --- The cluster ---

std::vector<NodeDescription> OtherNodes::List() const {
  std::vector<NodeDescription> list;
  for (const auto& [node, record] : nodes_.List()) {
    if (record.state == NodeRecord::State::kRemoved) {
      continue;
    }
    list.push_back({.id = node,
                    .http_address = record.http_address,
                    .peer_address = record.peer_address,
                    .zone = record.zone,
                    .alive = node == self() || links_->IsAlive(node),
                    .leaving = record.state == NodeRecord::State::kLeaving,
                    .drained = record.state == NodeRecord::State::kDrained,
                    .problems = ProblemsOf(node)});
  }
  return list;
}

std::vector<std::string> OtherNodes::ProblemsOf(NodeId node) const {
  if (health_ == nullptr) {
    return {};
  }
  return (node == self() ? health_->Here() : health_->Of(node)).Problems();
}

std::vector<TransferDescription> OtherNodes::Transfers() const {
  return keeper_ == nullptr ? std::vector<TransferDescription>() : keeper_->Transfers();
}

FaultReport OtherNodes::Faults() const {
  std::vector<NodeId> unreachable;
  for (const peer::PeerState& peer : links_->Peers()) {
    if (!peer.alive) {
      unreachable.push_back(peer.node);
    }
  }
  return {.unreachable = std::move(unreachable), .events = events_.List()};
}

NodeReports OtherNodes::AskForReports(const std::vector<PartitionId>& unknown) {
  std::vector<NodeId> others;
  for (const peer::PeerState& peer : links_->Peers()) {
    if (peer.alive) {
      others.push_back(peer.node);
    }
  }
  return cluster::AskForReports(*links_, others, unknown);
}

std::vector<ReplicaId> OtherNodes::ChooseFirstMembers() {
  std::vector<NodeId> others;
  std::vector<NodeId> away;
  std::vector<NodeId> drained;
  Zones zones = {{self(), options_.zone}};
  for (const auto& [node, record] : nodes_.List()) {
    const bool alive = links_->IsAlive(node);
    zones.insert_or_assign(node, record.zone);
    if (node == self()) {
      continue;
    }
    if (record.state == NodeRecord::State::kMember) {
      (alive ? others : away).push_back(node);
    } else if (record.state == NodeRecord::State::kDrained && alive) {
      drained.push_back(node);
    }
  }
  if (others.size() < 2) {  // Better than a node that is away.
    others.insert(others.end(), drained.begin(), drained.end());
  }
  if (others.empty() && away.empty() && self() == NodeId{1}) {
    return {};  // As a node without a cluster writes it: replica 1, which is on node 1.
  }
  return cluster::ChooseFirstMembers(self(), std::move(others), std::move(away), env_.random.Next(),
                                     zones, WeighRooms(rooms_->List(), /*bytes=*/0));
}

// Goes on when a majority has its replica. The others create theirs meanwhile.
void OtherNodes::BootstrapOnPeers(const std::string& name, const CatalogRecord& record,
                                  Callback<> done) {
  std::vector<NodeId> others = NodesOf(record.first_members);
  std::erase(others, self());
  TellOfRepository(name, others, record.first_members.size() / 2, std::move(done));
}

void OtherNodes::DeletedElsewhere(const std::string& name, Callback<> done) {
  std::vector<NodeId> others;
  for (const peer::PeerState& peer : links_->Peers()) {
    if (peer.alive) {
      others.push_back(peer.node);
    }
  }
  TellOfRepository(name, others, others.size(), std::move(done));
}

// The directory has another record of the repository, or none, since before this call. Runs `done` when
// `needed` of the nodes have opened it, or all have answered.
void OtherNodes::TellOfRepository(const std::string& name, const std::vector<NodeId>& nodes,
                                  std::size_t needed, Callback<> done) {
  if (nodes.empty()) {
    std::move(done)();
    return;
  }
  const std::string request = EncodeFields(internal::BootstrapRequest{.repository = name});
  struct Waiting {
    Mutex mutex{};
    std::size_t answers;  // That are to come.
    std::size_t needed;
    Callback<> done;
  };
  const auto waiting = std::make_shared<Waiting>();
  waiting->answers = nodes.size();
  waiting->needed = needed;
  waiting->done = std::move(done);
  const auto answered = [waiting](const Result<std::string>& result) {
    Callback<> go_on;
    {
      const MutexLock lock(waiting->mutex);
      --waiting->answers;
      waiting->needed -= result && waiting->needed > 0 ? 1 : 0;
      if (waiting->needed == 0 || waiting->answers == 0) {
        go_on = std::exchange(waiting->done, nullptr);
      }
    }
    if (go_on != nullptr) {
      std::move(go_on)();
    }
  };
  for (const NodeId node : nodes) {
    links_->Call(node, peer::Channel::kCalls, std::string(internal::kBootstrap), request,
                 kFoundTimeout, answered);
  }
}

// A node answers a question about a repository when its directory is current. No repository has this
// name.
std::vector<NodeId> OtherNodes::ShareDirectory() {
  const std::string request = EncodeFields(internal::BootstrapRequest{.repository = ""});
  std::vector<NodeId> missed;
  for (const auto& [node, record] : nodes_.List()) {
    if (node == self() || record.state == NodeRecord::State::kRemoved) {
      continue;
    }
    const bool told =
        links_->IsAlive(node) && internal::WaitForCall(*links_, node, peer::Channel::kCalls,
                                                       internal::kBootstrap, request, kFoundTimeout)
                                         .error()
                                         .code() == Code::kNotFound;
    if (!told) {
      missed.push_back(node);
    }
  }
  return missed;
}

Status OtherNodes::TransferLeadership(PartitionId partition, ReplicaId leader, ReplicaId to) {
  QUORATE_TRY(internal::WaitForCall(
      *links_, NodeOf(leader), peer::Channel::kCalls, internal::kTransferLeadership,
      EncodeFields(internal::TransferLeadershipRequest{.partition = partition, .to = to}),
      kTransferTimeout));
  return Ok();
}

void OtherNodes::Behind(PartitionId partition, ReplicaId leader) {
  if (serving_ && partition != kMetaPartition) {
    keeper_->Behind(partition, leader);
  }
}

// --- Time ---

void OtherNodes::Tick() {
  if (stopped_) {
    return;
  }
  for (const std::shared_ptr<Partition>& partition : registry_.List()) {
    partition->Tick();
  }
  ++ticks_;
  if (ticks_ % kTicksPerQuestion == 0) {
    addresses_->Search();
  }
  if (serving_) {
    contact_.Note(ReachesLeader());
    AnswerQuestions();
    health_->Poll();
    if (ticks_ % kTicksPerQuestion == 0) {
      HeedRefusals();
    }
    if (ticks_ % kTicksPerRoom == kTicksPerQuestion) {
      rooms_->AskOthers();
    }
  }
  if (ticks_ % kTicksPerPlacement == 0 && serving_) {
    StartChore(placing_, [this] {
      RemoveFormerNodes();
      placement_->PlaceMembers();
    });
    StartChore(making_room_, [this] { sleep_->MakeRoom(); });
  }
  ReportWrites();
  timer_ = env_.timers.After(kTick, *clock_strand_, [this] { Tick(); });
}

// A process whose disk hangs still answers other nodes, so they would never replace it. Ending it helps only if they can
// go on without it.
void OtherNodes::WatchLog() {
  if (stopped_) {
    return;
  }
  log_watch_.Tick();
  if (serving_ && log_watch_.Hangs() && health_->CountOthersWithFastLogs() >= 2) {
    options_.on_fatal(
        Error(Code::kUnavailable,
              "the disk has not answered for 30 seconds; the other nodes go on without this one"));
    return;
  }
  if (serving_ && ++watches_ % kTicksPerQuestion == 0) {
    health_->AskOthers();
  }
  watch_timer_ =
      env_.timers.After(DiskStallDetector::kPeriod, *watch_strand_, [this] { WatchLog(); });
}

Status OtherNodes::CheckContact() const {
  if (!links_->Peers().empty()) {  // Otherwise clients have no other node to turn to.
    QUORATE_TRY(log_watch_.Check());
  }
  return contact_.Check();
}

// Of the directory. A learner does not notice by itself that its leader is lost.
bool OtherNodes::ReachesLeader() const {
  const NodeId leader = NodeOf(meta_->members().leader);
  return leader.value != 0 && (leader == self() || links_->IsAlive(leader));
}

void OtherNodes::ReportWrites() {
  for (const peer::PeerState& peer : links_->Peers()) {
    const std::optional<std::string> report =
        peer.alive ? old_copies_.NextReport(peer.node) : std::nullopt;
    if (!report) {
      continue;
    }
    links_->Call(peer.node, peer::Channel::kControl, std::string(internal::kWritten), *report,
                 kReportTimeout, [this, node = peer.node](const Result<std::string>& answer) {
                   const RollbackDetector::Verdict verdict = old_copies_.Answered(node, answer);
                   if (verdict == RollbackDetector::Verdict::kNothingNew) {
                     return;
                   }
                   ++calls_;
                   env_.storage.Post([this, node, verdict] {
                     if (verdict == RollbackDetector::Verdict::kForgotten) {
                       StartAnew(node);
                     }
                     old_copies_.NoteAccepted();
                     --calls_;
                   });
                 });
  }
}

void OtherNodes::KeepHouse(std::chrono::nanoseconds unused_since) {
  if (serving_) {
    StartChore(keeping_house_, [this, unused_since] { KeepHouseNow(unused_since); });
  }
}

void OtherNodes::KeepHouseNow(std::chrono::nanoseconds unused_since) {
  recovery_.Poll();
  checkpoints_->Expire();
  lagging_->KeepHouse();
  StoreAnnouncement();
  old_copies_.Save();
  StartChore(repairing_, [this] { repair_->Poll(); });
  sizes_->Poll(registry_.List());
  placement_->KeepHouse();
  balancer_->Continue();
  AskAboutRemoved();
  sleep_->PutToSleep(unused_since);
  sleep_->WakeForReturned();
  if (nodes_.List().size() > 1) {
    repositories_->MarkRemoved();
    for (const auto& [name, record] : catalog_->List()) {
      if (record.state == CatalogRecord::State::kCreating) {
        repositories_->Finish(name);
      } else if (record.state == CatalogRecord::State::kDeleting && meta_->status().leading) {
        // The node that began it may be gone.
        repositories_->Delete(
            name, [](const Status&) {}, record.partition);
      }
    }
  }
}

void OtherNodes::StartChore(std::atomic<bool>& running, env::Task chore) {
  if (running.exchange(true)) {
    return;
  }
  ++calls_;
  env_.remote.Post([this, &running, chore = std::move(chore)]() mutable {
    std::move(chore)();
    running = false;
    --calls_;
  });
}

// --- Stop ---

void OtherNodes::HandOver() {
  if (recovery_.held()) {  // No other node would notice.
    return;
  }
  std::vector<std::shared_ptr<Partition>> handed;
  for (const std::shared_ptr<Partition>& partition : registry_.List()) {
    if (!partition->transactions().status().leading) {
      continue;
    }
    Partition::Group group = partition->DescribeGroup();
    std::erase_if(group.progress, [&](const consensus::PeerProgress& peer) {
      return peer.learner || !peer.recent_active || peer.id == partition->replica();
    });
    const auto next =
        std::ranges::max_element(group.progress, {}, &consensus::PeerProgress::matched);
    if (next != group.progress.end() && partition->TransferLeadership(next->id)) {
      handed.push_back(partition);
    }
  }
  const std::chrono::nanoseconds begun = env_.clock.Monotonic();
  const auto leads = [](const std::shared_ptr<Partition>& partition) {
    return partition->transactions().status().leading;
  };
  while (std::ranges::any_of(handed, leads) && env_.clock.Monotonic() - begun < kHandOverMax) {
    std::this_thread::sleep_for(milliseconds(10));
  }
}

void OtherNodes::StopServing() {
  serving_ = false;
  if (keeper_ != nullptr) {
    keeper_->Stop();
  }
  if (checkpoints_ != nullptr) {
    checkpoints_->Expire(/*all=*/true);
  }
  if (referrals_ != nullptr) {
    referrals_->Stop();
  }
}

void OtherNodes::Stop() {
  stopped_ = true;
  std::latch stopped(2);
  clock_strand_->Post([this, &stopped] {
    timer_.reset();
    stopped.count_down();
  });
  watch_strand_->Post([this, &stopped] {
    watch_timer_.reset();
    stopped.count_down();
  });
  stopped.wait();
  if (links_ != nullptr) {
    links_->Stop();
  }
  while (calls_ > 0) {  // They wait for partitions and other nodes, which answer no more.
    std::this_thread::sleep_for(milliseconds(5));
  }
}

}  // namespace quorate::cluster
