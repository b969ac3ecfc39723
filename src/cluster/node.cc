#include "cluster/node.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/cluster_admin.h"
#include "cluster/internal/node_impl.h"
#include "env/wait.h"
#include "objects/lfs_store.h"

namespace quorate::cluster {
namespace {

// How long Stop() waits for users of repositories to let go of them.
constexpr std::chrono::milliseconds kHandlesTimeout(1000);

}  // namespace

void Node::Impl::UseVersion(std::uint32_t version) {
  if (const Status marked = data_->MarkClusterVersion(version); !marked) {
    env_.logger.Fail("earlier releases would open this data directory, and misread it",
                     {{"reason", marked.error().ToString()}});
  }
  if (others_ != nullptr) {
    others_->UseVersion(version);
  }
}

// docs/reference/metrics.md lists the names.
void Node::Impl::StartTasks() {
  const PeriodicTasks::Schedule round{.period = options_.sync_interval};
  const PeriodicTasks::Schedule second{.period = std::chrono::seconds(1), .at_rest = round.period};
  const PeriodicTasks::Schedule second_from_start{
      .period = second.period, .first = {}, .at_rest = round.period};
  // Without a disturbance, the tasks of this period only confirm what they know.
  const std::chrono::nanoseconds rarely = 6 * round.period;
  if (others_ != nullptr) {
    local_tasks_.Add("drop_strays", round, [this] { DropStraysLater(); });
  }
  local_tasks_.Add("finish_names", round, [this] { unfinished_->Poll(); });
  local_tasks_.Add("close_idle", round, [this] {
    repositories_->CloseIdle(env_.clock.Monotonic() - options_.idle_close_after);
  });
  local_tasks_.Add("drop_refused_packs", round, [this] {
    for (const std::shared_ptr<Partition>& partition : repositories_->OpenPartitions()) {
      partition->DropRefusedPacks();
      static_cast<void>(partition->SweepLfsFiles());  // The next round tries again.
    }
  });
  const auto choose_repack = [this] {
    housekeeping_->Poll(repositories_->OpenPartitions());
    env_.rest->DisturbIf(housekeeping_->has_backlog());
  };
  local_tasks_.Add("choose_repack", round, choose_repack);
  local_tasks_.Add("continue_upkeep", second, [this, choose_repack] {
    if (housekeeping_->has_backlog()) {
      choose_repack();
    }
  });
  local_tasks_.Add("watch_clock", second_from_start, [this] { WatchClock(); });
  local_tasks_.Add("update_metrics", {.period = round.period, .at_rest = rarely},
                   [this] { UpdateAllMetrics(); });
  local_tasks_.Add("confirm_access", round, [this] { ConfirmAccess(); });
  if (stale_reads_ != nullptr) {
    local_tasks_.Add(
        "note_contacts",
        options_.stale_reads.count() > 0 ? PeriodicTasks::Schedule{second.period} : second,
        [this] { return NoteContacts(); });
  }
  local_tasks_.Add("mark_volumes", round, [this] { MarkVolumes(); });
  local_tasks_.Add("mark_other_nodes", second, [this] {
    if (NoteOthersInMarks()) {
      MarkVolumes();
    }
  });
  local_tasks_.Start();

  meta_tasks_.Add("count_running_time", second_from_start,
                  [this] { return running_time_->Poll(); });
  meta_tasks_.Add("raise_version", {.period = round.period, .first = {}},
                  [this] { return finalizer_->Poll(); });
  meta_tasks_.Add("note_token_uses", round, [this] {
    // A use that is not noted now is noted when the token is used again.
    const std::vector<std::string> uses = access_.TakeFirstUses();
    return uses.empty() ? Ok() : metadata_->ChangeAccess("quorate").NoteUses(uses);
  });
  meta_tasks_.Add("tend_events", round, [this] { return feed_->Poll(); });
  meta_tasks_.Add("sum_usage", second_from_start, [this] { quotas_->Poll(); });
  meta_tasks_.Start();

  // A node that has just started has more urgent things to read.
  const std::chrono::nanoseconds first_scan =
      std::min<std::chrono::microseconds>(std::chrono::minutes(1), options_.scrub_interval);
  scanning_.Add("scrub", {.period = second.period, .first = first_scan, .at_rest = round.period},
                [this] { return scrubber_->Scan(); });
  scanning_.Add("sweep_leftovers", second, [this] { return leftovers_->Run(); });
  scanning_.Add("scrub_families", second, [this] { return scrubber_->ScanFamilies(); });
  scanning_.Add("compare_lfs_files", second, [this] {
    env_.rest->DisturbIf(lfs_inventory_.Continue(repositories_->OpenPartitions()));
  });
  scanning_.Add("count_groups", {.period = second.period, .at_rest = rarely}, [this] {
    census_->Poll();
    if (others_ != nullptr) {
      others_->services().creators().SetCounts(census_->CountVoters());
    }
  });
  scanning_.Start();
  confirming_.Add("confirm_damage", second, [this] { return scrubber_->Confirm(); });
  confirming_.Add("examine_replicas", second, [this] { return scrubber_->Examine(); });
  confirming_.Start();
  sweeping_.Add("find_prunable", round, [this] {
    released_packs_->Poll(*repositories_);
    upkeep_sweep_->Continue();
  });
  sweeping_.Add("share_lfs_files", round, [this] { return ShareLfsFiles(); });
  sweeping_.Start();
}

// One replica at a time, because two could otherwise exchange their files.
Status Node::Impl::ShareLfsFiles() {
  std::vector<std::shared_ptr<Partition>> open = repositories_->OpenPartitions();
  std::erase_if(open, [](const std::shared_ptr<Partition>& partition) {
    return !partition->has_objects() || !partition->objects().lfs().needs_sharing();
  });
  Status failure = Ok();
  for (; !open.empty(); open.pop_back()) {
    if (Status shared = open.back()->ShareLfsFiles(); !shared) {
      failure = std::move(shared);
    }
  }
  return failure;
}

// A stop does not wait for a majority, because a failure only loses the time since the last tick.
void Node::Impl::StoreRunningTime() {
  const std::chrono::nanoseconds deadline = env_.clock.Monotonic() + std::chrono::seconds(1);
  static_cast<void>(running_time_->Flush([&] { return env_.clock.Monotonic() > deadline; }));
}

void Node::Impl::WatchClock() {
  clock_watch_.Poll(data_->path(),
                    others_ == nullptr
                        ? std::vector<std::chrono::microseconds>()
                        : others_->services().health().table().ListClockDifferences());
}

void Node::Impl::UpdateAllMetrics() {
  for (const std::shared_ptr<Partition>& partition : repositories_->OpenPartitions()) {
    partition->UpdateMetrics();
  }
  meta_->UpdateMetrics();
  const std::size_t copies =
      others_ == nullptr ? 0 : others_->services().provisioner().Transfers().size();
  UpdateMetrics(DescribeLedGroups(registry_), copies, env_.metrics);
  guard_.Sample();
  scrubber_->UpdateMetrics();
}

// A read would wake the catalog's group on all nodes. While that group is quiesced, the health reports confirm the catalog.
void Node::Impl::ConfirmAccess() {
  const std::optional<std::chrono::nanoseconds> confirmed = access_.confirmed_at();
  if (meta_->quiesced_at() && confirmed &&
      env_.clock.Monotonic() - *confirmed < options_.sync_interval * 3 / 2) {
    return;
  }
  meta_->transactions().ReadSnapshot([this](const Result<txn::Snapshot>& current) {
    if (current) {
      access_.Confirm();
    }
  });
}

// Also what ends an Open() that failed half way.
void Node::Impl::Stop() {
  confirming_.Cancel();
  sweeping_.Cancel();
  if (scrubber_ != nullptr) {
    scrubber_->Cancel();
  }
  if (running_time_ != nullptr) {
    StoreRunningTime();
  }
  if (others_ != nullptr) {
    others_->HandOver();
    others_->StopServing();
  }
  if (repositories_ != nullptr) {
    syncer_->SyncNow();  // While the logs can be cut.
    repositories_->Stop();
    syncer_->SyncNow();  // What they applied since.
    syncer_->Stop();
    local_tasks_.Stop();
    scanning_.Stop();
    NoteOthersInMarks();
    MarkVolumes();
  }
  meta_tasks_.Cancel();
  if (meta_ != nullptr) {
    StopMeta();
  }
  // They wait for partitions, which answer no more, and call other nodes.
  meta_tasks_.Stop();
  confirming_.Stop();
  sweeping_.Stop();
  if (housekeeping_ != nullptr) {
    housekeeping_->Stop();
  }
  if (others_ != nullptr) {
    others_->Stop();  // Its last calls may use the meta partition.
  }
  lookups_.Wait();
  if (catalog_strand_ !=
      nullptr) {  // Repositories::Stop() does not wait for every change of the catalog.
    env::AwaitOn(*catalog_strand_, [] {});
  }
  meta_.reset();
  // The parts of the partitions are destroyed on the storage pool. The next caller that opens the
  // store must find it closed. A task that holds one may be waiting for a slow disk.
  while (stores_ != nullptr && !stores_->partition_count->WaitUntilNone(kHandlesTimeout)) {
    if (!disk_times_->WasUsedWithin(kHandlesTimeout)) {
      env_.logger.Warn("repositories are still held while the node stops");
      break;
    }
  }
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)), metadata_(*impl_->metadata_) {
}

Node::~Node() = default;

Result<std::unique_ptr<Node>> Node::Open(NodeOptions options, const NodeEnv& env) {
  auto impl = std::make_unique<Impl>(std::move(options), env);
  Status opened = impl->Open();
  if (!opened) {
    Error error = impl->ExplainFailedOpening(std::move(opened).error());
    impl->Stop();
    return error;
  }
  return std::unique_ptr<Node>(new Node(std::move(impl)));
}

const Membership& Node::membership() const {
  return *impl_->membership_;
}

RepositoryManager& Node::repositories() const {
  return *impl_->manager_;
}

Maintenance& Node::maintenance() const {
  return *impl_->maintenance_;
}

Quotas& Node::quotas() const {
  return *impl_->quotas_;
}

ReplicaChecks& Node::replica_checks() const {
  return *impl_->replica_checks_;
}

ArchiveLink& Node::archive_link() const {
  return impl_->archive_;
}

ArchiveWait& Node::archive_wait() const {
  return *impl_->archive_wait_;
}

std::unique_ptr<ReplicaQueue> Node::NewQueue(ReplicaJob job) const {
  return std::make_unique<ReplicaQueue>(impl_->queues_, std::move(job));
}

PeriodicTasks::Deps Node::TasksOn(env::StrandPool& pool) const {
  return impl_->env_.TasksOn(pool);
}

ClusterAdmin Node::admin() const {
  return ClusterAdmin(*this);
}

std::string Node::views_directory() const {
  return impl_->data_->views();
}

void Node::GiveUp() {
  impl_->GiveUp();
}

void Node::Stop() {
  impl_->Stop();
}

}  // namespace quorate::cluster
