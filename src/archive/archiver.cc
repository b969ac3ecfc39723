#include "archive/archiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "archive/pack_plan.h"
#include "archive/segment.h"
#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "base/digest.h"
#include "txn/blocking.h"
#include "txn/changes.h"

namespace quorate::archive {
namespace {

// No repositories have such names.
constexpr std::string_view kServer = "the list of repositories and users";
constexpr std::string_view kArchive = "the archive";
constexpr std::string_view kIdKey = "archive/id";
constexpr std::string_view kBegins = "begins ";
constexpr std::string_view kHas = "has ";
constexpr std::size_t kChangesMax = 10'000;  // Of one segment.
constexpr std::size_t kJointChangesMax = 100'000;
constexpr std::size_t kEverything = std::numeric_limits<std::size_t>::max();
constexpr std::int64_t kPauseSeconds = 4;   // Between two segments of a repository.
constexpr std::int64_t kRetrySeconds = 30;  // While the archive cannot be used.
constexpr std::int64_t kJoinAgainSeconds = 600;
// Under which names the archiver follows a repository.
constexpr std::string_view kWrites = "archive";
constexpr std::string_view kJoins = "join";

}  // namespace

std::string FolderOf(PartitionId partition) {
  return fmt::format("repositories/{}/", partition.value);
}

Result<std::vector<SegmentRange>> ListSegments(const ArchiveFiles& files, PartitionId partition) {
  std::vector<SegmentRange> ranges;
  for (const std::string& name : QUORATE_TRY(files.List(FolderOf(partition)))) {
    if (name.ends_with(kSegmentEnding)) {
      const auto range = SegmentRange::Parse(
          std::string_view(name).substr(0, name.size() - kSegmentEnding.size()));
      if (range) {
        ranges.push_back(*range);
      }
    }
  }
  return ranges;
}

Archiver::Archiver(ArchiveFiles files, const Deps& deps)
    : files_(std::move(files)),
      deps_(deps),
      failing_(deps.metrics.GetGauge("quorate_archive_failing",
                                     "Repositories, and the server's records, that could not be "
                                     "archived at the last attempt",
                                     {})),
      behind_(deps.metrics.GetGauge("quorate_archive_behind_seconds",
                                    "For how long a change has been waiting to be archived", {})),
      segments_(deps.metrics.GetCounter("quorate_archive_segments_total",
                                        "Segments written to the archive", {})),
      loop_(*this, {.node = deps.node,
                    .pool = deps.pool,
                    .timers = deps.timers,
                    .clock = deps.clock,
                    .logger = deps.logger}) {
}

void Archiver::Stop() {
  cancelled_.request_stop();
  loop_.Stop();
}

// A disk that is not mounted looks like an empty folder. So the cluster knows the id of its archive, and whether it has
// written that there: "begins ID FOLDER", then "has ID FOLDER". Each step may be repeated, also by another node.
Status Archiver::CheckArchive() {
  const std::string found = QUORATE_TRY(files_.ReadId());
  const txn::Snapshot snapshot =
      QUORATE_TRY(txn::AwaitSnapshot(deps_.node.meta(), cancelled_.get_token()));
  std::optional<std::string> stored = QUORATE_TRY(snapshot.FindKey(kIdKey));
  const auto is_here = [this](const std::optional<std::string>& value) {
    return value && value->ends_with(" " + files_.address());
  };
  if (!is_here(stored)) {
    if (!found.empty()) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} has the archive of another cluster, or an earlier one; an "
                               "archive begins in an empty place",
                               files_.address()));
    }
    const std::string id = fmt::format("{:016x}{:016x}", deps_.random.Next(), deps_.random.Next());
    const std::string value = fmt::format("{}{} {}", kBegins, id, files_.address());
    QUORATE_TRY(StoreId(stored, value));
    stored = value;
  }
  const bool begins = stored->starts_with(kBegins);
  const std::string_view rest = std::string_view(*stored).substr((begins ? kBegins : kHas).size());
  const std::string id(rest.substr(0, rest.find(' ')));
  {
    const MutexLock lock(mutex_);
    id_ = id;
  }
  if (begins && found.empty()) {
    QUORATE_TRY(files_.WriteId(id));
    deps_.logger.Info("archive begun", {{"archive", files_.address()}});
  }
  // Another cluster may have begun its own at the same time, or in place of this one.
  if (IsBucket(files_.address()) && QUORATE_TRY(files_.ReadId()) != id) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} does not have the archive of this cluster any more; give another "
                             "place",
                             files_.address()));
  }
  if (begins) {
    QUORATE_TRY(StoreId(stored, fmt::format("{}{}", kHas, rest)));
  }
  return CheckMounted();
}

// kConflict: another node was faster.
Status Archiver::StoreId(const std::optional<std::string>& before, const std::string& value) {
  txn::TransactionOptions options;
  options.actor = "quorate";
  txn::Transaction transaction = QUORATE_TRY(deps_.node.meta().Begin(std::move(options)));
  QUORATE_TRY(transaction.StageKey(std::string(kIdKey), before, value));
  QUORATE_TRY(txn::AwaitCommit(deps_.node.meta(), std::move(transaction)));
  return Ok();
}

// Before and after each file, so that none is lost when the disk goes meanwhile.
Status Archiver::CheckMounted() const {
  if (IsBucket(files_.address())) {
    return Ok();
  }
  const Result<std::string> found = files_.ReadId();
  const MutexLock lock(mutex_);
  return found && *found == id_
             ? Ok()
             : Status(
                   Error(Code::kUnavailable,
                         fmt::format("{} is not the archive of this cluster; is its disk mounted?",
                                     files_.address())));
}

bool Archiver::Prepare() {
  if (Now() >= next_check_) {
    const Status checked = CatchExceptions([this] { return CheckArchive(); });
    usable_ = checked.has_value();
    next_check_ = Now() + (usable_ ? kRetrySeconds : kPauseSeconds);
    Note(kArchive, checked);
  }
  if (usable_) {
    Note(kServer, CatchExceptions([this] { return ArchiveServer(); }));
  }
  NoteWaiting();
  return usable_;
}

// What waits since when. What was deleted, or has another leader, is none of our failures any more.
void Archiver::NoteWaiting() {
  const std::vector<cluster::LedRepository> led = deps_.node.LedRepositories();
  const std::set<std::string> unfinished = loop_.Unfinished(kWrites);
  const MutexLock lock(mutex_);
  std::set<std::string> ours = {std::string(kServer), std::string(kArchive)};
  std::set<PartitionId> partitions;
  for (const cluster::LedRepository& repository : led) {
    ours.insert(repository.name);
    partitions.insert(repository.partition);
    if (archived_[repository.partition] < repository.applied) {
      waiting_.try_emplace(repository.name, Now());
    } else {
      waiting_.erase(repository.name);
    }
  }
  for (const std::string& name : unfinished) {
    if (ours.insert(name).second) {  // It is closed.
      waiting_.try_emplace(name, Now());
    }
  }
  const auto is_other = [&ours](const auto& entry) { return !ours.contains(entry.first); };
  std::erase_if(failures_, is_other);
  std::erase_if(archived_,
                [&partitions](const auto& entry) { return !partitions.contains(entry.first); });
  std::erase_if(waiting_, is_other);
  failing_.Set(static_cast<double>(failures_.size()));
  behind_.Set(static_cast<double>(SecondsBehind()));
}

std::uint64_t Archiver::SecondsBehind() const {
  std::int64_t oldest = Now();
  for (const auto& [name, since] : waiting_) {
    oldest = std::min(oldest, since);
  }
  return static_cast<std::uint64_t>(Now() - oldest);
}

cluster::ArchiveDescription Archiver::Describe() const {
  const MutexLock lock(mutex_);
  return {.seconds = SecondsBehind(), .failing = {failures_.begin(), failures_.end()}};
}

Status Archiver::ArchiveServer() {
  const auto status = deps_.node.meta().status();
  if (!status.leading || status.applied == written_at_.lsn) {
    return Ok();
  }
  QUORATE_TRY(CheckMounted());
  const txn::Snapshot snapshot = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  ServerRecords records = QUORATE_TRY(ReadServerRecords(snapshot));
  // In another term, another leader may have written what these changes would build on.
  const bool goes_on = written_at_.term == snapshot.position().term;
  QUORATE_TRY(WriteServerRecords(files_, snapshot.lsn(), deps_.clock.WallUnix().count(),
                                 goes_on ? &written_ : nullptr, records));
  QUORATE_TRY(CheckMounted());
  written_ = std::move(records);
  written_at_ = snapshot.position();
  return Ok();
}

std::vector<std::string> Archiver::NamesFor(const std::string& /*repository*/) const {
  return {std::string(kWrites), std::string(kJoins)};
}

Result<changefeed::FollowProgress> Archiver::Follow(const std::string& repository_name,
                                                    const std::string& name) {
  const std::shared_ptr<cluster::Repository> repository =
      deps_.node.FindOpenRepository(repository_name);
  if (repository == nullptr) {
    return changefeed::FollowProgress{};
  }
  if (name == kJoins) {
    return JoinSegments(*repository);
  }
  const Result<changefeed::FollowProgress> done =
      CatchExceptions([&] { return ArchiveRepository(*repository); });
  if (!done) {
    const MutexLock lock(mutex_);
    chains_.erase(repository->partition());
  }
  if (done && done->seen != Lsn{}) {
    const MutexLock lock(mutex_);
    archived_[repository->partition()] = done->seen;
  }
  Note(repository_name, done ? Ok() : Status(done.error()));
  return done ? *done : changefeed::FollowProgress{.next_unix = Now() + kRetrySeconds};
}

// Segments are joined only while their repository is open anyway.
Result<std::optional<std::int64_t>> Archiver::FindDue(const cluster::StoredRepository& repository,
                                                      const std::string& name) {
  if (name == kJoins) {
    return std::optional<std::int64_t>();
  }
  QUORATE_TRY(CheckMounted());
  const Lsn end = QUORATE_TRY(FindChain(repository.partition)).end();
  const auto change = QUORATE_TRY(repository.snapshot.FindChangeAfter(repository.id, end));
  // Follow() reports an archive that is newer than the repository.
  return change || end > repository.snapshot.lsn() ? std::optional(Now()) : std::nullopt;
}

// What the archive has of a partition. Another leader may have gone on from there; what is then written twice does no
// harm.
Result<SegmentChain> Archiver::FindChain(PartitionId partition) {
  {
    const MutexLock lock(mutex_);
    if (const auto known = chains_.find(partition); known != chains_.end()) {
      return known->second;
    }
  }
  QUORATE_TRY(files_.RemoveUnfinished(FolderOf(partition)));
  SegmentChain chain(QUORATE_TRY(ListSegments(files_, partition)));
  const MutexLock lock(mutex_);
  return chains_.insert_or_assign(partition, std::move(chain)).first->second;
}

Result<changefeed::FollowProgress> Archiver::ArchiveRepository(cluster::Repository& repository) {
  QUORATE_TRY(CheckMounted());
  const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  const Lsn end = QUORATE_TRY(FindChain(repository.partition())).end();
  if (end > snapshot.lsn()) {
    return Error(Code::kCorruption,
                 "the archive has newer changes than the repository; was older data brought back? "
                 "Begin a new archive");
  }
  Draft draft = QUORATE_TRY(ReadDraft(repository, snapshot, end, kChangesMax));
  if (draft.lacks && !draft.all) {
    draft = QUORATE_TRY(ReadDraft(repository, snapshot, end, kEverything));
  }
  if (draft.segment.changes.empty()) {
    return changefeed::FollowProgress{.seen = snapshot.lsn()};
  }
  const bool all = draft.all;
  QUORATE_TRY(WriteSegment(repository, snapshot, std::move(draft)));
  return changefeed::FollowProgress{.seen = all ? snapshot.lsn() : Lsn{},
                                    .next_unix = all ? Now() + kPauseSeconds : 0};
}

// Beside the above, because it may take long. One at a time, so that new changes always find a thread.
changefeed::FollowProgress Archiver::JoinSegments(cluster::Repository& repository) {
  const changefeed::FollowProgress later{.next_unix = Now() + kPauseSeconds};
  std::optional<Lsn> begin;
  {
    const MutexLock lock(mutex_);
    const auto known = chains_.find(repository.partition());
    begin = known == chains_.end() ? std::nullopt : known->second.BeginOfJoint();
    if (!begin) {  // Only another segment changes that.
      return {.seen = archived_[repository.partition()], .next_unix = later.next_unix};
    }
  }
  if (joining_.exchange(true)) {
    return later;
  }
  const auto join = [&]() -> Result<bool> {
    const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
    Draft draft = QUORATE_TRY(ReadDraft(repository, snapshot, *begin, kJointChangesMax));
    if (draft.segment.changes.empty() || (draft.lacks && !draft.all)) {
      return false;
    }
    const bool all = draft.all;  // Otherwise the next attempt may write the same segment.
    QUORATE_TRY(WriteSegment(repository, snapshot, std::move(draft)));
    return all;
  };
  const Result<bool> joined = CatchExceptions(join);
  joining_ = false;
  if (!joined && !cancelled_.stop_requested()) {
    deps_.logger.Warn("segments of the archive not joined",
                      {{"repository", repository.name()}, {"reason", joined.error().message()}});
  }
  return joined && *joined ? later
                           : changefeed::FollowProgress{.next_unix = Now() + kJoinAgainSeconds};
}

// The changes after an entry.
Result<Archiver::Draft> Archiver::ReadDraft(cluster::Repository& repository,
                                            const txn::Snapshot& snapshot, Lsn after,
                                            std::size_t changes_max) {
  Draft draft;
  Segment& segment = draft.segment;
  segment.repository = repository.name();
  segment.format = repository.format();
  segment.range.after = after;
  bool more = true;
  while (more) {
    const Lsn read = segment.changes.empty() ? after : segment.changes.back().lsn;
    std::vector<txn::CommittedChange> changes = QUORATE_TRY(txn::ReadChanges(
        snapshot, {.repository = repository.id(), .name = "", .acknowledged = read}, changes_max));
    more = changes_max == kEverything && !changes.empty();
    std::ranges::move(changes, std::back_inserter(segment.changes));
  }
  if (segment.changes.empty()) {
    return draft;
  }
  segment.range.last = segment.changes.back().lsn;
  const auto next = QUORATE_TRY(snapshot.FindChangeAfter(repository.id(), segment.range.last));
  draft.all = !next.has_value();
  Result<bool> lacks = LeaveOutRemoved(repository.objects(), segment.changes);
  if (!lacks && draft.all) {
    return std::move(lacks).error();
  }
  draft.lacks = !lacks || *lacks;
  return draft;
}

Status Archiver::WriteSegment(cluster::Repository& repository, const txn::Snapshot& snapshot,
                              Draft draft) {
  Segment& segment = draft.segment;
  const PackPlan plan =
      QUORATE_TRY(PlanPack(repository.objects(), snapshot, repository.id(), segment.changes,
                           draft.all && segment.range.after != Lsn{}));
  if (!plan.tips.empty()) {
    Sha256Hasher hasher;
    // Another leader may write the same segment, with other bytes.
    segment.pack_file = fmt::format("{}.{}.pack", segment.range.ToString(), deps_.node.id().value);
    const std::string path = FolderOf(repository.partition()) + segment.pack_file;
    QUORATE_TRY(files_.Write(path, [&](const ArchiveFiles::Append& append) {
      const auto sink = [&](std::string_view bytes) {
        hasher.Update(bytes);
        return append(bytes);
      };
      return repository.objects().WritePack(plan.tips, plan.known, sink, cancelled_.get_token());
    }));
    segment.pack_digest = hasher.Finish().ToHex();
  }
  // Without it, the references are those of a later change.
  if (draft.all) {
    segment.refs_digest = QUORATE_TRY(DigestOfRefs(snapshot, repository.id()));
  }
  const std::string path =
      FolderOf(repository.partition()) + segment.range.ToString() + std::string(kSegmentEnding);
  QUORATE_TRY(files_.Write(
      path, [&segment](const ArchiveFiles::Append& append) { return append(segment.Encode()); }));
  QUORATE_TRY(CheckMounted());
  segments_.Add();
  const MutexLock lock(mutex_);
  chains_[repository.partition()].Add(segment.range);
  return Ok();
}

// Each failure is told when it begins, and when it changes.
void Archiver::Note(std::string_view name, const Status& done) {
  const std::string what(name);
  const std::string reason = done ? "" : done.error().message();
  const MutexLock lock(mutex_);
  const auto known = failures_.find(what);
  const std::string before = known == failures_.end() ? "" : known->second;
  if (reason == before || cancelled_.stop_requested()) {
    return;
  }
  if (done) {
    failures_.erase(known);
    deps_.logger.Info("archived again", {{"what", what}});
  } else {
    failures_[what] = reason;
    deps_.logger.Fail("not archived", {{"what", what}, {"reason", reason}});
  }
  failing_.Set(static_cast<double>(failures_.size()));
}

}  // namespace quorate::archive
