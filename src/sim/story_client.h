// What the clients of a story do: they write keys and push commits through any node, and read them
// through others. RegisterCheck judges the answers.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "git/object_id.h"
#include "sim/register_check.h"
#include "sim/story_node.h"

namespace quorate::sim {

inline constexpr const char* kForkedKey = "forked";

// A repository of a story, as its clients know it.
struct StoryRepository {
  enum class State : std::uint8_t { kCreating, kThere, kDeleting, kGone };

  explicit StoryRepository(std::string its_name) : name(std::move(its_name)) {}

  const std::string name;
  std::atomic<State> state{State::kCreating};
  // Its group, once its creation has ended. Until then a reused name may lead to an earlier repository.
  std::atomic<PartitionId> partition{};
  bool reuses_name = false;
  bool is_fork = false;                 // It has the key kForkedKey from its beginning.
  std::atomic<bool> left_alone{false};  // Clients do not use it.
  std::array<RegisterCheck, 2> keys{};
  RegisterCheck branch{};
  std::mutex mutex{};                            // Guards what follows.
  std::map<git::ObjectId, std::string> commits;  // With their values.
  std::optional<git::ObjectId>
      given_up{};  // What the branch pointed at when it last left its history behind.
};

struct StoryPlace {
  std::vector<std::unique_ptr<StoryNode>> nodes;

  std::shared_ptr<StoryRepository> Choose(Prng& prng) const;
  void Add(std::shared_ptr<StoryRepository> repository);
  std::vector<std::shared_ptr<StoryRepository>> repositories() const;

  // A promise was broken. The first one counts.
  void Fail(const std::string& what);
  std::optional<std::string> failure() const;

  std::atomic<std::uint64_t> acknowledged{0};
  std::atomic<bool> quiet{false};                  // Clients send nothing.
  std::atomic<const StoryNode*> avoided{nullptr};  // Or nothing to this node.

 private:
  mutable std::mutex mutex_;  // Guards what follows.
  std::vector<std::shared_ptr<StoryRepository>> repositories_;
  std::optional<std::string> failure_;
};

class StoryClient {
 public:
  // `place` outlives it.
  StoryClient(StoryPlace& place, std::uint64_t seed) : place_(place), prng_(seed) {}

  // One request through any node. False: it was refused, and the next one may be, too. Blocks.
  bool Act();
  // Reads everything of a repository through one node, and returns it as text, or why not.
  Result<std::string> ReadAll(NodeLife& life, StoryRepository& repository);

 private:
  using Handle = std::shared_ptr<cluster::Repository>;

  Result<Handle> Find(NodeLife& life, StoryRepository& repository);
  Result<txn::Snapshot> ReadCurrent(NodeLife& life, cluster::Repository& open);
  Status WriteKey(NodeLife& life, cluster::Repository& open, RegisterCheck& check,
                  const std::string& key);
  Status Push(NodeLife& life, cluster::Repository& open, StoryRepository& repository);
  bool ForgetHistory(StoryRepository& repository, std::vector<git::ObjectId>& parents);
  Status CheckTip(NodeLife& life, cluster::Repository& open);
  static Result<std::optional<git::ObjectId>> FindLost(cluster::Repository& open,
                                                       const git::ObjectId& tip);
  Status Commit(NodeLife& life, cluster::Repository& open, txn::Transaction transaction,
                RegisterCheck& check, const std::string& value);
  void Judge(const NodeLife& life, const std::string& where, const RegisterCheck::Complaint& found);

  StoryPlace& place_;
  Prng prng_;
  std::string where_;      // The register of the present request, for complaints.
  bool was_gone_ = false;  // Its repository, when the request began.
  bool is_fork_ = false;
};

}  // namespace quorate::sim
