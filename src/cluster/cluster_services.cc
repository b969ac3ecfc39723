#include "cluster/cluster_services.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/partition/removal_witness.h"
#include "cluster/placement/first_members.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"

namespace quorate::cluster {
namespace {

std::optional<bool> IsInLeaderZone(const NodeOptions& options) {
  return options.leader_zones.empty()
             ? std::nullopt
             : std::optional(std::ranges::count(options.leader_zones, options.zone) > 0);
}

}  // namespace

ClusterServices::ClusterServices(Base base, Network network, Local local)
    : base_(std::move(base)),
      network_(std::move(network)),
      local_(std::move(local)),
      checkpoints_(
          base_.env, [this](PartitionId id) { return base_.registry.Find(id); },
          [this](NodeId node) { return network_.links.Reaches(node); },
          [this](NodeId node) { return network_.nodes.IsReadReplica(node); }),
      health_({.clock = base_.env.clock,
               .log = network_.disk_stalls,
               .guard = base_.guard,
               .links = network_.links,
               .self = self_,
               .probe_port = base_.options.probe_port,
               .in_leader_zone = IsInLeaderZone(base_.options),
               .read_replica = is_read_replica_,
               .catalog_quiesced_at = [this] { return FindCatalogQuiesced(); }}),
      lagging_({.self = self_,
                .clock = base_.env.clock,
                .guard = base_.guard,
                .health = health_,
                .registry = base_.registry,
                .links = network_.links}),
      provisioner_({.env = base_.env,
                    .stores = base_.stores,
                    .data = base_.data,
                    .records = base_.records,
                    .catalog = local_.catalog,
                    .repositories = local_.repositories,
                    .links = network_.links,
                    .registry = base_.registry,
                    .guard = base_.guard,
                    .lagging = lagging_,
                    .events = base_.events,
                    .copy_bytes_per_second = base_.options.copy_bytes_per_second}),
      survey_({.env = base_.env,
               .stores = *base_.stores,
               .records = base_.records,
               .registry = base_.registry,
               .catalog = local_.catalog,
               .descriptors = network_.descriptors,
               .lagging = lagging_,
               .links = network_.links}),
      capacity_({.guard = base_.guard, .records = base_.records, .links = network_.links}),
      sizes_(
          {.env = base_.env,
           .stores = *base_.stores,
           .records = base_.records,
           .catalog = local_.catalog,
           .folder_of = [this](StorageId storage_id) { return base_.data.partition(storage_id); }}),
      repair_({.env = base_.env,
               .stores = *base_.stores,
               .records = base_.records,
               .registry = base_.registry,
               .catalog = local_.catalog,
               .repositories = local_.repositories,
               .provisioner = provisioner_,
               .comparison = comparison_,
               .links = network_.links}),
      set_aside_({.env = base_.env,
                  .stores = *base_.stores,
                  .data = base_.data,
                  .records = base_.records,
                  .registry = base_.registry,
                  .catalog = local_.catalog,
                  .nodes = network_.nodes,
                  .repositories = local_.repositories,
                  .survey = survey_,
                  .links = network_.links}),
      orders_(local_.meta, base_.env.wall),
      roles_({.self = self_,
              .nodes = network_.nodes,
              .meta = local_.meta,
              .health = health_,
              .links = network_.links,
              .replace_after = base_.options.replace_after,
              .leader_zones = base_.options.leader_zones,
              .has_ended = network_.has_ended}),
      release_({.clock = base_.env.clock,
                .registry = base_.registry,
                .catalog = local_.catalog,
                .repositories = local_.repositories,
                .roles = roles_,
                .lagging = lagging_,
                .links = network_.links}),
      commands_({.env = base_.env,
                 .catalog = local_.catalog,
                 .nodes = network_.nodes,
                 .meta = local_.meta,
                 .roles = roles_,
                 .survey = survey_,
                 .capacity = capacity_,
                 .orders = orders_}),
      departures_({.env = base_.env,
                   .stores = *base_.stores,
                   .records = base_.records,
                   .registry = base_.registry,
                   .catalog = local_.catalog,
                   .nodes = network_.nodes,
                   .meta = local_.meta,
                   .roles = roles_,
                   .commands = commands_,
                   .survey = survey_,
                   .links = network_.links,
                   .leave_notice = base_.options.leave_notice}),
      placement_({.env = base_.env,
                  .stores = *base_.stores,
                  .records = base_.records,
                  .registry = base_.registry,
                  .catalog = local_.catalog,
                  .descriptors = network_.descriptors,
                  .nodes = network_.nodes,
                  .meta = local_.meta,
                  .repositories = local_.repositories,
                  .roles = roles_,
                  .departures = departures_,
                  .health = health_,
                  .capacity = capacity_,
                  .release = release_,
                  .chosen = chosen_leaders_,
                  .links = network_.links}),
      removal_waits_({.data = base_.data,
                      .catalog = local_.catalog,
                      .nodes = network_.nodes,
                      .roles = roles_,
                      .survey = survey_,
                      .departures = departures_,
                      .placement = placement_,
                      .provisioner = provisioner_,
                      .links = network_.links}),
      waker_({.stores = *base_.stores,
              .registry = base_.registry,
              .roles = roles_,
              .placement = placement_,
              .queues = local_.queues,
              .open_max = base_.options.open_partitions_max}),
      balancer_({.env = base_.env,
                 .records = base_.records,
                 .meta = local_.meta,
                 .survey = survey_,
                 .catalog = local_.catalog,
                 .capacity = capacity_,
                 .orders = orders_,
                 .chosen = chosen_leaders_,
                 .roles = roles_,
                 .placement = placement_,
                 .links = network_.links,
                 .round = base_.options.sync_interval,
                 .moves_max = static_cast<std::size_t>(
                     CountUnfinishedMax(base_.options.open_partitions_max))}),
      publisher_({.registry = base_.registry,
                  .catalog = local_.catalog,
                  .descriptors = network_.descriptors,
                  .meta = local_.meta}),
      hibernation_({.env = base_.env,
                    .records = base_.records,
                    .registry = base_.registry,
                    .catalog = local_.catalog,
                    .placement = placement_,
                    .publisher = publisher_,
                    .provisioner = provisioner_,
                    .lagging = lagging_,
                    .health = health_,
                    .repositories = local_.repositories,
                    .links = network_.links}),
      catch_up_({.stores = *base_.stores,
                 .records = base_.records,
                 .registry = base_.registry,
                 .catalog = local_.catalog,
                 .health = health_,
                 .repositories = local_.repositories,
                 .links = network_.links}),
      takeover_({.self = self_,
                 .address = network_.identity.peer_address(),
                 .env = base_.env,
                 .store = *base_.stores->store,
                 .records = base_.records,
                 .events = base_.events,
                 .nodes = network_.nodes,
                 .meta = local_.meta,
                 .peers = health_.table(),
                 .survey = survey_,
                 .links = network_.links}),
      readiness_({.self = self_,
                  .records = base_.records,
                  .env = base_.env,
                  .registry = base_.registry,
                  .catalog = local_.catalog,
                  .nodes = network_.nodes,
                  .meta = local_.meta,
                  .repositories = local_.repositories,
                  .health = health_,
                  .reach = network_.reach,
                  .survey = survey_,
                  .catch_up = catch_up_,
                  .takeover = takeover_,
                  .links = network_.links,
                  .woken_max = static_cast<std::size_t>(
                      CountUnfinishedMax(base_.options.open_partitions_max)),
                  .awaits_repair = std::bind_front(&Scrubber::AwaitsRepair, &local_.scrubber),
                  .ask_conditions = std::bind_front(&ClusterServices::AskForConditions, this)}),
      locator_({.random = base_.env.random,
                .clock = base_.env.clock,
                .guard = base_.guard,
                .disk_stalls = network_.disk_stalls,
                .catalog = local_.catalog,
                .descriptors = network_.descriptors,
                .nodes = network_.nodes,
                .peers = health_.table(),
                .meta = local_.meta,
                .repositories = local_.repositories,
                .lagging = lagging_,
                .links = network_.links,
                .self = [this] { return network_.identity.ForRequests(); },
                .is_read_replica = is_read_replica_}),
      gc_({.env = base_.env,
           .stores = *base_.stores,
           .records = base_.records,
           .registry = base_.registry,
           .catalog = local_.catalog,
           .descriptors = network_.descriptors,
           .repositories = local_.repositories,
           .links = network_.links,
           .tasks = network_.rpc.tasks()}),
      notices_({.self = self_,
                .env = base_.env,
                .meta = local_.meta,
                .catalog = local_.catalog,
                .nodes = network_.nodes,
                .health = health_,
                .provisioner = provisioner_,
                .links = network_.links,
                .tasks = network_.rpc.tasks()}),
      deletion_({.self = self_,
                 .env = base_.env,
                 .stores = *base_.stores,
                 .records = base_.records,
                 .meta = local_.meta,
                 .catalog = local_.catalog,
                 .nodes = network_.nodes,
                 .repositories = local_.repositories,
                 .links = network_.links,
                 .rpc = network_.rpc}) {
  RegisterCalls();
  AddTasks();
  local_.queues.scanner.OnDeleted([this](PartitionId id) {
    placement_.Forget(id);
    hibernation_.Forget(id);
  });
}

void ClusterServices::RegisterCalls() {
  RpcServer& rpc = network_.rpc;
  const auto add = [&rpc](auto&... parts) { (parts.Register(rpc), ...); };
  add(network_.joiner, base_.recovery, local_.archive_wait, local_.replica_checks, local_.scrubber,
      checkpoints_, health_, survey_, repair_, set_aside_, release_, departures_, placement_,
      hibernation_, catch_up_, locator_, gc_, notices_, deletion_, comparison_, local_.probe,
      local_.quotas, chosen_leaders_, removal_waits_, shrinker_);
  local_.object_tasks.Register(rpc, [this] { return locator_.CheckDisks(/*creates=*/true, ""); });
  RegisterPartitionCalls(rpc, base_.env, base_.registry);
  local_.register_calls(rpc);
  // A read replica offers no space for voters, and cannot confirm that objects may be pruned.
  if (!is_read_replica_) {
    capacity_.Register(rpc);
    RegisterRemovalWitness(rpc, base_.registry);
  }
  rpc.Handle({internal::kVersion}, Pool::kNone,
             [this](const Call&) { return std::to_string(base_.version.own()); });
  rpc.Handle({internal::kDescribeNode}, Pool::kWatch,
             [this](const Call&) { return EncodeWholeReport(local_.report(), health_.Here()); });
  rpc.Handle({internal::kDescribeRecovery}, Pool::kWatch, [this](const Call&) {
    return EncodeFields(ReportRecovery(base_.records, base_.data, local_.catalog));
  });
  rpc.Handle({internal::kDescribeProcess}, Pool::kNone,
             [this](const Call&) { return EncodeProcess(base_.options.describe_process()); });
}

// docs/reference/metrics.md lists the names.
void ClusterServices::AddTasks() {
  using namespace std::chrono_literals;
  const PeriodicTasks::Schedule round{.period = base_.options.sync_interval};
  const PeriodicTasks::Schedule soon{.period = std::min<std::chrono::nanoseconds>(round.period, 1s),
                                     .at_rest = round.period};
  const PeriodicTasks::Schedule second{.period = 1s, .at_rest = round.period};
  const PeriodicTasks::Schedule half_second{.period = 500ms, .at_rest = round.period};
  const PeriodicTasks::Schedule tick{.period = 100ms, .first = 0ms, .at_rest = round.period};
  watching_.Add("end_if_disk_hangs", tick, [this] { EndIfDiskHangs(); });
  watching_.Add("follow_delays", tick, [this] { FollowDelays(); });
  watching_.Add("ask_health", {1s}, [this] {
    ConfirmCatalog();
    StayAwakeIfUnwell();
    health_.AskOthers(base_.env.rest->resting());
  });

  WatchContact();
  // A read replica confirms its contact twice a second.
  const PeriodicTasks::Schedule contact{
      .period = 100ms, .first = 0ms, .at_rest = absence_ ? 100ms : 1000ms};
  watching_.Add("check_contact", contact, [this] {
    if (absence_) {
      absence_->Poll(ReachesLeader());
    } else {
      contact_.Note(ReachesLeader());
    }
  });
  polling_.Add("answer_removed_replicas", tick, [this] { gc_.AnswerQuestions(); });
  polling_.Add("check_health", tick, [this] { health_.Poll(); });
  polling_.Add("publish_ports", second, [this] { PublishPorts(); });
  polling_.Add("heed_refusals", second, [this] { network_.joiner.HeedRefusals(); });
  polling_.Add("give_up_if_removed", second, [this] { GiveUpIfRemoved(); });
  polling_.Add("ask_capacity", {.period = 10s, .first = 1s}, [this] { capacity_.AskOthers(); });

  placing_.Add("remove_former_nodes", half_second, [this] {
    return network_.joiner.RemoveFormerNodes(
        [this](NodeId node) { return commands_.RemoveNode(node); });
  });
  placing_.Add("place_members", half_second, [this] { placement_.PlaceMembers(); });
  placing_.Add("forget_deleted_groups", {1min}, [this] { placement_.ForgetExpired(); });
  waking_.Add("wake_groups", half_second, [this] { waker_.Poll(); });
  catching_up_.Add("arrive", {.period = 100ms, .first = 0ms}, [this] {
    base_.env.rest->Disturb();
    readiness_.Poll();
    if (readiness_.is_complete()) {
      catching_up_.End("arrive");
    }
  });
  catching_up_.Add("take_over", half_second,
                   [this] { return takeover_.Poll(readiness_.is_complete()); });
  evicting_.Add("close_surplus", half_second, [this] { hibernation_.Evict(); });
  announcing_.Add("announce", {.period = round.period, .first = 0ms},
                  [this] { return Announce(); });
  repairing_.Add("compare_histories", round, [this] { comparison_.Poll(); });
  repairing_.Add("shrink_replicas", round, [this] { shrinker_.Poll(); });
  repairing_.Add("repair_replicas", soon, [this] { return repair_.Poll(); });
  discarding_.Add("erase_missed_purges", round, [this] { return missed_purges_.Poll(); });
  discarding_.Add("check_recovery", {.period = soon.period, .first = 0ms, .at_rest = round.period},
                  [this] { return recovery_check_.Poll(); });
  discarding_.Add("drop_set_aside", {.period = round.period, .first = 0ms}, [this] {
    if (!base_.recovery.held()) {  // Its plan may choose a former replica.
      set_aside_.Poll();
    }
    base_.env.metrics
        .GetGauge("quorate_replicas_kept",
                  "Former replicas here with changes that their groups lack.", {})
        .Set(static_cast<double>(set_aside_.CountKept()));
  });

  maintaining_.Add("learn_of_recovery", round, [this] { base_.recovery.Poll(); });
  maintaining_.Add("expire_checkpoints", round, [this] { checkpoints_.Expire(); });
  maintaining_.Add("expire_lags", round, [this] { lagging_.Expire(); });
  maintaining_.Add("save_write_numbers", round, [this] { network_.rollback.Save(); });
  maintaining_.Add("measure_replicas", round, [this] {
    const std::vector<PartitionId> closed =
        local_.repositories.ClosedSince(measured_closings_, Closings::kAll);
    survey_.NoteChanged(sizes_.Poll(base_.registry.List(), closed));
    survey_.NoteChanged(closed);
    capacity_.SetReusable(sizes_.MeasureLargestFormer());
  });
  maintaining_.Add("follow_nodes", round, [this] { departures_.Poll(); });
  maintaining_.Add("catch_up", round, [this] { return catch_up_.Poll(); });
  maintaining_.Add("balance", soon, [this] { balancer_.Continue(); });
  maintaining_.Add("publish_members", round, [this] { return publisher_.Poll(); });
  maintaining_.Add("drop_removed_replicas", round, [this] { gc_.FollowDescriptors(); });
  maintaining_.Add("ask_if_removed", round, [this] { gc_.AskAboutRemoved(); });
  maintaining_.Add("hibernate", round, [this] {
    hibernation_.PutToSleep(base_.env.clock.Monotonic() - base_.options.idle_close_after);
    hibernation_.WakeForReturned();
  });
}

void ClusterServices::WatchContact() {
  if (is_read_replica_) {
    const auto barrier = [this](Callback<bool> done) {
      local_.meta.ReadSnapshot(
          [done = std::move(done)](const Result<txn::Snapshot>& current) mutable {
            std::move(done)(current.has_value());
          });
    };
    absence_.emplace(AbsenceWatch::Deps{base_.env.clock, local_.access, contact_, barrier});
  }
}

Lsn ClusterServices::FindCatalogQuiesced() const {
  const std::shared_ptr<Partition> meta = base_.registry.Find(kMetaPartition);
  return meta == nullptr ? Lsn{} : meta->quiesced_at().value_or(Lsn{});
}

// An entry is committed only after most voters have acknowledged it, so the catalog was current when no voter had.
void ClusterServices::ConfirmCatalog() {
  const Lsn last = FindCatalogQuiesced();
  if (last == Lsn{} || is_read_replica_) {
    return;
  }
  const std::vector<NodeId> others = NodesBut(self_, local_.meta.members().voters, {});
  if (const auto confirmed = health_.table().FindCatalogUnchanged(others, last)) {
    local_.access.ConfirmAt(*confirmed);
  }
}

// Leaders and replicas move when a node is lost, is unfit, or changes its fitness.
void ClusterServices::StayAwakeIfUnwell() {
  std::vector<Fitness> fitness = {health_.Here().fitness()};
  bool reaches_all = true;
  for (const peer::PeerState& peer : network_.links.Peers()) {
    reaches_all = reaches_all && peer.alive;
    fitness.push_back(health_.table().FitnessOf(peer.node));
  }
  const bool changed = std::exchange(fitness_of_nodes_, fitness) != fitness;
  base_.env.rest->DisturbIf(changed || !reaches_all ||
                            std::ranges::contains(fitness, Fitness::kUnfit));
}

void ClusterServices::Start() {
  local_.scrubber.DivertDamaged();
  network_.router.SetHelpers(&helpers_);
  network_.rpc.Open();
  for (PeriodicTasks* tasks : all_tasks_) {
    tasks->Start();
  }
}

void ClusterServices::StopServing() {
  network_.rpc.Close();
  network_.router.SetHelpers(nullptr);
  for (PeriodicTasks* tasks : all_tasks_) {
    tasks->Cancel();
  }
  provisioner_.Stop();
  checkpoints_.Expire(/*all=*/true);
  locator_.Stop();
}

void ClusterServices::Stop() {
  for (PeriodicTasks* tasks : all_tasks_) {
    tasks->Stop();
  }
}

// A process whose disk hangs still answers other nodes, so they would never replace it. Ending it helps only if they can
// continue without it.
void ClusterServices::EndIfDiskHangs() {
  const auto majority = [this] {
    return std::clamp(local_.meta.members().voters.size(), kDefaultReplicas,
                      network_.nodes.replicas()) /
               2 +
           1;
  };
  if (network_.disk_stalls.Hangs() && health_.CountOthersWithFastLogs() >= majority()) {
    watching_.Cancel();
    base_.options.on_fatal(Error(
        Code::kUnavailable,
        "the disk has not answered for 30 seconds; the other nodes continue without this one: " +
            network_.disk_stalls.Problem()));
  }
}

// On another thread, a plan with the former name could mark the group as complete afterwards.
void ClusterServices::NoteRenamed(PartitionId partition) {
  if (!QUORATE_INJECTED(injected_bugs, overlook_renames)) {
    placing_.Post([this, partition] {
      placement_.Reconsider(partition);
      waker_.NoteRenamed(partition);
    });
  }
}

// A node that stops closes its ports, which is no fault.
void ClusterServices::PublishPorts() {
  const ProcessDescription process = base_.options.describe_process();
  std::string grpc = process.gitlab_address.substr(0, process.gitlab_address.find('#'));
  grpc.erase(0, grpc.rfind('/') + 1);
  // No request is forwarded to a read replica, except for GitLab's checks of a push that waits there.
  const std::string http = is_read_replica_ ? "" : network_.identity.ForRequests().http_address;
  health_.SetPorts(process.stopping ? ClientPorts() : ClientPorts{http, grpc});
}

void ClusterServices::FollowDelays() {
  if (QUORATE_INJECTED(injected_bugs, fixed_timeouts)) {
    return;
  }
  const auto rounded = [](std::chrono::microseconds time) {
    return std::chrono::ceil<txn::Pace::Duration>(time);
  };
  const std::vector<LinkDescription> links = health_.table().ListLinks();
  std::vector<txn::Pace::OtherNode> others;
  for (const peer::PeerState& peer : network_.links.Peers()) {
    const auto link = std::ranges::find(links, peer.node, &LinkDescription::node);
    const bool is_measured = link != links.end() && link->round_trip;
    const HealthReport report = health_.Of(peer.node);
    others.push_back(
        {.alive = peer.alive && !report.hung_disk,
         .round_trip = is_measured ? rounded(*link->round_trip) : txn::Pace::Duration(0),
         .sync = rounded(report.sync_time),
         .may_vote = !network_.nodes.IsReadReplica(peer.node)});
  }
  network_.pace.Follow(rounded(network_.disk_stalls.SyncTime()), others);
}

// No group writes to a removed node, so its requests would wait for ever, and keep it from stopping.
void ClusterServices::GiveUpIfRemoved() {
  if (network_.nodes.IsRemoved(self_)) {
    local_.give_up();
  }
}

// A node that stands alone or was removed writes nothing: no other node would read it.
Status ClusterServices::Announce() {
  const NodeTable::Nodes known = network_.nodes.List();
  if (known.empty() || (known.size() == 1 && known.contains(self_)) ||
      network_.nodes.IsRemoved(self_)) {
    return Ok();
  }
  Status stored = network_.identity.Announce();
  if (!stored) {
    base_.env.logger.Info("addresses not announced yet", {{"reason", stored.error().ToString()}});
  }
  return stored;
}

std::vector<ReplicaId> ClusterServices::ChooseFirstMembers() {
  std::vector<ReplicaId> members =
      PlaceNewGroup({.self = self_,
                     .zone = base_.options.zone,
                     .nodes = network_.nodes,
                     .catalog_voters = NodesOf(local_.meta.members().voters),
                     .in_leader_zones = roles_.ListInLeaderZones(),
                     .capacity = capacity_,
                     .peers = health_.table(),
                     .links = network_.links},
                    base_.env.random);
  creators_.NoteCreated(NodesOf(members));
  return members;
}

// The parallel uploads of one push have the same name, and must meet on one node.
Status ClusterServices::CheckWithinShare(const std::string& name) {
  const NodesForReplicas nodes = roles_.Sort(NodeRoles::Silent::kLeftOut);
  const Fitness needed =
      std::min(roles_.FitnessOf(self_), Fitness::kUnproven);  // The creator leads.
  std::vector<NodeId> unfit = nodes.usable;
  std::erase_if(unfit, [&](NodeId node) {
    return health_.table().RankOf(node).risk == ForwardingRank::Risk::kNone &&
           !nodes.namesakes.contains(node) && roles_.FitnessOf(node) <= needed;
  });
  const std::uint64_t salt =
      name.empty() ? base_.env.random.Next() : std::hash<std::string>()(name);
  const std::optional<NodeId> other =
      creators_.ChooseOther(nodes, WeighRooms(capacity_.List(), /*bytes=*/0), salt, unfit);
  if (!other) {
    return Ok();
  }
  Error referred = locator_.Elsewhere(
      Error(Code::kUnavailable, "this node has more than its share of the repositories"), "",
      *other);
  return NoLocalReplicaOf(referred) == nullptr ? Ok() : Status(std::move(referred));
}

std::vector<NodeDescription> ClusterServices::ListNodes() const {
  const std::vector<peer::PeerState> peers = network_.links.Peers();
  const auto is_foreign = [&peers](NodeId node) {
    const auto found = std::ranges::find(peers, node, &peer::PeerState::node);
    return found != peers.end() && found->refusal == peer::Refusal::kOtherCluster;
  };
  std::vector<NodeDescription> list;
  for (const auto& [node, record] : network_.nodes.List()) {
    if (record.state == NodeRecord::State::kRemoved) {
      continue;
    }
    list.push_back({.id = node,
                    .http_address = record.http_address,
                    .peer_address = record.peer_address,
                    .zone = record.zone,
                    .alive = node == self_ || network_.links.IsAlive(node),
                    .foreign = is_foreign(node),
                    .leaving = record.state == NodeRecord::State::kLeaving,
                    .drained = record.state == NodeRecord::State::kDrained,
                    .read_replica = record.is_read_replica(),
                    .hold = record.hold});
    AddHealth(list.back());
  }
  return list;
}

void ClusterServices::AddHealth(NodeDescription& node) const {
  HealthReport report = node.id == self_ ? health_.Here() : health_.Of(node.id);
  node.problems = report.Problems();
  node.handicaps = std::move(report.handicaps);
  node.links = std::move(report.links);
  node.outside_leader_zones = report.outside_leader_zones;
  if (report.sync_time.count() > 0) {
    node.sync_time = report.sync_time;
  }
}

FaultReport ClusterServices::Faults() const {
  std::vector<NodeId> unreachable;
  for (const peer::PeerState& peer : network_.links.Peers()) {
    // Two read replicas need no link.
    if (!peer.alive && !(is_read_replica_ && network_.nodes.IsReadReplica(peer.node))) {
      unreachable.push_back(peer.node);
    }
  }
  return {.unreachable = std::move(unreachable), .events = base_.events.List()};
}

ReplicaFindings ClusterServices::Findings() const {
  ReplicaFindings findings;
  local_.scrubber.Describe(findings);
  findings.kept = set_aside_.ListKept();
  return findings;
}

Status ClusterServices::CheckContact() const {
  QUORATE_TRY(locator_.CheckStall());
  if (local_.meta.status().fenced) {
    return Error(Code::kUnavailable,
                 "this node's replica of the catalog is fenced; its log has the reason");
  }
  return contact_.Check();
}

// LeaderContact allows a node that has just started some seconds, and a leader does not prove that entries are applied here.
Status ClusterServices::CheckReady() const {
  constexpr std::chrono::seconds kConfirmationMax(30);
  QUORATE_TRY(CheckContact());
  if (base_.version.is_below_oldest()) {
    return Error(
        Code::kUnavailable,
        "the data is of an earlier release, and most nodes must run to raise its cluster version");
  }
  if (local_.meta.members().voters.size() > 1 && ReachesMostVoters() &&
      !network_.reach.HasAnyCaller()) {
    return Error(Code::kUnavailable,
                 "no other node has reached this one yet; check its advertised address and DNS");
  }
  // Until then a request asks for a confirmation itself, which a far read replica often does.
  const std::chrono::nanoseconds unconfirmed =
      base_.env.clock.Monotonic() - local_.access.confirmed_at().value_or(begun_);
  const bool is_overdue =
      !local_.access.CheckCurrent() && unconfirmed > local_.meta.pace().Extend(kConfirmationMax);
  return is_overdue ? Error(Code::kUnavailable,
                            "this node cannot confirm that its catalog is current, so it refuses "
                            "all tokens; its log has the reason")
                    : Ok();
}

// Returns whether this node reaches the leader of the catalog. A learner does not notice by itself
// that its leader is lost, or has lost its majority.
bool ClusterServices::ReachesLeader() const {
  const txn::TransactionManager::Members members = local_.meta.members();
  const NodeId leader = NodeOf(members.leader);
  const bool votes = std::ranges::count(members.voters, self_, NodeOf) > 0;
  return leader.value != 0 &&
         (leader == self_ || (network_.links.Reaches(leader) && (votes || ReachesMostVoters())));
}

bool ClusterServices::ReachesMostVoters() const {
  const std::vector<NodeId> voters = NodesOf(local_.meta.members().voters);
  const auto is_reached = [this](NodeId node) {
    return node == self_ || network_.links.Reaches(node);
  };
  return std::ranges::count_if(voters, is_reached) > std::ssize(voters) / 2;
}

Readiness::ReplicaConditions ClusterServices::AskForConditions(
    const std::vector<NodeId>& others) const {
  NodeReports reports = AskForReports(network_.links, others);
  reports.emplace(self_, local_.report());
  Readiness::ReplicaConditions conditions;
  for (const auto& [node, report] : reports) {
    for (const PartitionId partition : report.fenced) {
      conditions.damaged[partition].insert(node);
    }
    const ReplicaFindings findings = report.findings.value_or(ReplicaFindings());
    for (const PartitionId partition : findings.damaged) {
      conditions.damaged[partition].insert(node);
    }
    for (const TransferDescription& copy : report.copies) {
      conditions.copying.insert(copy.partition);
    }
  }
  return conditions;
}

}  // namespace quorate::cluster
