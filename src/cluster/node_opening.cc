// How a node starts: what it opens, in which order, and what it removes that earlier runs have left.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "access/reserved_names.h"
#include "base/bytes.h"
#include "cluster/common/replica_ids.h"
#include "cluster/housekeeping/leftover_sweep.h"
#include "cluster/internal/node_impl.h"
#include "cluster/recovery/damaged_log.h"
#include "cluster/recovery/recovery_result.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

// So much more is kept of the catalog's log than of another one. A node that was away for fewer changes
// catches up from it; one that missed more copies the catalog when it starts.
constexpr std::uint64_t kMetaLogFactor = 32;

// Waits on the calling thread, which is none of the pools'.
Result<std::shared_ptr<Partition>> OpenPartition(PartitionOptions options, const NodeEnv& env,
                                                 std::shared_ptr<const NodeStores> stores) {
  return env::Await<Result<std::shared_ptr<Partition>>>([&](auto done) {
    Partition::Open(std::move(options), env, std::move(stores), std::move(done));
  });
}

}  // namespace

Status Node::Impl::Open() {
  const std::chrono::nanoseconds begun = env_.clock.Monotonic();
  QUORATE_TRY(OpenDisks());
  catalog_strand_ = env_.storage.NewStrand();
  key_watches_ = std::make_unique<KeyWatches>();
  catalog_ = std::make_unique<Catalog>(
      *catalog_strand_,
      Catalog::Observer{
          .deleted = [this](PartitionId id) { repositories_->Drop(id); },
          .renamed =
              [this](PartitionId id) {
                repositories_->Renamed(id);
                if (others_ != nullptr) {
                  others_->Renamed(id);
                }
              },
          .check_not_reserved =
              [this](const std::string& name) { return access::CheckNotReserved(access_, name); },
          .changed = [this](PartitionId id) { changed_->Add(id); }});
  QUORATE_TRY(OpenIdentity());
  QUORATE_TRY(OpenMeta());
  env_.wall.Start();
  QUORATE_TRY(OpenVersion());
  QUORATE_TRY(PrepareRecoveredNode(meta_->transactions(), *data_, *stores_->logs, *records_));
  NoteOthersInMarks();
  MarkVolumes();
  QUORATE_TRY(OpenRepositories());
  feed_ = std::make_unique<EventFeed>(EventFeed::Deps{.self = id(),
                                                      .cluster_id = cluster_id(),
                                                      .meta = meta_->transactions(),
                                                      .version = version_,
                                                      .clock = env_.wall});
  QUORATE_TRY(catalog_->Load(meta_->transactions(), *feed_));
  QUORATE_TRY(access_.Load(meta_->transactions()));
  census_ = std::make_unique<GroupCensus>(
      GroupCensus::Deps{.catalog = *catalog_,
                        .descriptors = others_ == nullptr ? nullptr : &others_->descriptors(),
                        .scanner = scanner_,
                        .self = id()});
  QUORATE_TRY(DropLeftovers());  // Before anything is copied here.
  if (others_ != nullptr) {
    QUORATE_TRY(OpenStaleReads());
    others_->Serve({.meta = meta_->transactions(),
                    .catalog = *catalog_,
                    .repositories = *repositories_,
                    .object_tasks = *object_tasks_,
                    .archive_wait = *archive_wait_,
                    .replica_checks = *replica_checks_,
                    .scrubber = *scrubber_,
                    .probe = probe_,
                    .quotas = *quotas_,
                    .queues = queues_,
                    .access = access_,
                    .report = [this] { return Report(); },
                    .register_calls = [this](RpcServer& rpc) { RegisterStatusCalls(rpc); },
                    .give_up = [this] { GiveUp(); }});
  }
  if (!meta_->has_others()) {
    // No other node changes the catalog, so it is complete.
    QUORATE_TRY(DropStrays());
    repositories_->Recover();
    access_.Confirm();
  } else {
    ConfirmAccess();
  }
  leftovers_->RequestPass();
  static_cast<void>(leftovers_->Run());  // Its task tries again.
  MakeParts();
  syncer_->Start();
  StartTasks();
  const auto took = env_.clock.Monotonic() - begun;
  env_.logger.Info(
      "node ready",
      {{"node", id().value},
       {"repositories", catalog_->size()},
       {"milliseconds", static_cast<std::uint64_t>(took / std::chrono::milliseconds(1))}});
  return Ok();
}

void Node::Impl::MakeParts() {
  OtherNodes* const others = others_.get();
  metadata_ = std::make_unique<Metadata>(Metadata{.self = id(),
                                                  .cluster_id = cluster_id(),
                                                  .meta = meta_->transactions(),
                                                  .catalog = *catalog_,
                                                  .access = access_,
                                                  .version = version_,
                                                  .events = *feed_,
                                                  .key_watches = *key_watches_,
                                                  .running_time = *running_time_,
                                                  .wall_clock = env_.wall,
                                                  .random = env_.random,
                                                  .others = others});
  membership_ = std::make_unique<Membership>(
      id(), others, options_.stale_reads.count() > 0 ? stale_reads_.get() : nullptr,
      meta_->transactions());
  maintenance_ = std::make_unique<Maintenance>(
      Maintenance::Deps{.metadata = *metadata_,
                        .membership = *membership_,
                        .archive = archive_,
                        .object_tasks = *object_tasks_,
                        .others = others,
                        .prune_grace = options_.prune_grace,
                        .ask_for_lead = [this](PartitionId partition) {
                          return TransferLeadership(partition, id());
                        }});
  manager_ =
      std::make_unique<RepositoryManager>(RepositoryManager::Deps{.metadata = *metadata_,
                                                                  .membership = *membership_,
                                                                  .disks = guard_,
                                                                  .recovery = *recovery_,
                                                                  .maintenance = *maintenance_,
                                                                  .meta = *meta_,
                                                                  .catalog = *catalog_,
                                                                  .repositories = *repositories_,
                                                                  .unfinished = *unfinished_,
                                                                  .object_tasks = *object_tasks_,
                                                                  .quotas = *quotas_,
                                                                  .scrubber = *scrubber_,
                                                                  .lookups = lookups_,
                                                                  .others = others});
}

// The catalog's replica runs while the rest opens, so any step may be the first to find it fenced.
Error Node::Impl::ExplainFailedOpening(Error error) const {
  if (stores_ != nullptr && store_damage_->found() && error.code() != Code::kCancelled) {
    return ExplainDamagedStore(error);
  }
  if (error.code() != Code::kCorruption || others_ == nullptr || others_->links() == nullptr ||
      !records_->identity() || (meta_ != nullptr && !meta_->transactions().status().fenced)) {
    return error;
  }
  // The catalog lists the peers. If it is unreadable, only those that have connected by now are known.
  if (others_->links()->Peers().empty() && (meta_ != nullptr || records_->heard().empty())) {
    return error;
  }
  return Error(Code::kCorruption,
               fmt::format("this node cannot use its replica of the catalog: {}. If most nodes "
                           "run, keep its data, run `quorate cluster remove-node {}` on another "
                           "one, and let it join with an empty data directory. If it is the only "
                           "node, restore it from the archive",
                           error.message(), id().value));
}

// Before the node hears of others: it may have promised to take no messages.
Status Node::Impl::OpenRecovery() {
  recovery_ = std::make_unique<LiveRecovery>(LiveRecovery::Deps{
      .env = env_,
      .stores = *stores_,
      .data = options_.data_directory,
      .records = *records_,
      .links = [this] { return links(); },
      .available = [this]() -> Result<std::set<PartitionId>> {
        std::set<PartitionId> available;
        for (const PartitionDescription& partition : QUORATE_TRY(DescribeCluster()).partitions) {
          if (partition.available) {
            available.insert(partition.id);
          }
        }
        return available;
      },
      .proceed = options_.on_recovery});
  return recovery_->Load();
}

// A data directory of version 2, and a new one that joins no other node, is the first node of a
// cluster of its own.
Status Node::Impl::OpenIdentity() {
  const bool joins = !records_->identity() && !options_.join.empty();
  if (joins && data_->bootstrapped()) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("data directory {} has a cluster of its own and cannot join another one",
                    options_.data_directory));
  }
  if (joins && options_.links == nullptr) {
    return Error(Code::kInvalidArgument, "a node without a peer address cannot join a cluster");
  }
  if (!records_->identity() && !joins && options_.read_replica) {
    return Error(Code::kInvalidArgument, "a read replica cannot found a cluster: add --join");
  }
  if (!records_->identity() && !joins) {
    QUORATE_TRY(records_->SaveFirstNode(env_.random.Next(), env_.random));
  }
  QUORATE_TRY(OpenRecovery());
  if (options_.links != nullptr) {
    others_ = std::make_unique<OtherNodes>(ClusterServices::Base{.options = options_,
                                                                 .env = env_,
                                                                 .guard = guard_,
                                                                 .stores = stores_,
                                                                 .data = *data_,
                                                                 .records = *records_,
                                                                 .registry = registry_,
                                                                 .version = version_,
                                                                 .recovery = *recovery_,
                                                                 .events = events_},
                                           *writes_, *disk_times_, disk_probes_);
    QUORATE_TRY(others_->Open());
    if (others_->links() == nullptr) {
      others_.reset();
    }
  }
  // Without the rejoin, the start would remove the folders that the store has forgotten.
  if (others_ == nullptr &&
      (records_->rejoining() || !QUORATE_TRY(FindLostWrites(*data_, env_.files)).others.empty())) {
    return Error(Code::kUnavailable,
                 "this node must rejoin its cluster, and needs its peer address for that");
  }
  return Ok();
}

Status Node::Impl::OpenMeta() {
  const StorageId storage_id = records_->StoredAs(kMetaPartition);
  const Result<log::Member> stored = stores_->logs->FindMember(storage_id);
  if (!stored && stored.error().code() != Code::kNotFound) {
    return stored.error();
  }
  const ReplicaId first = FirstReplicaId(NodeId{1});
  if (!stored && id() == NodeId{1} && !data_->bootstrapped()) {
    QUORATE_TRY(Partition::Bootstrap(kMetaPartition, first, {first}, *stores_->logs, env_.random));
  } else if (!stored && others_ != nullptr && (id() != NodeId{1} || records_->recovery())) {
    QUORATE_TRY(others_->meta_copier().CopyMeta(options_.cancelled));
  }
  QUORATE_TRY(StartMeta());
  if (others_ != nullptr) {
    QUORATE_TRY(others_->FindOthers(*meta_));
    if (!stored) {
      others_->WaitForPeers();
    }
  }
  if (others_ != nullptr && meta_->has_others()) {
    const std::optional<ReplicaId> leader = others_->meta_copier().FindMetaBehind(*meta_);
    if (leader) {
      StopMeta();
      meta_.reset();
      if (const Status copied = others_->meta_copier().ReplaceMeta(*leader); !copied) {
        env_.logger.Warn("directory not copied", {{"reason", copied.error().ToString()}});
      }
      QUORATE_TRY(StartMeta());
    }
  }
  return Ok();
}

// A new cluster gets its version before the directory counts as bootstrapped: after a crash in between, the next start would
// take it for an upgraded one.
Status Node::Impl::OpenVersion() {
  running_time_ = std::make_unique<RunningTime>(RunningTime::Deps{
      .clock = env_.clock,
      .meta = meta_->transactions(),
      .epoch = HexEncode(cluster_id()),
      .tick = options_.running_time_tick,
      .ages_data = [this] { return version_.in_use() >= kVersionOfRunningTime; }});
  QUORATE_TRY(version_.Load(id(), meta_->transactions(), *running_time_, links()));
  if (!data_->bootstrapped() && id() == NodeId{1} && !meta_->has_others()) {
    QUORATE_TRY(version_.Require(version_.own()));
  }
  QUORATE_TRY(data_->MarkBootstrapped());
  QUORATE_TRY(data_->MarkClusterVersion(version_.in_use()));
  finalizer_ = std::make_unique<UpgradeFinalizer>(env_, version_, meta_->transactions(),
                                                  options_.may_go_back_for);
  return Ok();
}

Status Node::Impl::StartMeta() {
  Result<std::shared_ptr<Partition>> opened = OpenPartition(
      {.id = kMetaPartition,
       .storage_id = records_->StoredAs(kMetaPartition),
       .log_mode = options_.log_mode,
       .transactions = {.window = options_.transactions.window,
                        .log_bytes_kept = kMetaLogFactor * options_.transactions.log_bytes_kept,
                        .pace = TransactionOptionsOfRepositories().pace},
       .links = links(),
       .durable = [this] { return others_->durable(); },
       .on_behind = [this](PartitionId,
                           ReplicaId leader) { others_->meta_copier().MetaBehind(leader); },
       .registry = &registry_,
       .on_keys =
           [this](Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
             env_.rest->Disturb();
             // First, because the table understands the former name of a repository, but not its future one.
             access_.OnKeys(lsn, updates);
             catalog_->OnKeys(lsn, updates);
             key_watches_->OnKeys(lsn, updates);
             for (const txn::KeyUpdate& update : updates) {
               version_.OnKey(update.key, update.value);
               LogOwnEvent(update, id(), env_.logger);
               if (others_ != nullptr) {
                 others_->OnKey(update.key, update.value);
               }
               if (const auto described = Descriptors::PartitionOfKey(update.key)) {
                 changed_->Add(*described);
               }
             }
           },
       .give_up = give_up_.get_token()},
      env_, stores_);
  if (!opened) {
    return std::move(opened).error().Wrap("open meta partition");
  }
  meta_ = *std::move(opened);
  return Ok();
}

void Node::Impl::StopMeta() {
  env::AwaitDone([this](env::Task done) { meta_->Stop(std::move(done)); });
}

txn::TransactionManagerOptions Node::Impl::TransactionOptionsOfRepositories() const {
  txn::TransactionManagerOptions options = options_.transactions;
  // Hooks from before that cluster version have no epoch, and get at least the entries of the first one.
  options.epoch = [this]() -> std::uint64_t {
    const std::optional<std::uint64_t> newest = access_.NewestHookEpoch();
    if (newest != 0U) {
      return newest.value_or(0);
    }
    return version_.in_use() >= kVersionOfEventStarts ? access::kFirstEpoch : 0;
  };
  if (others_ != nullptr) {
    options.pace = others_->pace();
  }
  return options;
}

ScannedReplica Node::Impl::ReadReplica(PartitionId partition) const {
  ScannedReplica replica{.partition = partition, .storage_id = records_->StoredAs(partition)};
  auto named = catalog_->FindNamed(partition);
  if (!named || named->second.state == CatalogRecord::State::kDeleting) {
    return replica;
  }
  std::tie(replica.name, replica.record) = *std::move(named);
  replica.member = stores_->logs->FindMember(replica.storage_id);
  replica.members = replica.member ? consensus::ConfState::Decode(replica.member->conf_state)
                                   : replica.member.error();
  if (replica.is_here()) {
    replica.snapshot = txn::Snapshot::Take(replica.storage_id, *stores_->store);
  }
  return replica;
}

Status Node::Impl::OpenRepositories() {
  const auto partitions = [this] {
    std::vector<std::shared_ptr<Partition>> open = repositories_->OpenPartitions();
    open.push_back(meta_);
    return open;
  };
  unsynced_ = std::make_unique<UnsyncedPartitions>(*stores_->store);
  syncer_ = std::make_unique<ObjectSyncer>(
      ObjectSyncerOptions{.volumes = volumes_, .interval = options_.sync_interval}, env_,
      partitions, *unsynced_);
  housekeeping_ = std::make_unique<Housekeeping>(Housekeeping::Deps{
      .env = env_,
      .archive = archive_,
      .catalog = *catalog_,
      .running_time = *running_time_,
      .grace = options_.prune_grace,
      .expects_relatives = [this](PartitionId id) {
        return others_ != nullptr && others_->services().provisioner().ExpectsRelativesOf(id);
      }});
  released_packs_ = std::make_unique<ReleasedPacks>(ReleasedPacks::Deps{.env = env_,
                                                                        .data = *data_,
                                                                        .records = *records_,
                                                                        .registry = registry_,
                                                                        .catalog = *catalog_});
  PartitionOptions shared{
      .id = {},
      .log_mode = options_.log_mode,
      .objects = options_.objects,
      .transactions = TransactionOptionsOfRepositories(),
      .on_appended =
          [this](std::size_t bytes) {
            env_.rest->Disturb();
            syncer_->NoteAppended(bytes);
          },
      .spare_bytes = [this] { return guard_.Spare(); },
      .spare_bytes_in_need = [this] { return guard_.LastSpareInNeed(); },
      .byte_limits = [this](PartitionId id) { return quotas_->LimitsOf(id); },
      .may_use_reserve =
          [this](PartitionId id) {
            return (others_ == nullptr ? guard_.LastSpareInNeed()
                                       : others_->services().lagging().SpaceForCopy(id)) > 0;
          },
      .links = links(),
      .durable = [this] { return others_->durable(); },
      .on_behind = [this](PartitionId id, ReplicaId leader) { others_->Behind(id, leader); },
      .on_finding = [this](auto... finding) { scrubber_->Note(finding...); },
      .registry = &registry_};
  repositories_ = std::make_unique<Repositories>(
      RepositoriesOptions{
          .partition = std::move(shared),
          .open_max = options_.open_partitions_max,
          .openings_max = options_.openings_max,
          .newest_hook = [this] { return access_.NewestHookTime(); },
          .stores_creations = [this] { return version_.in_use() >= kVersionOfCreations; },
          .on_changed =
              [this](PartitionId id) {
                changed_->Add(id);
                env_.rest->Disturb();
              },
          .on_leaving = [this](PartitionId id) { released_packs_->NoteLeaving(id); },
          .on_replaced = [this] { MarkVolumes(); },
          .choose_members =
              [this] {
                return others_ == nullptr ? std::vector<ReplicaId>()
                                          : others_->services().ChooseFirstMembers();
              },
          .bootstrap_on_peers =
              [this](const std::string& name, const CatalogRecord& record, Callback<> done) {
                others_->services().notices().BootstrapOnPeers(name, record, std::move(done));
              }},
      env_, stores_, *data_, *records_, *catalog_, *unsynced_, volumes_);
  scanner_.OnDeleted([this](PartitionId id) { registry_.Forget(id); });
  leftovers_ = std::make_unique<ReplicaQueue>(
      queues_, MakeLeftoverSweep(env_.files, *data_, *records_, *repositories_));
  quotas_ = std::make_unique<Quotas>(
      Quotas::Deps{.env = env_,
                   .access = access_,
                   .catalog = *catalog_,
                   .data = *data_,
                   .records = *records_,
                   .registry = registry_,
                   .repositories = *repositories_,
                   .queues = queues_,
                   .links = links(),
                   .period = std::min<std::chrono::nanoseconds>(2 * options_.sync_interval,
                                                                std::chrono::seconds(10))});
  unfinished_ = std::make_unique<UnfinishedNames>(
      UnfinishedNames::Deps{.catalog = *catalog_,
                            .repositories = *repositories_,
                            .meta = meta_->transactions(),
                            .self = id(),
                            .is_alive = [this](NodeId node) {
                              return others_ != nullptr && others_->links()->Reaches(node);
                            }});
  object_tasks_ = std::make_unique<ObjectTasks>(
      ObjectTasks::Deps{.env = env_,
                        .store = *stores_->store,
                        .repositories = *repositories_,
                        .self = id(),
                        .links = links(),
                        .has_slow_disk = [this](NodeId node) {
                          return others_->services().health().Of(node).HasBadDisk();
                        }});
  archive_wait_ = std::make_unique<ArchiveWait>(ArchiveWait::Deps{.archive = archive_,
                                                                  .catalog = *catalog_,
                                                                  .repositories = *repositories_,
                                                                  .meta = meta_->transactions(),
                                                                  .links = links()});
  upkeep_sweep_ = std::make_unique<UpkeepSweep>(UpkeepSweep::Deps{.options = options_,
                                                                  .env = env_,
                                                                  .data = *data_,
                                                                  .registry = registry_,
                                                                  .running_time = *running_time_,
                                                                  .housekeeping = *housekeeping_,
                                                                  .queues = queues_});
  replica_checks_ = std::make_unique<ReplicaChecks>(ReplicaChecks::Deps{
      .env = env_,
      .registry = registry_,
      .repositories = *repositories_,
      .self = id(),
      .views = data_->views(),
      .links = links(),
      .is_removed = [this](NodeId node) { return others_->IsRemoved(node); },
      .forget_answers = [this] { object_tasks_->ForgetCopies(); },
      .verdict_on = [this](PartitionId id) { return scrubber_->VerdictOn(id); },
      .on_checked = [this](PartitionId id,
                           KnownDamage found) { scrubber_->NoteChecked(id, found); },
      .on_compared = [this](PartitionId id,
                            const auto& better) { scrubber_->NoteCompared(id, better); },
      .on_given_up = [this](PartitionId id) { scrubber_->NoteGivenUp(id); }});
  scrubber_ = std::make_unique<Scrubber>(
      Scrubber::Deps{.options = options_,
                     .env = env_,
                     .data = *data_,
                     .store = *stores_->store,
                     .logs = *stores_->logs,
                     .records = *records_,
                     .catalog = *catalog_,
                     .repositories = *repositories_,
                     .checks = *replica_checks_,
                     .queues = queues_,
                     .store_damage = *store_damage_,
                     .divert =
                         [this](PartitionId partition, bool diverts) {
                           if (others_ != nullptr) {
                             others_->services().lagging().NoteDamaged(partition, diverts);
                           }
                         },
                     .on_indexes_discarded =
                         [this] {
                           object_tasks_->ForgetCopies();
                           housekeeping_->ReconsiderAll();
                         },
                     .repair_soon =
                         [this] {
                           if (others_ != nullptr) {
                             others_->services().RepairSoon();
                           }
                         }});
  return Ok();
}

// Removes data under storage ids that are not in use: copies that were cut off, and what they replaced.
Status Node::Impl::DropLeftovers() {
  std::set<StorageId> storage_ids = QUORATE_TRY(data_->ListStorageIds(*stores_->logs));
  for (const StorageId damaged : records_->SetAside()) {
    storage_ids.erase(damaged);  // ReplicaRepair deletes them.
  }
  for (const StorageId storage_id : storage_ids) {
    const PartitionId partition = PartitionOf(storage_id);
    if (storage_id != records_->StoredAs(partition)) {
      env_.logger.Info("unfinished copy removed", {{"partition", partition.value}});
      QUORATE_TRY(repositories_->DestroyData(storage_id));
    }
  }
  return Ok();
}

// Removes what no name leads to. Ids that the catalog never handed out are not ours to validate:
// they stay, and the log says so. REQUIRES: this node's catalog has everything that was committed.
Status Node::Impl::DropStrays() {
  strays_dropped_ = true;
  std::set<PartitionId> stray;
  for (const StorageId storage_id : QUORATE_TRY(data_->ListStorageIds(*stores_->logs))) {
    if (!records_->FindUnchosen(storage_id)) {
      stray.insert(PartitionOf(storage_id));
    }
  }
  // After that: a replica has data only when the catalog names its partition.
  std::set<PartitionId> known = {kMetaPartition};
  for (const auto& [name, record] : catalog_->List()) {
    known.insert(record.partition);
  }
  for (const PartitionId id : stray) {
    // A replica whose log is destroyed while it runs never stops.
    if (known.contains(id) || repositories_->IsBeingDropped(id)) {
      continue;
    }
    if (id >= catalog_->next_partition()) {
      env_.logger.Warn("unknown partition left alone", {{"partition", id.value}});
      continue;
    }
    env_.logger.Info("stray partition removed", {{"partition", id.value}});
    QUORATE_TRY(repositories_->DestroyData(records_->StoredAs(id)));
  }
  return Ok();
}

// Repositories may have been deleted while this node was away. It knows once its directory has
// everything that was committed before it asked.
void Node::Impl::DropStraysLater() {
  if (strays_dropped_.exchange(true)) {
    return;
  }
  meta_->transactions().ReadSnapshot([this](const Result<txn::Snapshot>& current) {
    if (!current) {
      strays_dropped_ = false;
      return;
    }
    catalog_strand_->Post([this] {
      if (const Status dropped = DropStrays(); !dropped) {
        env_.logger.Warn("deleted repositories left behind",
                         {{"reason", dropped.error().ToString()}});
      }
    });
  });
}

}  // namespace quorate::cluster
