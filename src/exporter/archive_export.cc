#include "exporter/archive_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "archive/contents/positions.h"
#include "archive/format/words.h"
#include "archive/restore/server_restore.h"
#include "env/in_parallel.h"
#include "env/thread.h"
#include "env/wait.h"
#include "exporter/archive_salvage.h"
#include "exporter/bare_writer.h"
#include "objects/lfs_store.h"
#include "objects/shadow_store.h"
#include "txn/blocking.h"

namespace quorate::exporter {
namespace {

using archive::ArchivedRepository;

// A larger repository leaves its scratch node at once.
constexpr std::uint64_t kScratchBytesMax = 4 << 20;

class ArchiveExport {
 public:
  ArchiveExport(const archive::ArchiveFiles& files, const archive::Contents& contents,
                const ArchiveExportOptions& options, Destination& destination, const ExportEnv& env)
      : files_(files),
        contents_(contents),
        options_(options),
        destination_(destination),
        env_(env) {
    for (const ArchivedRepository& archived : contents.repositories) {
      by_partition_[archived.partition] = &archived;
    }
  }

  Status Run() {
    id_ = QUORATE_TRY(files_.ReadId());
    for (const Error& damage : contents_.server.damage) {
      env_.reporter.OnDamage(damage.message() +
                             ". Names may be old, and a deleted repository may be back");
    }
    for (const ArchivedRepository& archived : contents_.repositories) {
      if (archived.MayHaveSuccessor()) {
        env_.reporter.OnDamage(
            fmt::format("a newer repository may have had the name {}", archived.name));
      }
    }
    QUORATE_TRY(UseCatalog());
    env_.reporter.OnCount(by_partition_.size());
    // Forks stay with their origins, whose packs are then read once.
    std::vector<std::pair<PartitionId, PartitionId>> order;
    order.reserve(by_partition_.size());
    for (const auto& [partition, archived] : by_partition_) {
      order.emplace_back(WithOrigins(partition).back(), partition);
    }
    std::ranges::sort(order);
    for (std::size_t first = 0; first < order.size(); first += options_.repositories_per_node) {
      std::vector<Edition> editions(std::min(options_.repositories_per_node, order.size() - first));
      QUORATE_TRY(env::InParallel(editions.size(), [&](std::size_t i) {
        editions[i] = FindEdition(*by_partition_.at(order[first + i].second));
        return Ok();
      }));
      for (std::size_t i = 0; i < editions.size(); ++i) {
        const PartitionId partition = order[first + i].second;
        // The archive may be a copy from before a new timeline. Position 0 has no changes.
        const auto includes = [&editions, i](const std::string&, const Receipt& result) {
          const std::uint64_t timeline = editions[i].position.front();
          return timeline == 0 || result.edition.position.front() == timeline;
        };
        if (destination_.Wants(by_partition_.at(partition)->name, editions[i], includes)) {
          batch_[partition] = editions[i];
        }
      }
      QUORATE_TRY(batch_.empty() ? Ok() : RunBatch());
    }
    return Ok();
  }

 private:
  Status UseCatalog() {
    // Between two manifests, the archive only gains repositories.
    const archive::ManifestFileName& last = contents_.server.last;
    catalog_ = {.source = fmt::format("archive/{}/{:x}/{:x}", id_, options_.until.unix_micros,
                                      options_.until.lsn.value),
                .position = {last.timeline, last.lsn.value, by_partition_.size()}};
    if (options_.is_partial || !contents_.server.damage.empty() ||
        std::ranges::any_of(contents_.repositories, &ArchivedRepository::is_unnamed)) {
      catalog_.position.back() =
          std::numeric_limits<std::uint64_t>::max();  // It may have gained any number.
      return destination_.UseCatalog(catalog_, nullptr);
    }
    return destination_.UseCatalog(catalog_, [this](const NewestNames::Visit& visit) {
      for (const ArchivedRepository& archived : contents_.repositories) {
        visit(archived.partition, {.name = archived.name, .lineage = LineageOf(archived)});
      }
      return Ok();
    });
  }

  std::string LineageOf(const ArchivedRepository& archived) const {
    return fmt::format("archive/{}/{}/{:x}/{:x}/{:x}", id_, archived.partition.value,
                       archived.identity.random, options_.until.unix_micros,
                       options_.until.lsn.value);
  }

  // The repository, its origin, and so on.
  std::vector<PartitionId> WithOrigins(PartitionId partition) const {
    std::vector<PartitionId> line;
    while (by_partition_.contains(partition) && std::ranges::count(line, partition) == 0) {
      line.push_back(partition);
      partition = by_partition_.at(partition)->identity.forked_from;
    }
    return line;
  }

  // Before the restore, so that a receipt never claims too much of an archive that grows meanwhile.
  Edition FindEdition(const ArchivedRepository& archived) const {
    Edition edition{
        .lineage = LineageOf(archived), .partition = archived.partition, .catalog = catalog_};
    auto listed = archive::FindTimeline(files_, archived, options_.until);
    edition.is_known = listed.has_value();  // The restore reports the error.
    auto names = listed ? *std::move(listed) : std::vector<archive::SegmentName>();
    if (archived.position) {
      names.push_back(archived.position->segment);  // It may be lost.
    }
    for (const archive::SegmentName& name : names) {
      edition.position = std::max(edition.position, {name.timeline, name.range.last.value});
    }
    edition.position.back() = std::set(archived.purged.begin(), archived.purged.end()).size() +
                              archived.purged_lfs_files.size();
    return edition;
  }

  Status RunBatch() {
    origins_.clear();
    for (const auto& [partition, edition] : batch_) {
      const std::vector<PartitionId> line = WithOrigins(partition);
      origins_.insert(line.begin() + 1, line.end());
    }
    archive::Contents some{.server = {}, .repositories = {}};
    for (const auto& [partition, archived] : by_partition_) {
      if (batch_.contains(partition) || origins_.contains(partition)) {
        some.repositories.push_back(*archived);
      }
    }
    const archive::RestoreOptions restoring{
        .until = options_.until,
        .on_step =
            [this](std::string_view step) {
              env_.reporter.OnStep(step.substr(0, step.find('\r')));
            },
        .gives_up = options_.gives_up,
        .keeps_all_objects = true};
    const std::string data = destination_.NewScratchPath();
    std::shared_ptr<cluster::Node> node = QUORATE_TRY(options_.open_node(data));
    QUORATE_TRY(archive::RestoreRepositories(
        files_, some, restoring, *node, [](const auto&, const auto&) {},
        [&](const ArchivedRepository& archived, const archive::Restored& restored) {
          return batch_.contains(archived.partition) ? ExportOne(*node, archived, restored) : Ok();
        }));
    node.reset();
    batch_.clear();
    removal_ = {};  // At most one runs.
    removal_ = env::Thread("export", [this, data] { static_cast<void>(RemoveNode(data)); });
    return Ok();
  }

  // Some disks discard each freed block at once, so removing small repositories one by one takes as long as restoring them.
  // Destination::Close() reports what cannot be removed.
  Status RemoveNode(const std::string& data) const {
    const std::string folder = data + "/partitions/";
    const std::vector<std::string> names = QUORATE_TRY(env_.files.List(folder));
    QUORATE_TRY(env::InParallel(
        names.size(), [&](std::size_t i) { return env_.files.RemoveAll(folder + names[i]); }));
    return env_.files.RemoveAll(data);
  }

  Status ExportOne(cluster::Node& node, const ArchivedRepository& archived,
                   const archive::Restored& restored) {
    Report begun{.name = archived.name, .warnings = restored.warnings};
    if (!restored.end) {
      begun.errors.push_back(
          fmt::format("after {} pushes: {}", restored.changes, restored.end.error().message()));
    }
    if (restored.has_earlier_values) {
      begun.errors.push_back(restored.DescribeInexact());
    }
    bool is_large = false;
    const auto write = [&](const std::string& path, Image& image, Report& report) -> Status {
      using Found = Result<std::shared_ptr<cluster::Repository>>;
      const auto repository = QUORATE_TRY(env::Await<Found>(
          [&](auto done) { node.repositories().Find(archived.name, std::move(done)); }));
      const objects::LfsStore::Hold hold = repository->objects().lfs().HoldAll();
      const txn::Snapshot state = QUORATE_TRY(txn::AwaitSnapshot(repository->transactions()));
      if (const std::vector<std::string> errors = image.Read(state, {}); !errors.empty()) {
        return Error(Code::kInternal, errors.front());
      }
      for (const git::ObjectId& id : archived.purged) {
        image.purged[id] = TimeOfPurge(archived, id);
      }
      image.refused = archived.refused;
      image.knows_removals = contents_.server.damage.empty();
      // A damaged manifest may not show a fork, but then nothing is searched.
      image.may_have_foreign_objects =
          archived.identity.forked_from != PartitionId{} || archived.is_unlisted;
      Status written;
      if (restored.end || restored.end.error().code() != Code::kCorruption) {
        written = WriteBare(image, {.store = repository->objects()}, path, env_, report);
      } else {
        const ArchiveSalvage rest{.files = files_,
                                  .archived = archived,
                                  .until = options_.until,
                                  .restored = restored.last,
                                  .shadow = destination_.NewScratchPath()};
        written = WriteSalvaged(rest, repository->objects(), path, image, report);
        QUORATE_TRY(env_.files.RemoveAll(rest.shadow));
      }
      is_large = report.bytes > kScratchBytesMax;
      return written;
    };
    QUORATE_TRY(destination_.Add(std::move(begun), batch_.at(archived.partition), write));
    if (is_large && !origins_.contains(archived.partition)) {
      // After a failure the repository goes with its node.
      static_cast<void>(env::Await<Status>(
          [&](auto done) { node.repositories().Delete(archived.name, std::move(done)); }));
    }
    return Ok();
  }

  // The scratch node takes no objects whose history has a gap, so they go into a shadow of its store.
  Status WriteSalvaged(const ArchiveSalvage& rest, objects::ObjectStore& restored,
                       const std::string& path, Image& image, Report& report) const {
    const objects::ObjectStore::GitHold hold = QUORATE_TRY(restored.PrepareForGit());
    const std::string root = std::filesystem::path(restored.objects_directory()).parent_path();
    const objects::Shadow shadow =
        QUORATE_TRY(objects::MakeShadow({.from = root, .to = rest.shadow, .format = image.format},
                                        env_.scratch_files, env_.children));
    QUORATE_TRY(SalvageArchive(rest, image, env_, report));
    const auto store = QUORATE_TRY(objects::ObjectStore::Open(
        rest.shadow, image.format, env_.scratch_files, env_.children, env_.random, {}));
    return WriteBare(image, {.store = *store, .is_verified = shadow.is_verified, .original = root},
                     path, env_, report);
  }

  // The manifest of an earlier moment does not show whether the object was purged again later.
  std::int64_t TimeOfPurge(const ArchivedRepository& archived, const git::ObjectId& id) const {
    const archive::ServerRecords& records = contents_.server.records;
    const auto found = records.find(archive::PurgeKeysOf(archived.partition) + id.ToHex());
    return found == records.end() || !contents_.later.empty()
               ? archive::kLatest
               : ParseNumber<std::int64_t>(found->second).value_or(archive::kLatest);
  }

  const archive::ArchiveFiles& files_;
  const archive::Contents& contents_;
  const ArchiveExportOptions& options_;
  Destination& destination_;
  const ExportEnv& env_;
  std::string id_;
  CatalogVersion catalog_;
  std::map<PartitionId, const ArchivedRepository*> by_partition_;
  // Neither changes while the threads of a restore run.
  std::map<PartitionId, Edition> batch_;
  std::set<PartitionId> origins_;
  env::Thread removal_;  // Of the previous scratch node.
};

}  // namespace

Status ExportArchive(const archive::ArchiveFiles& files, const archive::Contents& contents,
                     const ArchiveExportOptions& options, Destination& destination,
                     const ExportEnv& env) {
  return ArchiveExport(files, contents, options, destination, env).Run();
}

}  // namespace quorate::exporter
