#include "sim/cluster/node.h"

#include <chrono>
#include <filesystem>
#include <utility>

#include "base/check.h"
#include "cluster/recovery/recovery_file.h"
#include "env/testing/manual_env.h"
#include "kv/rocksdb_store.h"
#include "sim/cluster/followers.h"
#include "sim/cluster/lfs_bucket.h"

namespace quorate::sim {
namespace {

constexpr int kStorageThreads = 4;  // As few as a server has.
constexpr std::chrono::milliseconds kRequestsTimeout(500);
constexpr std::chrono::seconds kStartTimeout(10);

constexpr std::chrono::microseconds kSyncTime(300);

// The simulation run keeps the store when the node lets go of it.
class LentStore final : public kv::Store {
 public:
  explicit LentStore(std::shared_ptr<kv::Store> store) : store_(std::move(store)) {}

  Result<std::optional<std::string>> Get(kv::Family family, std::string_view key) const override {
    return store_->Get(family, key);
  }
  std::unique_ptr<kv::Iterator> NewIterator(kv::Family family, std::string_view lower,
                                            std::string_view upper) const override {
    return store_->NewIterator(family, lower, upper);
  }
  Status Write(kv::WriteBatch batch, kv::WriteOptions options) override {
    return store_->Write(std::move(batch), options);
  }
  std::shared_ptr<const kv::Snapshot> TakeSnapshot() const override {
    return store_->TakeSnapshot();
  }

 private:
  const std::shared_ptr<kv::Store> store_;
};

// As a server ends: requests under way may finish, and are refused in the end. Clients hold a life
// only during a request.
void End(const std::shared_ptr<NodeLife>& life, std::chrono::milliseconds timeout) {
  for (; life.use_count() > 1; timeout -= std::chrono::milliseconds(1)) {
    if (timeout == std::chrono::milliseconds(0)) {
      life->GiveUp();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(timeout.count() < 0 ? 20 : 1));
  }
  // use_count() orders no memory. Releasing a copy does, after the releases of the clients.
  std::shared_ptr(life).reset();
  life->Close();
}

}  // namespace

NodeLife::NodeLife(std::string data, std::string name, RunLog& log)
    : name_(std::move(name)),
      logger_(log, name_),
      world_(std::move(data), cluster::LogMode::kRaft, kStorageThreads) {
  world_.mounts.on_sync = [this] { static_cast<void>(disk_.SyncFileSystem("")); };
}

NodeLife::~NodeLife() = default;

Status NodeLife::Open(ClientTargets* targets, SimulatedBucket* bucket) {
  world_.node =
      QUORATE_TRY(cluster::Node::Open(world_.options, world_.EnvWith(disk_, children_, logger_)));
  if (bucket != nullptr) {
    env::ThreadPool& jobs = lfs_jobs_.emplace(
        env::ThreadPoolOptions{.name = "lfs", .threads = offload::LfsBucket::kThreads + 1});
    lfs_bucket_ =
        QUORATE_TRY(offload::LfsBucket::Start(bucket->options(), {.node = node(),
                                                                  .files = bucket->OpenFor(dead_),
                                                                  .jobs = jobs,
                                                                  .fetches = jobs,
                                                                  .clock = world_.clock,
                                                                  .logger = logger_,
                                                                  .metrics = world_.metrics}));
  }
  service::ServiceOptions options;
  options.views_directory = node().views_directory();
  layer_ = QUORATE_TRY(
      service::ServiceLayer::Open(std::move(options), {.node = node(),
                                                       .git = requests_,
                                                       .cache = requests_,
                                                       .commands = requests_,
                                                       .timers = world_.timers,
                                                       .children = children_,
                                                       .files = disk_,
                                                       .clock = world_.clock,
                                                       .logger = logger_,
                                                       .metrics = world_.metrics,
                                                       .lfs_bucket = lfs_bucket_.get()}));
  if (targets != nullptr) {
    followers_ = std::make_unique<SimulatedFollowers>(*this, *targets);
  }
  return Ok();
}

void NodeLife::Close() {
  if (followers_ != nullptr) {
    followers_->Stop();
  }
  layer_.reset();
  requests_.Stop();
  if (lfs_bucket_ != nullptr) {
    lfs_bucket_->Stop();
    lfs_jobs_->Stop();
  }
  world_.Close();
}

SimulatedNode::SimulatedNode(std::string name, std::string folder, Store store,
                             peer::MemoryNetwork& network, RunLog& log, Configure configure,
                             ClientTargets* targets)
    : name_(std::move(name)),
      folder_(std::move(folder)),
      network_(network),
      log_(log),
      configure_(std::move(configure)),
      targets_(targets),
      store_(store == Store::kMemory ? std::make_shared<kv::MemoryStore>() : nullptr) {
}

SimulatedNode::~SimulatedNode() {
  if (life() != nullptr) {
    Stop();
  }
}

std::shared_ptr<NodeLife> SimulatedNode::life() const {
  const std::lock_guard lock(mutex_);
  return life_;
}

std::shared_ptr<NodeLife> SimulatedNode::TakeLife() {
  const std::lock_guard lock(mutex_);
  QUORATE_CHECK(life_ != nullptr);
  wants_restart_ = false;
  return std::exchange(life_, nullptr);
}

Status SimulatedNode::Start(const std::vector<std::string>& join) {
  auto life = std::make_shared<NodeLife>(data(), name_, log_);
  life->children().SetTimes(git_times_);
  if (space_.size() > 0) {
    const auto measure = [this, folder = data()] { return space_.MeasureFree(folder); };
    life->world().mounts.free_bytes = measure;
    life->disk().BeforeRemoval(measure);
  }
  life->world().clock.ahead = clock_ahead_;
  life->world().wall.Start();
  cluster::NodeOptions& options = life->world().options;
  options.transactions.window = {};  // Jumps of the clock have their real effect.
  wants_restart_ = false;
  options.peer_address = address_;
  options.on_old_directory = [this, &process = *life] {
    if (!process.dead()) {
      wants_restart_ = true;
    }
  };
  options.on_old_copy = [this, &process = *life] { OnOldCopy(process); };
  options.cancelled = [this, end = std::chrono::steady_clock::now() + kStartTimeout] {
    const bool late = std::chrono::steady_clock::now() > end;
    if (late) {
      wants_restart_ = true;
    }
    return late;
  };
  options.join = join;
  options.links = [this](peer::Identity& self,
                         peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
    return network_.NewLinks(self, std::move(handlers));
  };
  options.on_recovery = options.on_old_directory;
  if (store_ != nullptr) {
    SetStore(store_->CopyAsAfterCrash(store_->unsynced()));
    store_->SetSyncHook([&volume = life->disk().log_volume()] {
      std::this_thread::sleep_for(kSyncTime);
      volume.Sync();
    });
    options.open_store = [store = store_, folder = data() + "/db"] {
      std::filesystem::create_directory(folder);  // The node probes the volume of its log there.
      return cluster::OpenedStore{.store = std::make_unique<LentStore>(store),
                                  .writes = store.get()};
    };
  }
  configure_(options);
  QUORATE_TRY(FinishRecovery(*life));
  QUORATE_TRY(life->Open(targets_, lfs_bucket_));
  life->node().membership().Announce(name_);
  id_ = life->node().id();
  const std::lock_guard lock(mutex_);
  life_ = std::move(life);
  return Ok();
}

// As a server does before it opens the node.
Status SimulatedNode::FinishRecovery(NodeLife& life) {
  cluster::World& world = life.world();
  const auto recovery = QUORATE_TRY(cluster::LoadRecovery(data(), world.files));
  if (!recovery || !recovery->decided) {
    return Ok();
  }
  std::shared_ptr<kv::Store> store = store_;
  if (store == nullptr) {
    store = QUORATE_TRY(kv::RocksDbStore::Open(data() + "/db", {}, life.logger()));
  }
  const log::LogStore logs(*store, world.log.NewStrand(), {}, life.logger(), world.metrics);
  QUORATE_TRY(cluster::FinishRecovery(recovery->survivors, *store, logs, life.logger()));
  return cluster::RemoveRecovery(data(), life.disk());
}

Result<std::string> SimulatedNode::Summarize() {
  QUORATE_CHECK(life() == nullptr && store_ != nullptr);
  NodeLife command(data(), name_, log_);
  cluster::World& world = command.world();
  const log::LogStore logs(*store_, world.log.NewStrand(), {}, command.logger(), world.metrics);
  cluster::NodeSummary summary = QUORATE_TRY(cluster::Summarize(*store_, logs));
  QUORATE_TRY(cluster::NoteDamagedReplicas(*store_, logs, world.files, data(), summary));
  return cluster::EncodeSummary(summary);
}

void SimulatedNode::SetClock(std::chrono::seconds ahead) {
  clock_ahead_ = ahead;
  if (const std::shared_ptr<NodeLife> running = life()) {
    running->world().clock.ahead = ahead;
  }
}

void SimulatedNode::SetStore(std::shared_ptr<kv::MemoryStore> store) {
  const std::lock_guard lock(mutex_);
  store_ = std::move(store);
}

bool SimulatedNode::HasSynced(PartitionId partition, Lsn lsn) const {
  std::unique_lock lock(mutex_);
  if (store_ == nullptr) {
    return true;
  }
  const std::unique_ptr<kv::Store> synced = store_->CopyAsAfterCrash(0);
  lock.unlock();
  cluster::LocalRecords records(*synced);
  QUORATE_CHECK(records.Load().has_value());
  env::RecordingLogger logger;
  env::FakeMetrics metrics;
  env::ManualEnv pool;
  const Result<log::StoredReplica> replica =
      log::LogStore(*synced, pool.NewStrand(), {}, logger, metrics)
          .FindReplica(records.StoredAs(partition));
  return replica && replica->last >= lsn;
}

void SimulatedNode::OnOldCopy(NodeLife& life) {
  if (life.dead()) {
    return;
  }
  if (!restored_.exchange(false)) {
    log_.NoteSurprise(name_ + " is taken for an old copy");
  }
  life.Die();
  network_.Kill(address_);
  wants_restart_ = true;
}

void SimulatedNode::EndForRestart(Prng& prng) {
  if (life() == nullptr) {
    return;
  }
  if (life()->dead()) {
    CutPower(prng);
  } else {
    Stop();
  }
}

void SimulatedNode::Stop() {
  End(TakeLife(), kRequestsTimeout);
  wants_restart_ = false;
}

// What the process does after its end is heard by nobody, and its disk is a copy made at that moment.
void SimulatedNode::CutPower(Prng& prng) {
  std::shared_ptr<NodeLife> life = TakeLife();
  life->Die();
  network_.Kill(address_);
  wants_restart_ = false;
  const std::string before = data();
  {
    const auto still = life->disk().Hold();
    ++generation_;
    life->disk().CopyAsAfterPowerCut(before, data(), prng);
    if (store_ != nullptr) {
      SetStore(store_->CopyAsAfterCrash(prng.Below(store_->unsynced() + 1)));
    }
  }
  ending_.emplace_back([life = std::move(life), before]() mutable {
    End(life, std::chrono::milliseconds(0));
    life.reset();
    std::filesystem::remove_all(before);
  });
}

void SimulatedNode::CopyDisk() {
  QUORATE_CHECK(life() == nullptr);
  std::filesystem::copy(data(), folder_ + "/copy", std::filesystem::copy_options::recursive);
  copied_store_ = store_;
}

void SimulatedNode::RestoreDisk() {
  const NodeId id = id_;
  LoseDisk();
  id_ = id;
  std::filesystem::rename(folder_ + "/copy", data());
  SetStore(std::move(copied_store_));
  restored_ = true;
}

void SimulatedNode::DropCopyOfDisk() {
  std::filesystem::remove_all(folder_ + "/copy");
  copied_store_.reset();
}

void SimulatedNode::LoseDisk() {
  QUORATE_CHECK(life() == nullptr);
  std::filesystem::remove_all(data());
  ++generation_;
  log_.Forget(name_);
  id_ = {};
  wants_restart_ = false;
  restored_ = false;
  if (store_ != nullptr) {
    SetStore(std::make_shared<kv::MemoryStore>());
  }
}

}  // namespace quorate::sim
