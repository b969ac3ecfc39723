#include "service/commands/purge.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "archive/contents/purge_records.h"
#include "archive/restore/restore.h"
#include "cluster/housekeeping/remember_purged.h"
#include "cluster/partition/released_lfs_files.h"
#include "git/object/lfs_pointer.h"
#include "offload/lfs_bucket.h"
#include "service/authorize.h"
#include "service/commands/transact.h"
#include "service/events/record_change.h"
#include "txn/blocking.h"
#include "txn/lfs_history.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

bool MayReadOrigins(const cluster::Metadata& metadata, const RequestContext& context,
                    const std::string& fork) {
  std::set<std::string> seen;
  for (std::optional<std::string> origin = metadata.catalog.FindOrigin(fork);
       origin && seen.insert(*origin).second; origin = metadata.catalog.FindOrigin(*origin)) {
    if (!IsAuthorized(metadata.access, context, Action::kRead, *origin)) {
      return false;
    }
  }
  return true;
}

// An object stays on the list of dropped ones until no pack has any of that list.
Result<bool> HasUnreadableBytes(objects::ObjectStore& store, const git::ObjectId& id) {
  return store.IsDropped(id) &&
         (QUORATE_TRY(store.SharesAnyOf({id})) || QUORATE_TRY(store.HasDroppedInOwnPacks()));
}

Result<archive::PurgeListChanges> CompareWithPurgeList(cluster::Repository& repository,
                                                       const std::vector<git::ObjectId>& ids) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  archive::PurgeListChanges listed;
  for (const git::ObjectId& id : ids) {
    listed[id] = QUORATE_TRY(txn::IsOnPurgeList(snapshot, id));
  }
  return listed;
}

git::ObjectId IdOfLfsFile(const Sha256Digest& file) {
  return git::ObjectId::FromHex(git::ObjectFormat::kSha256, file.ToHex()).value();
}

std::string KeyOfPurgedPointer(const git::ObjectId& blob) {
  return "purged-pointer/" + blob.ToHex();
}

// Returns the file of each pointer among `ids`. A pointer that is gone is known from an earlier purge, or by its id.
Result<std::map<git::ObjectId, Sha256Digest>> FindPointers(cluster::Repository& repository,
                                                           const txn::Snapshot& snapshot,
                                                           const std::vector<git::ObjectId>& ids,
                                                           const std::stop_token& cancelled) {
  std::map<git::ObjectId, Sha256Digest> pointers;
  std::string names;
  for (const git::ObjectId& id : ids) {
    const auto recorded = QUORATE_TRY(snapshot.FindKey(KeyOfPurgedPointer(id)));
    if (const std::optional<Sha256Digest> file = git::ParseLfsId(recorded.value_or(""))) {
      pointers.emplace(id, *file);
    } else if (id.format() == repository.format() &&
               QUORATE_TRY(repository.objects().Contains(id))) {
      names.append(id.raw());
    }
  }
  const auto add = [&pointers](const git::LfsPointer& pointer, const git::ObjectId& blob) {
    pointers.emplace(blob, pointer.id);
    return Ok();
  };
  QUORATE_TRY(repository.objects().ForEachLfsPointerAmong(names, add, cancelled));
  const std::set<git::ObjectId> named(ids.begin(), ids.end());
  const auto add_usual = [&](const txn::LfsFile& file) -> Status {
    const git::ObjectId blob = QUORATE_TRY(cluster::IdOfUsualPointer(repository.format(), file));
    if (named.contains(blob)) {
      pointers.emplace(blob, file.id);
    }
    return Ok();
  };
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, add_usual));
  // A bucket or the archive may still have a file that was pruned.
  QUORATE_TRY(txn::ForEachRemovedLfsFile(snapshot, add_usual));
  return pointers;
}

// Returns the LFS files to which the blobs among `ids` point, except those that are among `ids` too. Records the pointers,
// so that a repeated purge knows their files.
Result<std::set<git::ObjectId>> RecordPointers(cluster::Repository& repository,
                                               const std::vector<git::ObjectId>& ids,
                                               const std::stop_token& cancelled) {
  const std::map<git::ObjectId, Sha256Digest> pointers = QUORATE_TRY(FindPointers(
      repository, QUORATE_TRY(txn::AwaitSnapshot(repository.transactions())), ids, cancelled));
  std::set<git::ObjectId> files;
  for (const auto& [blob, file] : pointers) {
    files.insert(IdOfLfsFile(file));
  }
  const auto stage = [&pointers](txn::Transaction& change) -> Status {
    for (const auto& [blob, file] : pointers) {
      QUORATE_TRY(change.StageKey(KeyOfPurgedPointer(blob), std::nullopt, file.ToHex()));
    }
    return Ok();
  };
  const Status written =
      pointers.empty() ? Ok()
                       : txn::StatusOf(txn::RunTransaction(repository.transactions(), {}, stage));
  // A full disk needs the purge all the more.
  QUORATE_TRY(!written && written.error().code() == Code::kResourceExhausted ? Ok() : written);
  for (const git::ObjectId& id : ids) {
    files.erase(id);
  }
  return files;
}

// Returns whether it has taken any from `files`.
bool SpareReachedFiles(const cluster::PruneReport& report, std::set<git::ObjectId>& files) {
  const std::size_t before = files.size();
  for (const auto& [pointer, file] : report.reached_pointers) {
    files.erase(IdOfLfsFile(file));
  }
  return files.size() < before;
}

nlohmann::ordered_json DetailsOfPurge(const std::vector<git::ObjectId>& ids) {
  constexpr std::size_t kShownIdsMax = 100;
  nlohmann::ordered_json shown = nlohmann::ordered_json::array();
  for (const git::ObjectId& id : ids | std::views::take(kShownIdsMax)) {
    shown.push_back(id.ToHex());
  }
  return {{"count", ids.size()}, {"objects", std::move(shown)}};
}

Result<std::vector<Sha256Digest>> FindLostInBucket(const Services& services,
                                                   cluster::Repository& repository,
                                                   const std::vector<git::ObjectId>& ids) {
  std::vector<Sha256Digest> lost;
  for (const git::ObjectId& id : ids) {
    const std::optional<Sha256Digest> named =
        services.deps.lfs_bucket == nullptr ? std::nullopt : git::ParseLfsId(id.ToHex());
    const auto file = named ? QUORATE_TRY(txn::FindLfsFile(
                                  QUORATE_TRY(repository.transactions().LocalSnapshot()), *named))
                            : std::nullopt;
    if (file && file->is_in_bucket() && services.deps.lfs_bucket->IsLost(*file)) {
      lost.push_back(file->id);
    }
  }
  return lost;
}

Result<Purged> PurgeAndList(const Services& services, cluster::Repository& repository,
                            const std::vector<git::ObjectId>& ids, const std::stop_token& cancelled,
                            const std::function<void(std::string_view)>& on_step) {
  cluster::Node& node = services.deps.node;
  // A client uploads a file before its push is refused, so the purge list needs the id of the file too.
  std::set<git::ObjectId> files = QUORATE_TRY(RecordPointers(repository, ids, cancelled));
  const std::vector<Sha256Digest> lost = QUORATE_TRY(FindLostInBucket(services, repository, ids));
  Purged purged;
  do {
    purged.ids = ids;
    purged.ids.insert(purged.ids.end(), files.begin(), files.end());
    purged.report = QUORATE_TRY(node.maintenance().Purge(repository, purged.ids, cancelled, on_step,
                                                         cluster::Erasure::kAllPacks, lost));
  } while (!purged.report.removed.still_reached.empty() &&
           SpareReachedFiles(purged.report.removed, files));
  if (purged.report.removed.still_reached.empty()) {
    // Also without an archive, because one may be set up later.
    const archive::PurgeListChanges listed =
        QUORATE_TRY(CompareWithPurgeList(repository, purged.ids));
    QUORATE_TRY(archive::RecordPurgeList(node.metadata(), repository.partition(), listed));
  }
  return purged;
}

}  // namespace

// A purge has several steps, and one that fails may follow the removal.
Result<Purged> Purge(const Services& services, const RequestContext& context,
                     cluster::Repository& repository, const std::vector<git::ObjectId>& ids,
                     const std::stop_token& cancelled,
                     const std::function<void(std::string_view)>& on_step) {
  using Outcome = cluster::EventFeed::Outcome;
  Result<Purged> purged = Purged();
  QUORATE_TRY(services.deps.node.metadata().events.RecordAround(
      RepositoryEvent("repository.purged", context, repository, DetailsOfPurge(ids)), [&] {
        purged = PurgeAndList(services, repository, ids, cancelled, on_step);
        if (!purged) {
          return Outcome::kUnknown;
        }
        return purged->report.removed.still_reached.empty() ? Outcome::kCommitted
                                                            : Outcome::kNothingDone;
      }));
  return purged;
}

Status LiftPurge(const Services& services, const RequestContext& context,
                 cluster::Repository& repository, const std::vector<git::ObjectId>& ids) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  QUORATE_TRY(Authorize(metadata.access, context, Action::kMaintain, repository.name()));
  archive::PurgeListChanges changes = QUORATE_TRY(CompareWithPurgeList(repository, ids));
  for (auto& [id, is_listed] : changes) {
    if (!std::exchange(is_listed, false)) {
      return Error(Code::kNotFound, fmt::format("{} does not refuse {}. `quorate repo purged list` "
                                                "shows the ids that it refuses",
                                                repository.name(), id.ToHex()));
    }
  }
  // In this order, the command can be repeated after a failure of the second commit.
  const auto lift = [&]() -> Result<txn::CommitOutcome> {
    QUORATE_TRY(archive::RecordPurgeList(metadata, repository.partition(), changes));
    return Transact(services, context, Action::kMaintain, repository,
                    [&ids](txn::Transaction& change) {
                      return txn::StagePurgeList(change, {}, {ids.begin(), ids.end()});
                    });
  };
  const Result<txn::CommitOutcome> outcome = RecordChange<txn::CommitOutcome>(
      services, context,
      RepositoryEvent("repository.purge_lifted", context, repository, DetailsOfPurge(ids)), lift);
  if (MayHaveChanged(outcome)) {
    services.deps.logger.Info("purge lifted", {{"repository", std::string_view(repository.name())},
                                               {"objects", changes.size()},
                                               {"by", std::string_view(context.actor)}});
  }
  return txn::StatusOf(outcome);
}

Result<std::vector<std::string>> ListRelatives(const cluster::Metadata& metadata,
                                               PartitionId partition) {
  std::vector<std::string> names;
  for (const PartitionId relative : QUORATE_TRY(archive::ListForksAndCopies(metadata, partition))) {
    if (auto name = metadata.catalog.FindName(relative); name && metadata.catalog.Knows(*name)) {
      names.push_back(*std::move(name));
    }
  }
  std::ranges::sort(names);
  return names;
}

Result<std::vector<git::ObjectId>> FindToPurge(const Services& services,
                                               const RequestContext& context,
                                               cluster::Repository& repository,
                                               const txn::Snapshot& snapshot,
                                               const std::vector<git::ObjectId>& ids) {
  QUORATE_TRY(archive::CheckIsRestored(snapshot, repository.name()));
  objects::ObjectStore& store = repository.objects();
  const bool hides_origin =
      (store.has_inherited_objects() || store.has_dropped()) &&
      !MayReadOrigins(services.deps.node.metadata(), context, repository.name());
  std::vector<git::ObjectId> found;
  for (const git::ObjectId& id : ids) {
    const bool may_be_packed = id.format() == repository.format() &&
                               (hides_origin ? !QUORATE_TRY(txn::IsOnPurgeList(snapshot, id))
                                             : QUORATE_TRY(HasUnreadableBytes(store, id)));
    if (may_be_packed || QUORATE_TRY(cluster::HasObjectOrLfsFile(repository, snapshot, id))) {
      found.push_back(id);
    }
  }
  return found;
}

}  // namespace quorate::service
