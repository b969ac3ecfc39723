#include "service/commands/restoration.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/contents/positions.h"
#include "archive/contents/purge_records.h"
#include "archive/format/words.h"
#include "archive/restore/empty_fork.h"
#include "archive/restore/hook_positions.h"
#include "base/field_error.h"
#include "cluster/common/replica_holds.h"
#include "cluster/common/versions.h"
#include "cluster/meta/event_feed.h"
#include "env/wait.h"
#include "env/wall_clock.h"
#include "git/object/lfs_pointer.h"
#include "hooks/webhook_state.h"
#include "offload/lfs_bucket.h"
#include "service/authorize.h"
#include "service/commands/name_preparation.h"
#include "service/commands/repository_commands.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

// The manifest has a rename or a creation only a moment after this node.
const archive::ArchivedRepository* FindLive(const cluster::Node& node,
                                            const archive::Contents& contents,
                                            const std::string& name) {
  const Result<cluster::StoredRepository> live = node.repositories().ReadStored(name);
  const auto is_same = [&live](const archive::ArchivedRepository& archived) {
    return live && (live->identity.random != 0 || !live->identity.first_name.empty()) &&
           archived.partition == live->partition &&
           archived.identity.random == live->identity.random &&
           archived.identity.NameInSegments(archived.name) ==
               (live->identity.random == 0 ? live->identity.first_name : archived.name);
  };
  const auto found = std::ranges::find_if(contents.repositories, is_same);
  return found == contents.repositories.end() ? nullptr : &*found;
}

// Skips the search for unlisted repositories if the manifest lists the one that has this name now.
Result<archive::Contents> ReadContentsFor(const cluster::Node& node,
                                          const archive::ArchiveFiles& files,
                                          const std::string& name, const archive::Until& until) {
  if (const Result<cluster::StoredRepository> live = node.repositories().ReadStored(name)) {
    archive::Contents listed =
        QUORATE_TRY(archive::ReadContents(files, until, archive::Unlisted::kSkip));
    // The archive may be that of another cluster, which has the same partition ids.
    const auto is_live = [&](const archive::ArchivedRepository& archived) {
      return archived.name == name && archived.partition == live->partition &&
             archived.identity.random == live->identity.random;
    };
    if (std::ranges::any_of(listed.repositories, is_live)) {
      return listed;
    }
  }
  return archive::ReadContentsWith(files, until, name);
}

// While this node's clock is ahead, no witness exposes the manifests that it has dated, and a leap looks like a stop.
Status CheckNoLeapFollows(const cluster::Node& node, const archive::ServerState& server) {
  const std::optional<std::string> difference = node.wall_clock().Warning();
  if (!difference || !server.next || !server.PrecedesLeap() ||
      env::WallClock::IsFarAhead(std::chrono::microseconds(server.next->unix_micros),
                                 node.wall_clock().Now())) {
    return Ok();
  }
  return FieldError("approximate", "this node cannot place that moment, because " + *difference +
                                       ". Correct the clock. If it is right, add \"approximate\"");
}

Result<archive::ArchivedRepository> FindArchived(const cluster::Node& node,
                                                 const archive::ArchiveFiles& files,
                                                 const archive::Contents& contents,
                                                 const std::string& from,
                                                 const archive::Until& until) {
  QUORATE_TRY(until.is_approximate ? Ok() : CheckNoLeapFollows(node, contents.server));
  const archive::ArchivedRepository* named =
      QUORATE_TRY(archive::FindByName(files, contents, from));
  // Without a time the name has its present meaning, also right after two repositories have swapped theirs.
  const archive::ArchivedRepository* live =
      named == nullptr || until.unix_micros == archive::kLatest ? FindLive(node, contents, from)
                                                                : nullptr;
  if (live != nullptr || named != nullptr) {
    return archive::ForRestoreAlone(contents, live != nullptr ? *live : *named);
  }
  return Error(Code::kNotFound,
               "the archive has no repository " + from +
                   " at that time; name a time after it was created, and before "
                   "it was deleted. `quorate events` and `quorate backup list` show both");
}

struct Found {
  archive::Contents contents;
  archive::ArchivedRepository archived;
};

// The feed tells when the manifests last had the name. That moment does not limit the repository's changes.
// Of two deletions, the later one may be that of an unfinished restore, so the caller must choose.
Result<std::optional<Found>> FindDeleted(cluster::Node& node, const archive::ArchiveFiles& files,
                                         const std::string& name, archive::Until until) {
  std::vector<access::Event> deletions;
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(node.meta()));
  QUORATE_TRY(cluster::ForEachEventAfter(meta, "", [&](std::string_view, access::Event event) {
    if (event.type == "repository.deleted" && event.scope == name) {
      deletions.push_back(std::move(event));
    }
    return deletions.size() < 2;
  }));
  if (deletions.size() != 1) {
    return std::optional<Found>();
  }
  until.unix_micros = deletions.front().time_unix_micros - 1;
  until.is_approximate = true;  // The partition shows whether the manifest is the right one.
  archive::Contents contents = QUORATE_TRY(archive::ReadContentsWith(files, until, name));
  const auto listed = std::ranges::find(contents.repositories, deletions.front().partition,
                                        &archive::ArchivedRepository::partition);
  if (listed == contents.repositories.end()) {
    return std::optional<Found>();
  }
  archive::ArchivedRepository archived = archive::ForRestoreAlone(contents, *listed);
  return std::optional(Found{std::move(contents), std::move(archived)});
}

Result<Found> FindSource(cluster::Node& node, const archive::ArchiveFiles& files,
                         const std::string& name, const archive::Until& until) {
  archive::Contents contents = QUORATE_TRY(ReadContentsFor(node, files, name, until));
  Result<archive::ArchivedRepository> archived = FindArchived(node, files, contents, name, until);
  if (!archived && archived.error().code() == Code::kNotFound && until.is_own_archive &&
      until.unix_micros == archive::kLatest && !node.catalog().Knows(name)) {
    if (std::optional<Found> deleted = QUORATE_TRY(FindDeleted(node, files, name, until))) {
      return *std::move(deleted);
    }
  }
  QUORATE_TRY(archived);
  return Found{std::move(contents), *std::move(archived)};
}

// The manifest has a purge only some time after this node.
Status AddNewestPurges(cluster::Node& node, archive::ArchivedRepository& archived) {
  const std::string prefix = archive::PurgeKeysOf(archived.partition);
  const std::int64_t now = node.wall_clock().Now().count();
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(node.meta()));
  return meta.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    const std::string_view hex = key.substr(prefix.size());
    if (const auto id = git::ObjectId::FromHex(archived.format, hex)) {
      archived.purged.push_back(*id);
    }
    if (const auto file = git::ParseLfsId(hex)) {
      // The manifests have corrected a time in the future, if they know of it.
      const std::int64_t recorded = ParseNumber<std::int64_t>(value).value_or(now);
      std::int64_t& time = archived.purged_lfs_files.try_emplace(*file, recorded).first->second;
      time = recorded <= now ? std::max(time, recorded) : time;
    }
    return true;
  });
}

// An original that still exists delivers its events itself.
bool TakesWaitingEvents(const cluster::Node& node, const archive::ArchivedRepository& archived,
                        const archive::Until& until, const std::string& name) {
  const bool has_original = (until.is_own_archive && node.catalog().FindName(archived.partition)) ||
                            (name != archived.name && node.catalog().Knows(archived.name));
  return !has_original && node.version().in_use() >= cluster::kVersionOfEventStarts;
}

// Another archive may be a former one of this cluster, or have the same partition ids for other repositories. 0: this
// cluster does not have the repository.
PartitionId FindLivePartition(const cluster::Node& node,
                              const archive::ArchivedRepository& archived) {
  const auto next = node.repositories().ListAfter(PartitionId{archived.partition.value - 1}, 1);
  const bool is_same = !next.empty() && archived.identity.random != 0 &&
                       next.front().identity.random == archived.identity.random;
  return is_same ? next.front().partition : PartitionId{};
}

std::string IdentifySource(const archive::ArchiveFiles& files,
                           const archive::ArchivedRepository& archived,
                           const archive::Until& until) {
  return fmt::format("{} {:x} {:x} {:x} {} {}", archived.partition.value, archived.identity.random,
                     until.lsn.value, until.unix_micros, until.is_approximate, files.address());
}

// Fails with `exists` unless `name` is a suspended restore of `source`, with a replica on this node.
Result<RepositoryHandle> FindSuspended(cluster::Node& node, const std::string& name,
                                       const std::string& source, const Error& exists) {
  Result<RepositoryHandle> found = env::Await<Result<RepositoryHandle>>(
      [&](cluster::FindDone done) { node.repositories().Find(name, std::move(done)); });
  if (!found || (*found)->name() != name ||
      !QUORATE_TRY(archive::ClaimSuspendedRestore(**found, source))) {
    return exists;
  }
  return cluster::HoldReplica(std::move(found));
}

// The caller must administer a prefix that covers the new name and `source`. A right on a name
// alone is not enough, because the name may have belonged to another repository.
Status AuthorizeSource(const access::AccessTable& table, const RequestContext& context,
                       const std::string& name, const std::string& source) {
  const auto differs = std::ranges::mismatch(name, source).in1;
  return Authorize(table, context, Action::kRestoreWithin, std::string_view(name.begin(), differs));
}

// Returns the names that the feed knows of a renamed repository, from the oldest on. A restore of the server gives each
// partition id to another repository, so the name at the moment must be among them.
Result<std::vector<std::string>> ListNamesInFeed(cluster::Node& node,
                                                 const archive::ArchivedRepository& archived) {
  std::vector<std::string> names;
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(node.meta()));
  QUORATE_TRY(
      cluster::ForEachEventAfter(meta, "", [&](std::string_view, const access::Event& event) {
        if (event.type == "feed.restored" && !std::ranges::contains(names, archived.name)) {
          names.clear();
        } else if (event.type == "repository.renamed" && event.partition == archived.partition &&
                   (names.empty() || names.back() == event.source)) {
          names.insert(names.end(), {event.source, event.scope});
        }
        return true;
      }));
  return std::ranges::contains(names, archived.name) ? names : std::vector{archived.name};
}

// A rename may have moved the repository out of the caller's prefix, before or after the moment. The manifests have it
// only later, and do not tell the name at an entry.
Status AuthorizeArchived(cluster::Node& node, const RequestContext& context,
                         const std::string& name, const archive::ArchivedRepository& archived,
                         const archive::Until& until) {
  if (Authorize(node.access(), context, Action::kRestore)) {
    return Ok();
  }
  const std::vector<std::string> names = QUORATE_TRY(ListNamesInFeed(node, archived));
  const PartitionId live =
      archived.identity.random == 0 ? archived.partition : FindLivePartition(node, archived);
  std::set<std::string> sources = {archived.name,
                                   node.catalog().FindName(live).value_or(names.back())};
  if (until.lsn != archive::Until().lsn) {
    sources.insert(names.begin(), names.end());
    sources.insert(archived.identity.first_name.empty() ? archived.name
                                                        : archived.identity.first_name);
  }
  for (const std::string& source : sources) {
    if (!AuthorizeSource(node.access(), context, name, source)) {
      return Error(Code::kPermissionDenied,
                   "that repository has had a name in another prefix; ask an administrator");
    }
  }
  return Ok();
}

// Returns null if the repository is no fork, or this node has no replica of its origin.
Result<RepositoryHandle> FindOriginToShare(cluster::Node& node, const archive::ArchiveFiles& files,
                                           const archive::ArchivedRepository& archived,
                                           const archive::Until& until) {
  const std::optional<std::string> name =
      until.is_own_archive ? node.catalog().FindName(archived.identity.forked_from) : std::nullopt;
  if (!name) {
    return RepositoryHandle();
  }
  const auto origin = env::Await<Result<RepositoryHandle>>(
      [&](cluster::FindDone done) { node.repositories().Find(*name, std::move(done)); });
  return origin && QUORATE_TRY(
                       archive::MayShareWithOrigin(files, archived, (*origin)->format(), until))
             ? *origin
             : RepositoryHandle();
}

// Resets `origin` if the repository could not be made as its fork. The event names `from`, because the manifests may
// still have a former name.
Result<RepositoryHandle> CreateForRestore(const Services& services, const RequestContext& context,
                                          const archive::ArchivedRepository& archived,
                                          const std::string& from, const std::string& name,
                                          RepositoryHandle& origin) {
  cluster::Node& node = services.deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kCreate, name));
  if (origin != nullptr &&
      archive::MakeEmptyFork(node.repositories(), archived, /*refuses_pushes=*/true,
                             {.from = origin->name(),
                              .meant = origin->partition(),
                              .to = name,
                              .actor = context.actor,
                              .stage_refs = {},
                              .takes_settings = true,
                              .author = context.author(),
                              .restored_from = from})) {
    EndPreparationEarly(node, context.actor, name);
    return txn::AfterCommit(cluster::HoldReplica(env::Await<Result<RepositoryHandle>>(
        [&](cluster::FindDone done) { node.repositories().Find(name, std::move(done)); })));
  }
  origin = nullptr;
  return CreateRepository(services, context,
                          {.name = name,
                           .format = archived.format,
                           .default_branch = archived.default_branch,
                           .takes_settings = true,
                           .source = from,
                           .is_restored = true});
}

}  // namespace

Restoration::Restoration(const Services& services, archive::ArchiveFiles files,
                         archive::ArchivedRepository archived, const archive::Until& until,
                         RepositoryHandle repository)
    : services_(services),
      files_(std::move(files)),
      archived_(std::move(archived)),
      until_(until),
      repository_(std::move(repository)) {
}

Result<Restoration> Restoration::Begin(const Services& services, const RequestContext& context,
                                       const Source& source, const std::string& name) {
  archive::Until until = source.until;
  until.now_unix_micros = services.deps.node.wall_clock().Now().count();
  until.is_own_archive = source.target.empty();
  const access::AccessTable& table = services.deps.node.access();
  QUORATE_TRY(source.target.empty() && source.key_file.empty()
                  ? AuthorizeSource(table, context, name, source.name)
                  : Authorize(table, context, Action::kRestore));
  // On a server without users everybody may restore, but not what belongs to GitLab.
  for (const std::string& one : {source.name, name}) {
    QUORATE_TRY(table.IsInStorage(one) ? Authorize(table, context, Action::kMaintain, one) : Ok());
  }
  archive::ArchivePlace place = services.options.archive;
  if (!source.target.empty()) {
    place.target = source.target;
    place.key_file = source.key_file;
  }
  if (place.target.empty() && !Authorize(table, context, Action::kRestore)) {
    return Error(Code::kPermissionDenied,
                 "this server writes no archive, and only its administrators may name another one");
  }
  if (place.target.empty()) {
    return FieldError(
        "archive",
        "this server writes no archive: [backup] target is not set. \"archive\" names another one",
        Code::kNotFound);
  }
  archive::ArchiveFiles files =
      QUORATE_TRY(archive::ArchiveFiles::Open(place, services.deps.files));
  auto [contents, archived] =
      QUORATE_TRY(FindSource(services.deps.node, files, source.name, until));
  QUORATE_TRY(AuthorizeArchived(services.deps.node, context, name, archived, until));
  std::map<std::string, Lsn> hooks;
  if (TakesWaitingEvents(services.deps.node, archived, until, name)) {
    hooks = archive::ArchivedHooks(contents).PositionsIn(archived);
  }
  QUORATE_TRY(until.is_own_archive ? AddNewestPurges(services.deps.node, archived) : Ok());
  QUORATE_TRY(until.is_own_archive
                  ? archive::AddNewestPurgeList(services.deps.node.metadata(), archived)
                  : Ok());
  archived.family =
      until.is_own_archive ? archived.family : FindLivePartition(services.deps.node, archived);
  QUORATE_TRY(archive::CheckUntil(files, archived, until));
  RepositoryHandle origin =
      QUORATE_TRY(FindOriginToShare(services.deps.node, files, archived, until));
  RequestContext creator = context;
  creator.is_gitlab = table.IsInStorage(name);  // Nobody else creates there.
  Result<RepositoryHandle> made =
      CreateForRestore(services, creator, archived, source.name, name, origin);
  if (!made && made.error().code() == Code::kAlreadyExists) {
    made = FindSuspended(services.deps.node, name, IdentifySource(files, archived, until),
                         made.error());
  }
  RepositoryHandle repository = QUORATE_TRY(std::move(made));
  Restoration restoration(services, std::move(files), std::move(archived), until,
                          std::move(repository));
  restoration.hooks_ = std::move(hooks);
  restoration.origin_ = std::move(origin);
  return restoration;
}

archive::Restored Restoration::Run(const std::function<void(std::string_view)>& on_step) const {
  const auto skip = [this](Lsn upto) -> Status {
    const access::AccessTable& table = services_.deps.node.access();
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository_->transactions()));
    // An unfinished restore may still have purged objects, which no event may describe.
    const bool has_ended =
        upto <= snapshot.lsn() && archive::CheckIsRestored(snapshot, repository_->name());
    return has_ended ? hooks::ResumeAfterRestore(table, *repository_, snapshot)
                     : hooks::SkipChanges(table, *repository_, upto);
  };
  cluster::Node& node = services_.deps.node;
  // First, so that a purge of the source names the copy while that is being filled.
  if (archived_.family != PartitionId{}) {
    if (Status related =
            archive::RecordCopy(node.metadata(), repository_->partition(), archived_.family);
        !related) {
      return {.end = std::move(related)};
    }
  }
  const bool records_purges = !services_.options.archive.target.empty();
  offload::LfsBucket* const bucket = services_.deps.lfs_bucket;
  return archive::RestoreRepository(
      files_, archived_,
      {.until = until_,
       .hooks = hooks_,
       .origin = origin_.get(),
       .skip = skip,
       .on_step = on_step,
       .refuses_pushes = true,
       .is_archived_meanwhile = records_purges,
       .write_to_bucket = bucket == nullptr ? nullptr : bucket->NewWriter()},
      node, *repository_);
}

Status Restoration::Suspend() const {
  return archive::SuspendRestore(*repository_, IdentifySource(files_, archived_, until_));
}

}  // namespace quorate::service
