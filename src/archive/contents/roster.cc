#include "archive/contents/roster.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "archive/format/repository_files.h"
#include "cluster/meta/catalog.h"

namespace quorate::archive {
namespace {

using ByPartition = std::map<PartitionId, ArchivedRepository>;

// After a damaged rename, `records` may also have the name of `before`. The other one is newer.
Result<ByPartition> ParseRepositories(const ServerRecords& records,
                                      const ByPartition& before = {}) {
  ByPartition repositories;
  for (const auto& [key, value] : records) {
    if (const std::optional<ArchivedRepository> one = QUORATE_TRY(ParseRepository(key, value))) {
      const auto former = before.find(one->partition);
      if (!repositories.contains(one->partition) || former == before.end() ||
          former->second.name != one->name) {
        repositories.insert_or_assign(one->partition, *one);
      }
    }
  }
  return repositories;
}

ArchivedRepository RepositoryOf(PartitionId partition, const Segment& segment) {
  return {.name = segment.repository,
          .partition = partition,
          .format = segment.format,
          .default_branch = "refs/heads/main",
          .identity = {.random = segment.id}};
}

ArchivedRepository UnnamedRepository(PartitionId partition) {
  ArchivedRepository repository =
      RepositoryOf(partition, {.repository = fmt::format("unnamed-{}", partition.value)});
  repository.is_unnamed = true;
  return repository;
}

Result<std::vector<SegmentName>> ListNewestTimeline(const ArchiveFiles& files,
                                                    PartitionId partition) {
  Timelines timelines = QUORATE_TRY(ListTimelines(files, partition));
  return timelines.empty() ? std::vector<SegmentName>() : std::move(timelines.rbegin()->second);
}

// The second in which the last segment was written, and the time of its last change. A restored change keeps its former time.
using LastUse = std::pair<std::int64_t, std::int64_t>;

Result<LastUse> ReadLastUse(const ArchiveFiles& files, PartitionId partition) {
  const std::vector<SegmentName> names = QUORATE_TRY(ListNewestTimeline(files, partition));
  const std::optional<Segment> segment = QUORATE_TRY(ReadAnySegment(files, partition, names));
  return segment ? LastUse(std::ranges::max(names, {}, &SegmentName::written).written,
                           segment->changes.back().time_unix_micros)
                 : LastUse();
}

class RosterReader {
 public:
  RosterReader(const ArchiveFiles& files, const ServerState& server, const Until& until,
               std::shared_ptr<const Dating> dating)
      : files_(files), server_(server), until_(until), dating_(std::move(dating)) {}

  Result<std::vector<ArchivedRepository>> Run(const std::vector<ManifestFileName>& manifests,
                                              Unlisted unlisted) {
    const ServerRecords whole =
        server_.complete_until == 0
            ? ServerRecords()
            : QUORATE_TRY(LoadServerState(files_, manifests, server_.complete_until)).records;
    const ByPartition before_damage = QUORATE_TRY(ParseRepositories(whole));
    const ByPartition listed = QUORATE_TRY(ParseRepositories(server_.records, before_damage));
    QUORATE_TRY(AddAll(listed));
    // The next manifest may also be the first one after a recovery.
    const auto next =
        std::ranges::find(manifests, server_.last.path(), &ManifestFileName::path) + 1;
    if (next != manifests.end()) {
      QUORATE_TRY(AddFromNextFile(*next));
    }
    if (!server_.damage.empty()) {
      AddOverwritten(before_damage, whole);
      const ByPartition found = QUORATE_TRY(FindBySegments(server_.complete_until));
      QUORATE_TRY(AddAll(found));
    }
    if (next == manifests.end() && unlisted != Unlisted::kSkip) {
      QUORATE_TRY(AddNewerThanManifests(manifests, unlisted));
    }
    for (const auto& [name, repository] : by_name_) {
      if (const auto holder = by_name_.find(repository.displaced_from); holder != by_name_.end()) {
        holder->second.displaced.push_back(name);
        holder->second.may_displace_newer =
            holder->second.may_displace_newer || !older_.contains(repository.partition);
      }
    }
    std::vector<ArchivedRepository> repositories;
    repositories.reserve(by_name_.size());
    for (auto& [name, repository] : by_name_) {
      repository.dating = dating_;
      repositories.push_back(std::move(repository));
    }
    return repositories;
  }

 private:
  // If several repositories have one name, the one that has used it last gets it.
  Status AddAll(const ByPartition& repositories) {
    std::map<std::string, int> claims;
    for (const auto& [partition, repository] : repositories) {
      ++claims[repository.name];
    }
    std::set<std::pair<LastUse, PartitionId>, std::greater<>> order;
    for (const auto& [partition, repository] : repositories) {
      const LastUse use =
          claims[repository.name] > 1 ? QUORATE_TRY(ReadLastUse(files_, partition)) : LastUse();
      order.emplace(use, partition);
    }
    for (const auto& [use, partition] : order) {
      Add(repositories.at(partition));
    }
    return Ok();
  }

  void Add(ArchivedRepository repository) {
    if (by_name_.contains(repository.name)) {
      repository.identity.first_name =
          std::string(repository.identity.NameInSegments(repository.name));
      repository.displaced_from = repository.name;
      repository.name = SpareNameOf(repository);
    }
    partitions_.insert(repository.partition);
    const std::string name = repository.name;
    by_name_.emplace(name, std::move(repository));
  }

  // It stays in its folder, where the same grants apply, unless the name would get too long.
  std::string SpareNameOf(const ArchivedRepository& repository) const {
    constexpr std::size_t kStemBytesMax = 960;
    const std::string stem = repository.name.size() <= kStemBytesMax ? repository.name + "." : "";
    std::string name = fmt::format("{}displaced-{}", stem, repository.partition.value);
    while (by_name_.contains(name)) {
      name += "_";
    }
    return name;
  }

  // A manifest lists a repository a second after its creation, or much later if the archive was away.
  Status AddFromNextFile(const ManifestFileName& next) {
    const ByPartition later = QUORATE_TRY(ReadLater(next));
    std::vector<ArchivedRepository> displaced;
    for (const auto& [partition, repository] : later) {
      if (partitions_.contains(partition) || !QUORATE_TRY(HadFirstPush(repository))) {
        continue;
      }
      if (auto holder = by_name_.extract(repository.name)) {
        displaced.push_back(std::move(holder.mapped()));
      }
      Add(repository);
    }
    // One that the next file does not name was deleted, but perhaps only after the moment.
    for (const ArchivedRepository& repository : displaced) {
      const auto renamed = later.find(repository.partition);
      const bool is_renamed =
          renamed != later.end() && renamed->second.identity.random == repository.identity.random;
      older_.insert(repository.partition);
      Add(is_renamed ? renamed->second : repository);
    }
    return Ok();
  }

  // The server ended before their manifest, or the newest manifests are lost. A new partition can have a low id,
  // because each node takes ids from a block of its own.
  Status AddNewerThanManifests(const std::vector<ManifestFileName>& manifests, Unlisted unlisted) {
    std::set<PartitionId> known = partitions_;
    for (const auto& [key, value] : server_.records) {
      if (key.starts_with(kRepositoryKeys)) {
        known.insert(QUORATE_TRY(cluster::CatalogRecord::Decode(value)).partition);
      }
    }
    ByPartition newer;
    for (const PartitionId partition : QUORATE_TRY(ListPartitions(files_))) {
      const Status examined =
          known.contains(partition) ? Ok() : CollectIfNewer(partition, manifests, newer);
      if (examined) {
        continue;
      }
      if (unlisted != Unlisted::kFindOrPresume) {
        return Error(examined.error().code(),
                     fmt::format("cannot tell whether {} is a new or a deleted repository: {}. "
                                 "`quorate restore --skip-failing` goes on without it",
                                 FolderOf(partition), examined.error().message()));
      }
      newer[partition] = UnnamedRepository(partition);
    }
    return AddAll(newer);
  }

  Status CollectIfNewer(PartitionId partition, const std::vector<ManifestFileName>& manifests,
                        ByPartition& newer) {
    constexpr std::int64_t kClockSkewSecondsMax = 86'400;
    const std::vector<SegmentName> names = QUORATE_TRY(ListNewestTimeline(files_, partition));
    if (names.empty()) {
      return Ok();
    }
    const std::int64_t written = std::ranges::min(names, {}, &SegmentName::written).written;
    const std::int64_t begun = dating_->Correct(MicrosOfSeconds(written)).latest / 1'000'000;
    const std::int64_t listed_at = server_.time.earliest / 1'000'000;
    if (begun != 0 && begun < listed_at - kClockSkewSecondsMax) {
      return Ok();  // Most deleted repositories cost no more than this listing.
    }
    const std::optional<Segment> segment = QUORATE_TRY(ReadAnySegment(files_, partition, names));
    ArchivedRepository repository =
        segment ? RepositoryOf(partition, *segment) : UnnamedRepository(partition);
    bool is_newer = segment &&
                    dating_->Correct(segment->changes.back().time_unix_micros).latest >=
                        server_.time.earliest &&
                    QUORATE_TRY(HadFirstPush(repository));
    // The names of its files count too, because its changes may be unreadable, or restored with their former times.
    if (!is_newer && begun >= listed_at && begun <= until_.unix_micros / 1'000'000) {
      is_newer = !QUORATE_TRY(WasListedLately(partition, manifests));
    }
    if (is_newer && !QUORATE_TRY(WasListedBefore(repository))) {
      repository.is_unlisted = true;
      newer[partition] = std::move(repository);
    }
    return Ok();
  }

  // A deleted repository also looks newer than the manifest if a clock was ahead when it was written.
  Result<bool> WasListedBefore(const ArchivedRepository& repository) {
    if (!listed_before_) {
      listed_before_ = QUORATE_TRY(ReadListedBefore());
    }
    const auto listed = listed_before_->find(repository.partition);
    return listed != listed_before_->end() &&
           listed->second.identity.random == repository.identity.random;
  }

  // The repositories in the manifests that the last one follows. The search ends at a file that cannot be
  // read, because one repository too many is the lesser harm.
  Result<ByPartition> ReadListedBefore() const {
    constexpr int kManifestsMax = 1000;
    ByPartition listed;
    std::optional<ManifestFileName> name = server_.last;
    for (int i = 0; i < kManifestsMax && name && name->timeline == server_.last.timeline; ++i) {
      const Result<ManifestFile> file = ReadManifestFile(files_, *name);
      if (!file) {
        break;
      }
      ServerRecords records;
      file->ApplyTo(records);
      listed.merge(QUORATE_TRY(ParseRepositories(records)));
      name =
          file->follows.name.empty() ? std::nullopt : ManifestFileName::Parse(file->follows.name);
    }
    return listed;
  }

  // Then it was deleted, or is of another history. Names have whole seconds, and the clocks of nodes differ.
  Result<bool> WasListedLately(PartitionId partition,
                               const std::vector<ManifestFileName>& manifests) const {
    constexpr std::int64_t kLatelyMicros = 60'000'000;
    const std::int64_t from = server_.time.earliest - kLatelyMicros;
    const ServerState before = QUORATE_TRY(LoadServerState(files_, manifests, from));
    bool listed = QUORATE_TRY(ParseRepositories(before.records)).contains(partition);
    for (std::size_t i = before.time.latest > from ? 0 : before.index + 1;
         !listed && i < manifests.size(); ++i) {
      const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files_, manifests[i])));
      ServerRecords records;
      if (file) {
        file->ApplyTo(records);
      }
      listed = records.contains(PositionKeyOf(partition)) ||
               QUORATE_TRY(ParseRepositories(records)).contains(partition);
    }
    return listed;
  }

  Result<ByPartition> ReadLater(const ManifestFileName& next) const {
    const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files_, next)));
    if (!file) {
      return FindBySegments(server_.time.earliest);
    }
    ServerRecords records;
    file->ApplyTo(records);
    return ParseRepositories(records);
  }

  // Between the manifest and the moment. A repository that a restore has made has changes that are older than itself.
  Result<bool> HadFirstPush(ArchivedRepository repository) const {
    repository.dating = dating_;
    const std::vector<SegmentName> names = QUORATE_TRY(FindTimeline(files_, repository, until_));
    if (names.empty()) {
      return false;
    }
    const auto first =
        QUORATE_TRY(UnlessDamaged(ReadFirstSegment(files_, repository.partition, names)));
    if (!first) {
      return false;
    }
    const TimeSpan pushed = until_.unix_micros == kLatest
                                ? dating_->Correct(first->changes.front().time_unix_micros)
                                : FindTimeOf(repository, *first, 0);
    return pushed.earliest <= until_.unix_micros && pushed.latest >= server_.time.earliest;
  }

  // The damaged file may have renamed a repository whose name then went to another one. A deletion also removes the position.
  void AddOverwritten(const ByPartition& before_damage, const ServerRecords& whole) {
    for (const auto& [partition, repository] : before_damage) {
      const std::string position = PositionKeyOf(partition);
      const bool may_exist = server_.records.contains(position) ||
                             (!whole.contains(position) && by_name_.contains(repository.name));
      if (may_exist && !partitions_.contains(partition)) {
        older_.insert(partition);
        Add(repository);
      }
    }
  }

  // The unlisted repositories that have a position, or have changed since a time. The others were deleted.
  Result<ByPartition> FindBySegments(std::int64_t since) const {
    ByPartition found;
    for (const PartitionId partition : QUORATE_TRY(ListPartitions(files_))) {
      if (partitions_.contains(partition)) {
        continue;
      }
      const std::vector<SegmentName> names = QUORATE_TRY(ListNewestTimeline(files_, partition));
      const std::optional<Segment> segment = QUORATE_TRY(ReadAnySegment(files_, partition, names));
      if (segment && (segment->changes.back().time_unix_micros >= since ||
                      server_.records.contains(PositionKeyOf(partition)))) {
        found[partition] = RepositoryOf(partition, *segment);
      }
    }
    return found;
  }

  const ArchiveFiles& files_;
  const ServerState& server_;
  const Until& until_;
  const std::shared_ptr<const Dating> dating_;
  std::map<std::string, ArchivedRepository> by_name_;
  std::set<PartitionId> partitions_;
  std::set<PartitionId> older_;  // A later manifest gives their names to other repositories.
  std::optional<ByPartition> listed_before_;  // Read when it is first needed.
};

}  // namespace

Result<std::vector<ArchivedRepository>> ReadRoster(const ArchiveFiles& files,
                                                   const std::vector<ManifestFileName>& manifests,
                                                   const ServerState& server, const Until& until,
                                                   Unlisted unlisted,
                                                   std::shared_ptr<const Dating> dating) {
  return RosterReader(files, server, until, std::move(dating)).Run(manifests, unlisted);
}

}  // namespace quorate::archive
