#include "cluster/repository_manager.h"

#include <fmt/format.h>

#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/task_group.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/other_nodes.h"
#include "cluster/recovery/live_recovery.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/scrubbing/scrubber.h"
#include "git/ref_name.h"
#include "git/repository_name.h"

namespace quorate::cluster {
namespace {

Error BeingRecovered() {
  return {Code::kUnavailable, "the cluster is being recovered; try again"};
}

std::optional<RepositoryDescription> DescribeIfListed(const Repositories& repositories,
                                                      const std::string& name,
                                                      const CatalogRecord& record) {
  // An acknowledged creation counts at once, though its record may not say so yet.
  if (record.state != CatalogRecord::State::kReady && !record.is_created_by_group() &&
      (record.is_unfinished_fork() || !repositories.IsServing(record.partition))) {
    return std::nullopt;
  }
  return RepositoryDescription{.name = name,
                               .partition = record.partition,
                               .format = record.format,
                               .identity = record.identity,
                               .created_unix = record.creation.unix_seconds};
}

}  // namespace

Status CheckDefaultBranch(const std::string& branch) {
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

// Another node may have created it a moment ago.
void RepositoryManager::LookFor(const std::string& name, Callback<Status> then) {
  if ((deps_.catalog.Resolve(name) && !deps_.catalog.IsUnfinishedFork(name)) ||
      !deps_.meta.has_others() || QUORATE_INJECTED(injected_bugs, trust_old_directory)) {
    std::move(then)(Ok());
    return;
  }
  deps_.metadata.meta.ReadSnapshot(
      [then = std::move(then)](const Result<txn::Snapshot>& current) mutable {
        std::move(then)(current ? Ok() : Status(current.error()));
      });
}

// A node that meets a deleted group may have missed that the name is in use again.
void RepositoryManager::Find(const std::string& name, FindDone done) {
  LookFor(name, [this, name, done = std::move(done)](const Status& current) mutable {
    FindKnown(name, current,
              [this, ticket = deps_.lookups.Enter(), name,
               done = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
                TaskGroup::Ticket held = std::move(ticket);
                if (found || !internal::IsDeletedInGroup(found.error())) {
                  held.reset();
                  std::move(done)(std::move(found));
                  return;
                }
                deps_.metadata.meta.ReadSnapshot(
                    [this, held = std::move(held), name,
                     done = std::move(done)](const Result<txn::Snapshot>& read) mutable {
                      const TaskGroup::Ticket last = std::move(held);
                      FindKnown(name, read ? Ok() : Status(read.error()), std::move(done));
                    });
              });
  });
}

// `current` says whether the catalog is as current as it must be.
void RepositoryManager::FindKnown(const std::string& name, const Status& current, FindDone done) {
  const std::optional<CatalogRecord> record = deps_.catalog.Find(name);
  if (!current || (record && record->is_unfinished_fork())) {
    deps_.repositories.Refuse(std::move(done), current ? internal::NoSuch(name) : current.error());
    return;
  }
  if (!record) {  // The caller may wait for a creation that turns out to be a fork.
    done = [this, ticket = deps_.lookups.Enter(), name,
            answer = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
      TaskGroup::Ticket held = std::move(ticket);
      if (found && deps_.catalog.IsUnfinishedFork(name)) {
        found = internal::NoSuch(name);
      }
      held.reset();
      std::move(answer)(std::move(found));
    };
  }
  done = [this, done = std::move(done)](Result<std::shared_ptr<Repository>> found) mutable {
    if (found) {
      deps_.scrubber.PassVerdictTo(**found);
    }
    std::move(done)(std::move(found));
  };
  deps_.repositories.Find(name, deps_.others == nullptr ? std::move(done)
                                                        : deps_.others->services().locator().Wrap(
                                                              name, std::move(done)));
}

std::shared_ptr<Repository> RepositoryManager::FindOpen(const std::string& name) {
  std::shared_ptr<Repository> open =
      deps_.catalog.IsUnfinishedFork(name) ? nullptr : deps_.repositories.FindOpen(name);
  if (open != nullptr && deps_.others != nullptr &&
      deps_.others->services().lagging().Lags(open->partition())) {
    return nullptr;
  }
  if (open != nullptr) {
    deps_.scrubber.PassVerdictTo(*open);
  }
  return open;
}

void RepositoryManager::Create(CreateRepositoryOptions options, FindDone done) {
  const auto check = [&]() -> Status {
    QUORATE_TRY(git::CheckRepositoryName(options.name));
    QUORATE_TRY(CheckDefaultBranch(options.default_branch));
    QUORATE_TRY(deps_.membership.CheckDisksServe(/*creates=*/true));
    return CheckWritable();
  };
  Status checked = check();
  if (!checked) {
    deps_.repositories.Refuse(std::move(done), std::move(checked).error());
    return;
  }
  deps_.repositories.Create(std::move(options), std::move(done));
}

void RepositoryManager::ReleaseUnchanged(std::shared_ptr<Repository> repository,
                                         Callback<Status> done) {
  deps_.repositories.ReleaseUnchanged(std::move(repository), std::move(done));
}

void RepositoryManager::Delete(std::string name, Callback<Status> done,
                               WithoutMajority without_majority, std::optional<PartitionId> meant) {
  const std::string sought = name;
  LookFor(sought, [this, name = std::move(name), without_majority, meant,
                   done = std::move(done)](Status current) mutable {
    if (!current) {
      std::move(done)(std::move(current));
      return;
    }
    const std::optional<CatalogRecord> record = deps_.catalog.Find(name);
    if (meant && (!record || record->partition != *meant)) {
      std::move(done)(deps_.catalog.FindName(*meant) ? internal::RenamedMeanwhile(name)
                                                     : internal::NoSuch(name));
      return;
    }
    const auto delete_here = [&](Callback<Status> then) {
      if (record) {
        deps_.repositories.Delete(record->partition, std::move(then));
      } else {  // Waits for a creation that is under way.
        deps_.repositories.Delete(name, std::move(then));
      }
    };
    if (deps_.others == nullptr) {
      delete_here(std::move(done));
      return;
    }
    auto announce = [this, name, done = std::move(done)](Status deleted) mutable {
      if (!deleted) {
        std::move(done)(std::move(deleted));
        return;
      }
      deps_.others->services().notices().DeletedElsewhere(
          name, [done = std::move(done)]() mutable { std::move(done)(Ok()); });
    };
    if (record && deps_.meta.has_others() &&
        !QUORATE_INJECTED(injected_bugs, delete_without_entry)) {
      deps_.others->services().deletion().Delete(name, record->partition, without_majority,
                                                 std::move(announce));
    } else {
      delete_here(std::move(announce));
    }
  });
}

std::map<PartitionId, Lsn> RepositoryManager::ListOpen() const {
  std::map<PartitionId, Lsn> open;
  for (const std::shared_ptr<Partition>& partition : deps_.repositories.OpenPartitions()) {
    open.emplace(partition->id(), partition->transactions().status().applied);
  }
  return open;
}

Result<std::vector<RepositoryDescription>> RepositoryManager::List() const {
  std::vector<RepositoryDescription> list;
  for (const auto& [name, record] : deps_.catalog.List()) {
    if (auto one = DescribeIfListed(deps_.repositories, name, record)) {
      list.push_back(*std::move(one));
    }
  }
  return list;
}

std::vector<RepositoryDescription> RepositoryManager::ListAfter(
    PartitionId after, std::size_t count, std::string_view name_prefix) const {
  std::vector<RepositoryDescription> list;
  for (;;) {
    const std::vector<PartitionId> ids =
        deps_.catalog.ListPartitionsAfter(after, count - list.size(), name_prefix);
    if (ids.empty()) {
      return list;
    }
    for (const PartitionId id : ids) {
      const auto named = deps_.catalog.FindNamed(id);
      if (auto one = named ? DescribeIfListed(deps_.repositories, named->first, named->second)
                           : std::nullopt) {
        list.push_back(*std::move(one));
      }
    }
    after = ids.back();
  }
}

std::vector<LedRepository> RepositoryManager::ListLed() const {
  std::vector<LedRepository> led;
  for (const std::shared_ptr<Partition>& partition : deps_.repositories.OpenPartitions()) {
    const auto status = partition->transactions().status();
    const std::optional<std::string> name = deps_.catalog.FindName(partition->id());
    if (status.leading && name && !deps_.catalog.IsUnfinishedFork(*name)) {
      led.push_back({.name = *name, .partition = partition->id(), .applied = status.applied});
    }
  }
  return led;
}

std::vector<PartitionId> RepositoryManager::ListElecting() const {
  std::vector<PartitionId> electing;
  for (const std::shared_ptr<Partition>& partition : deps_.repositories.OpenPartitions()) {
    const ReplicaId leader = partition->transactions().members().leader;
    if ((leader == ReplicaId{} || NodeOf(leader) == deps_.metadata.self) &&
        !partition->transactions().status().leading) {
      electing.push_back(partition->id());
    }
  }
  return electing;
}

std::vector<PartitionId> RepositoryManager::ClosedSince(std::uint64_t& cursor,
                                                        Closings which) const {
  return deps_.repositories.ClosedSince(cursor, which);
}

Result<StoredRepository> RepositoryManager::ReadStored(const std::string& name) const {
  const std::optional<PartitionId> partition = deps_.catalog.Resolve(name);
  return partition ? ReadStored(*partition) : internal::NoSuch(name);
}

Result<StoredRepository> RepositoryManager::ReadStored(PartitionId partition) const {
  return deps_.repositories.ReadStored(partition);
}

Status RepositoryManager::CheckWritable() const {
  return deps_.recovery.held() ? Status(BeingRecovered()) : deps_.disks.Check();
}

Status RepositoryManager::CheckWritable(Repository& repository) const {
  QUORATE_TRY(CheckWritable());
  return deps_.others == nullptr
             ? Ok()
             : deps_.others->services().lagging().CheckMajorityHasSpace(repository.transactions());
}

// Full voters store the entry if their group needs them.
Status RepositoryManager::CheckMayDelete(std::size_t references) const {
  constexpr std::uint64_t kBytesPerDeletion = 1024;  // In the log, the state and the history.
  return deps_.recovery.held() ? Status(BeingRecovered())
                               : deps_.disks.CheckInNeed(references * kBytesPerDeletion);
}

std::uint64_t RepositoryManager::SpareBytes() const {
  return deps_.disks.Spare();
}

}  // namespace quorate::cluster
