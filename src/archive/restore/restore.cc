#include "archive/restore/restore.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "archive/contents/pack_plan.h"
#include "archive/contents/positions.h"
#include "archive/contents/timelines.h"
#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "archive/format/words.h"
#include "archive/restore/later_rules.h"
#include "archive/restore/lfs_restore.h"
#include "archive/restore/purge_list_restore.h"
#include "archive/restore/purged_tips.h"
#include "archive/restore/replay.h"
#include "archive/storage/bucket.h"
#include "base/codes.h"
#include "cluster/common/versions.h"
#include "cluster/partition/partition.h"
#include "cluster/scrubbing/replica_checks.h"
#include "env/device_error.h"
#include "git/object/lfs_pointer.h"
#include "git/rules/push_rules.h"
#include "objects/accepted_pack.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"
#include "txn/run_transaction.h"
#include "txn/usage.h"

namespace quorate::archive {
namespace {

using Pack = std::unique_ptr<objects::QuarantinedPack>;

// Has the path of a segment after which the references were wrong. A restore that is continued must not pass it.
constexpr std::string_view kMismatchKey = "restore/mismatch";

// Values of cluster::kRestoreKey; SuspendRestore() writes others. Clients may use a repository with the first, because
// earlier releases and a restore that gives up leave it behind.
constexpr std::string_view kRestoreIsOpen = "1";
constexpr std::string_view kRestoreIsRunning = "running";

// Stands in for kRestoreIsRunning while the purges are repeated, because kRestoreKey forbids all removals.
constexpr std::string_view kPurgingKey = "restore/purging";

std::string DescribeSuspended(const std::string& name) {
  return fmt::format(
      "the restore into {} has stopped; repeat `quorate repo restore` to resume it, or delete the "
      "repository",
      name);
}

// Why clients may not use the repository; nothing: they may.
Result<std::optional<std::string>> FindUnfinishedRestore(const txn::Snapshot& snapshot,
                                                         const std::string& name) {
  const std::optional<std::string> mark = QUORATE_TRY(snapshot.FindKey(cluster::kRestoreKey));
  if (mark && *mark != kRestoreIsOpen && *mark != kRestoreIsRunning) {
    return std::optional(DescribeSuspended(name));
  }
  if (mark != kRestoreIsRunning && !QUORATE_TRY(snapshot.FindKey(kPurgingKey))) {
    return std::optional<std::string>();
  }
  return std::optional(
      fmt::format("{} is being restored; if `quorate repo restore` no longer runs, "
                  "delete the repository and repeat that command",
                  name));
}

Error MismatchIn(std::string_view segment) {
  return Damaged(segment, "the references do not match the archived digest");
}

bool IsTransientRestoreError(const Error& error, const cluster::Membership& membership) {
  if (IsBucketFailure(error) || env::IsShortage(error)) {
    return true;
  }
  if (txn::IsQuotaRefusal(error)) {
    return false;
  }
  const Code code = error.code();
  if (code == Code::kConflict) {  // A change of leader ends a batch in this way, too.
    return membership.DescribeNodes().size() > 1;
  }
  return WasInterrupted(code) || code == Code::kResourceExhausted || code == Code::kCancelled ||
         code == Code::kDeadlineExceeded;
}

// A refusal of a pack's contents is damage of its file. A full disk is not.
Error AsDamage(const std::string& file, const Error& error) {
  const bool is_refusal = error.code() == Code::kInvalidArgument || error.code() == Code::kNotFound;
  return is_refusal ? Damaged(file, error.message()) : error;
}

OmittedChange DescribeOmitted(const txn::CommittedChange& change) {
  constexpr std::size_t kDigits = 8;
  const auto text_of = [](const std::optional<txn::RefValue>& value) -> std::string {
    if (!value) {
      return "none";
    }
    return value->symref.empty() ? value->id.ToHex().substr(0, kDigits) : value->symref;
  };
  std::string summary = "LFS files or locks";
  if (!change.moves.empty()) {
    const txn::CommittedChange::Move& move = change.moves.front();
    summary = fmt::format("{} {} -> {}", move.name, text_of(move.before), text_of(move.after));
  } else if (!change.configs.empty()) {
    summary = "setting " + change.configs.front().name;
  }
  if (const std::size_t count = change.moves.size() + change.configs.size(); count > 1) {
    summary += fmt::format(", and {} more", count - 1);
  }
  return {.lsn = change.lsn,
          .unix_micros = change.time_unix_micros,
          .actor = change.actor,
          .summary = std::move(summary)};
}

class Restorer {
 public:
  Restorer(const ArchiveFiles& files, const ArchivedRepository& archived,
           const RestoreOptions& options, cluster::Node& node, cluster::Repository& repository)
      : files_(files),
        archived_(archived),
        options_(options),
        node_(node),
        repository_(repository),
        replay_(repository, {.consumers = options.with_consumers && archived.position
                                              ? archived.position->consumers
                                              : std::map<std::string, Lsn>(),
                             .hooks = options.hooks}),
        lfs_({.files = files,
              .archived = archived,
              .repository = repository,
              .options = options,
              .replay = replay_,
              .restored = restored_}) {}

  Restored Run() {
    if (!archived_.displaced_from.empty()) {
      restored_.warnings.push_back(
          fmt::format("it was named {} like another repository, and the archive does not say which "
                      "one was renamed or deleted",
                      archived_.displaced_from));
    }
    for (const std::string& other : archived_.displaced) {
      restored_.warnings.push_back(fmt::format(
          "another repository also had this name, perhaps later; the archive has it as {}", other));
    }
    if (const auto& others = archived_.unnamed_others; !others.empty()) {
      restored_.warnings.push_back(
          fmt::format("a newer repository may have this name, because {}{} cannot be read",
                      FolderOf(others.front()),
                      others.size() > 1 ? fmt::format(" and {} more", others.size() - 1) : ""));
    }
    if (archived_.is_unlisted) {
      restored_.warnings.emplace_back(
          "it is newer than the newest manifest, so its default branch may be wrong, and later "
          "changes of names and rights are missing");
    }
    restored_.may_have_successor = archived_.MayHaveSuccessor();
    restored_.end = ApplyAndFinish();
    if (!restored_.end && restored_.end.error().code() == Code::kNotFound && !LacksMoment()) {
      restored_.end = Error(Code::kInternal, restored_.end.error().message());
    }
    restored_.changes = replay_.progress().changes;
    restored_.last = replay_.progress().last;
    restored_.unix_micros = replay_.progress().unix_micros;
    return std::move(restored_);
  }

 private:
  // A segment whose files were read, and that can be committed.
  struct Prepared {
    Segment segment;
    Pack pack;
  };

  Lsn at() const { return replay_.progress().last; }
  std::string PathOf(const SegmentName& name) const {
    return FolderOf(archived_.partition) + name.ToString();
  }
  bool LacksMoment() const { return has_expired_ || restored_.is_unplaced; }
  Side SideOf(const Segment& segment, std::size_t index) const {
    return FindSideOf(archived_, options_.until, segment, index, previous_);
  }
  // A time after the moment is wrong, and says nothing about the next change.
  void NoteTime(std::int64_t unix_micros) {
    if (unix_micros <= options_.until.unix_micros) {
      previous_ = std::max(previous_, ClampTime(unix_micros));
    }
  }

  Status ApplyAndFinish() {
    // Meanwhile the repository has objects that no reference needs yet.
    QUORATE_TRY(Mark(cluster::kRestoreKey,
                     std::string(options_.refuses_pushes ? kRestoreIsRunning : kRestoreIsOpen)));
    QUORATE_TRY(RecordPurges(/*has_all_files=*/false));
    Status applied = ApplyAll();
    if (!applied && applied.error().code() == Code::kCorruption) {
      QUORATE_TRY(files_.CheckIsThere());
    }
    if (!applied && applied.error().code() != Code::kCorruption && !LacksMoment()) {
      if (!IsLasting(applied.error(), files_, options_, node_.membership(), node_.repositories())) {
        return applied;
      }
      applied = AsLasting(applied.error());
      static_cast<void>(replay_.Flush());  // Keeps the changes before the one that has failed.
      QUORATE_TRY(replay_.Load());
    }
    // An incomplete repository is served too, so it must not have purged objects either.
    QUORATE_TRY(replay_.AddLastConsumers());
    QUORATE_TRY(replay_.Flush());
    if (options_.is_restore_test) {
      const txn::Snapshot snapshot = QUORATE_TRY(repository_.transactions().LocalSnapshot());
      restored_.state = QUORATE_TRY(DigestOfRestored(snapshot, repository_.id()));
    }
    const bool is_served = !options_.keeps_all_objects && !options_.is_restore_test;
    if (is_served) {
      later_.restored = at();
      QUORATE_TRY(RepeatLaterRules(files_, archived_, later_, options_.revives_access, repository_,
                                   restored_));
    }
    // The last state reaches a purged object only if a push has brought it back.
    withholds_purged_ =
        is_served && !options_.revives_purged && (ended_ || restored_.omitted || !applied);
    QUORATE_TRY(options_.refuses_pushes ? Mark(kPurgingKey, "1") : Ok());
    QUORATE_TRY(Mark(cluster::kRestoreKey, std::nullopt));
    QUORATE_TRY(options_.keeps_all_objects ? Ok() : RemoveObjects());
    if (is_served) {
      QUORATE_TRY(ReportSetBack());
      QUORATE_TRY(RestorePurgeList(archived_, node_.metadata(), repository_, options_.origin));
    }
    // The later time makes a new base due, after which the archived bytes expire.
    QUORATE_TRY(RecordPurges(/*has_all_files=*/true));
    QUORATE_TRY(options_.refuses_pushes ? Mark(kPurgingKey, std::nullopt) : Ok());
    const Status files = lfs_.Report();
    QUORATE_TRY(applied ? files : applied);
    return options_.is_restore_test ? CheckResult() : Ok();
  }

  // An id of SHA-256 may name an LFS file that was uploaded again, and a later time would purge that once more.
  Status RecordPurges(bool has_all_files) {
    if (!options_.is_archived_meanwhile) {
      return Ok();
    }
    const txn::Snapshot snapshot = QUORATE_TRY(repository_.transactions().LocalSnapshot());
    const std::chrono::microseconds now = node_.wall_clock().Now();
    std::map<std::chrono::microseconds, std::vector<git::ObjectId>> by_time;
    KeyValues obsolete;
    for (const git::ObjectId& id : std::set(archived_.purged.begin(), archived_.purged.end())) {
      const std::optional<Sha256Digest> file = git::ParseLfsId(id.ToHex());
      const auto& times = archived_.purged_lfs_files;
      const bool may_be_file = file && times.contains(*file) &&
                               (!has_all_files || QUORATE_TRY(txn::FindLfsFile(snapshot, *file)));
      if (still_needed_.contains(id)) {  // An export would leave it out.
        obsolete[PurgeKeysOf(repository_.partition()) + id.ToHex()] = std::nullopt;
      } else {
        by_time[may_be_file ? std::chrono::microseconds(times.at(*file)) : now].push_back(id);
      }
    }
    for (const auto& [time, ids] : by_time) {
      QUORATE_TRY(RecordPurge(node_.meta(), repository_.partition(), ids, time, {}));
    }
    if (obsolete.empty()) {
      return Ok();
    }
    QUORATE_TRY(txn::AwaitSnapshot(node_.meta()));  // It has the first records.
    return CommitKeys(node_.meta(), obsolete, {});
  }

  // The closure rule has held for each pack. This is the second witness, and it also follows the purges.
  Status CheckResult() {
    const cluster::CheckReport report = QUORATE_TRY(node_.replica_checks().Run(repository_, {}));
    const std::vector<objects::Damage>& damages = report.replicas.front().found.damages;
    return damages.empty()
               ? Ok()
               : Status(Error(Code::kCorruption,
                              fmt::format("the restored repository is damaged: {}: {}",
                                          damages.front().name, damages.front().reason)));
  }

  Status Mark(std::string_view key, std::optional<std::string> value) {
    return txn::StatusOf(
        txn::RunTransaction(repository_.transactions(), {}, [&](txn::Transaction& transaction) {
          return transaction.StageKey(std::string(key), std::nullopt, value);
        }));
  }

  Status Resume() {
    QUORATE_TRY(replay_.Load());
    resumed_at_ = at();
    NoteTime(replay_.progress().unix_micros);
    const txn::Snapshot snapshot = QUORATE_TRY(repository_.transactions().LocalSnapshot());
    const std::optional<std::string> mismatch = QUORATE_TRY(snapshot.FindKey(kMismatchKey));
    return mismatch ? Status(MismatchIn(*mismatch)) : Ok();
  }

  Status ApplyAll() {
    QUORATE_TRY(Resume());
    const ChosenTimeline chosen =
        options_.segments.empty() ? QUORATE_TRY(ChooseTimeline(files_, archived_, options_.until))
                                  : ChosenTimeline{.segments = options_.segments};
    const std::vector<SegmentName>& names = chosen.segments;
    const std::uint32_t timeline = names.empty() ? 0 : names.front().timeline;
    if (replay_.progress().timeline != 0 && replay_.progress().timeline != timeline) {
      return Error(
          Code::kInvalidArgument,
          fmt::format(
              "{} has begun a new timeline since this restore began; start the restore again",
              archived_.name));
    }
    later_.own = names;
    if (chosen.unfinished == 0) {  // Otherwise its last settings may be older than the moment.
      later_.newest = chosen.newest;
    }
    const Routes routes(names);
    while (!ended_ && at() < routes.last()) {
      QUORATE_TRY(ApplyNext(routes.From(at())));
      options_.on_step(fmt::format("{}: {} pushes\r", archived_.name, replay_.progress().changes));
    }
    if (!replay_.lacking().empty() || left_out_) {
      const std::size_t count = replay_.lacking().size();
      const std::string refs = count == 0   ? "a reference has"
                               : count == 1 ? replay_.lacking().front() + " has"
                                            : fmt::format("{} references have", count);
      restored_.warnings.push_back(
          fmt::format("{} an earlier value than at entry {}: the objects were removed before they "
                      "were archived",
                      refs, at().value));
      restored_.has_earlier_values = ended_ || chosen.ends_at_moment;
    }
    ended_ = ended_ || chosen.ends_at_moment;
    if (chosen.unfinished != 0 && !ended_) {
      return FailAsBehind(fmt::format("timeline {} is unfinished, so later changes may be missing",
                                      chosen.unfinished));
    }
    QUORATE_TRY(restored_.omitted ? Ok() : FindOmittedIn(chosen.newest));
    // The manifest knows of files of which the folder has no trace.
    const std::optional<ArchivedPosition>& position = archived_.position;
    if (position && !ended_ &&
        std::pair(timeline, at()) < std::pair(position->segment.timeline, position->lsn())) {
      return Damaged(PathOf(position->segment), "it is missing");
    }
    return ended_ ? Ok() : CheckNothingFollows();
  }

  // The timeline of the moment has no later change, but the newest one may. A damaged segment ends the search.
  Status FindOmittedIn(const std::vector<SegmentName>& newest) {
    const Routes routes(newest);
    for (Lsn read{}; read < routes.last();) {
      const std::vector<SegmentName> next = routes.From(read);
      if (next.empty()) {
        break;
      }
      const auto segment = QUORATE_TRY(UnlessDamaged(ReadOwn(next.front())));
      if (!segment) {
        return Ok();
      }
      for (std::size_t i = 0; i < segment->changes.size(); ++i) {
        if (FindSideOf(archived_, options_.until, *segment, i) != Side::kWithin) {
          restored_.omitted = DescribeOmitted(segment->changes[i]);
          return Ok();
        }
      }
      read = next.front().range.last;
    }
    return Ok();
  }

  Status FailAsBehind(std::string why) {
    restored_.is_behind = true;
    return Error(Code::kCorruption, std::move(why));
  }

  // After the last change that the archive has: whether it shows that the repository had more.
  Status CheckNothingFollows() {
    const std::optional<Awaited>& awaited = archived_.awaited;
    if (awaited && at() < std::min(awaited->lsn, options_.until.lsn) &&
        (awaited->first_unix_micros <= options_.until.unix_micros ||
         (archived_.dating != nullptr && archived_.dating->has_manifest()))) {
      return FailAsBehind(fmt::format(
          "the changes after {} have not reached the archive; the repository was at entry {}",
          at().value, awaited->lsn.value));
    }
    // Pruning and purges spare what a reference names. So its objects were lost, or its next move is missing.
    if (const std::vector<std::string> lacking = replay_.lacking(); !lacking.empty()) {
      return Damaged(
          FolderOf(archived_.partition),
          fmt::format("the objects of the last value of {} are missing", lacking.front()));
    }
    return Ok();
  }

  // Applies the best segment that continues from here, or another one if that is damaged.
  Status ApplyNext(const std::vector<SegmentName>& next) {
    std::optional<Error> damage;
    const auto is_segment = [](const SegmentName& name) { return !name.is_base(); };
    if (std::ranges::none_of(next, is_segment) && (at() != Lsn{} || next.empty())) {
      damage = Damaged(FolderOf(archived_.partition),
                       fmt::format("the changes after {} are missing", at().value));
    }
    std::vector<SegmentName> too_long;
    for (std::size_t i = 0; i < next.size() + too_long.size(); ++i) {
      const bool is_second_try = i >= next.size();
      const SegmentName name = is_second_try ? too_long[i - next.size()] : next[i];
      Result<Segment> segment = ReadOwn(name);
      // A shorter one does not have the objects of so many later pushes.
      const auto is_shorter = [&name](const SegmentName& other) {
        return !other.is_base() && other.range.last < name.range.last;
      };
      const Side side = segment ? SideOf(*segment, segment->changes.size() - 1) : Side::kWithin;
      if (side == Side::kUnknown && name.is_base() && !damage) {
        return FailAsUnplaced(*segment, 0);
      }
      if (side != Side::kWithin && !is_second_try &&
          (name.is_base() ||
           std::any_of(next.begin() + static_cast<std::ptrdiff_t>(i), next.end(), is_shorter))) {
        if (!name.is_base()) {
          too_long.push_back(name);
        }
        continue;
      }
      Result<Prepared> prepared = segment ? Prepare(name, *std::move(segment)) : segment.error();
      if (prepared) {
        if (damage) {
          restored_.warnings.push_back(fmt::format(
              "other files made up for {}{}", damage->message(),
              name.is_base() ? "; the changes before the next base are not in its log" : ""));
        }
        return Commit(name, *prepared);
      }
      if (prepared.error().code() != Code::kCorruption) {
        return prepared.error();
      }
      damage = damage.value_or(prepared.error());
    }
    has_expired_ = !damage;
    return damage.value_or(Error(Code::kNotFound, "that moment has expired"));
  }

  Result<Segment> ReadOwn(const SegmentName& name) const {
    Segment segment = QUORATE_TRY(ReadSegment(files_, archived_.partition, name)).segment;
    if (!segment.IsOf(archived_.name, archived_.identity) || segment.format != archived_.format) {
      return Damaged(PathOf(name), "it belongs to another repository");
    }
    return segment;
  }

  // A fork that was made from its restored origin has the shared objects already.
  Result<Prepared> Prepare(const SegmentName& name, Segment segment) {
    const auto is_applied = [this](const txn::CommittedChange& change) {
      return change.lsn <= at();
    };
    const bool is_begun = std::erase_if(segment.changes, is_applied) > 0 && at() == resumed_at_;
    if (SideOf(segment, 0) != Side::kWithin) {
      return Prepared{.segment = std::move(segment), .pack = nullptr};
    }
    if (!segment.shared.empty()) {  // Git reads the objects of SHA-256, and needs its directory.
      QUORATE_TRY(repository_.objects().PrepareForGit());
    }
    for (const git::ObjectId& id : segment.shared) {
      if (!QUORATE_TRY(repository_.objects().Contains(id))) {
        QUORATE_TRY(AddShared(segment.needs));
        break;
      }
    }
    Prepared prepared{.segment = std::move(segment), .pack = nullptr};
    // An earlier attempt has committed the pack with the segment's first change, unless it took another segment.
    if (is_begun && QUORATE_TRY(HasTargets(prepared.segment))) {
      prepared.segment.pack_file.clear();
    }
    prepared.pack = QUORATE_TRY(ReadObjects(name, prepared.segment));
    return prepared;
  }

  // By the closure rule, the repository then has all that the changes need.
  Result<bool> HasTargets(const Segment& segment) {
    QUORATE_TRY(repository_.objects().PrepareForGit());
    for (const git::ObjectId& id : ValuesOf(segment)) {
      if (!QUORATE_TRY(repository_.objects().Contains(id))) {
        return false;
      }
    }
    return true;
  }

  Status AddShared(const std::vector<SharedPack>& needs) {
    for (const SharedPack& needed : needs) {
      if (shared_added_.contains(needed.path)) {
        continue;
      }
      const std::unique_ptr<objects::PackReceiver> receiver =
          objects::NewReceiverOfAccepted(repository_.objects());
      Pack pack = QUORATE_TRY(Receive(needed, *receiver));
      QUORATE_TRY(pack->Persist());
      QUORATE_TRY(replay_.AddPack(std::move(pack)));
      QUORATE_TRY(replay_.Flush());
      shared_added_.insert(needed.path);
    }
    return Ok();
  }

  Result<Pack> Receive(const SharedPack& file, objects::PackReceiver& receiver) {
    QUORATE_TRY(ReadPack(files_, file, [&](std::string_view piece) -> Status {
      QUORATE_TRY(options_.pace(piece.size()));
      const Status written = receiver.Write(piece);
      return written ? written : Status(AsDamage(file.path, written.error()));
    }));
    restored_.packs_read.insert(file.path);
    Result<Pack> pack = receiver.Finish();
    return pack ? std::move(pack) : Result<Pack>(AsDamage(file.path, pack.error()));
  }

  // A base repeats the objects of the segments before it.
  Result<bool> WastesQuota(objects::PackReceiver& receiver) {
    bool wastes = !QUORATE_TRY(repository_.transactions().FindUsage()).limits.empty();
    const auto visit = [&](const git::ObjectId& id, git::ObjectType, std::uint64_t) -> Status {
      wastes = wastes && QUORATE_TRY(repository_.objects().Contains(id));
      return Ok();
    };
    QUORATE_TRY(wastes ? receiver.ForEachObject(visit) : Ok());
    return wastes;
  }

  // Returns the pack, if any. Gives the values of `segment` what annotated tags name, which an archive does not repeat.
  Result<Pack> ReadObjects(const SegmentName& name, Segment& segment) {
    const std::unique_ptr<objects::PackReceiver> receiver =
        segment.pack_file.empty() ? nullptr : objects::NewReceiverOfAccepted(repository_.objects());
    Pack pack = receiver == nullptr
                    ? nullptr
                    : QUORATE_TRY(Receive(PackOf(archived_.partition, segment), *receiver));
    for (txn::CommittedChange& change : segment.changes) {
      for (txn::CommittedChange::Move& move : change.moves) {
        if (!move.after || !move.after->symref.empty() || !segment.Has(move.after)) {
          continue;
        }
        const git::ObjectId& id = move.after->id;
        const Result<objects::PackReceiver::Target> target =
            receiver == nullptr ? repository_.objects().Resolve(id) : receiver->Resolve(id);
        if (!target) {
          return target.error().code() == Code::kNotFound
                     ? Damaged(PathOf(name), fmt::format("object {} is missing", id.ToHex()))
                     : target.error();
        }
        move.after->peeled = target->peeled;
      }
    }
    if (pack != nullptr && QUORATE_TRY(WastesQuota(*receiver))) {
      return Pack();
    }
    // Last, because the pack moves to a place where the receiver does not find it.
    QUORATE_TRY(pack == nullptr ? Ok() : pack->Persist());
    return pack;
  }

  Status FailAsUnplaced(const Segment& segment, std::size_t index) {
    restored_.is_unplaced = true;
    const TimeSpan span =
        WidenToFaults(FindTimeOf(archived_, segment, index, previous_), archived_.dating->faults());
    return Error(Code::kNotFound,
                 DescribeUnplaced(fmt::format("entry {}", segment.changes[index].lsn.value), span) +
                     ", or name an entry with \"lsn\". Delete the result of this attempt first");
  }

  // Webhooks and pruning of the new repository would wait for a time far in the future. This node's clock may be the wrong
  // one, so the manifests must agree.
  std::int64_t TimeToKeep(const txn::CommittedChange& change) const {
    const std::int64_t time = change.time_unix_micros;
    const std::int64_t now = node_.wall_clock().Now().count();
    if (time <= now + kClockSlack || archived_.dating == nullptr ||
        !archived_.dating->IsAfterManifests(time)) {
      return time;
    }
    const std::int64_t begun = TimeOfId(change).value_or(kLatest);
    for (const std::int64_t other : {begun, archived_.dating->Correct(time).latest}) {
      if (other <= now || !archived_.dating->IsAfterManifests(other)) {
        return other;
      }
    }
    return now;
  }

  // The archive of another cluster may have a rule that older nodes of this one would ignore.
  Status CheckNodesKnowRules(const txn::CommittedChange& change) const {
    const auto verifies = [](const txn::CommittedChange::ConfigMove& move) {
      return move.name == git::kSignedRule &&
             std::ranges::contains(move.after, git::kVerifiedLevel);
    };
    if (node_.version().in_use() >= cluster::kVersionOfSigners ||
        std::ranges::none_of(change.configs, verifies)) {
      return Ok();
    }
    return Error(Code::kConflict,
                 "the repository verifies signatures, which needs a newer cluster version: upgrade "
                 "all nodes, and run `quorate cluster finalize`");
  }

  Status Commit(const SegmentName& name, Prepared& prepared) {
    for (std::size_t i = 0; i < prepared.segment.changes.size(); ++i) {
      if (const Side side = SideOf(prepared.segment, i); side != Side::kWithin) {
        ended_ = true;
        restored_.omitted = DescribeOmitted(prepared.segment.changes[i]);
        QUORATE_TRY(replay_.Flush());
        return side == Side::kLater ? Ok() : FailAsUnplaced(prepared.segment, i);
      }
      txn::CommittedChange& change = prepared.segment.changes[i];
      QUORATE_TRY(CheckNodesKnowRules(change));
      NoteTime(change.time_unix_micros);
      change.time_unix_micros = TimeToKeep(change);
      // A segment of format 1 has no moves for values whose objects were removed.
      left_out_ = change.moves.empty() && change.configs.empty() && change.lfs.empty();
      QUORATE_TRY(lfs_.Add(prepared.segment, name.is_base(), change));
      QUORATE_TRY(replay_.Add(prepared.segment, name, change, prepared.pack));
    }
    QUORATE_TRY(replay_.Flush());
    if (prepared.segment.refs_digest.empty()) {
      return Ok();
    }
    left_out_ = false;
    const txn::Snapshot snapshot = QUORATE_TRY(repository_.transactions().LocalSnapshot());
    if (QUORATE_TRY(DigestOfRefs(snapshot, repository_.id())) != prepared.segment.refs_digest) {
      QUORATE_TRY(Mark(kMismatchKey, PathOf(name)));
      return MismatchIn(PathOf(name));
    }
    restored_.compared = at();
    return Ok();
  }

  Status RemoveObjects() {
    // The packs of its origin have objects that no reader of the fork may fetch. All that its own history names stays.
    if (HasOthersPacks()) {
      QUORATE_TRY(node_.maintenance().Prune(
          repository_,
          {.grace = std::chrono::years(50), .without_archive = true, .fork_is_complete = true}));
    }
    for (std::vector<git::ObjectId> purged = archived_.purged; !purged.empty();) {
      // The packs of an origin that has purged the same objects stay shared.
      const cluster::Erasure erasure = QUORATE_TRY(repository_.objects().SharesAnyOf(purged))
                                           ? cluster::Erasure::kAllPacks
                                           : cluster::Erasure::kOwnPacks;
      const cluster::PurgeReport report = QUORATE_TRY(node_.maintenance().Purge(
          repository_, purged, {}, [](std::string_view) {}, erasure));
      // A fork or a copy may have linked a pack meanwhile.
      if (report.removed.still_reached.empty() &&
          (erasure == cluster::Erasure::kAllPacks ||
           !QUORATE_TRY(repository_.objects().SharesAnyOf(purged)))) {
        break;
      }
      if (QUORATE_TRY(WithholdPurged(report.removed))) {
        continue;
      }
      for (const git::ObjectId& id : report.removed.still_reached) {
        // It keeps an LFS file, which is here only if it was uploaded again.
        if (const auto pointer = report.removed.reached_pointers.find(id);
            pointer != report.removed.reached_pointers.end()) {
          std::erase_if(purged, [&pointer](const git::ObjectId& one) {
            return one.ToHex() == pointer->second.ToHex();
          });
          continue;
        }
        restored_.warnings.push_back(fmt::format(
            "object {} was purged, but a reference needs it at this moment", id.ToHex()));
        std::erase(purged, id);
        still_needed_.insert(id);
      }
    }
    return Ok();
  }

  // Returns whether it has set references back, so that the purge can be repeated. An id whose purge was lifted stays.
  Result<bool> WithholdPurged(const cluster::PruneReport& report) {
    std::set<git::ObjectId> ids;
    for (const git::ObjectId& id : report.still_reached) {
      if (!withholds_purged_ || !archived_.refused.contains(id) ||
          report.reached_pointers.contains(id)) {
        continue;
      }
      if (withheld_.contains(id)) {
        return Error(Code::kCorruption,
                     fmt::format("the purged object {} cannot be removed", id.ToHex()));
      }
      ids.insert(id);
    }
    withheld_.insert(ids.begin(), ids.end());
    QUORATE_TRY(ids.empty() ? Ok() : SetBackPurgedTips(repository_, ids, archived_.default_branch));
    return !ids.empty();
  }

  Status ReportSetBack() {
    constexpr std::size_t kNamesMax = 20;
    std::vector<std::string> names = QUORATE_TRY(ListSetBackTips(repository_));
    if (names.empty()) {
      return Ok();
    }
    if (const std::size_t count = names.size(); count > kNamesMax) {
      names.resize(kNamesMax);
      names.push_back(fmt::format("and {} more", count - kNamesMax));
    }
    restored_.has_set_back = true;
    restored_.warnings.push_back(
        fmt::format("these references reached an object that was purged later, so each has its "
                    "last value without it, or is left out: {}",
                    fmt::join(names, ", ")));
    return Ok();
  }

  // This also works if the manifest is damaged, and does not show that the repository is a fork.
  bool HasOthersPacks() const {
    const auto is_others = [this](const std::string& path) {
      return path.ends_with(".pack") && !path.starts_with(FolderOf(archived_.partition));
    };
    return archived_.identity.forked_from != PartitionId{} ||
           std::ranges::any_of(restored_.packs_read, is_others);
  }

  const ArchiveFiles& files_;
  const ArchivedRepository& archived_;
  const RestoreOptions& options_;
  cluster::Node& node_;
  cluster::Repository& repository_;
  Replay replay_;
  Restored restored_;
  LfsRestore lfs_;
  std::int64_t previous_ = 0;             // The latest time of a restored change, up to the moment.
  Lsn resumed_at_{};                      // Where an earlier attempt has ended.
  std::set<std::string> shared_added_;    // Packs of origins, which several segments may need.
  std::set<git::ObjectId> still_needed_;  // Purged objects that a reference reaches.
  // The purged objects for which references were set back.
  std::set<git::ObjectId> withheld_;
  LaterSegments later_;
  bool withholds_purged_ = false;
  bool has_expired_ = false;
  bool ended_ = false;
  bool left_out_ = false;  // The last change had values that its writer left out.
};

}  // namespace

std::string Restored::DescribeInexact() const {
  if (has_earlier_values) {
    return "references have earlier values, because the archive lacks the objects of that moment";
  }
  if (has_set_back) {
    return "references have earlier values, because those of that moment reach a purged object. To "
           "get it back, run `quorate repo purged lift` first, or `quorate restore "
           "--revive-purged`";
  }
  return may_have_successor ? "a newer repository may have had this name" : "";
}

bool IsLasting(const Error& error, const ArchiveFiles& files, const RestoreOptions& options,
               const cluster::Membership& membership,
               const cluster::RepositoryManager& repositories) {
  if (IsTransientRestoreError(error, membership) && !options.gives_up) {
    return false;
  }
  // Expired credentials, a lost mount and a full disk are faults of no repository.
  return files.CheckIsThere() && repositories.CheckWritable();
}

Error AsLasting(const Error& error) {
  Error lasting(Code::kCorruption, error.message());
  return IsBucketFailure(error) ? AsBucketFailure(std::move(lasting)) : std::move(lasting);
}

Restored RestoreRepository(const ArchiveFiles& files, const ArchivedRepository& archived,
                           const RestoreOptions& options, cluster::Node& node,
                           cluster::Repository& repository) {
  Restored restored;
  restored.end = options.skip(Lsn{std::numeric_limits<std::uint64_t>::max()});
  if (!restored.end) {
    return restored;
  }
  restored = Restorer(files, archived, options, node, repository).Run();
  const Result<txn::Snapshot> now = txn::AwaitSnapshot(repository.transactions());
  const Status told = now ? options.skip(now->lsn()) : Status(now.error());
  if (!told && restored.end) {
    restored.end = told;
  }
  return restored;
}

// Pruning and exports look only at whether the key exists.
Status SuspendRestore(cluster::Repository& repository, const std::string& source) {
  return txn::StatusOf(
      txn::RunTransaction(repository.transactions(), {}, [&](txn::Transaction& transaction) {
        return transaction.StageKey(
            std::string(cluster::kRestoreKey), std::nullopt,
            fmt::format("{} {}", transaction.snapshot().lsn().value, source));
      }));
}

Result<bool> ClaimSuspendedRestore(cluster::Repository& repository, const std::string& source) {
  bool is_claimed = false;
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const std::optional<std::string> mark = QUORATE_TRY(transaction.FindKey(cluster::kRestoreKey));
    const std::optional<std::uint64_t> stopped_at =
        mark && mark->ends_with(" " + source)
            ? ParseNumber<std::uint64_t>(
                  std::string_view(*mark).substr(0, mark->size() - source.size() - 1))
            : std::nullopt;
    // The restore would overwrite a push.
    is_claimed = stopped_at && !QUORATE_TRY(transaction.snapshot().FindChangeAfter(
                                   repository.id(), Lsn{*stopped_at}));
    if (!is_claimed) {
      return transaction.Abort();
    }
    return transaction.StageKey(std::string(cluster::kRestoreKey),
                                std::optional<std::optional<std::string>>(std::in_place, mark),
                                std::string(kRestoreIsRunning));
  };
  QUORATE_TRY(txn::RunTransaction(repository.transactions(), {}, stage));
  return is_claimed;
}

Status StageRestoreIsRunning(txn::Transaction& transaction) {
  return transaction.StageKey(std::string(cluster::kRestoreKey), std::nullopt,
                              std::string(kRestoreIsRunning));
}

Status CheckIsRestored(const txn::Snapshot& snapshot, const std::string& name) {
  const std::optional<std::string> reason = QUORATE_TRY(FindUnfinishedRestore(snapshot, name));
  return reason ? Status(Error(Code::kConflict, *reason)) : Ok();
}

Status CheckTakesPushes(const txn::Snapshot& snapshot, const std::string& name) {
  const std::optional<std::string> reason = QUORATE_TRY(FindUnfinishedRestore(snapshot, name));
  return reason ? Status(Error(Code::kInvalidArgument, *reason)) : Ok();
}

}  // namespace quorate::archive
