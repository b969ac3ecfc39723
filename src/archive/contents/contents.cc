#include "archive/contents/contents.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <iterator>
#include <utility>

#include "access/records.h"
#include "archive/contents/partition_keys.h"
#include "archive/contents/purge_records.h"
#include "archive/contents/roster.h"
#include "archive/contents/timelines.h"
#include "archive/format/repository_files.h"
#include "cluster/meta/catalog.h"
#include "git/object/lfs_pointer.h"

namespace quorate::archive {
namespace {

std::string TextOfTime(std::int64_t unix_micros) {
  constexpr std::int64_t kEndOfYear9999 = 253'402'300'799;
  const std::int64_t seconds = std::clamp<std::int64_t>(unix_micros / 1'000'000, 0, kEndOfYear9999);
  return fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(static_cast<std::time_t>(seconds)));
}

std::string AdviseOtherMoment(const TimeSpan& span) {
  std::string advice = "Add \"approximate\" to take the likeliest state";
  // Spans of the archive's first files begin near 0.
  if (std::chrono::microseconds(span.earliest) > std::chrono::years(1)) {
    advice += fmt::format(", or name a moment before {} UTC", TextOfTime(span.earliest));
  }
  if (span.latest < ClampTime(kLatest)) {
    advice += fmt::format(", or name a moment after {} UTC", TextOfTime(span.latest));
  }
  return advice + ", or leave out \"until_unix_micros\"";
}

// A moment before the oldest manifest has expired, unless the archive began with that manifest.
Status CheckIsKept(const ArchiveFiles& files, const ServerState& server, const Until& until) {
  if (until.unix_micros >= server.time.earliest) {
    return Ok();
  }
  const Result<ManifestFile> file = ReadManifestFile(files, server.last);
  return !file || file->follows.name.empty()
             ? Ok()
             : Status(Error(Code::kNotFound,
                            "that moment has expired; `quorate backup list --long` shows what the "
                            "archive has"));
}

// A server that did not stop has had its clock set forward. It may have been behind until then, or ahead afterwards.
Status CheckIsNotSkipped(const ArchiveFiles& files, const ServerState& server) {
  if (!server.gap || !server.next) {
    return Ok();
  }
  const auto next = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files, *server.next)));
  if (!next || next->begins_term != 0 || next->follows.name != server.last.ToString()) {
    return Ok();
  }
  return Error(Code::kInvalidArgument,
               "a wrong clock or a pause of the machine has skipped that moment. " +
                   AdviseOtherMoment(*server.gap));
}

// Positions do not matter here, because each change is placed by itself.
Status CheckIsPlaced(const ArchiveFiles& files, const ServerState& server) {
  if (server.doubt) {
    return Error(Code::kInvalidArgument,
                 "a wrong clock may have dated the changes around that moment: it was set back, "
                 "and the archive does not show when it was right. " +
                     AdviseOtherMoment(*server.doubt));
  }
  QUORATE_TRY(CheckIsNotSkipped(files, server));
  for (const auto& [name, span] : server.unplaced) {
    const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files, name)));
    RecordChanges changes = file ? file->changes : RecordChanges();
    if (file && name.all) {
      ServerRecords records;
      file->ApplyTo(records);
      changes = Difference(server.records, records);
    }
    const auto matters = [](const auto& change) {
      return !change.first.starts_with(kPositionKeys) && !change.first.starts_with(kAwaitedKeys) &&
             !change.first.starts_with(kClockFaultKeys);
    };
    if (!file || std::ranges::any_of(changes, matters)) {
      return Error(Code::kInvalidArgument,
                   DescribeUnplaced("a change of repositories or rights", span));
    }
  }
  return Ok();
}

// Returns whether the state has all its files, and no file after it is left out.
Result<bool> IsWhole(const ArchiveFiles& files, const std::vector<ManifestFileName>& names,
                     const ServerState& server) {
  if (!server.damage.empty() || !server.next) {
    return server.damage.empty();
  }
  const auto next = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files, *server.next)));
  return next && (!next->is_manifest ||
                  std::ranges::count(names, next->follows.name, &ManifestFileName::ToString) > 0);
}

bool HasStepBack(const std::vector<ManifestFileName>& names) {
  const auto steps_back = [](const ManifestFileName& one, const ManifestFileName& next) {
    return ClampTime(next.unix_micros) + kClockSlack < one.unix_micros;
  };
  return std::ranges::adjacent_find(names, steps_back) != names.end();
}

// The files that there were when a restore began.
std::vector<ManifestFileName> KnownAt(std::vector<ManifestFileName> names, std::int64_t newest) {
  const auto last =
      std::ranges::find(names.rbegin(), names.rend(), newest, &ManifestFileName::unix_micros);
  if (last != names.rend()) {
    names.erase(last.base(), names.end());
    return names;
  }
  while (names.size() > 1 && names.back().unix_micros > newest) {
    names.pop_back();
  }
  return names;
}

// A leader that could not write its last files has left a gap. It is unknown when in it a right was revoked, so the right is gone
// for all of the gap.
Status TakeRightsAfterGap(const ArchiveFiles& files, const ManifestFileName& next,
                          Contents& contents) {
  const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files, next)));
  if (!file || file->begins_term == 0) {
    return Ok();
  }
  ServerRecords later;
  file->ApplyTo(later);
  RecordChanges changes = Difference(contents.server.records, later);
  std::erase_if(changes, [](const auto& change) {
    const std::optional<access::Key> key = access::ParseKey(change.first);
    return !key || key->kind == access::Key::Kind::kFormerName ||
           key->kind == access::Key::Kind::kMirrors;
  });
  if (!changes.empty()) {
    ManifestFile{.changes = std::move(changes)}.ApplyTo(contents.server.records);
    contents.rights_unix_micros = next.unix_micros;
  }
  return Ok();
}

std::optional<WriterConflict> FindWriterConflict(const ServerRecords& records,
                                                 const std::string& archive) {
  const auto found = records.find(WriterConflictKeyOf(archive));
  return found == records.end() ? std::nullopt : WriterConflict::Decode(found->second);
}

std::vector<git::ObjectId> FindPurged(const ServerRecords& records,
                                      const ArchivedRepository& archived) {
  std::vector<git::ObjectId> purged;
  const std::string prefix = PurgeKeysOf(archived.partition);
  for (auto key = records.lower_bound(prefix);
       key != records.end() && key->first.starts_with(prefix); ++key) {
    if (const auto id = git::ObjectId::FromHex(archived.format, key->first.substr(prefix.size()))) {
      purged.push_back(*id);
    }
  }
  return purged;
}

// The id of an object of SHA-256 has the same form, and then names no file.
void AddPurgedLfsFiles(const ServerRecords& records, const Dating& dating,
                       ArchivedRepository& archived) {
  const std::string prefix = PurgeKeysOf(archived.partition);
  for (auto key = records.lower_bound(prefix);
       key != records.end() && key->first.starts_with(prefix); ++key) {
    if (const auto id = git::ParseLfsId(key->first.substr(prefix.size()))) {
      std::int64_t& time = archived.purged_lfs_files[*id];
      const std::int64_t recorded = ParseNumber<std::int64_t>(key->second).value_or(kLatest);
      time = std::max(time, dating.Correct(recorded).latest);
    }
  }
}

// The one of `contents` to which a later file gives this name, or null.
Result<const ArchivedRepository*> FindRenamed(const ArchiveFiles& files,
                                              const ManifestFileName& later,
                                              const std::string& name, const Contents& contents) {
  const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files, later)));
  ServerRecords records;
  if (file) {
    file->ApplyTo(records);
  }
  // It may have got the next name before the file was written.
  const auto former = records.find(access::KeyOfFormerName(name).Encode());
  const auto record = records.find(std::string(kRepositoryKeys) +
                                   (former == records.end() ? name : former->second));
  const std::optional<ArchivedRepository> named =
      record == records.end() ? std::nullopt
                              : QUORATE_TRY(ParseRepository(record->first, record->second));
  const auto found =
      std::ranges::find(contents.repositories, named ? named->partition : PartitionId{},
                        &ArchivedRepository::partition);
  return found == contents.repositories.end() ? nullptr : &*found;
}

}  // namespace

TimeSpan FindTimeOf(const ArchivedRepository& archived, const Segment& segment, std::size_t index,
                    std::int64_t previous) {
  const std::int64_t time = segment.changes[index].time_unix_micros;
  return archived.dating == nullptr
             ? TimeSpan{.earliest = time, .latest = time}
             : archived.dating->Place(archived.partition, segment, index, previous);
}

Side FindSideOf(const ArchivedRepository& archived, const Until& until, const Segment& segment,
                std::size_t index, std::int64_t previous) {
  if (segment.changes[index].lsn > until.lsn) {
    return Side::kLater;
  }
  if (until.unix_micros == kLatest) {
    return Side::kWithin;
  }
  const TimeSpan span = FindTimeOf(archived, segment, index, previous);
  if (span.latest <= until.unix_micros) {
    return Side::kWithin;
  }
  return span.earliest > until.unix_micros || until.is_approximate ? Side::kLater : Side::kUnknown;
}

std::string DescribeUnplaced(std::string_view what, const TimeSpan& span) {
  return fmt::format("a wrong clock has dated {}, which may precede that moment or follow it. {}",
                     what, AdviseOtherMoment(span));
}

Result<std::optional<ArchivedRepository>> ParseRepository(const std::string& key,
                                                          const std::string& value) {
  if (!key.starts_with(kRepositoryKeys)) {
    return std::optional<ArchivedRepository>();
  }
  const auto record = QUORATE_TRY(cluster::CatalogRecord::Decode(value));
  if (record.state == cluster::CatalogRecord::State::kDeleting || record.is_unfinished_fork()) {
    return std::optional<ArchivedRepository>();
  }
  return std::optional(ArchivedRepository{.name = key.substr(kRepositoryKeys.size()),
                                          .partition = record.partition,
                                          .format = record.format,
                                          .default_branch = record.default_branch,
                                          .identity = record.identity,
                                          .creation = record.creation});
}

namespace {

Result<Contents> ReadFiltered(const ArchiveFiles& files, const Until& until, Unlisted unlisted,
                              const RecordFilter& keeps) {
  const std::string id = QUORATE_TRY(files.ReadId());
  const std::vector<ManifestFileName> names = QUORATE_TRY(
      until.is_own_archive
          ? ListRecentManifestFiles(files, std::min(until.unix_micros, until.now_unix_micros))
          : ListManifestFiles(files));
  const std::vector<ManifestFileName> known = KnownAt(names, until.manifest_unix_micros);
  // A reader whose clock has not reached the moment is no witness.
  const std::int64_t now =
      until.unix_micros - kClockSlack > until.now_unix_micros ? kLatest : until.now_unix_micros;
  Contents contents{
      .server = QUORATE_TRY(LoadServerState(files, known, until.unix_micros, now, keeps)),
      .repositories = {}};
  contents.newest_unix_micros = names.back().unix_micros;
  ServerState& server = contents.server;
  // The leap that explains a step back may precede the recent files.
  if (until.is_own_archive && ((until.unix_micros != kLatest && HasStepBack(known)) ||
                               !QUORATE_TRY(IsWhole(files, known, server)))) {
    Until with_all = until;
    with_all.is_own_archive = false;
    return ReadFiltered(files, with_all, unlisted, keeps);
  }
  if (keeps && !server.damage.empty()) {
    return contents;  // The roster would search the folders of all others.
  }
  std::ranges::copy_if(names, std::back_inserter(contents.later), [&server](const auto& name) {
    return name.timeline == server.last.timeline && name.lsn > server.last.lsn;
  });
  QUORATE_TRY(until.is_approximate ? Ok() : CheckIsPlaced(files, server));
  QUORATE_TRY(CheckIsKept(files, server, until));
  if (!until.is_approximate && now != until.now_unix_micros && server.PrecedesLeap()) {
    return Error(Code::kInvalidArgument,
                 "that moment is later than this machine's clock, and the archive has still later "
                 "files, so a clock is wrong. Check this one, or name an earlier moment or none");
  }
  const bool is_newest = server.last.path() == names.back().path();
  const ServerRecords newest =
      is_newest ? ServerRecords() : QUORATE_TRY(LoadServerState(files, names, kLatest)).records;
  const auto dating = std::make_shared<const Dating>(
      QUORATE_TRY(Dating::Read(files, known, server, is_newest ? server.records : newest,
                               {.unix_micros = until.unix_micros, .now = now, .archive = id})));
  if (server.next && server.next->all) {
    QUORATE_TRY(TakeRightsAfterGap(files, *server.next, contents));
    if (contents.rights_unix_micros != 0) {
      contents.rights_unix_micros = dating->Correct(contents.rights_unix_micros).latest;
    }
  }
  contents.repositories =
      QUORATE_TRY(ReadRoster(files, known, server, until,
                             known.size() < names.size() ? Unlisted::kSkip : unlisted, dating));
  for (ArchivedRepository& archived : contents.repositories) {
    const auto recorded = server.records.find(PositionKeyOf(archived.partition));
    archived.position = recorded == server.records.end()
                            ? std::nullopt
                            : ArchivedPosition::Decode(recorded->second);
    archived.position =
        archived.position && archived.position->archive == id ? archived.position : std::nullopt;
    archived.writer_conflict = FindWriterConflict(is_newest ? server.records : newest, id);
    archived.awaited = FindAwaited(server.records, archived.partition);
    archived.purged = FindPurged(server.records, archived);
    std::ranges::copy(FindPurged(newest, archived), std::back_inserter(archived.purged));
    AddPurgedLfsFiles(server.records, *dating, archived);
    AddPurgedLfsFiles(newest, *dating, archived);
  }
  AddPurgeListsAndFamilies(server.records, newest, contents.repositories);
  return contents;
}

}  // namespace

Result<Contents> ReadContents(const ArchiveFiles& files, const Until& until, Unlisted unlisted) {
  return ReadFiltered(files, until, unlisted, {});
}

Result<Contents> ReadNewestOf(const ArchiveFiles& files, const std::set<PartitionId>& partitions,
                              std::int64_t now_unix_micros) {
  const auto keeps = [&partitions](std::string_view key, std::string_view value) {
    const std::optional<PartitionId> partition = PartitionOfKey(key, value);
    return !partition || partitions.contains(*partition);
  };
  return ReadFiltered(files, {.now_unix_micros = now_unix_micros, .is_own_archive = true},
                      Unlisted::kSkip, keeps);
}

Result<const ArchivedRepository*> FindByName(const ArchiveFiles& files, const Contents& contents,
                                             const std::string& name) {
  const auto former = contents.server.records.find(access::KeyOfFormerName(name).Encode());
  const std::string& present = former == contents.server.records.end() ? name : former->second;
  // A repository that the manifest does not list may have reused a former name.
  for (const std::string& wanted : {name, present}) {
    const auto found = std::ranges::find(contents.repositories, wanted, &ArchivedRepository::name);
    if (found != contents.repositories.end()) {
      return &*found;
    }
  }
  // Reads each later file, because the repository may have been deleted since.
  for (const ManifestFileName& later : contents.later) {
    const ArchivedRepository* const renamed =
        QUORATE_TRY(FindRenamed(files, later, name, contents));
    if (renamed != nullptr) {
      return renamed;
    }
  }
  return static_cast<const ArchivedRepository*>(nullptr);
}

Result<Contents> ReadContentsWith(const ArchiveFiles& files, const Until& until,
                                  const std::string& name) {
  Contents contents = QUORATE_TRY(ReadContents(files, until, Unlisted::kFindOrPresume));
  if (std::ranges::none_of(contents.repositories, &ArchivedRepository::is_unnamed) ||
      QUORATE_TRY(FindByName(files, contents, name)) != nullptr) {
    return contents;
  }
  return ReadContents(files, until);
}

ArchivedRepository ForRestoreAlone(const Contents& contents, ArchivedRepository one) {
  for (const ArchivedRepository& other : contents.repositories) {
    if (other.is_unnamed && !one.is_unnamed) {
      one.unnamed_others.push_back(other.partition);
    }
  }
  return one;
}

Result<std::vector<SegmentName>> FindTimeline(const ArchiveFiles& files,
                                              const ArchivedRepository& archived,
                                              const Until& until) {
  return QUORATE_TRY(ChooseTimeline(files, archived, until)).segments;
}

Status CheckUntil(const ArchiveFiles& files, const ArchivedRepository& archived,
                  const Until& until) {
  const ChosenTimeline chosen = QUORATE_TRY(ChooseTimeline(files, archived, until));
  const std::vector<SegmentName>& names = chosen.segments;
  if (names.empty()) {
    return Ok();
  }
  const Lsn last = std::ranges::max(names, {}, [](const SegmentName& name) {
                     return name.range.last;
                   }).range.last;
  if (until.lsn != Until().lsn && until.lsn > last && !chosen.ends_at_moment) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the archive has {} up to entry {}", archived.name, last.value));
  }
  const Result<Segment> first = ReadFirstSegment(files, archived.partition, names);
  if (first && FindSideOf(archived, until, *first, 0) == Side::kLater) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the first change that the archive has of {} is later: entry {}",
                             archived.name, first->changes.front().lsn.value));
  }
  return first || first.error().code() == Code::kCorruption ? Ok() : Status(first.error());
}

}  // namespace quorate::archive
