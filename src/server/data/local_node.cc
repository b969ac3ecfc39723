#include "server/data/local_node.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "archive/write/expiry.h"
#include "base/time_span.h"
#include "env/posix/resources.h"
#include "objects/object_cache.h"
#include "server/config/memory_plan.h"
#include "server/data/private_directory.h"
#include "server/data/unsynced_store.h"

namespace quorate::server {

int Threads(const Config& config) {
  if (config.threads > 0) {
    return static_cast<int>(config.threads);
  }
  return static_cast<int>(std::min(static_cast<std::uint64_t>(env::UsableProcessors()),
                                   PlanMemory(config, env::UsableMemoryBytes()).threads));
}

cluster::NodeOptions NodeOptionsOf(const Config& config) {
  cluster::NodeOptions options;
  // Child processes have other working directories, so the path must be absolute.
  options.data_directory = std::filesystem::absolute(config.data).lexically_normal().string();
  options.accept_damaged_wal = config.accept_damaged_wal;
  options.log_mode =
      config.log_mode == "local" ? cluster::LogMode::kLocal : cluster::LogMode::kRaft;
  options.objects.inline_bytes_max = static_cast<std::size_t>(config.inline_pack_bytes);
  options.objects.unpack_objects_max = static_cast<std::uint32_t>(config.unpack_objects);
  options.objects.pack_bytes_max = static_cast<std::uint64_t>(config.pack_bytes);
  options.objects.object_bytes_max = static_cast<std::uint64_t>(config.object_bytes);
  options.objects.fsck = config.fsck;
  const MemoryPlan memory = PlanMemory(config, env::UsableMemoryBytes());
  options.objects.allocation_bytes_max = memory.budget / 2;  // A delta needs its base, too.
  options.objects.cache =
      std::make_shared<objects::ObjectCache>(memory.object_cache, memory.bitmap_indexes);
  objects::IndexingBudget& indexing = options.objects.cache->indexing;
  indexing.threads.size = memory.indexing_threads;
  indexing.threads_of_one_max = static_cast<std::uint64_t>(Threads(config));
  indexing.objects.size = memory.budget / objects::IndexingBudget::kBytesPerObject;
  options.objects.free_bytes_min = static_cast<std::uint64_t>(config.free_disk_bytes);
  options.prune_grace = std::chrono::days(config.prune_days);
  if (const Result<std::chrono::seconds> keep = archive::ParseKeep(config.backup_keep)) {
    options.running_time_tick = archive::SweepInterval(*keep);
  }
  options.free_bytes_min = static_cast<std::uint64_t>(config.free_disk_bytes);
  options.free_files_min = static_cast<std::uint64_t>(config.free_disk_files);
  options.open_partitions_max = static_cast<std::size_t>(config.open_partitions);
  options.openings_max = StorageThreads(Threads(config)) / 2;
  options.peer_address = config.advertise.empty() ? config.peer : config.advertise;
  options.zone = config.zone;
  options.leader_zones = config.leader_zones;
  options.read_replica = config.read_replica;
  options.hold = config.hold;
  options.election_timeout = std::chrono::milliseconds(config.election_timeout_ms);
  options.replace_after = std::chrono::milliseconds(config.replace_after_ms);
  options.copy_bytes_per_second = static_cast<std::uint64_t>(config.copy_bytes_per_second);
  if (const Result<std::chrono::seconds> age = ParseShortTimeSpan(config.stale_reads)) {
    options.stale_reads = *age;
  }
  options.scrub_interval = std::chrono::milliseconds(config.scrub_interval_ms);
  options.scrub_bytes_per_second = static_cast<std::uint64_t>(config.scrub_bytes_per_second);
  if (config.cluster_version > 0) {
    options.version = static_cast<std::uint32_t>(config.cluster_version);
  }
  options.join = SplitList(config.join);
  return options;
}

LocalNode::LocalNode(Config config) : config_(std::move(config)) {
}

Result<std::unique_ptr<LocalNode>> LocalNode::Prepare(const std::string& data) {
  QUORATE_TRY(CreatePrivateDirectory(data));
  Config config;
  config.data = data;
  return std::unique_ptr<LocalNode>(new LocalNode(std::move(config)));
}

Result<std::unique_ptr<LocalNode>> LocalNode::Open(const std::string& data) {
  std::unique_ptr<LocalNode> local = QUORATE_TRY(Prepare(data));
  QUORATE_TRY(local->Start(NodeOptionsOf(local->config_), local->files_));
  return local;
}

Result<std::unique_ptr<LocalNode>> LocalNode::OpenScratch(const std::string& data,
                                                          env::FileSystem& files) {
  std::unique_ptr<LocalNode> local = QUORATE_TRY(Prepare(data));
  local->scratch_store_ = QUORATE_TRY(kv::RocksDbStore::Open(data + "/db", {}, local->logger_));
  cluster::NodeOptions options = NodeOptionsOf(local->config_);
  options.log_mode = cluster::LogMode::kLocal;
  options.open_store = [store = local->scratch_store_.get()] {
    return cluster::OpenedStore{.store = std::make_unique<UnsyncedStore>(*store), .writes = store};
  };
  QUORATE_TRY(local->Start(std::move(options), files));
  return local;
}

Status LocalNode::Start(cluster::NodeOptions options, env::FileSystem& files) {
  node_ =
      QUORATE_TRY(cluster::Node::Open(std::move(options), {.core = executor_[Tasks::kCore],
                                                           .storage = executor_[Tasks::kStorage],
                                                           .log = executor_[Tasks::kLog],
                                                           .remote = executor_[Tasks::kRemote],
                                                           .watch = executor_[Tasks::kWatch],
                                                           .files = files,
                                                           .mounts = mounts_,
                                                           .children = children_,
                                                           .clock = clock_,
                                                           .wall = wall_,
                                                           .timers = timers_,
                                                           .random = random_,
                                                           .logger = logger_,
                                                           .metrics = metrics_}));
  return Ok();
}

LocalNode::~LocalNode() {
  if (node_ != nullptr) {
    node_->Stop();
  }
}

}  // namespace quorate::server
