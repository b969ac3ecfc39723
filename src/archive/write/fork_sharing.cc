#include "archive/write/fork_sharing.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "archive/contents/archived_state.h"
#include "archive/contents/dating.h"
#include "archive/contents/pack_plan.h"
#include "archive/contents/positions.h"
#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "env/wait.h"
#include "git/history/history_walk.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

constexpr std::int64_t kPurgeMarginSeconds = kClockSlack / 1'000'000;
constexpr std::chrono::seconds kOriginOpensWithin(5);
// Limits for the walk over the commits that an origin has and its fork lacks. Beyond them, the fork
// shares what was found until then.
constexpr std::uint64_t kOriginCommitsMax = 500'000;
constexpr std::uint64_t kOriginCommitBytesMax = 512 << 20;

PartitionId OwnerOfPack(const SharedPack& pack) {
  const std::vector<std::string_view> parts = WordsOf(pack.path, '/');
  return PartitionId{parts.size() > 1 ? ParseNumber<std::uint64_t>(parts[1]).value_or(0) : 0};
}

// Without a time if it cannot be read.
SegmentName NameOfPack(const SharedPack& pack) {
  return SegmentName::Parse(WordsOf(pack.path, '/').back()).value_or(SegmentName());
}

// Returns nullopt if the segment is damaged.
Result<std::optional<Segment>> ReadIfIntact(const ArchiveFiles& files, PartitionId partition,
                                            const SegmentName& name) {
  Result<StoredSegment> read = ReadSegment(files, partition, name);
  if (!read && read.error().code() != Code::kCorruption) {
    return read.error();
  }
  return read ? std::optional(std::move(read->segment)) : std::nullopt;
}

void NoteValuesUpTo(const Segment& segment, Lsn last, std::map<std::string, git::ObjectId>& refs) {
  for (const txn::CommittedChange& change : segment.changes) {
    for (const txn::CommittedChange::Move& move : change.moves) {
      if (change.lsn <= last && move.after && move.after->symref.empty() &&
          segment.Has(move.after)) {
        refs.insert_or_assign(move.name, move.after->id);
      }
    }
  }
}

// A store that cannot be read confirms nothing.
bool ConfirmsPresence(objects::ObjectStore* store, const std::vector<git::ObjectId>& ids,
                      bool present) {
  return store != nullptr && std::ranges::all_of(ids, [&](const git::ObjectId& id) {
           const Result<bool> has = store->Contains(id);
           return has && *has == present;
         });
}

// Follows the history of `tips` in `origin`, and adds the first commits that `fork` has.
Status WalkToFork(objects::ObjectStore& origin, objects::ObjectStore& fork,
                  const std::vector<git::ObjectId>& tips, const std::stop_token& cancelled,
                  std::vector<git::ObjectId>& common) {
  git::BoundedCommits commits(
      [&origin](const git::ObjectId& id) { return origin.Find(id, kOriginCommitBytesMax); },
      kOriginCommitsMax, kOriginCommitBytesMax);
  git::CommitTable table([&](const git::ObjectId& id) -> Result<git::CommitLinks> {
    if (!QUORATE_TRY(fork.Contains(id))) {
      return commits(id);
    }
    common.push_back(id);
    return git::CommitLinks{};
  });
  git::HistoryWalk walk(table, {});
  for (const git::ObjectId& tip : tips) {
    // The origin may have pruned it, and a reference may name another kind of object.
    if (const auto target = origin.Resolve(tip)) {
      if (const Result<git::CommitNode*> commit = table.Get(target->peeled.value_or(tip))) {
        walk.AddTip(**commit, /*excluded=*/false);
      }
    }
  }
  return walk.Run([&cancelled](const git::CommitNode&) {
    return cancelled.stop_requested() ? Status(Error(Code::kCancelled, "the server is stopping"))
                                      : Ok();
  });
}

}  // namespace

Result<std::int64_t> FindLastPurgeAround(const cluster::Metadata& metadata,
                                         const cluster::StoredRepository& stored,
                                         const std::vector<SharedPack>& needs) {
  std::set<PartitionId> partitions = {stored.partition, stored.identity.forked_from};
  for (const SharedPack& pack : needs) {
    partitions.insert(OwnerOfPack(pack));
  }
  const txn::Snapshot meta = QUORATE_TRY(metadata.meta.LocalSnapshot());
  std::int64_t last = 0;
  for (const PartitionId partition : partitions) {
    const std::int64_t purged = QUORATE_TRY(FindLastPurge(meta, partition));
    last = std::max(last, purged);
  }
  return last;
}

Result<bool> IsBaseOfOriginDue(const ArchiveFiles& files, const cluster::Metadata& metadata,
                               const cluster::RepositoryManager& repositories,
                               const cluster::StoredRepository& fork, std::chrono::seconds keep) {
  const Result<cluster::StoredRepository> origin =
      repositories.ReadStored(fork.identity.forked_from);
  if (!origin) {
    return false;
  }
  const ArchivedState state =
      QUORATE_TRY(ArchivedState::Read(files, origin->partition, std::nullopt));
  const std::int64_t purged = QUORATE_TRY(FindLastPurgeAround(metadata, *origin, state.needs()));
  return state.HasPurged(keep, purged, metadata.wall_clock.NowSeconds());
}

Result<ForkSharing::Shares> ForkSharing::ForFirstSegment() {
  Shares shares = QUORATE_TRY(FindInOrigin());
  if (!shares.needs.empty() &&
      QUORATE_TRY(FindLastPurgeAround(deps_.metadata, deps_.stored, shares.needs)) != 0) {
    shares.shared = QUORATE_TRY(FindCommon(shares.shared));
  }
  return shares;
}

Result<ForkSharing::Shares> ForkSharing::ForBase() {
  if (origin() == PartitionId{}) {
    return Shares();
  }
  // Later bases rely on this one to have known all earlier purges.
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));
  const SegmentChain chain = QUORATE_TRY(ListChain(deps_.files, deps_.stored.partition));
  if (chain.size() == 0) {
    return Shares();
  }
  const SegmentName& name = chain.segments().front();
  Segment start =
      QUORATE_TRY(ReadIfIntact(deps_.files, deps_.stored.partition, name)).value_or(Segment());
  Shares own{.needs = std::move(start.needs), .shared = std::move(start.shared)};
  const std::int64_t purged =
      QUORATE_TRY(FindLastPurgeAround(deps_.metadata, deps_.stored, own.needs));
  if (purged == 0) {
    return own;
  }
  // A proof by closure cannot be repeated once the origin has pruned a value.
  const bool was_proven = name.is_base() && QUORATE_TRY(IsCertainlyLater(name.written, purged));
  const bool may_keep = !own.needs.empty() && (was_proven || QUORATE_TRY(LackPurged(own.needs)));
  if (may_keep && !QUORATE_TRY(PrecedesPurgeOfOrigin(own.needs))) {
    return own;
  }
  Shares found = QUORATE_TRY(FindInOrigin());
  found.shared = QUORATE_TRY(FindCommon(found.shared));
  // `repo archive` may have made the fork a full copy because one of them is damaged.
  if (!found.shared.empty() && QUORATE_TRY(AreFit(found.needs, own))) {
    return found;
  }
  return may_keep ? std::move(own) : Shares();
}

// The origin's segments up to the fork, or up to the first that may have a purged object. Ids of objects mean the same in
// every history, so this needs no comparison of the two. Damage of the origin is a reason for a copy.
Result<ForkSharing::Shares> ForkSharing::FindInOrigin() {
  if (!deps_.metadata.catalog.FindName(origin())) {
    return Shares();
  }
  const Lsn forked_at = deps_.stored.identity.forked_at;
  const SegmentChain chain = QUORATE_TRY(ListChain(deps_.files, origin()));
  Shares shares;
  std::map<std::string, git::ObjectId> refs;
  for (const SegmentName& name : chain.segments()) {
    if (name.range.after >= forked_at) {
      break;
    }
    const std::optional<Segment> segment = QUORATE_TRY(ReadIfIntact(deps_.files, origin(), name));
    if (!segment || segment->format != deps_.repository.format()) {
      return Shares();
    }
    std::vector<SharedPack> packs = segment->needs;
    if (!segment->pack_file.empty()) {
      packs.push_back(PackOf(origin(), *segment));
    }
    if (!QUORATE_TRY(LackPurged(packs))) {
      break;
    }
    shares.needs.insert(shares.needs.end(), packs.begin(), packs.end());
    NoteValuesUpTo(*segment, name.is_base() ? name.range.last : forked_at, refs);
  }
  for (const auto& [name, id] : refs) {
    shares.shared.push_back(id);
  }
  return shares;
}

// Objects of the fork that `tips` reach. The origin has usually moved on since the fork, or rewritten its history.
Result<ForkSharing::Ids> ForkSharing::FindCommon(const Ids& tips) {
  Ids common;
  Ids others;
  for (const git::ObjectId& tip : tips) {
    const bool has = QUORATE_TRY(deps_.repository.objects().Contains(tip));
    (has ? common : others).push_back(tip);
  }
  if (objects::ObjectStore* const store = others.empty() ? nullptr : OpenObjects(origin())) {
    // Any other failure only makes the fork's pack larger.
    const Status walked =
        WalkToFork(*store, deps_.repository.objects(), others, deps_.cancelled, common);
    QUORATE_TRY(deps_.cancelled.stop_requested() ? walked : Ok());
  }
  return common;
}

// Reads those that `known` does not need. Each restore of the fork loads them, so an origin that has outgrown it will not do.
Result<bool> ForkSharing::AreFit(const std::vector<SharedPack>& packs, const Shares& known) const {
  constexpr std::uint64_t kSlackBytes = 1 << 20;
  const std::uint64_t bytes_max =
      2 * QUORATE_TRY(deps_.repository.objects().Measure()).bytes + kSlackBytes;
  std::uint64_t bytes = 0;
  const auto count = [&](std::string_view piece) {
    bytes += piece.size();
    return bytes > bytes_max ? Status(Error(Code::kCancelled, "the packs are too large")) : Ok();
  };
  for (const SharedPack& pack : packs) {
    if (std::ranges::count(known.needs, pack.path, &SharedPack::path) > 0) {
      continue;
    }
    if (const Status read = ReadPack(deps_.files, pack, count); !read) {
      return bytes > bytes_max || read.error().code() == Code::kCorruption ? Result<bool>(false)
                                                                           : read.error();
    }
  }
  return true;
}

// Then they may be only the beginning of the origin's history, and its base offers more.
Result<bool> ForkSharing::PrecedesPurgeOfOrigin(const std::vector<SharedPack>& packs) const {
  const Purges purges = QUORATE_TRY(ReadPurges(origin()));
  return std::ranges::any_of(purges, [written = NameOfPack(packs.back()).written](
                                         const auto& purge) { return purge.second >= written; });
}

// The packs of a repository precede those of its forks.
Result<bool> ForkSharing::LackPurged(const std::vector<SharedPack>& packs) {
  std::set<PartitionId> forks = {deps_.stored.partition, origin()};
  for (auto pack = packs.rbegin(); pack != packs.rend(); ++pack) {
    forks.erase(OwnerOfPack(*pack));
    if (!QUORATE_TRY(LacksPurged(*pack, forks))) {
      return false;
    }
    forks.insert(OwnerOfPack(*pack));
  }
  return true;
}

Result<bool> ForkSharing::LacksPurged(const SharedPack& pack, const std::set<PartitionId>& forks) {
  const SegmentName name = NameOfPack(pack);
  const Purges of_owner = QUORATE_TRY(ReadPurges(OwnerOfPack(pack)));
  Ids unproven;
  for (const auto& [id, time] : of_owner) {
    if (!QUORATE_TRY(IsCertainlyLater(name.written, time))) {
      unproven.push_back(id);
    }
  }
  for (const PartitionId fork : forks) {
    for (const auto& [id, time] : QUORATE_TRY(ReadPurges(fork))) {
      // A push may have brought it back to the owner between the two purges.
      if (!of_owner.contains(id) || of_owner.at(id) <= time + kPurgeMarginSeconds) {
        unproven.push_back(id);
      }
    }
  }
  return unproven.empty() ? Result<bool>(true) : LacksByClosure(pack, name, unproven);
}

// The pack has only what the values of its segment reach, and a store has all that its objects reach.
Result<bool> ForkSharing::LacksByClosure(const SharedPack& pack, const SegmentName& name,
                                         const Ids& purged) {
  const PartitionId owner = OwnerOfPack(pack);
  Timelines timelines = QUORATE_TRY(ListTimelines(deps_.files, owner));
  for (const SegmentName& beside : timelines[name.timeline]) {
    if (beside.range.last != name.range.last || beside.written != name.written) {
      continue;
    }
    const std::optional<Segment> segment = QUORATE_TRY(ReadIfIntact(deps_.files, owner, beside));
    if (!segment || segment->pack_digest != pack.digest) {
      continue;
    }
    // In this order, a concurrent purge fails the proof. A lost file must not pass for a purge.
    const auto proves = [&purged, values = ValuesOf(*segment)](objects::ObjectStore* store) {
      return store != nullptr && ConfirmsPresence(store, purged, false) &&
             ConfirmsPresence(store, values, true) && store->CompareInventory().has_value();
    };
    return proves(&deps_.repository.objects()) || proves(OpenObjects(owner));
  }
  return false;  // The segment has expired.
}

// An id of another format names an LFS file, which no pack has.
Result<ForkSharing::Purges> ForkSharing::ReadPurges(PartitionId partition) const {
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  const std::string prefix = PurgeKeysOf(partition);
  Purges purges;
  QUORATE_TRY(meta.ForEachKey(prefix, [&](std::string_view key, std::string_view time) {
    if (const auto id =
            git::ObjectId::FromHex(deps_.repository.format(), key.substr(prefix.size()))) {
      purges[*id] = ParseNumber<std::int64_t>(time).value_or(kLatest) / 1'000'000;
    }
    return true;
  }));
  return purges;
}

// In seconds. A time in the future proves nothing, and neither does one that a wrong clock has shown.
Result<bool> ForkSharing::IsCertainlyLater(std::int64_t written, std::int64_t purged) const {
  bool is_later =
      written > purged + kPurgeMarginSeconds && written <= deps_.now_unix_micros / 1'000'000;
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  QUORATE_TRY(meta.ForEachKey(kClockFaultKeys, [&](std::string_view key, std::string_view value) {
    if (const std::optional<ClockFault> fault = ParseFault(key, value)) {
      const auto was_shown = [shown = fault->shown](std::int64_t time) {
        return shown.earliest / 1'000'000 <= time && time <= shown.latest / 1'000'000;
      };
      is_later = is_later && !was_shown(written) && !was_shown(purged);
    }
    return is_later;
  }));
  return is_later;
}

// Returns null if this node has no replica that serves.
objects::ObjectStore* ForkSharing::OpenObjects(PartitionId partition) {
  using Found = Result<std::shared_ptr<cluster::Repository>>;
  const bool is_new = !opened_.contains(partition);
  std::shared_ptr<cluster::Repository>& repository = opened_[partition];
  if (const std::string name = deps_.metadata.catalog.FindName(partition).value_or("");
      is_new && !name.empty()) {
    const Found found =
        env::Await<Found>({.timeout = deps_.metadata.meta.pace().Extend(kOriginOpensWithin),
                           .cancelled = env::OnStop(deps_.cancelled)},
                          [&](auto done) { deps_.repositories.Find(name, std::move(done)); })
            .value_or(Error(Code::kUnavailable, "the repository does not answer"));
    // Git reads the objects of SHA-256, and needs its directory.
    if (found && (*found)->partition() == partition && (*found)->objects().PrepareForGit()) {
      repository = *found;
    }
  }
  return repository == nullptr ? nullptr : &repository->objects();
}

}  // namespace quorate::archive
