#include "cluster/partition/partition.h"

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/disk/inventory_record.h"
#include "cluster/partition/partition_times.h"
#include "consensus/conf_state.h"
#include "env/device_error.h"
#include "env/wait.h"
#include "log/local_log.h"
#include "objects/lfs_store.h"
#include "raft/replica.h"
#include "txn/purge_list.h"

namespace quorate::cluster {
namespace {

// A read or write waits so long for a leader.
constexpr std::uint32_t kReadTimeoutTicks = 100;
// A push through another node may wait for its packs to reach the members, while others are committed.
constexpr std::uint64_t kEntriesForOthers = 16384;
constexpr const char* kAppliedGauge = "quorate_partition_applied_lsn";

// A group of one sends nothing. Whatever else there may be to send is dropped, as any transport
// may.
class NoPeers final : public raft::Transport {
 public:
  void Send(raft::Message /*message*/) override {}
};

env::Labels PartitionLabels(PartitionId id) {
  return {{"partition", std::to_string(id.value)}};
}

// The node has one reserve, so one erasure at a time may use it.
Result<objects::RepackReport> RepackWithinSpace(objects::ObjectStore& objects,
                                                objects::RepackRequest request,
                                                const PartitionOptions& options,
                                                const ReserveTurn& reserve) {
  request.bytes_max_in_need = request.bytes_max;
  Result<objects::RepackReport> report = objects.Repack(request);
  if (report || report.error().code() != Code::kResourceExhausted || !objects.has_dropped() ||
      !options.spare_bytes_in_need) {
    return report;
  }
  ReserveTurn::Hold turn;
  if (!env::RetryUntil(
          {.pause = std::chrono::milliseconds(50), .cancelled = env::OnStop(request.cancelled)},
          [&] {
            turn = reserve.TryTake();
            return turn != nullptr;
          })) {
    return Error(Code::kCancelled, "the repack was cancelled");
  }
  request.bytes_max = options.spare_bytes();
  request.bytes_max_in_need = options.spare_bytes_in_need();
  return objects.Repack(request);
}

}  // namespace

Status Partition::Bootstrap(PartitionId id, ReplicaId self, const std::vector<ReplicaId>& voters,
                            log::LogStore& logs, env::Random& random) {
  consensus::ConfState first;
  first.voters = voters;
  const log::Identity identity{.replica = self, .incarnation = random.Next()};
  Status written = logs.Bootstrap(FirstStorageId(id), identity, first.Encode());
  if (!written && written.error().code() == Code::kAlreadyExists) {
    QUORATE_TRY(
        logs.FindMember(FirstStorageId(id)));  // Unless it is the tombstone of an earlier one.
    return Ok();
  }
  return written;
}

void Partition::Open(PartitionOptions options, const NodeEnv& env,
                     std::shared_ptr<const NodeStores> stores, OpenDone done) {
  const std::shared_ptr<Partition> partition(
      new Partition(std::move(options), env, std::move(stores)), &Partition::Retire);
  {
    const MutexLock lock(partition->mutex_);
    partition->opening_ = {.done = std::move(done), .self = partition};
  }
  Status opened = partition->OpenParts();
  if (!opened) {
    if (opened.error().code() == Code::kInternal && !env::IsShortage(opened)) {
      partition->Report(
          env::IsDeviceError(opened.error()) ? Finding::kDamage : Finding::kUnreadable,
          opened.error().message());
    }
    partition->Opened(std::move(opened));
  }
}

// The last user may have posted tasks a moment ago, also after Stop(). They hold the manager, which therefore gets the
// other parts. If the storage pool has stopped, no task runs any more, and everything is destroyed in place.
void Partition::Retire(Partition* partition) {
  partition->env_.storage.Post([owned = std::unique_ptr<Partition>(partition)]() mutable {
    if (const auto manager = std::move(owned->transactions_)) {
      manager->KeepAlive(std::shared_ptr<Partition>(owned.release(), &Partition::Destroy));
    }
  });
}

// After the tasks that discard the packs of refused pushes.
void Partition::Destroy(Partition* partition) {
  partition->env_.storage.Post([owned = std::unique_ptr<Partition>(partition)]() mutable {
    // The task must not own its strand: if the pool has stopped, neither would ever be freed.
    const std::unique_ptr<env::Strand> storage = std::move(owned->storage_);
    storage->Post([last = std::move(owned)]() mutable { last.reset(); });
  });
}

Partition::Partition(PartitionOptions options, const NodeEnv& env,
                     std::shared_ptr<const NodeStores> stores)
    : options_(std::move(options)),
      env_(env),
      presence_(stores->partition_count),
      stores_(std::move(stores)),
      strand_(env_.core.NewStrand()),
      storage_(env_.storage.NewStrand()),
      heard_at_(env_.clock.Monotonic()),
      applied_gauge_(&env_.metrics.GetGauge(kAppliedGauge,
                                            "Newest entry that an open partition has applied.",
                                            PartitionLabels(options_.id))) {
}

Partition::~Partition() {
  QUORATE_CHECK(!opening_.has_value());
}

Status Partition::OpenParts() {
  const log::Member member = QUORATE_TRY(stores_->logs->FindMember(options_.storage_id));
  const auto members = QUORATE_TRY(consensus::ConfState::Decode(member.conf_state));
  replica_ = member.identity.replica;
  alone_at_start_ = members.voters == std::vector{replica_} && !members.joint();
  QUORATE_TRY(options_.root.empty() ? Ok() : OpenObjects());
  log_ = MakeLog();
  txn::TransactionManagerOptions options = options_.transactions;
  if (link_ != nullptr && objects_ != nullptr) {
    objects_->lfs().OnArriving(std::bind_front(&GroupLink::ShareArriving, link_.get()));
  }
  if (link_ != nullptr) {
    options.window.entries_for_others = kEntriesForOthers;
  }
  transactions_ = txn::TransactionManager::Create(
      txn::TransactionManagerDeps{.storage_id = options_.storage_id,
                                  .strand = *strand_,
                                  .storage = *storage_,
                                  .log = *log_,
                                  .store = *stores_->store,
                                  .states = *stores_->states,
                                  .packs = objects_.get(),
                                  .files = objects_ == nullptr ? nullptr : &env_.files,
                                  .root = options_.root,
                                  .clock = env_.wall.corrected(),
                                  .random = env_.random,
                                  .logger = env_.logger,
                                  .metrics = env_.metrics,
                                  .log_store = *stores_->logs,
                                  .objects_installed = options_.installed,
                                  .drop_staged_except = DropStagedExcept(),
                                  .on_keys = std::bind_front(&Partition::OnKeys, this),
                                  .peers = link_.get(),
                                  .on_appended = options_.on_appended,
                                  .usage = objects_ == nullptr ? nullptr : this},
      options);
  QUORATE_TRY(transactions_->Open());
  // A replica that has lost files reports that, and opens: its group may need its log, or have no better replica.
  if (objects_ != nullptr && objects_->CompareInventory() && !objects_->is_verified()) {
    Report(Finding::kUnverified);
  }
  if (options_.registry != nullptr) {
    options_.registry->Add(options_.id, weak_from_this());
  }
  // Stop() stops it again.
  give_up_.emplace(options_.give_up, [this] { transactions_->Stop([] {}); });
  WaitUntilOpen();
  return Ok();
}

Status Partition::OpenObjects() {
  const txn::Snapshot stored =
      QUORATE_TRY(txn::Snapshot::Take(options_.storage_id, *stores_->store));
  deleted_ = QUORATE_TRY(stored.FindKey(kRemovedKey)).has_value();
  objects::StoreOwner owner;
  owner.inventory = QUORATE_TRY(InventoryRecord::Load(stored, env_.files, options_.root));
  owner.save = [this, record = InventoryRecord(*stores_->store, options_.storage_id)](
                   const objects::Inventory& inventory, bool sync) mutable {
    return record.Save(inventory, transactions_->status().applied, sync);
  };
  owner.on_damage = [this](const Error& why) { Report(Finding::kDamage, why.message()); };
  owner.on_indexes_discarded = [this](const Error& why) {
    Report(Finding::kIndexesDiscarded, why.message());
  };
  owner.has_absent_relative = [this] {
    return !end_repack_.stop_requested() && options_.has_absent_relative();
  };
  objects_ = QUORATE_TRY(objects::ObjectStore::Open(options_.root, options_.format, env_.files,
                                                    env_.children, env_.random, options_.objects,
                                                    std::move(owner)));
  return Ok();
}

// The files of a stopped partition may be deleted or replaced.
void Partition::Report(Finding finding, std::string_view reason) const {
  if (options_.on_finding && !end_repack_.stop_requested()) {
    options_.on_finding(options_.storage_id, finding, reason);
  }
}

void Partition::OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  for (const txn::KeyUpdate& update : updates) {
    if (objects_ != nullptr && update.key == kRemovedKey) {
      deleted_ = update.value.has_value();
    }
  }
  if (options_.on_keys) {
    options_.on_keys(lsn, updates);
  }
}

// A replica that has to ask others may never lead. Its log has started when the next task runs.
void Partition::WaitUntilOpen() {
  if (alone_at_start_) {
    transactions_->WaitWritable([this](Status writable) {
      storage_->Post(
          [this, writable = std::move(writable)]() mutable { Opened(std::move(writable)); });
    });
    return;
  }
  strand_->Post([this] {
    storage_->Post([this] {
      const Result<txn::Snapshot> serves = transactions_->LocalSnapshot();
      Opened(serves ? Ok() : Status(serves.error()));
    });
  });
}

// The log of a sole voter may end with a change that gives votes to others. Then it may never lead.
void Partition::OpenIfGrown() {
  if (alone_at_start_ && !grown_ && transactions_->members().voters.size() > 1) {
    grown_ = true;
    storage_->Post([this] { Opened(Ok()); });
  }
}

std::function<Status(const std::vector<objects::NamedPack>&)> Partition::DropStagedExcept() {
  if (objects_ == nullptr) {
    return {};
  }
  return [this](const std::vector<objects::NamedPack>& named) {
    return objects_->DropStagedExcept(named);
  };
}

std::unique_ptr<log::LogManager> Partition::MakeLog() {
  if (options_.log_mode == LogMode::kLocal) {
    return std::make_unique<log::LocalLog>(options_.storage_id, *strand_, *stores_->logs,
                                           log::LocalLogOptions{});
  }
  std::unique_ptr<raft::Replica> replica = MakeReplica();
  raft_ = replica.get();
  return replica;
}

std::unique_ptr<raft::Replica> Partition::MakeReplica() {
  raft::ReplicaOptions options;
  options.offers_checkpoints = options_.links != nullptr;
  options.reads.wait_ticks_max = kReadTimeoutTicks;
  options.election_ticks = txn::Pace::ToTicks(options_.transactions.pace->election_timeout());
#ifndef QUORATE_NO_INJECTED_BUGS
  options.testing.drop_late_read_answers = injected_bugs.drop_late_read_answers;
  options.testing.answer_behind_syncs = injected_bugs.answer_behind_syncs;
  options.testing.fixed_timeouts = injected_bugs.fixed_timeouts;
#endif
  if (options_.links != nullptr) {
    const auto members = [this] { return transactions_->members(); };
    link_ = std::make_unique<GroupLink>(options_.id, replica_, *options_.links, *stores_->windows,
                                        std::bind_front(&Partition::PostWithObjects, this), members,
                                        options_.durable,
                                        std::bind_front(&Partition::NoteTraffic, this));
  } else {
    transport_ = std::make_unique<NoPeers>();
  }
  raft::Transport& transport =
      link_ != nullptr ? static_cast<raft::Transport&>(*link_) : *transport_;
  const auto is_connected = [this](ReplicaId member) {
    return options_.links != nullptr && options_.links->Reaches(NodeOf(member));
  };
  return std::make_unique<raft::Replica>(
      options_.storage_id,
      raft::Replica::Environment{.strand = *strand_,
                                 .logs = *stores_->logs,
                                 .transport = transport,
                                 .random = env_.random,
                                 .logger = env_.logger,
                                 .metrics = env_.metrics,
                                 .on_behind =
                                     [this](const raft::Message& offer) {
                                       if (options_.on_behind) {
                                         options_.on_behind(options_.id, offer.from);
                                       }
                                     },
                                 .is_connected = is_connected},
      options);
}

// Answers the caller of Open(), once; later news find nobody waiting. What cannot be opened is
// stopped first, because its log may already have work under way.
void Partition::Opened(Status status) {
  std::optional<Opening> opening;
  {
    const MutexLock lock(mutex_);
    opening = std::exchange(opening_, std::nullopt);
  }
  if (!opening) {
    return;
  }
  if (status) {
    std::move(opening->done)(std::move(opening->self));
    return;
  }
  if (transactions_ == nullptr) {
    std::move(opening->done)(std::move(status).error());
    return;
  }
  Stop([waiting = *std::move(opening), error = std::move(status).error()]() mutable {
    std::move(waiting.done)(std::move(error));
  });
}

Result<Lsn> Partition::FlushObjects() {
  const Lsn applied = transactions_->status().applied;
  return objects_ == nullptr ? applied : std::max(applied, QUORATE_TRY(objects_->Flush()));
}

Result<objects::RepackNeed> Partition::NeedsRepack() {
  return objects_ == nullptr ? objects::RepackNeed::kNone : objects_->NeedsRepack();
}

Result<objects::RepackReport> Partition::RepackObjects(RepackOptions options) {
  const MutexLock lock(repack_mutex_);
  if (objects_ == nullptr || end_repack_.stop_requested()) {
    return Error(Code::kUnavailable, "the repository is being closed");
  }
  static_cast<void>(SweepLfsFiles());  // The node tries again every few seconds.
  const Lsn durable = QUORATE_TRY(transactions_->SyncObjectsDurable());
  if (objects_->newest_drop() > Lsn{} && objects_->newest_drop() <= durable) {
    transactions_->ForgetLog();  // Its entries name packs that should be written again.
  }
  if (durable < options_.installed) {
    // The store does not know which packs came with these entries when it was open before, and a
    // start may need them.
    return Error(Code::kUnavailable, "the newest objects are not durable yet");
  }
  const bool was_counted = HasUsageCounter();
  // Each fork would repack so many packs into a copy of its own. No member of a quiesced group lacks their entries.
  const bool has_many_packs =
      quiesced_at() && QUORATE_TRY(NeedsRepack()) == objects::RepackNeed::kSoon;
  if (has_many_packs ||
      (options.everything && (was_counted || objects_->has_dropped()) && has_others())) {
    // Packs that the log names cannot be repacked. They keep removed objects, and a quota counts their duplicate ones.
    env::Retry retry({.pause = std::chrono::milliseconds(50), .timeout = std::chrono::seconds(3)});
    do {
      transactions_->ForgetLog();
    } while (QUORATE_TRY(stores_->logs->FindTruncated(options_.storage_id)).lsn < durable &&
             !end_repack_.stop_requested() && retry.Pause());
  }
  // Another member may still need a pack by the name that its entry has.
  const Lsn in_no_log =
      has_others() ? QUORATE_TRY(stores_->logs->FindTruncated(options_.storage_id)).lsn : durable;
  std::stop_source cancelled;
  const auto cancel = [&cancelled] { cancelled.request_stop(); };
  const std::stop_callback by_caller(options.cancelled, cancel);
  const std::stop_callback by_stop(end_repack_.get_token(), cancel);
  const absl::Cleanup ended = [this] { repacking_ = false; };
  const auto on_step = [this, &options](std::string_view line) {
    repacking_ = true;
    if (options.on_step) {
      options.on_step(line);
    }
  };
  const bool shares_nothing = options.unshares && options.everything;
  objects::RepackRequest request{
      .durable = std::min(durable, in_no_log),
      .durable_here = durable,
      .unshares = options.unshares,
      .omits_shared = options.omits_shared,
      .everything = options.everything,
      .is_thrifty = options.is_thrifty,
      .bytes_max = options_.spare_bytes ? options_.spare_bytes() : env::FreeSpace::kNoLimit,
      .relatives = shares_nothing ? std::vector<std::string>() : options_.list_relatives(),
      .cancelled = cancelled.get_token(),
      .on_step = on_step};
  request.tips = QUORATE_TRY(ListTips());
  if (!options.unshares) {
    request.lost_by_relatives = options_.list_packs_lost_by_relatives();
  }
  if (options.unshares && !shares_nothing) {
    request.purged = QUORATE_TRY(txn::ReadPurgeList(QUORATE_TRY(transactions_->LocalSnapshot())));
  }
  auto repacked = RepackWithinSpace(*objects_, std::move(request), options_, stores_->reserve);
  // A run that lacks space may have removed redundant packs first.
  if (!repacked && repacked.error().code() == Code::kResourceExhausted &&
      transactions_->status().leading) {
    CorrectUsage();
  }
  const objects::RepackReport report = QUORATE_TRY(std::move(repacked));
  if (report.packs_repacked > 0) {
    RecordTime(kRepackedFile);
  }
  // A measurement during the repack may have counted packs twice.
  const bool counted_meanwhile = !was_counted && HasUsageCounter();
  const bool resized = report.loose_packed > 0 || report.packs_repacked > 0;
  if (counted_meanwhile || correction_failed_ ||
      (transactions_->status().leading && (options.everything || resized || !was_counted))) {
    CorrectUsage();
  }
  return report;
}

// The snapshot ends here: a repack may take long, and purged bytes stay on the disk while a snapshot is held.
Result<std::vector<git::ObjectId>> Partition::ListTips() const {
  std::vector<git::ObjectId> tips;
  const txn::Snapshot snapshot = QUORATE_TRY(transactions_->LocalSnapshot());
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "", [&tips](const txn::Ref& ref) {
    if (ref.value.symref.empty()) {
      tips.push_back(ref.value.id);
    }
    return true;
  }));
  std::ranges::sort(tips);
  tips.erase(std::unique(tips.begin(), tips.end()), tips.end());
  return tips;
}

void Partition::UpdateMetrics() {
  const double applied = static_cast<double>(transactions_->status().applied.value);
  const MutexLock lock(mutex_);
  if (applied_gauge_ != nullptr) {
    applied_gauge_->Set(applied);
  }
}

// The next opening would take replaced packs for needed ones. A fenced replica may indeed need them.
void Partition::EndRepacking() {
  const MutexLock lock(repack_mutex_);  // A repack ends soon.
  if (objects_ != nullptr && !transactions_->status().fenced) {
    static_cast<void>(
        objects_->RemoveReplacedPacks());  // A later repack merges the packs that stay.
  }
}

void Partition::Stop(Callback<> done) {
  leader_at_stop_ = transactions_->members().leader;
  EndQuiescence();  // Only ticks end what waits.
  end_repack_.request_stop();
  give_up_.reset();  // Waits for a call under way; what it posted stands before our own hops.
  {
    const MutexLock lock(mutex_);
    QUORATE_CHECK(applied_gauge_ != nullptr);
    applied_gauge_ = nullptr;
    env_.metrics.RemoveGauge(kAppliedGauge, PartitionLabels(options_.id));
  }
  // Once through either strand, so that no task of theirs is still on its way out when the caller
  // lets go of us.
  transactions_->Stop([this, done = std::move(done)]() mutable {
    CloseGroup();  // Not before: without a majority only time ends what is in flight.
    strand_->Post([this, done = std::move(done)]() mutable {
      storage_->Post([this, done = std::move(done)]() mutable {
        EndRepacking();
        { const MutexLock sweep(sweep_mutex_); }
        { const MutexLock share(share_mutex_); }
        {
          const MutexLock fetching(fetching_mutex_);
          while (!fetching_.empty()) {
            fetched_.Wait(fetching_mutex_);
          }
        }
        std::move(done)();
      });
    });
  });
}

}  // namespace quorate::cluster
