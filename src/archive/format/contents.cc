#include "archive/format/contents.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/records.h"
#include "archive/format/repository_files.h"
#include "archive/format/roster.h"
#include "archive/format/timelines.h"
#include "cluster/meta/catalog.h"
#include "git/object/lfs_pointer.h"

namespace quorate::archive {
namespace {

// Before the very first file there was nothing. Before one that follows another there was.
Status CheckIsKept(const ArchiveFiles& files, const ServerFileName& oldest, const Until& until) {
  if (until.unix_micros >= oldest.unix_micros) {
    return Ok();
  }
  const Result<ServerFile> file = ReadServerFile(files, oldest);
  return !file || file->follows.name.empty()
             ? Ok()
             : Status(Error(Code::kNotFound,
                            "that moment has expired; `quorate backup list --long` shows what the "
                            "archive has"));
}

// A leader that could not write its last files has left a gap. Nobody knows when in it a right was taken away, so it is gone
// for all of the gap.
Status TakeRightsAfterGap(const ArchiveFiles& files, const ServerFileName& next,
                          Contents& contents) {
  const Result<ServerFile> file = ReadServerFile(files, next);
  if (!file || file->begins_term == 0) {
    return file || file.error().code() == Code::kCorruption ? Ok() : Status(file.error());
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
    ServerFile{.changes = std::move(changes)}.ApplyTo(contents.server.records);
    contents.rights_unix_micros = next.unix_micros;
  }
  return Ok();
}

std::optional<Contest> FindContest(const ServerRecords& records, const std::string& archive) {
  const auto found = records.find(ContestKeyOf(archive));
  return found == records.end() ? std::nullopt : Contest::Decode(found->second);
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
void AddPurgedLfsFiles(const ServerRecords& records, ArchivedRepository& archived) {
  const std::string prefix = PurgeKeysOf(archived.partition);
  for (auto key = records.lower_bound(prefix);
       key != records.end() && key->first.starts_with(prefix); ++key) {
    if (const auto id = git::ParseLfsId(key->first.substr(prefix.size()))) {
      std::int64_t& time = archived.purged_lfs_files[*id];
      time = std::max(time, ParseNumber<std::int64_t>(key->second).value_or(kLatest));
    }
  }
}

// The one of `contents` to which a later file gives this name, or null.
Result<const ArchivedRepository*> FindRenamed(const ArchiveFiles& files,
                                              const ServerFileName& later, const std::string& name,
                                              const Contents& contents) {
  const Result<ServerFile> file = ReadServerFile(files, later);
  if (!file && file.error().code() != Code::kCorruption) {
    return file.error();
  }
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
                                          .identity = record.identity});
}

Result<Contents> ReadContents(const ArchiveFiles& files, const Until& until, Unlisted unlisted) {
  const std::string id = QUORATE_TRY(files.ReadId());
  const std::vector<ServerFileName> names = QUORATE_TRY(ListServerFiles(files));
  Contents contents{.server = QUORATE_TRY(LoadServerState(
                        files, names, std::min(until.unix_micros, until.manifest_unix_micros))),
                    .repositories = {}};
  contents.newest_unix_micros =
      std::ranges::max(names, {}, &ServerFileName::unix_micros).unix_micros;
  ServerState& server = contents.server;
  QUORATE_TRY(CheckIsKept(files, names.front(), until));
  if (server.next && server.next->all && server.next->unix_micros <= until.manifest_unix_micros) {
    QUORATE_TRY(TakeRightsAfterGap(files, *server.next, contents));
  }
  contents.repositories = QUORATE_TRY(ReadRoster(files, names, server, until, unlisted));
  const bool is_newest = server.last.path() == names.back().path();
  const ServerRecords newest =
      is_newest ? ServerRecords() : QUORATE_TRY(LoadServerState(files, names, kLatest)).records;
  for (ArchivedRepository& archived : contents.repositories) {
    const auto recorded = server.records.find(PositionKeyOf(archived.partition));
    archived.position = recorded == server.records.end()
                            ? std::nullopt
                            : ArchivedPosition::Decode(recorded->second);
    archived.position =
        archived.position && archived.position->archive == id ? archived.position : std::nullopt;
    archived.contest = FindContest(is_newest ? server.records : newest, id);
    archived.awaited = FindAwaited(server.records, archived.partition);
    archived.purged = FindPurged(server.records, archived);
    std::ranges::copy(FindPurged(newest, archived), std::back_inserter(archived.purged));
    AddPurgedLfsFiles(server.records, archived);
    AddPurgedLfsFiles(newest, archived);
  }
  return contents;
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
  const ServerFileName& last = contents.server.last;
  for (const ServerFileName& later : QUORATE_TRY(ListServerFiles(files))) {
    const ArchivedRepository* const renamed =
        later.timeline == last.timeline && later.lsn > last.lsn
            ? QUORATE_TRY(FindRenamed(files, later, name, contents))
            : nullptr;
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

ArchivedRepository SingleOut(const Contents& contents, ArchivedRepository one) {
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
  const Result<txn::CommittedChange> first = ReadFirstChange(files, archived.partition, names);
  if (first && (first->time_unix_micros > until.unix_micros || first->lsn > until.lsn)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the first change that the archive has of {} is later: entry {}",
                             archived.name, first->lsn.value));
  }
  return first || first.error().code() == Code::kCorruption ? Ok() : Status(first.error());
}

}  // namespace quorate::archive
