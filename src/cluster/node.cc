#include "cluster/node.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/internal/node_impl.h"
#include "cluster/repositories/open_repository.h"
#include "env/wait.h"
#include "git/ref_name.h"
#include "git/repository_name.h"
#include "objects/lfs_store.h"

namespace quorate::cluster {
namespace {

// How long Stop() waits for users of repositories to let go of them.
constexpr std::chrono::milliseconds kHandlesTimeout(1000);

Error BeingRecovered() {
  return {Code::kUnavailable, "the cluster is being recovered; try again"};
}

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
  local_tasks_.Add("choose_repack", round,
                   [this] { housekeeping_->Poll(repositories_->OpenPartitions()); });
  local_tasks_.Add("continue_upkeep", {std::chrono::seconds(1)}, [this] {
    if (housekeeping_->has_backlog()) {
      housekeeping_->Poll(repositories_->OpenPartitions());
    }
  });
  local_tasks_.Add("watch_clock", {.period = std::chrono::seconds(1), .first = {}},
                   [this] { WatchClock(); });
  local_tasks_.Add("update_metrics", round, [this] { UpdateAllMetrics(); });
  local_tasks_.Add("confirm_access", round, [this] { ConfirmAccess(); });
  if (stale_reads_ != nullptr) {
    local_tasks_.Add("note_contacts", {std::chrono::seconds(1)}, [this] { return NoteContacts(); });
  }
  local_tasks_.Add("mark_volumes", round, [this] { MarkVolumes(); });
  local_tasks_.Add("mark_other_nodes", {std::chrono::seconds(1)}, [this] {
    if (NoteOthersInMarks()) {
      MarkVolumes();
    }
  });
  local_tasks_.Start();

  meta_tasks_.Add("count_running_time", {.period = std::chrono::seconds(1), .first = {}},
                  [this] { return running_time_->Poll(); });
  meta_tasks_.Add("raise_version", {.period = round.period, .first = {}},
                  [this] { return finalizer_->Poll(); });
  meta_tasks_.Add("note_token_uses", round, [this] {
    // A use that is not noted now is noted when the token is used again.
    const std::vector<std::string> uses = access_.TakeFirstUses();
    return uses.empty() ? Ok() : ChangeAccess("quorate").NoteUses(uses);
  });
  meta_tasks_.Add("sum_usage", {.period = std::chrono::seconds(1), .first = {}},
                  [this] { quotas_->Poll(); });
  meta_tasks_.Start();

  // A node that has just started has more urgent things to read.
  const std::chrono::nanoseconds first_scan =
      std::min<std::chrono::microseconds>(std::chrono::minutes(1), options_.scrub_interval);
  scanning_.Add("scrub", {.period = std::chrono::seconds(1), .first = first_scan},
                [this] { return scrubber_->Scan(); });
  scanning_.Add("sweep_leftovers", {std::chrono::seconds(1)}, [this] { return leftovers_->Run(); });
  scanning_.Add("scrub_families", {std::chrono::seconds(1)},
                [this] { return scrubber_->ScanFamilies(); });
  scanning_.Add("compare_lfs_files", {std::chrono::seconds(1)},
                [this] { lfs_inventory_.Continue(repositories_->OpenPartitions()); });
  scanning_.Add("count_groups", {std::chrono::seconds(1)}, [this] {
    census_->Poll();
    if (others_ != nullptr) {
      others_->services().creators().SetCounts(census_->CountVoters());
    }
  });
  scanning_.Start();
  confirming_.Add("confirm_damage", {std::chrono::seconds(1)},
                  [this] { return scrubber_->Confirm(); });
  confirming_.Add("examine_replicas", {std::chrono::seconds(1)},
                  [this] { return scrubber_->Examine(); });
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

void Node::Impl::ConfirmAccess() {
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
  // Their parts are destroyed on the storage pool; whoever opens the store again must find it
  // closed. A task that holds one may be waiting for a slow disk.
  while (stores_ != nullptr && !stores_->partition_count->WaitUntilNone(kHandlesTimeout)) {
    if (!disk_times_->WasUsedWithin(kHandlesTimeout)) {
      env_.logger.Warn("repositories are still held while the node stops");
      break;
    }
  }
}

// Another node may have created it a moment ago.
void Node::Impl::LookFor(const std::string& name, Callback<Status> then) {
  if ((catalog_->Resolve(name) && !catalog_->IsUnfinishedFork(name)) || !meta_->has_others() ||
      QUORATE_INJECTED(injected_bugs, trust_old_directory)) {
    std::move(then)(Ok());
    return;
  }
  meta_->transactions().ReadSnapshot(
      [then = std::move(then)](const Result<txn::Snapshot>& current) mutable {
        std::move(then)(current ? Ok() : Status(current.error()));
      });
}

// A node that meets a deleted group may have missed that the name is in use again.
void Node::Impl::FindRepository(const std::string& name, FindDone done) {
  LookFor(name, [this, name, done = std::move(done)](const Status& current) mutable {
    FindKnown(name, current,
              [this, ticket = lookups_.Enter(), name,
               done = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
                TaskGroup::Ticket held = std::move(ticket);
                if (found || !internal::IsDeletedInGroup(found.error())) {
                  held.reset();
                  std::move(done)(std::move(found));
                  return;
                }
                meta_->transactions().ReadSnapshot(
                    [this, held = std::move(held), name,
                     done = std::move(done)](const Result<txn::Snapshot>& read) mutable {
                      const TaskGroup::Ticket last = std::move(held);
                      FindKnown(name, read ? Ok() : Status(read.error()), std::move(done));
                    });
              });
  });
}

// `current` says whether the catalog is as current as it must be.
void Node::Impl::FindKnown(const std::string& name, const Status& current, FindDone done) {
  const std::optional<CatalogRecord> record = catalog_->Find(name);
  if (!current || (record && record->is_unfinished_fork())) {
    repositories_->Refuse(std::move(done), current ? internal::NoSuch(name) : current.error());
    return;
  }
  if (!record) {  // The caller may wait for a creation that turns out to be a fork.
    done = [this, ticket = lookups_.Enter(), name,
            answer = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
      TaskGroup::Ticket held = std::move(ticket);
      if (found && catalog_->IsUnfinishedFork(name)) {
        found = internal::NoSuch(name);
      }
      held.reset();
      std::move(answer)(std::move(found));
    };
  }
  done = [this, done = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
    if (found) {
      scrubber_->PassVerdictTo(**found);
    }
    std::move(done)(std::move(found));
  };
  repositories_->Find(name, others_ == nullptr
                                ? std::move(done)
                                : others_->services().locator().Wrap(name, std::move(done)));
}

void Node::Impl::DeleteRepository(std::string name, WithoutMajority without_majority,
                                  std::optional<PartitionId> meant, Callback<Status> done) {
  const std::string sought = name;
  LookFor(sought, [this, name = std::move(name), without_majority, meant,
                   done = std::move(done)](Status current) mutable {
    if (!current) {
      std::move(done)(std::move(current));
      return;
    }
    const std::optional<CatalogRecord> record = catalog_->Find(name);
    if (meant && (!record || record->partition != *meant)) {
      std::move(done)(catalog_->FindName(*meant) ? internal::RenamedMeanwhile(name)
                                                 : internal::NoSuch(name));
      return;
    }
    const auto delete_here = [&](Callback<Status> then) {
      if (record) {
        repositories_->Delete(record->partition, std::move(then));
      } else {  // Waits for a creation that is under way.
        repositories_->Delete(name, std::move(then));
      }
    };
    if (others_ == nullptr) {
      delete_here(std::move(done));
      return;
    }
    auto announce = [this, name, done = std::move(done)](Status deleted) mutable {
      if (!deleted) {
        std::move(done)(std::move(deleted));
        return;
      }
      others_->services().notices().DeletedElsewhere(
          name, [done = std::move(done)]() mutable { std::move(done)(Ok()); });
    };
    if (record && meta_->has_others() && !QUORATE_INJECTED(injected_bugs, delete_without_entry)) {
      others_->services().deletion().Delete(name, record->partition, without_majority,
                                            std::move(announce));
    } else {
      delete_here(std::move(announce));
    }
  });
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}

Node::~Node() = default;

Result<std::unique_ptr<Node>> Node::Open(NodeOptions options, NodeEnv env) {
  auto impl = std::make_unique<Impl>(std::move(options), env);
  Status opened = impl->Open();
  if (!opened) {
    Error error = impl->ExplainFailedOpening(std::move(opened).error());
    impl->Stop();
    return error;
  }
  return std::unique_ptr<Node>(new Node(std::move(impl)));
}

RunningTime& Node::running_time() {
  return impl_->running_time();
}

const env::WallClock& Node::wall_clock() const {
  return impl_->wall_clock();
}

NodeId Node::id() const {
  return impl_->id();
}

Status Node::CheckRepositoryName(std::string_view name) {
  return git::CheckRepositoryName(name);
}

Status Node::CheckDefaultBranch(const std::string& branch) {
  if (!branch.starts_with("refs/heads/") || !git::IsValidRefName(branch)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("default branch '{}' is not a valid name below refs/heads/", branch));
  }
  if (git::HasLongRefComponent(branch)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("default branch '{}' has a component of more than {} bytes", branch,
                             git::kRefComponentBytesMax));
  }
  return Ok();
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): like its siblings.
void Node::FindRepository(std::string name, FindDone done) {
  impl_->FindRepository(name, std::move(done));
}

std::unique_ptr<const NoLocalReplica> Node::FindOtherLeader(Repository& repository) {
  const NodeId leader = NodeOf(repository.transactions().members().leader);
  const NodeId hop = NextHop(leader);
  return impl_->others() == nullptr || leader == NodeId{} || leader == id() ||
                 (hop != NodeId{} && hop != leader)
             ? nullptr
             : impl_->others()->services().locator().OnlyAt(repository.name(), leader);
}

NodeId Node::NextHop(NodeId node) const {
  return impl_->others() == nullptr ? NodeId{} : impl_->others()->links()->NextHop(node);
}

Error Node::ReferElsewhere(Error reason, const std::string& name) {
  return impl_->others() == nullptr
             ? std::move(reason)
             : impl_->others()->services().locator().Elsewhere(std::move(reason), name);
}

Node::Membership Node::FindMembership() const {
  const std::vector<NodeDescription> nodes = DescribeNodes();
  const auto self = std::ranges::find(nodes, id(), &NodeDescription::id);
  if (self == nodes.end()) {
    return nodes.empty() ? Membership::kStays : Membership::kRemoved;
  }
  return self->leaving ? Membership::kLeaves : Membership::kStays;
}

bool Node::is_read_replica() const {
  return impl_->others() != nullptr && impl_->others()->services().is_read_replica();
}

Status Node::CheckMayLead(const std::string& name) {
  return impl_->others() == nullptr ? Ok()
                                    : impl_->others()->services().locator().CheckMayLead(name);
}

Status Node::CheckDisksServe(bool creates, const std::string& name) {
  return impl_->others() == nullptr
             ? Ok()
             : impl_->others()->services().locator().CheckDisks(creates, name);
}

Status Node::CheckWithinShare(const std::string& name) {
  return impl_->others() == nullptr ? Ok() : impl_->others()->services().CheckWithinShare(name);
}

std::optional<ReferredClient> Node::RedeemTicket(std::string_view ticket) {
  return impl_->others() == nullptr ? std::nullopt
                                    : impl_->others()->services().locator().Redeem(ticket);
}

std::shared_ptr<Repository> Node::FindOpenRepository(const std::string& name) {
  std::shared_ptr<Repository> open =
      impl_->catalog().IsUnfinishedFork(name) ? nullptr : impl_->repositories().FindOpen(name);
  if (open != nullptr && impl_->others() != nullptr &&
      impl_->others()->services().lagging().Lags(open->partition())) {
    return nullptr;
  }
  if (open != nullptr) {
    impl_->scrubber().PassVerdictTo(*open);
  }
  return open;
}

void Node::CreateRepository(CreateRepositoryOptions options, FindDone done) {
  const auto check = [&]() -> Status {
    QUORATE_TRY(CheckRepositoryName(options.name));
    QUORATE_TRY(CheckDefaultBranch(options.default_branch));
    QUORATE_TRY(CheckDisksServe(/*creates=*/true));
    return CheckWritable();
  };
  Status checked = check();
  if (!checked) {
    impl_->repositories().Refuse(std::move(done), std::move(checked).error());
    return;
  }
  impl_->repositories().Create(std::move(options), std::move(done));
}

void Node::ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done) {
  impl_->repositories().ReleaseUnchanged(std::move(repository), std::move(done));
}

void Node::DeleteRepository(std::string name, Callback<Status> done,
                            WithoutMajority without_majority, std::optional<PartitionId> meant) {
  impl_->DeleteRepository(std::move(name), without_majority, meant, std::move(done));
}

void Node::Announce(std::string http_address) {
  if (impl_->others() != nullptr) {
    impl_->others()->Announce(std::move(http_address));
  }
}

void Node::AnnounceCertificate(std::string fingerprint) {
  if (impl_->others() != nullptr) {
    impl_->others()->AnnounceCertificate(std::move(fingerprint));
  }
}

access::AccessTable& Node::access() {
  return impl_->access();
}

std::string Node::cluster_id() const {
  return impl_->cluster_id();
}

std::uint32_t Node::version_in_use() const {
  return impl_->version().in_use();
}

ClusterAdmin Node::admin() {
  return ClusterAdmin(*this);
}

txn::TransactionManager& Node::meta() {
  return impl_->meta();
}

KeyWatches& Node::key_watches() {
  return impl_->key_watches();
}

std::map<PartitionId, Lsn> Node::ListOpen() const {
  std::map<PartitionId, Lsn> open;
  for (const std::shared_ptr<Partition>& partition : impl_->repositories().OpenPartitions()) {
    open.emplace(partition->id(), partition->transactions().status().applied);
  }
  return open;
}

access::AccessChanges Node::ChangeAccess(std::string by) {
  access::AccessChanges changes = impl_->ChangeAccess(std::move(by));
  changes.StartHooksBy([this] {
    if (version_in_use() >= kVersionOfEventStarts) {
      return access::HookStart::kEpoch;
    }
    return DescribeNodes().size() > 1 ? access::HookStart::kEarlierTime : access::HookStart::kTime;
  });
  return changes;
}

std::vector<NodeId> Node::ShareAccess() {
  std::vector<NodeId> missed = impl_->others() == nullptr
                                   ? std::vector<NodeId>()
                                   : impl_->others()->services().notices().ShareCatalog();
  // A change counts as committed even if this node cannot apply it.
  if (!env::Await<Result<txn::Snapshot>>(
          [this](auto done) { meta().ReadKnown(std::move(done)); })) {
    missed.push_back(id());
  }
  return missed;
}

Status Node::CheckWritable() const {
  return impl_->recovery().held() ? Status(BeingRecovered()) : impl_->guard().Check();
}

// Full voters store the entry if their group needs them.
Status Node::CheckMayDelete(std::size_t references) const {
  constexpr std::uint64_t kBytesPerDeletion = 1024;  // In the log, the state and the history.
  return impl_->recovery().held() ? Status(BeingRecovered())
                                  : impl_->guard().CheckInNeed(references * kBytesPerDeletion);
}

Status Node::CheckWritable(Repository& repository) const {
  QUORATE_TRY(CheckWritable());
  return impl_->others() == nullptr ? Ok()
                                    : impl_->others()->services().lagging().CheckMajorityHasSpace(
                                          repository.transactions());
}

std::uint64_t Node::SpareBytes() const {
  return impl_->guard().Spare();
}

std::string Node::views_directory() const {
  return impl_->views();
}

void Node::GiveUp() {
  impl_->GiveUp();
}

void Node::Stop() {
  impl_->Stop();
}

}  // namespace quorate::cluster
