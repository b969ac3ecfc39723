#include "cluster/recovery/damaged_log.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "cluster/common/replica_count.h"
#include "cluster/disk/disk_probes.h"
#include "cluster/disk/local_records.h"
#include "cluster/recovery/recovery_file.h"
#include "env/posix/hard_link.h"
#include "kv/rocksdb_store.h"
#include "log/log_store.h"

namespace quorate::cluster {
namespace {

// Two other voters have each entry that this one acknowledged, or this one does not vote.
bool IsSafeWithoutThisNode(const ReplicaSummary& replica) {
  const bool votes = std::ranges::contains(replica.voters, replica.replica);
  return replica.damage.empty() && !replica.voters.empty() &&
         (!votes || replica.voters.size() >= kDefaultReplicas);
}

}  // namespace

std::vector<std::string> OthersWithEverything(const NodeSummary& summary) {
  std::vector<std::string> others;
  if (!summary.replicas.empty() && std::ranges::all_of(summary.replicas, IsSafeWithoutThisNode)) {
    for (const ListedNode& listed : summary.nodes) {
      if (listed.node != summary.node && !listed.address.empty()) {
        others.push_back(listed.address);
      }
    }
  }
  return others;
}

std::vector<std::string> OthersWithEverything(const DataDirectory& data, const NodeEnv& env) {
  const auto store = kv::RocksDbStore::Open(
      data.database(), {.read_only = true, .accept_damaged_wal = true}, env.logger);
  if (!store) {
    return {};
  }
  const log::LogStore logs(**store, env.log.NewStrand(), log::LogStoreOptions{}, env.logger,
                           env.metrics);
  return OthersWithEverything(data, **store, logs, env.files);
}

std::vector<std::string> OthersWithEverything(const DataDirectory& data, kv::Store& store,
                                              const log::LogStore& logs, env::FileSystem& files) {
  // A recovery may count on what this node had.
  const auto recovery = LoadRecovery(data.path(), files);
  if (!recovery || *recovery) {
    return {};
  }
  const Result<NodeSummary> summary = Summarize(store, logs);
  return summary ? OthersWithEverything(*summary) : std::vector<std::string>{};
}

Result<std::vector<std::string>> ListStoreFiles(const DataDirectory& data, env::FileSystem& files) {
  std::vector<std::string> names = QUORATE_TRY(files.List(data.database()));
  std::erase_if(names, [&data](const std::string& name) {
    return name == "LOCK" || name == "lost+found" || name == kDiskProbeName ||
           data.database() + "/" + name == data.replaced_stores();
  });
  return names;
}

Status KeepDamagedStore(const DataDirectory& data, env::FileSystem& files) {
  if (files.Exists(data.damaged_store()) && files.Exists(data.lost_writes())) {
    return Ok();  // An opening was interrupted, which may have changed the store.
  }
  const std::string unfinished = data.damaged_store() + ".tmp";
  QUORATE_TRY(files.RemoveAll(data.damaged_store()));
  QUORATE_TRY(files.RemoveAll(unfinished));
  QUORATE_TRY(files.CreateDirectories(unfinished));
  for (const std::string& name : QUORATE_TRY(ListStoreFiles(data, files))) {
    const std::string from = data.database() + "/" + name;
    const std::string to = unfinished + "/" + name;
    if (!(name.ends_with(".sst") && env::MakeHardLink(from, to))) {
      QUORATE_TRY(CopyAndSync(from, to, files));
    }
  }
  QUORATE_TRY(files.Sync(unfinished));
  QUORATE_TRY(files.Rename(unfinished, data.damaged_store()));
  return files.Sync(data.path());
}

Status MarkLostWrites(const DataDirectory& data, const std::vector<std::string>& others,
                      env::FileSystem& files) {
  std::string text;
  AppendAddresses(text, others);
  QUORATE_TRY(files.WriteFile(data.lost_writes(), text));
  QUORATE_TRY(files.Sync(data.lost_writes()));
  return files.Sync(data.path());
}

Result<LostWrites> FindLostWrites(const DataDirectory& data, env::FileSystem& files) {
  LostWrites lost{.any = files.Exists(data.lost_writes()), .others = {}};
  if (lost.any) {
    lost.others = ReadAddresses(QUORATE_TRY(files.ReadFile(data.lost_writes())));
  }
  return lost;
}

}  // namespace quorate::cluster
