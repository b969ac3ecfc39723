// RunState: the nodes and repositories of a simulation run, and what its threads tell each other.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object_id.h"
#include "sim/cluster/lfs_bucket.h"
#include "sim/cluster/lock_check.h"
#include "sim/cluster/node.h"
#include "sim/register_check.h"

namespace quorate::sim {

inline constexpr const char* kForkedKey = "forked";

// A repository of a simulation run, as its clients know it.
struct SimulatedRepository {
  enum class State : std::uint8_t { kCreating, kThere, kDeleting, kGone };

  explicit SimulatedRepository(std::string its_name) : name(std::move(its_name)) {}

  void Forgive() { forgiven = unchecked = true; }
  // Later writes must not be lost. REQUIRES: no client uses it.
  void CheckAgain();

  const std::string name;  // The first one. It leads to the repository after renames, too.
  std::atomic<State> state{State::kCreating};
  // Its group, once its creation has ended. Until then a reused name may lead to an earlier repository.
  std::atomic<PartitionId> partition{};
  bool reuses_name = false;
  bool is_fork = false;                 // It has the key kForkedKey from its beginning.
  std::atomic<bool> left_alone{false};  // Clients do not use it.
  std::atomic<bool> forgiven{false};    // It may have lost writes, as the fault model allows.
  // From such a loss until the cluster is at rest, no answer is compared with earlier ones.
  std::atomic<bool> unchecked{false};
  std::atomic<bool> is_lost{false};  // A recovery has announced that no replica is left.
  std::array<RegisterCheck, 2> keys{};
  RegisterCheck branch{};
  LockCheck lock{};
  std::mutex mutex{};                            // Guards what follows.
  std::vector<std::string> later_names;          // Those whose rename was acknowledged.
  std::map<git::ObjectId, std::string> commits;  // With their values.
  std::vector<git::LfsPointer> uploaded;         // The acknowledged LFS files, oldest first.
  std::optional<git::ObjectId>
      abandoned{};  // What the branch pointed at when it last left its history behind.
};

// Safe from any thread.
class RunState {
 public:
  using Nodes = std::vector<std::shared_ptr<SimulatedNode>>;

  Nodes nodes() const;  // Without the read replicas.
  Nodes read_replicas() const;
  Nodes all_nodes() const;
  void AddReadReplica(std::shared_ptr<SimulatedNode> node);
  void Add(std::shared_ptr<SimulatedNode> node);
  void Remove(const SimulatedNode& node);

  std::vector<std::shared_ptr<SimulatedRepository>> repositories() const;
  void Add(std::shared_ptr<SimulatedRepository> repository);
  std::shared_ptr<SimulatedRepository> Choose(Prng& prng) const;

  // Clients are slow, unless they are roused for so many requests.
  void Rouse(int requests);
  void Rest(std::chrono::milliseconds time);

  // A promise was broken. The first one counts.
  void Fail(const std::string& what);
  std::optional<std::string> failure() const;

  // Null: LFS files stay on the disks. It is set before the first node starts.
  std::unique_ptr<SimulatedBucket> lfs_bucket;
  std::atomic<std::uint64_t> acknowledged{0};
  std::atomic<int> disks_meant{0};  // An acknowledged write is on so many at least.
  std::atomic<int> acting{0};       // Clients within a request.
  std::atomic<bool> quiet{false};   // Clients send nothing.
  std::atomic<const SimulatedNode*> avoided{nullptr};  // Or nothing to this node.

 private:
  mutable std::mutex mutex_;  // Guards what follows.
  std::condition_variable roused_;
  int requests_ = 0;
  Nodes nodes_;
  Nodes read_replicas_;
  Nodes removed_;  // Their processes may still be ending.
  std::vector<std::shared_ptr<SimulatedRepository>> repositories_;
  std::optional<std::string> failure_;
};

}  // namespace quorate::sim
