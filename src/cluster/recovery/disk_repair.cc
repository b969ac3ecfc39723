#include "cluster/recovery/disk_repair.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "cluster/common/may_have_replica.h"
#include "cluster/meta/cluster_version.h"
#include "cluster/recovery/damaged_log.h"
#include "kv/rocksdb_store.h"

namespace quorate::cluster {
namespace {

struct ExaminedStore {
  ExaminedStore(std::unique_ptr<kv::RocksDbStore> opened, const DiskRepairEnv& env)
      : store(std::move(opened)),
        logs(*store, env.pool.NewStrand(), {}, env.logger, env.metrics),
        records(*store) {}

  MarkedStore parts() {
    return {.store = *store, .writes = *store, .logs = logs, .records = records};
  }

  const std::unique_ptr<kv::RocksDbStore> store;
  const log::LogStore logs;
  LocalRecords records;
};

Result<std::unique_ptr<ExaminedStore>> OpenExamined(const DataDirectory& data,
                                                    const kv::RocksDbOptions& options,
                                                    const DiskRepairEnv& env) {
  auto store = QUORATE_TRY(kv::RocksDbStore::Open(data.database(), options, env.logger));
  auto examined = std::make_unique<ExaminedStore>(std::move(store), env);
  QUORATE_TRY(examined->records.Load());
  return examined;
}

// Creates a new folder below `parent`. An earlier repair may have left others there.
Result<std::string> NewNumberedFolder(const std::string& parent, env::FileSystem& files) {
  for (int number = 1;; ++number) {
    if (std::string folder = fmt::format("{}/{}", parent, number); !files.Exists(folder)) {
      QUORATE_TRY(files.CreateDirectories(folder));
      QUORATE_TRY(files.Sync(parent));
      return folder;
    }
  }
}

class DiskRepair {
 public:
  DiskRepair(const DiskRepairOptions& options, DataDirectory& data, const DiskRepairEnv& env)
      : options_(options), data_(data), env_(env), marks_(data, env.files) {}

  Result<DiskRepairReport> Run() {
    QUORATE_TRY(CheckCanList(data_.database()));
    QUORATE_TRY(CheckCanList(data_.partitions()));
    const std::optional<DiskFault> fault = QUORATE_TRY(Examine());
    // A VERSION that only looks damaged must stop the repair before it changes the data of a later release.
    const std::uint32_t version = data_.bootstrapped() ? 0 : QUORATE_TRY(FindClusterVersion());
    if (fault) {
      report_.faults.push_back(fault->what);
      QUORATE_TRY(Repair(*fault));
    }
    if (!data_.bootstrapped()) {
      QUORATE_TRY(data_.MarkBootstrapped());
      QUORATE_TRY(data_.MarkClusterVersion(version));
      report_.faults.push_back(data_.path() + "/VERSION was missing or damaged");
    }
    QUORATE_TRY(RemoveViews());
    // The marks come last, because they let the node start.
    if (fault) {
      QUORATE_TRY(env_.files.CreateDirectories(data_.partitions()));
      QUORATE_TRY(marks_.Write(store_->parts()));
    }
    return report_;
  }

 private:
  using Kind = DiskFault::Kind;

  Status CheckCanList(const std::string& volume) const {
    const Result<std::vector<std::string>> listed = env_.files.List(volume);
    if (listed || listed.error().code() == Code::kNotFound) {
      return Ok();
    }
    if (const DiskFault fault{.kind = Kind::kStore, .what = listed.error().message()};
        fault.IsOfProcess()) {
      return fault.Explain(data_.path(), /*can_rejoin=*/false);
    }
    return Error(Code::kCorruption,
                 listed.error().message() +
                     ". Put an empty folder or disk in its place, and repeat the command");
  }

  // They are only a cache, but every start must be able to empty it.
  Status RemoveViews() {
    if (env_.files.RemoveAll(data_.views())) {
      return Ok();
    }
    const std::string aside =
        QUORATE_TRY(NewNumberedFolder(data_.path() + "/damaged-views", env_.files));
    report_.faults.push_back(
        fmt::format("{} could not be emptied, and is now {}: delete that", data_.views(), aside));
    return env_.files.Rename(data_.views(), aside);
  }

  // Leaves store_ null if the store is unreadable, or must not be opened.
  VolumeMarks::Finding Examine() {
    if (std::optional<DiskFault> fault = ExamineStoreFiles(data_, marks_, env_)) {
      return fault;
    }
    VolumeMarks::Finding found = ExamineStore();
    if (found || !IsFaultOfStore(found.error())) {
      return found;
    }
    store_.reset();
    return std::optional(DiskFault{.kind = Kind::kStore, .what = found.error().message()});
  }

  VolumeMarks::Finding ExamineStore() {
    store_ = QUORATE_TRY(OpenExamined(data_, {}, env_));
    std::optional<DiskFault> fault = QUORATE_TRY(marks_.Compare(store_->parts()));
    QUORATE_TRY(fault && fault->kind == Kind::kForeign ? Ok() : store_->store->VerifyTables());
    return fault;
  }

  // Without a store it is the oldest one, and the next start raises VERSION.
  Result<std::uint32_t> FindClusterVersion() const {
    if (store_ == nullptr) {
      return 1U;
    }
    const txn::Snapshot meta =
        QUORATE_TRY(txn::Snapshot::Take(store_->records.StoredAs(kMetaPartition), *store_->store));
    const std::uint32_t version = QUORATE_TRY(ReadClusterVersion(meta));
    if (version > peer::Versions().max) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} has cluster version {}, which needs a later release",
                               data_.path(), version));
    }
    return version;
  }

  Status Repair(const DiskFault& fault) {
    if (fault.IsOfProcess()) {
      return fault.Explain(data_.path(), /*can_rejoin=*/false);
    }
    if (fault.kind == Kind::kLabel) {
      return Ok();
    }
    if (options_.accept_loss && (fault.kind == Kind::kObjects || fault.kind == Kind::kOlderStore)) {
      return AcceptLoss(fault.kind);
    }
    const std::vector<std::string> others = FindOthers();
    const std::optional<NodeIdentity> owner = marks_.owner();
    const bool keeps_store = fault.kind == Kind::kObjects;
    if (fault.kind == Kind::kForeign || others.empty() || (!keeps_store && !owner)) {
      return fault.Explain(data_.path(), /*can_rejoin=*/false);
    }
    // From here on, every start that succeeds joins again.
    QUORATE_TRY(MarkLostWrites(data_, others, env_.files));
    report_.rejoins = true;
    return !keeps_store && owner ? ReplaceStore(*owner) : Ok();
  }

  std::vector<std::string> FindOthers() const {
    std::vector<std::string> others = options_.join.empty() ? marks_.others() : options_.join;
    return others.empty() && store_ != nullptr
               ? OthersWithEverything(data_, *store_->store, store_->logs, env_.files)
               : others;
  }

  // The new store has only the former identity, with which the node asks the others to take it in.
  Status ReplaceStore(const NodeIdentity& identity) {
    QUORATE_CHECK(report_.rejoins);
    store_.reset();
    // The files stay on their disk, which may be unable to read them. CURRENT moves first, so no part of a store opens.
    const std::string aside = QUORATE_TRY(NewNumberedFolder(data_.replaced_stores(), env_.files));
    std::vector<std::string> names = QUORATE_TRY(ListStoreFiles(data_, env_.files));
    std::partition(names.begin(), names.end(),
                   [](const std::string& name) { return name == "CURRENT"; });
    for (const std::string& name : names) {
      QUORATE_TRY(env_.files.Rename(data_.database() + "/" + name, aside + "/" + name));
    }
    QUORATE_TRY(env_.files.Sync(aside));
    QUORATE_TRY(env_.files.Sync(data_.database()));
    if (!names.empty()) {
      report_.faults.push_back(
          fmt::format("the former store is in {} until the node has rejoined", aside));
    }
    store_ = QUORATE_TRY(OpenExamined(data_, {}, env_));
    marks_.ForgetWrites();
    return store_->records.SaveIdentity(identity);
  }

  Status AcceptLoss(Kind kind) {
    if (kind == Kind::kOlderStore) {
      store_.reset();
      QUORATE_TRY(KeepDamagedStore(data_, env_.files));
      QUORATE_TRY(MarkLostWrites(data_, {}, env_.files));
      store_ = QUORATE_TRY(OpenExamined(data_, {}, env_));
      if (const auto aside =
              QUORATE_TRY(MoveUnknownFoldersAside(data_, store_->logs, env_.files))) {
        report_.faults.push_back(
            "the folders of replicas that the store does not know are now in " + *aside);
      }
      marks_.ForgetWrites();
    }
    return env_.files.RemoveAll(data_.scrub());  // A new pass reports what is lost.
  }

  const DiskRepairOptions& options_;
  DataDirectory& data_;
  const DiskRepairEnv& env_;
  VolumeMarks marks_;
  std::unique_ptr<ExaminedStore> store_;
  DiskRepairReport report_;
};

}  // namespace

Result<DiskRepairReport> RepairDisks(const DiskRepairOptions& options, const DiskRepairEnv& env) {
  const std::unique_ptr<DataDirectory> data =
      QUORATE_TRY(DataDirectory::OpenForRepair(options.data, env.files));
  return DiskRepair(options, *data, env).Run();
}

Result<std::optional<std::string>> MoveUnknownFoldersAside(const DataDirectory& data,
                                                           const log::LogStore& logs,
                                                           env::FileSystem& files) {
  std::vector<StorageId> unknown = QUORATE_TRY(data.PartitionDirectories());
  std::erase_if(unknown,
                [&logs](StorageId storage_id) { return MayHaveReplica(logs, storage_id); });
  if (unknown.empty()) {
    return std::optional<std::string>();
  }
  const std::string aside = QUORATE_TRY(NewNumberedFolder(data.partitions() + "/set-aside", files));
  for (const StorageId storage_id : unknown) {
    QUORATE_TRY(
        files.Rename(data.partition(storage_id), fmt::format("{}/{}", aside, storage_id.value)));
  }
  QUORATE_TRY(files.Sync(aside));
  QUORATE_TRY(files.Sync(data.partitions()));
  return std::optional(aside);
}

std::optional<DiskFault> ExamineStoreFiles(const DataDirectory& data, const VolumeMarks& marks,
                                           const DiskRepairEnv& env) {
  std::optional<DiskFault> fault = marks.CheckStoreFiles();
  if (!fault || fault->kind != DiskFault::Kind::kOlderStore) {
    return fault;
  }
  const auto store = OpenExamined(data, {.read_only = true}, env);
  const VolumeMarks::Finding found = store ? marks.Compare((*store)->parts()) : store.error();
  if (!found) {
    return DiskFault{.kind = DiskFault::Kind::kStore, .what = fault->what};
  }
  const std::optional<DiskFault>& other = *found;
  return other && (other->kind == DiskFault::Kind::kForeign ||
                   other->kind == DiskFault::Kind::kStore)
             ? other
             : fault;
}

}  // namespace quorate::cluster
