#include "archive/write/expiry.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "archive/contents/contents.h"
#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "archive/format/server_records.h"
#include "archive/write/expiry_proof.h"
#include "archive/write/lfs_expiry.h"
#include "archive/write/manifest_ages.h"
#include "base/check.h"
#include "base/time_span.h"
#include "cluster/meta/catalog.h"

namespace quorate::archive {
namespace {

// Expiry does not delete after each restore test, because a confirmation lists the manifests of a day.
constexpr std::chrono::minutes kDeletesEvery(5);

// The files of one timeline, with packs and claims. Older ones come first.
using TimelineFiles = std::vector<SegmentName>;

TimelineFiles SegmentsAmong(TimelineFiles names) {
  std::erase_if(names, [](const SegmentName& name) { return !name.is_segment(); });
  return names;
}

Result<std::optional<ClusterProgress>> ReadNewestProgress(
    const ArchiveFiles& files, const std::vector<ManifestFileName>& names) {
  return names.empty() ? std::optional<ClusterProgress>() : ReadProgress(files, names.back());
}

// Where the retention time begins.
struct RetentionStart {
  // The index of the manifest that was the newest one then.
  std::size_t index = 0;
  std::int64_t unix_micros = 0;  // As the manifests around it are dated.
};

// A restore can place the files of a wrong clock only while those before them are there, so the start moves before them.
std::optional<RetentionStart> FindRetentionStart(const std::vector<ManifestFileName>& names,
                                                 const AgedManifest& aged,
                                                 std::chrono::seconds keep) {
  const ManifestTimes times = DateManifests(names, names.back().unix_micros);
  const std::int64_t written = times.files[aged.index].latest;
  std::int64_t since = std::max(
      written, std::min(written + (aged.age - keep).count(), times.files[aged.index + 1].earliest));
  // The running times of two servers that wrote at once do not add up.
  since = std::min(since, names.back().unix_micros - MicrosOfSeconds(keep.count()));
  if (const std::optional<TimeSpan> doubt = times.FindDoubt(since)) {
    since = doubt->earliest;
  }
  for (auto fault = times.faults.rbegin(); fault != times.faults.rend(); ++fault) {
    since = since < fault->lasted.latest ? std::min(since, fault->lasted.earliest) : since;
  }
  for (std::size_t end = aged.index + 1; end > 0; --end) {
    if (times.files[end - 1].latest <= since) {
      return RetentionStart{.index = end - 1, .unix_micros = since};
    }
  }
  return std::nullopt;
}

// The repositories that the manifests up to `last` list, and their origins. Skips damaged files.
Result<std::set<PartitionId>> FindOnceListed(const ArchiveFiles& files,
                                             const std::vector<ManifestFileName>& names,
                                             std::size_t last) {
  std::set<PartitionId> listed;
  for (std::size_t i = 0; i <= last; ++i) {
    const Result<ManifestFile> file = ReadManifestFile(files, names[i]);
    if (!file && file.error().code() != Code::kCorruption) {
      return file.error();
    }
    ServerRecords records;
    if (file) {
      file->ApplyTo(records);
    }
    std::set<PartitionId> origins;
    for (const auto& [key, value] : records) {
      const auto parsed = ParseRepository(key, value);
      if (const auto repository = parsed ? *parsed : std::nullopt) {
        listed.insert(repository->partition);
        // The packs of a deleted origin outlast the manifests that list it.
        for (PartitionId origin = repository->identity.forked_from;
             origin != PartitionId{} && origins.insert(origin).second;) {
          origin = cluster::FindOriginOfDeletedFork(records, origin);
        }
      }
    }
    listed.merge(origins);
  }
  return listed;
}

class ExpiryPlanner {
 public:
  ExpiryPlanner(const ArchiveFiles& files, std::chrono::seconds keep,
                const ExpiryWitnesses& witnesses, ExpiryProgress progress)
      : files_(files), keep_(keep), witnesses_(witnesses), progress_(std::move(progress)) {}

  // `after_partition` may delete TakeFiles(). The result has the files that it has not taken.
  Result<ExpiryPlan> Run(const std::function<Status()>& after_partition) {
    archive_ = QUORATE_TRY(files_.ReadId());
    // A folder that is newer than the server's files would look like that of a deleted repository.
    const std::vector<PartitionId> partitions = QUORATE_TRY(ListPartitions(files_));
    const std::vector<ManifestFileName> names = QUORATE_TRY(ListManifestFiles(files_));
    newest_ = QUORATE_TRY(ReadNewestProgress(files_, names));
    const std::optional<AgedManifest> aged =
        newest_ ? QUORATE_TRY(FindAgedManifest(files_, names, keep_)) : std::nullopt;
    const std::optional<RetentionStart> start =
        aged ? FindRetentionStart(names, *aged, keep_) : std::nullopt;
    if (!start) {
      return ExpiryPlan();
    }
    QUORATE_TRY(PlanServer(names, *start));
    if (!witnesses_.is_live) {
      once_listed_ = QUORATE_TRY(FindOnceListed(files_, names, start->index));
    }
    for (const PartitionId partition : partitions) {
      const std::size_t refusals = plan_.refusals.size();
      QUORATE_TRY(PlanPartition(partition));
      QUORATE_TRY(plan_.refusals.size() > refusals ? progress_.on_refusal(plan_.CheckRefusals())
                                                   : Ok());
      QUORATE_TRY(after_partition());
    }
    // Packs and claims go after the segments that name them, which may be those of a fork in another folder.
    for (const auto& [partition, name] : companions_) {
      if (!needed_.contains(FolderOf(partition) + name.ToString())) {
        Add(partition, name);
      }
    }
    return ExpiryPlan{
        .files = TakeFiles(), .refusals = std::move(plan_.refusals), .since = start->unix_micros};
  }

  // Until the last partition is planned these are manifests and segments, which no other partition can need.
  std::vector<ListedFile> TakeFiles() {
    for (const ListedFile& file : plan_.files) {
      QUORATE_CHECK(!needed_.contains(file.name));
    }
    return std::exchange(plan_.files, {});
  }

  // Returns kUnavailable if a restore test has ended without a verdict.
  const Status& postponed() const { return postponed_; }
  // Returns the running time of the newest manifest, or nullopt if it has none.
  const std::optional<ClusterProgress>& newest() const { return newest_; }

 private:
  // The name and origins of a partition, according to the manifests of the retention time.
  struct Listed {
    std::string name{};
    std::set<PartitionId> origins{};  // Several, if the partition id was handed out twice.
  };

  // The state at the start and all later files stay. They name the repositories that some moment has.
  Status PlanServer(const std::vector<ManifestFileName>& names, const RetentionStart& start) {
    since_ = start.unix_micros / 1'000'000;
    now_ = std::max(names.back().unix_micros, start.unix_micros + MicrosOfSeconds(keep_.count()));
    const auto after_start = names.begin() + static_cast<std::ptrdiff_t>(start.index) + 1;
    const ServerState state =
        QUORATE_TRY(LoadServerState(files_, {names.begin(), after_start}, kLatest));
    if (!state.damage.empty()) {
      return state.damage.front();
    }
    old_records_ = state.records;
    for (const auto& [key, value] : state.records) {
      QUORATE_TRY(NoteRecord(key, value));
    }
    const auto first = std::ranges::find(names, state.first.path(), &ManifestFileName::path);
    bool is_later = false;
    ServerRecords newest;
    for (auto name = first; name != names.end(); ++name) {
      const ManifestFile file = QUORATE_TRY(ReadManifestFile(files_, *name));
      needed_.insert(name->path());
      if (name->all) {
        newest.clear();
      } else {
        needed_.insert("server/" + file.follows.name);
      }
      file.ApplyTo(newest);
      for (const auto& [key, value] : file.changes) {
        QUORATE_TRY(value && is_later ? NoteRecord(key, *value) : Ok());
      }
      is_later = is_later || name->path() == state.last.path();
    }
    for (const auto& [key, value] : newest) {
      if (const auto repository = QUORATE_TRY(ParseRepository(key, value))) {
        existing_.insert(repository->partition);
      }
    }
    return PlanManifests({names.begin(), first}, state.first.timeline);
  }

  Status PlanManifests(const std::vector<ManifestFileName>& older, std::uint32_t timeline) {
    for (const ManifestFileName& name : older) {
      // Two servers wrote at once, so the files that stay may not list all repositories.
      if (name.timeline < timeline && name.unix_micros / 1'000'000 > since_ &&
          name.unix_micros <= now_) {
        return Error(
            Code::kUnavailable,
            name.path() + " was written after the next timeline began, and is not old enough yet");
      }
    }
    // A former leader's file lies within the chain of another one.
    if (std::ranges::any_of(older, [this](const ManifestFileName& name) {
          return needed_.contains(name.path());
        })) {
      return Ok();
    }
    std::map<std::string, std::uint64_t> sizes;
    for (const ListedFile& file : QUORATE_TRY(files_.List("server", Storage::Sizes::kWanted))) {
      sizes[file.name] = file.bytes;
    }
    for (const ManifestFileName& name : older) {
      if (sizes.contains(SetBackNameOf(name))) {
        plan_.files.push_back({.name = "server/" + SetBackNameOf(name)});
      }
      plan_.files.push_back({.name = name.path(), .bytes = sizes[name.ToString()]});
    }
    return Ok();
  }

  Status NoteRecord(const std::string& key, const std::string& value) {
    if (key.starts_with(kRepositoryKeys)) {
      const auto record = QUORATE_TRY(cluster::CatalogRecord::Decode(value));
      Listed& listed = listed_[record.partition];
      listed.name = key.substr(kRepositoryKeys.size());
      if (record.identity.forked_from != PartitionId{}) {
        listed.origins.insert(record.identity.forked_from);
      }
    } else if (const auto position =
                   key.starts_with(kPositionKeys) ? ArchivedPosition::Decode(value) : std::nullopt;
               position && position->archive == archive_) {
      std::uint32_t& oldest =
          oldest_timelines_.try_emplace(key, position->segment.timeline).first->second;
      oldest = std::min(oldest, position->segment.timeline);
    }
    return Ok();
  }

  Status PlanPartition(PartitionId partition) {
    Timelines timelines;
    std::int64_t written = 0;
    for (const ListedFile& file :
         QUORATE_TRY(files_.List(FolderOf(partition), Storage::Sizes::kWanted))) {
      if (std::optional<SegmentName> name = SegmentName::Parse(file.name)) {
        name->bytes = file.bytes;
        written = std::max(written, IsFarAhead(*name) ? 0 : name->written);
        timelines[name->timeline].push_back(*name);
      }
    }
    bool has_ended = !timelines.empty() && IsDeleted(partition, written);
    for (auto timeline = timelines.rbegin(); timeline != timelines.rend(); ++timeline) {
      std::ranges::sort(timeline->second, {}, [](const SegmentName& name) {
        return std::pair(name.range.last, name.written);
      });
      if (has_ended) {
        QUORATE_TRY(
            PlanTimeline(partition, timeline->second, [](const SegmentName&) { return true; }));
      } else {
        has_ended = QUORATE_TRY(PlanKeptTimeline(partition, timelines, timeline->first));
      }
    }
    return Ok();
  }

  bool IsFarAhead(const SegmentName& name) const {
    return MicrosOfSeconds(name.written) > now_ + kClockSlack;
  }

  bool IsLive(PartitionId partition) const {
    return witnesses_.is_live && witnesses_.is_live(partition);
  }

  // `written` is the time of its newest file. An older manifest cannot know of a deletion.
  bool IsDeleted(PartitionId partition, std::int64_t written) {
    if (listed_.contains(partition) || written > since_) {
      return false;
    }
    // Without a server, only a manifest shows that the repository is not too new for all of them.
    if (!witnesses_.is_live) {
      return once_listed_.contains(partition);
    }
    if (IsLive(partition)) {
      Refuse(partition, "the server has it, but no manifest lists it");
      return false;
    }
    return true;
  }

  // Returns whether the timelines before this one may go.
  Result<bool> PlanKeptTimeline(PartitionId partition, const Timelines& timelines,
                                std::uint32_t number) {
    const TimelineFiles& names = timelines.at(number);
    const TimelineFiles segments = SegmentsAmong(names);
    const std::optional<SegmentName> start = FindStart(partition, segments);
    const auto is_covered = [&](const SegmentName& name) {
      return start && IsCovered(name, *start);
    };
    const bool ends_former = start && number <= oldest_timelines_[PositionKeyOf(partition)];
    const bool has_former =
        std::any_of(timelines.begin(), timelines.find(number), [](const auto& former) {
          return std::ranges::any_of(former.second, &SegmentName::is_segment);
        });
    // Packs without a segment were left by a failed write or an earlier run, and need no proof.
    const bool replaces = (ends_former && has_former) || std::ranges::any_of(segments, is_covered);
    const bool may_delete =
        start && (!replaces || QUORATE_TRY(Prove(partition, timelines, *start)));
    QUORATE_TRY(PlanTimeline(
        partition, names, [&](const SegmentName& name) { return may_delete && is_covered(name); }));
    return may_delete && ends_former;
  }

  // The newest base before `since_` from which all later segments can be reached, or else such a first segment.
  std::optional<SegmentName> FindStart(PartitionId partition, const TimelineFiles& segments) const {
    const Routes routes(segments);
    std::optional<SegmentName> start;
    for (const SegmentName& name : segments) {
      const bool is_twin =
          start && start->is_base() && start->range.last == name.range.last && IsFarAhead(name);
      if (name.is_start() && !is_twin && IsOld(partition, name) &&
          (name.is_base() ? routes.Reach(name.range.last) == routes.last() : !start)) {
        start = name;
      }
    }
    return start;
  }

  // No moment of the retention time may lie within a base, so the manifest at its start must have the base's last change.
  // A base also stands beside the files that it replaces for that time, unless its name is of no use.
  bool IsOld(PartitionId partition, const SegmentName& start) const {
    const auto found = old_records_.find(PositionKeyOf(partition));
    const std::optional<ArchivedPosition> position =
        found == old_records_.end() ? std::nullopt : ArchivedPosition::Decode(found->second);
    return position && position->archive == archive_ &&
           std::pair(position->segment.timeline, position->lsn()) >=
               std::pair(start.timeline, start.range.last) &&
           (start.written <= since_ || IsFarAhead(start));
  }

  bool IsCovered(const SegmentName& name, const SegmentName& base) const {
    return base.is_base() && name.range.last <= base.range.last &&
           name.ToString() != base.ToString() &&
           !(name.is_start() && name.range.last == base.range.last && name.written > since_ &&
             !(name.is_segment() && IsFarAhead(name)));
  }

  Result<bool> Prove(PartitionId partition, const Timelines& timelines, const SegmentName& start) {
    if (!QUORATE_TRY(progress_.may_try(partition))) {
      return false;
    }
    Result<std::set<std::string>> used = ProveRestorable(
        files_, partition, start, timelines.at(start.timeline), witnesses_.restore_test);
    if (used) {
      needed_.merge(*used);
      return true;
    }
    QUORATE_TRY(used.error().code() == Code::kCorruption
                    ? NoteDamage(partition, used.error(), since_ + 1)
                    : NoteUnproven(partition, used.error()));
    return false;
  }

  // After a deletion or `repo archive` no operator has anything left to do: the files go when that is old enough.
  // `cured_from` is the earliest time of a base that makes up for the damage.
  Status NoteDamage(PartitionId partition, const Error& damage, std::int64_t cured_from) {
    if (!existing_.contains(partition) && !IsLive(partition)) {
      return Ok();
    }
    const Timelines timelines = QUORATE_TRY(ListTimelines(files_, partition));
    const TimelineFiles names = timelines.empty() ? TimelineFiles() : timelines.rbegin()->second;
    const SegmentChain newest(names);
    if (newest.size() == 0 || newest.segments().front().written < cured_from) {
      return NoteUnproven(partition, damage);
    }
    const auto cured = ProveRestorable(files_, partition, newest.segments().front(), names,
                                       witnesses_.restore_test);
    return cured ? Ok() : NoteUnproven(partition, cured.error());
  }

  Status NoteUnproven(PartitionId partition, const Error& error) {
    if (error.code() == Code::kCancelled) {
      return error;
    }
    if (error.code() == Code::kUnavailable) {
      postponed_ = error;
    } else {
      Refuse(partition, error.message());
    }
    return Ok();
  }

  Status PlanTimeline(PartitionId partition, const TimelineFiles& names,
                      const std::function<bool(const SegmentName&)>& expires) {
    for (const SegmentName& name : names) {
      if (expires(name) && name.is_segment()) {
        Add(partition, name);
      } else if (expires(name)) {
        companions_.emplace_back(partition, name);
      }
    }
    for (const SegmentName& name : names) {
      QUORATE_TRY(name.is_segment() && name.is_start() && !expires(name)
                      ? NoteNeeds(partition, name)
                      : Ok());
    }
    return Ok();
  }

  // Keeps the segment's own pack and claim, and the packs of its origin.
  Status NoteNeeds(PartitionId partition, const SegmentName& name) {
    const Result<StoredSegment> read = ReadSegment(files_, partition, name);
    if (!read) {
      QUORATE_TRY(read.error().code() == Code::kCorruption ? Ok() : Status(read.error()));
      return KeepWhatItMayNeed(partition, name, read.error());
    }
    needed_.insert(FolderOf(partition) + read->segment.pack_file);
    needed_.insert(FolderOf(partition) + read->segment.claim_file);
    for (const SharedPack& pack : read->segment.needs) {
      needed_.insert(pack.path);
    }
    return Ok();
  }

  // A read error may pass. The origins of a fork have lower partition ids, so their packs are planned already.
  Status KeepWhatItMayNeed(PartitionId partition, const SegmentName& unreadable,
                           const Error& error) {
    bool keeps_others = false;
    for (const auto& [owner, name] : companions_) {
      const bool may_need =
          owner == partition
              ? name.is_start() && name.range.last == unreadable.range.last
              : name.kind == SegmentName::Kind::kPack && MayDescend(partition, owner);
      if (may_need && needed_.insert(FolderOf(owner) + name.ToString()).second) {
        keeps_others = keeps_others || owner != partition;
      }
    }
    return keeps_others ? NoteDamage(partition, error, unreadable.written) : Ok();
  }

  // A repository that no manifest lists may be a fork of any earlier one.
  bool MayDescend(PartitionId fork, PartitionId ancestor) const {
    const auto listed = listed_.find(fork);
    if (listed == listed_.end()) {
      return ancestor < fork;
    }
    return std::ranges::any_of(listed->second.origins, [&](PartitionId origin) {
      return origin == ancestor || (origin < fork && MayDescend(origin, ancestor));
    });
  }

  void Add(PartitionId partition, const SegmentName& name) {
    plan_.files.push_back({.name = FolderOf(partition) + name.ToString(), .bytes = name.bytes});
  }

  void Refuse(PartitionId partition, std::string_view reason) {
    const auto listed = listed_.find(partition);
    plan_.refusals.push_back(fmt::format(
        "{}: {}", listed == listed_.end() ? FolderOf(partition) : listed->second.name, reason));
  }

  const ArchiveFiles& files_;
  const std::chrono::seconds keep_;
  const ExpiryWitnesses& witnesses_;
  const ExpiryProgress progress_;
  std::optional<ClusterProgress> newest_;
  // The retention time, as the manifests date it.
  std::int64_t since_ = 0;     // In seconds.
  std::int64_t now_ = 0;       // In microseconds.
  ServerRecords old_records_;  // At its start.
  std::string archive_;        // Its id.
  std::map<PartitionId, Listed> listed_;
  std::set<PartitionId> once_listed_;  // Before the retention time. Only without a server.
  std::set<PartitionId> existing_;     // In the newest manifest.
  std::map<std::string, std::uint32_t> oldest_timelines_;  // By the key of the position.
  std::set<std::string> needed_;                           // By a proof, or by a file that stays.
  std::vector<std::pair<PartitionId, SegmentName>>
      companions_;  // Packs and claims that go unless they are needed.
  ExpiryPlan plan_;
  Status postponed_;
};

}  // namespace

Result<std::chrono::seconds> ParseKeep(std::string_view text) {
  if (text.empty()) {
    return std::chrono::seconds(0);
  }
  const auto seconds = text.ends_with('s')
                           ? ParseNumber<std::uint32_t>(text.substr(0, text.size() - 1))
                           : std::nullopt;
  const std::chrono::seconds keep =
      seconds ? std::chrono::seconds(*seconds) : QUORATE_TRY(ParseTimeSpan(text));
  if (keep.count() == 0) {
    return Error(Code::kInvalidArgument,
                 "the retention time must be longer than 0; omit it to keep everything");
  }
  return keep;
}

std::chrono::seconds SweepInterval(std::chrono::seconds keep) {
  constexpr std::chrono::seconds kDay = std::chrono::days(1);
  return keep.count() == 0 ? kDay : std::clamp(keep / 4, std::chrono::seconds(1), kDay);
}

Status ExpiryPlan::CheckRefusals() const {
  if (refusals.empty()) {
    return Ok();
  }
  return Error(Code::kCorruption,
               refusals.size() == 1
                   ? refusals.front()
                   : fmt::format("{}; and {} more", refusals.front(), refusals.size() - 1));
}

Result<bool> CanExpire(const ArchiveFiles& files) {
  return QUORATE_TRY(ReadNewestProgress(files, QUORATE_TRY(ListManifestFiles(files)))).has_value();
}

Result<ExpiryPlan> PlanExpiry(const ArchiveFiles& files, std::chrono::seconds keep,
                              const ExpiryWitnesses& witnesses) {
  ExpiryPlanner planner(files, keep, witnesses, {});
  ExpiryPlan plan = QUORATE_TRY(planner.Run([&planner] { return planner.postponed(); }));
  if (!planner.newest()) {
    return plan;
  }
  std::set<std::string> expiring;
  for (const ListedFile& file : plan.files) {
    expiring.insert(file.name);
  }
  const std::vector<ListedFile> copies = QUORATE_TRY(LfsExpiry::Plan(files, expiring)).unneeded();
  plan.files.insert(plan.files.end(), copies.begin(), copies.end());
  return plan;
}

Result<std::optional<std::int64_t>> Expire(ArchiveFiles& files, std::chrono::seconds keep,
                                           const ExpiryWitnesses& witnesses,
                                           const env::Clock& clock,
                                           const std::function<void(const ListedFile&)>& on_deleted,
                                           const ExpiryProgress& progress) {
  const std::chrono::nanoseconds begun = clock.SinceBoot();
  std::chrono::nanoseconds deleted_at = begun;
  const auto remove = [&](const std::vector<ListedFile>& expired) -> Status {
    QUORATE_TRY(witnesses.confirm());
    for (const ListedFile& file : expired) {
      QUORATE_TRY(files.Remove(file.name));
      on_deleted(file);
    }
    deleted_at = clock.SinceBoot();
    return Ok();
  };
  // Once the replaced segments are gone, no later run repeats their restore test.
  ExpiryPlanner planner(files, keep, witnesses, progress);
  const ExpiryPlan plan = QUORATE_TRY(planner.Run([&] {
    return clock.SinceBoot() - deleted_at < kDeletesEvery ? Ok() : remove(planner.TakeFiles());
  }));
  QUORATE_TRY(remove(plan.files));
  if (const std::optional<ClusterProgress>& newest = planner.newest()) {
    const auto running_seconds = [&] {
      return (newest->running_time + (clock.SinceBoot() - begun)) / std::chrono::seconds(1);
    };
    LfsExpiry copies = QUORATE_TRY(LfsExpiry::Plan(files, {}));
    QUORATE_TRY(copies.empty() ? Ok() : witnesses.confirm());
    QUORATE_TRY(copies.Run(files, running_seconds, on_deleted));
  }
  QUORATE_TRY(progress.on_end());
  QUORATE_TRY(plan.CheckRefusals());
  QUORATE_TRY(planner.postponed());
  return plan.since;
}

}  // namespace quorate::archive
