#include "sim/cluster/year/checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>

#include "archive/contents/contents.h"
#include "archive/contents/restore_test_index.h"
#include "archive/format/repository_files.h"
#include "archive/format/server_records.h"
#include "archive/restore/server_restore.h"
#include "archive/storage/folder.h"
#include "cluster/cluster_admin.h"
#include "cluster/disk/data_directory.h"
#include "env/testing/paths_below.h"
#include "env/wall_clock.h"
#include "objects/lfs_store.h"
#include "sim/cluster/client.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"

namespace quorate::sim {
namespace {

// The ledger's times are those of the team. The server dates a change a little later.
constexpr std::chrono::hours kDatedWithin(1);

std::string ReadWhole(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// What the files below a folder have. An index and the list of dropped objects both have raw ids.
class ObjectFiles {
 public:
  explicit ObjectFiles(std::string folder) : folder_(std::move(folder)) {
    for (const std::filesystem::path& path : env::PathsBelow(folder_)) {
      if (path.extension() == ".idx") {
        packed_ += ReadWhole(path);
      } else if (path.native().ends_with(objects::kDroppedFile)) {
        dropped_ += ReadWhole(path);
      }
    }
  }

  bool HasBytes(const git::ObjectId& id) const { return packed_.find(id.raw()) != packed_.npos; }
  bool Serves(const git::ObjectId& id) const {
    return HasBytes(id) && dropped_.find(id.raw()) == dropped_.npos;
  }
  bool HasLfsFile(const Sha256Digest& id) const {
    return std::filesystem::exists(folder_ + "/" + objects::NameOfLfsFile(id));
  }

 private:
  const std::string folder_;
  std::string packed_;
  std::string dropped_;
};

// Nothing: the node has no replica.
std::optional<ObjectFiles> ReadReplica(const SimulatedNode& node, PartitionId partition) {
  const std::shared_ptr<NodeLife> life = node.life();
  if (life == nullptr) {
    return std::nullopt;
  }
  const Result<cluster::StoredRepository> stored =
      life->node().repositories().ReadStored(partition);
  const auto info = stored ? stored->snapshot.FindRepository(stored->id) : stored.error();
  if (!info || !*info) {
    return std::nullopt;
  }
  return ObjectFiles(
      cluster::DataDirectory::PartitionIn(node.data(), stored->snapshot.storage_id()));
}

// The newest objects are only in memory, or in entries that the replica has yet to apply.
Result<bool> IsKeptWhenOpened(NodeLife& life, const std::string& name,
                              const YearRepository::Push& push) {
  const std::shared_ptr<cluster::Repository> open = QUORATE_TRY(life.world().Find(name));
  const txn::Snapshot current = QUORATE_TRY(txn::AwaitSnapshot(open->transactions()));
  if (push.lfs_file && !QUORATE_TRY(txn::FindLfsFile(current, *push.lfs_file))) {
    return false;
  }
  return QUORATE_TRY(open->objects().Contains(push.commit)) &&
         !open->objects().IsDropped(push.commit);
}

double DaysSince(UnixTime time) {
  return std::chrono::duration<double, std::chrono::days::period>(TrueNow() - time).count();
}

// The same at every look, unlike an age.
std::int64_t SecondsOf(UnixTime time) {
  return time / std::chrono::seconds(1);
}

}  // namespace

YearChecks::YearChecks(const RunState& place, const YearLedger& ledger, std::string archive_folder)
    : place_(place),
      ledger_(ledger),
      archive_folder_(std::move(archive_folder)),
      archive_(std::make_unique<archive::Folder>(archive_folder_, files_)) {
}

std::string YearChecks::FindPrunedEarly() const {
  for (const YearRepository& repository : ledger_.repositories) {
    for (const YearRepository::Abandoned& abandoned : repository.abandoned) {
      const bool is_kept = abandoned.kept_until > TrueNow();
      for (const auto& node : is_kept ? place_.all_nodes() : RunState::Nodes()) {
        const std::optional<ObjectFiles> files = ReadReplica(*node, repository.partition);
        const auto is_gone = [&](const YearRepository::Push& push) {
          if (!files || (files->Serves(push.commit) &&
                         (!push.lfs_file || files->HasLfsFile(*push.lfs_file)))) {
            return false;
          }
          const Result<bool> kept = IsKeptWhenOpened(*node->life(), repository.name, push);
          return kept && !*kept;  // Otherwise the replica is being copied, and a later look tells.
        };
        if (const auto gone = std::ranges::find_if(abandoned.pushes, is_gone);
            gone != abandoned.pushes.end()) {
          return fmt::format("{} has pruned {} or its LFS file from {}, {:.1f} days too early",
                             node->name(), gone->commit.ToHex(), repository.name,
                             -DaysSince(abandoned.kept_until));
        }
      }
    }
  }
  return {};
}

std::string YearChecks::FindErased(const YearRepository& repository) const {
  const bool is_kept = std::ranges::any_of(place_.all_nodes(), [&repository](const auto& node) {
    return ObjectFiles(node->data()).HasBytes(repository.tip());
  });
  return is_kept ? "" : fmt::format("the last push of {} is erased on all nodes", repository.name);
}

std::string YearChecks::FindUnlistedTimeline() const {
  const Result<archive::Contents> contents =
      archive::ReadContents(archive_, {}, archive::Unlisted::kSkip);
  if (!contents) {
    return contents.error().ToString();
  }
  for (const archive::ArchivedRepository& one : contents->repositories) {
    const Result<archive::Timelines> timelines = archive::ListTimelines(archive_, one.partition);
    if (timelines && timelines->size() > 1 &&
        (!one.position || one.position->segment.timeline != timelines->rbegin()->first)) {
      return "the manifest lacks the newest timeline of " + one.name;
    }
  }
  return {};
}

std::string YearChecks::FindWrongRestore(const YearLedger::Moment& moment, NodeLife& empty) const {
  const auto unless_clock = [&moment](const std::string& what, const Error& error) {
    const bool is_excused = moment.may_name_clock && error.message().starts_with("a wrong clock");
    return is_excused ? "" : what + ": " + error.ToString();
  };
  const archive::Until until{.unix_micros = moment.time.count(),
                             .now_unix_micros = TrueNow().count()};
  const Result<archive::Contents> contents = archive::ReadContents(archive_, until);
  if (!contents) {
    return unless_clock("the manifest", contents.error());
  }
  std::map<std::string, Status> ends;
  const Status restored = archive::RestoreRepositories(
      archive_, *contents, {.until = until}, empty.node(),
      [&ends](const archive::ArchivedRepository& archived, const archive::Restored& one) {
        ends[archived.name] = one.end;
      });
  if (!restored) {
    return unless_clock("the restore", restored.error());
  }
  for (const auto& [name, tip] : moment.tips) {
    const auto end = ends.extract(name);
    if (end.empty()) {
      return name + " is missing";
    }
    if (!end.mapped()) {
      if (std::string wrong = unless_clock(name, end.mapped().error()); !wrong.empty()) {
        return wrong;
      }
      continue;
    }
    const auto found = SimulatedClient::ReadRestoredTip(empty, name);
    const Result<std::string> lfs = SimulatedClient::ReadRestoredLfs(empty, name);
    if (!found || !lfs) {
      return name + ": " + (found ? lfs.error() : found.error()).ToString();
    }
    if (*found != tip) {
      return fmt::format("the branch of {} is at {} instead of {}", name,
                         *found ? (*found)->ToHex() : "nothing", tip.ToHex());
    }
  }
  for (const auto& [name, end] : ends) {
    if (std::string wrong = end ? name + " did not exist then" : unless_clock(name, end.error());
        !wrong.empty()) {
      return wrong;
    }
  }
  return {};
}

std::vector<std::string> YearChecks::ListOverdue(UnixTime due) {
  Overdue overdue;
  NoteArchiveFiles();
  due -= kDatedWithin;
  AddUnpruned(due - kPrunedAfter, overdue);
  for (const Status& read : {AddUnscrubbed(due, overdue), AddUntested(due, overdue),
                             AddUnexpired(FindExpiryCutoff(due), overdue)}) {
    if (!read) {
      overdue.push_back(read.error().ToString());
    }
  }
  return overdue;
}

UnixTime YearChecks::FindExpiryCutoff(UnixTime due) const {
  UnixTime cutoff = due - ledger_.keep;
  // Once the true time has reached that of a clock which was ahead, its changes look recent, and so do all later ones.
  for (const YearLedger::Episode& episode : ledger_.episodes) {
    if (episode.ahead.count() > 0 &&
        episode.ended + episode.ahead + episode.uncounted >= due - ledger_.keep &&
        !env::WallClock::IsFarAhead(episode.begun + episode.ahead, TrueNow())) {
      cutoff = std::min(cutoff, episode.begun - kDatedWithin);
    }
  }
  return cutoff;
}

void YearChecks::AddUnpruned(UnixTime cutoff, Overdue& overdue) const {
  for (const YearRepository& repository : ledger_.repositories) {
    std::vector<YearRepository::Push> old;
    for (const YearRepository::Abandoned& abandoned : repository.abandoned) {
      if (abandoned.dated && *abandoned.dated < cutoff) {
        old.insert(old.end(), abandoned.pushes.begin(), abandoned.pushes.end());
      }
    }
    for (const auto& node : old.empty() ? RunState::Nodes() : place_.all_nodes()) {
      const std::optional<ObjectFiles> files = ReadReplica(*node, repository.partition);
      const auto has_any = [&](const char* what, const auto& has) {
        const bool found = files && std::ranges::any_of(old, has);
        if (found) {
          overdue.push_back(fmt::format("{} {} {}", node->name(), what, repository.name));
        }
        return found;
      };
      if (!has_any("has not pruned", [&](const auto& one) { return files->Serves(one.commit); })) {
        has_any("keeps pruned bytes of", [&](const auto& one) {
          return (!one.is_shared && files->HasBytes(one.commit)) ||
                 (one.lfs_file && files->HasLfsFile(*one.lfs_file));
        });
      }
    }
  }
}

Status YearChecks::AddUnscrubbed(UnixTime due, Overdue& overdue) const {
  const cluster::ClusterDescription cluster =
      QUORATE_TRY(place_.nodes().front()->life()->node().admin().DescribeCluster());
  for (const auto& node : place_.all_nodes()) {
    const auto one = std::ranges::find(cluster.nodes, node->id(), &cluster::NodeDescription::id);
    const bool reports = one != cluster.nodes.end() && one->findings;
    const UnixTime checked(reports ? one->findings.value().checked.value_or(0) : 0);
    if (node->life() != nullptr &&
        (checked < due - kScrubbedEvery || checked > TrueNow() + kScrubbedEvery)) {
      overdue.push_back(
          fmt::format("{} dates its last scrubbing {}", node->name(), SecondsOf(checked)));
    }
  }
  return Ok();
}

Status YearChecks::AddUntested(UnixTime due, Overdue& overdue) const {
  const std::shared_ptr<NodeLife> life = place_.nodes().front()->life();
  const txn::Snapshot meta = QUORATE_TRY(life->node().meta().LocalSnapshot());
  const std::string id = QUORATE_TRY(archive::FindArchiveId(meta));
  for (const YearRepository& repository : ledger_.repositories) {
    const archive::RestoreTestRecord record =
        QUORATE_TRY(archive::FindRestoreTest(meta, repository.partition, id))
            .value_or(archive::RestoreTestRecord());
    const UnixTime passed = std::chrono::seconds(record.since);
    const bool is_new = record.state == archive::RestoreTestRecord::State::kPending &&
                        repository.created > due - std::chrono::days(1);
    if (!is_new && (record.state != archive::RestoreTestRecord::State::kPassed ||
                    passed < due - kTestedEvery || passed > TrueNow() + kTestedEvery)) {
      overdue.push_back(fmt::format("{} has the rehearsal '{}'", repository.name, record.Encode()));
    }
  }
  const std::string refusal =
      QUORATE_TRY(archive::RestoreTestIndex(life->node().metadata()).Summarize(TrueNow()))
          .not_expired;
  return refusal.empty() ? Ok() : Error(Code::kCorruption, "old files do not expire: " + refusal);
}

void YearChecks::NoteArchiveFiles() {
  const UnixTime now = TrueNow();
  for (const std::filesystem::path& path : env::PathsBelow(archive_folder_)) {
    first_seen_.try_emplace(path.native().substr(archive_folder_.size() + 1), now);
  }
}

void YearChecks::NoteUncounted(std::chrono::microseconds time) {
  for (auto& [path, seen] : first_seen_) {
    seen += time;
  }
}

UnixTime YearChecks::TimeOf(const std::string& path, UnixTime written) const {
  const auto seen = first_seen_.find(path);
  return std::max(written, seen == first_seen_.end() ? TrueNow() : seen->second);
}

UnixTime YearChecks::TimeOf(PartitionId partition, const archive::SegmentName& name) const {
  return TimeOf(archive::FolderOf(partition) + name.ToString(), std::chrono::seconds(name.written));
}

// An old change needs a base, and an old base or timeline replaces the segments before it.
Status YearChecks::AddOldSegments(const YearRepository& repository, UnixTime cutoff,
                                  Overdue& overdue) const {
  std::vector<archive::SegmentName> names;
  for (const auto& [number, timeline] :
       QUORATE_TRY(archive::ListTimelines(archive_, repository.partition))) {
    names.insert(names.end(), timeline.begin(), timeline.end());
  }
  const auto replaces = [](const archive::SegmentName& start, const archive::SegmentName& name) {
    return start.is_start() && (name.timeline < start.timeline ||
                                (name.timeline == start.timeline && start.is_base() &&
                                 (name.range.last < start.range.last ||
                                  (name.range.last == start.range.last && !name.is_base()))));
  };
  const auto is_old = [&](const archive::SegmentName& name) {
    return TimeOf(repository.partition, name) < cutoff;
  };
  for (const archive::SegmentName& name : names) {
    const auto has_base = [&](const auto& start) { return replaces(start, name); };
    const auto has_old_base = [&](const auto& start) { return has_base(start) && is_old(start); };
    if (!name.is_start() && is_old(name) && std::ranges::none_of(names, has_base)) {
      overdue.push_back(fmt::format("{} has no base after {}", repository.name, name.ToString()));
      break;
    }
    if (std::ranges::any_of(names, has_old_base)) {
      overdue.push_back(fmt::format("{} of {} has not expired", name.ToString(), repository.name));
      break;
    }
  }
  return Ok();
}

Status YearChecks::AddUnexpired(UnixTime cutoff, Overdue& overdue) const {
  for (const YearRepository& repository : ledger_.repositories) {
    QUORATE_TRY(AddOldSegments(repository, cutoff, overdue));
  }
  for (const YearLedger::Deleted& deleted : ledger_.deleted) {
    // After a return to snapshots, another repository may get the same number.
    const bool is_reused =
        std::ranges::count(ledger_.repositories, deleted.partition, &YearRepository::partition) > 0;
    const bool is_old = std::ranges::none_of(ledger_.deleted, [&](const auto& other) {
      return other.partition == deleted.partition && other.dated >= cutoff;
    });
    if (is_old && !is_reused &&
        !QUORATE_TRY(archive::ListTimelines(archive_, deleted.partition)).empty()) {
      overdue.push_back("the backup of " + deleted.name + " has not expired");
    }
  }
  const std::vector<archive::ManifestFileName> manifests =
      QUORATE_TRY(archive::ListManifestFiles(archive_));
  for (std::size_t i = 1; i < manifests.size(); ++i) {
    // A write whose answer was lost leaves two files of one time.
    if (manifests[i].all && archive::IsOrderedBefore(manifests.front(), manifests[i]) &&
        TimeOf(manifests[i].path(), UnixTime(manifests[i].unix_micros)) < cutoff) {
      overdue.push_back(manifests.front().path() + " has not expired");
      break;
    }
  }
  return Ok();
}

}  // namespace quorate::sim
