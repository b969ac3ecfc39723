#include "archive/expiry.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "archive/lfs_expiry.h"
#include "archive/repository_files.h"
#include "archive/segment_chain.h"
#include "archive/server_records.h"
#include "base/time_span.h"
#include "cluster/meta/catalog.h"

namespace quorate::archive {
namespace {

class ExpiryPlanner {
 public:
  ExpiryPlanner(const ArchiveFiles& files, std::int64_t since) : files_(files), since_(since) {}

  Result<std::vector<ListedFile>> Run() {
    // A folder that is newer than the server's files would look like that of a deleted repository.
    const std::vector<PartitionId> partitions = QUORATE_TRY(ListPartitions(files_));
    QUORATE_TRY(PlanServer());
    for (const PartitionId partition : partitions) {
      QUORATE_TRY(PlanPartition(partition));
    }
    std::erase_if(plan_, [this](const ListedFile& file) { return needed_.contains(file.name); });
    // Packs and claims go after the segments that name them, which may be those of a fork in another folder.
    std::stable_partition(plan_.begin(), plan_.end(), [](const ListedFile& file) {
      return !file.name.ends_with(".pack") && !file.name.ends_with(".claim");
    });
    return std::move(plan_);
  }

 private:
  // The state at `since_` and all later files stay. They name the repositories that some moment has.
  Status PlanServer() {
    const std::vector<ServerFileName> names = QUORATE_TRY(ListServerFiles(files_));
    const ServerState state = QUORATE_TRY(LoadServerState(files_, names, since_ * 1'000'000));
    if (names.back().digest.empty()) {
      return Error(Code::kInvalidArgument,
                   "the archive has no manifest yet; it gets one with cluster version 3");
    }
    if (!state.damage.empty()) {
      return state.damage.front();
    }
    for (const auto& [key, value] : state.records) {
      QUORATE_TRY(NoteRecord(key, value));
    }
    std::map<std::string, std::uint64_t> sizes;
    for (const ListedFile& file : QUORATE_TRY(files_.List("server", Storage::Sizes::kWanted))) {
      sizes[file.name] = file.bytes;
    }
    bool stays = false;
    for (const ServerFileName& name : names) {
      stays = stays || name.path() == state.first.path();
      if (!stays) {
        plan_.push_back({.name = name.path(), .bytes = sizes[name.ToString()]});
        continue;
      }
      for (const auto& [key, value] : QUORATE_TRY(ReadServerFile(files_, name)).changes) {
        QUORATE_TRY(value && name.unix_micros > state.last.unix_micros ? NoteRecord(key, *value)
                                                                       : Ok());
      }
    }
    return Ok();
  }

  Status NoteRecord(const std::string& key, const std::string& value) {
    if (key.starts_with(kRepositoryKeys)) {
      wanted_.insert(QUORATE_TRY(cluster::CatalogRecord::Decode(value)).partition);
    }
    return Ok();
  }

  Status PlanPartition(PartitionId partition) {
    std::map<std::uint32_t, std::vector<SegmentName>> timelines;  // With their packs and claims.
    bool is_recent = false;
    for (const ListedFile& file :
         QUORATE_TRY(files_.List(FolderOf(partition), Storage::Sizes::kWanted))) {
      if (std::optional<SegmentName> name = SegmentName::Parse(file.name)) {
        name->bytes = file.bytes;
        is_recent = is_recent || name->written > since_;
        timelines[name->timeline].push_back(*name);
      }
    }
    // A timeline has ended once a later one has a beginning, and the repository once no moment has it.
    bool has_ended = !wanted_.contains(partition) && !is_recent;
    for (auto timeline = timelines.rbegin(); timeline != timelines.rend(); ++timeline) {
      std::vector<SegmentName>& names = timeline->second;
      // Older ones go first.
      std::ranges::sort(names, {}, [](const SegmentName& name) {
        return std::pair(name.range.last, name.written);
      });
      QUORATE_TRY(PlanTimeline(partition, names, has_ended));
      has_ended = has_ended || std::ranges::any_of(names, [this](const SegmentName& name) {
                    return name.is_segment() && name.is_start() && name.written <= since_;
                  });
    }
    return Ok();
  }

  Status PlanTimeline(PartitionId partition, const std::vector<SegmentName>& names,
                      bool has_ended) {
    const std::optional<SegmentName> base =
        has_ended ? std::nullopt : QUORATE_TRY(FindBase(partition, names));
    for (const SegmentName& name : names) {
      const bool is_covered =
          base && name.range.last <= base->range.last && name.ToString() != base->ToString() &&
          !(name.is_start() && name.range.last == base->range.last && name.written > since_);
      if (has_ended || is_covered) {
        plan_.push_back({.name = FolderOf(partition) + name.ToString(), .bytes = name.bytes});
      } else if (name.is_segment() && name.is_start()) {
        QUORATE_TRY(NoteNeeds(partition, name));
      }
    }
    return Ok();
  }

  // The newest base before `since_` from which all later segments can be reached, and whose packs are whole.
  Result<std::optional<SegmentName>> FindBase(PartitionId partition,
                                              const std::vector<SegmentName>& names) const {
    std::vector<SegmentName> segments = names;
    std::erase_if(segments, [](const SegmentName& name) { return !name.is_segment(); });
    const Routes routes(segments);
    for (auto base = segments.rbegin(); base != segments.rend(); ++base) {
      if (!base->is_base() || base->written > since_ ||
          routes.Reach(base->range.last) != routes.last()) {
        continue;
      }
      // Packs are read only before the segments go that could make up for them.
      const bool replaces = std::ranges::count_if(segments, [&base](const SegmentName& name) {
                              return name.range.last <= base->range.last;
                            }) > 1;
      const Status whole = CheckBase(partition, *base, replaces);
      if (whole) {
        return std::optional(*base);
      }
      if (whole.error().code() != Code::kCorruption) {
        return whole.error();
      }
    }
    return std::optional<SegmentName>();
  }

  Status CheckBase(PartitionId partition, const SegmentName& name, bool with_packs) const {
    const Segment base = QUORATE_TRY(ReadSegment(files_, partition, name)).segment;
    std::vector<SharedPack> packs = base.needs;
    if (!base.pack_file.empty()) {
      packs.push_back(PackOf(partition, base));
    }
    for (const SharedPack& pack : packs) {
      QUORATE_TRY(with_packs ? ReadPack(files_, pack, [](std::string_view) { return Ok(); })
                             : Ok());
    }
    return Ok();
  }

  // Its own pack and claim, and the packs of its origin. A segment that cannot be read needs nothing, because nothing can be restored from it.
  Status NoteNeeds(PartitionId partition, const SegmentName& name) {
    const Result<StoredSegment> read = ReadSegment(files_, partition, name);
    if (!read) {
      return read.error().code() == Code::kCorruption ? Ok() : Status(read.error());
    }
    needed_.insert(FolderOf(partition) + read->segment.pack_file);
    needed_.insert(FolderOf(partition) + read->segment.claim_file);
    for (const SharedPack& pack : read->segment.needs) {
      needed_.insert(pack.path);
    }
    return Ok();
  }

  const ArchiveFiles& files_;
  const std::int64_t since_;
  std::set<PartitionId> wanted_;
  std::set<std::string> needed_;
  std::vector<ListedFile> plan_;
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

Result<std::vector<ListedFile>> PlanExpiry(const ArchiveFiles& files,
                                           std::int64_t since_unix_seconds) {
  std::vector<ListedFile> plan = QUORATE_TRY(ExpiryPlanner(files, since_unix_seconds).Run());
  std::set<std::string> expiring;
  for (const ListedFile& file : plan) {
    expiring.insert(file.name);
  }
  const std::vector<ListedFile> copies = QUORATE_TRY(LfsExpiry::Plan(files, expiring)).unneeded();
  plan.insert(plan.end(), copies.begin(), copies.end());
  return plan;
}

Status Expire(ArchiveFiles& files, std::int64_t since_unix_seconds,
              const std::function<std::int64_t()>& now_unix_seconds,
              const std::function<void(const ListedFile&)>& on_deleted) {
  for (const ListedFile& file : QUORATE_TRY(ExpiryPlanner(files, since_unix_seconds).Run())) {
    QUORATE_TRY(files.Remove(file.name));
    on_deleted(file);
  }
  return QUORATE_TRY(LfsExpiry::Plan(files, {})).Run(files, now_unix_seconds, on_deleted);
}

}  // namespace quorate::archive
