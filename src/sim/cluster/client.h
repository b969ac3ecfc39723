// What the clients of a simulation run do: they write keys, push commits, upload LFS files and take locks through any node, and
// read them through others. RegisterCheck and LockCheck validate the answers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object_id.h"
#include "git/testing/pack_builder.h"
#include "sim/cluster/grey_check.h"
#include "sim/cluster/requests.h"
#include "sim/cluster/run_state.h"
#include "txn/lfs_locks.h"

namespace quorate::sim {

class SimulatedClient {
 public:
  // `place` outlives it.
  SimulatedClient(RunState& place, std::uint64_t seed) : place_(place), prng_(seed) {}

  // Reads or changes something through any node. Blocks.
  void Act();
  void ActThrough(NodeLife& life, SimulatedRepository& repository);
  // Of a pushed commit. kNone abandons the history of the branch, and kAbandoned continues it.
  enum class Parent : std::uint8_t { kAny, kNone, kAbandoned };
  Status Push(NodeLife& life, SimulatedRepository& repository, Parent parent = Parent::kAny);
  // From now on `check`, which outlives this client, judges each answer.
  void ReportTo(const GreyCheck& check) { grey_ = &check; }
  // Reads through this node, or through the one to which it passes the request on.
  Status Read(NodeLife& life, SimulatedRepository& repository);
  // Reads everything of a repository through one node, and returns it as text, or why not.
  Result<std::string> ReadAll(NodeLife& life, SimulatedRepository& repository);
  // Where the branch is.
  Result<std::optional<git::ObjectId>> ReadTip(NodeLife& life, SimulatedRepository& repository);
  // The same of a node without others. An error, too, if an object is missing.
  static Result<std::optional<git::ObjectId>> ReadRestoredTip(NodeLife& life,
                                                              const std::string& name);
  // The LFS files and locks as text.
  Result<std::string> ReadLfs(NodeLife& life, SimulatedRepository& repository);
  // The same of a node without others. An error, too, if the bytes of a file are missing.
  static Result<std::string> ReadRestoredLfs(NodeLife& life, const std::string& name);
  // A commit whose tree has `value`, and a pointer to `file`.
  static git::SmallPush MakeLfsPush(git::ObjectFormat format, const std::string& value,
                                    const std::vector<git::ObjectId>& parents,
                                    const std::optional<git::LfsPointer>& file);

 private:
  using Handle = std::shared_ptr<cluster::Repository>;

  std::string ChooseName(SimulatedRepository& repository);
  Result<Handle> Find(NodeLife& life, SimulatedRepository& repository);
  Status Send(NodeLife& life, SimulatedRepository& repository, service::Effect effect,
              std::function<Status(const ServedRequest&)> serve);
  void CheckDisks(const NodeLife& life, PartitionId partition, Lsn lsn, int meant);
  Result<txn::Snapshot> ReadCurrent(NodeLife& life, cluster::Repository& open);
  Status WriteKey(NodeLife& life, SimulatedRepository& repository, std::size_t index);
  Result<std::optional<git::ObjectId>> FetchTip(NodeLife& life, SimulatedRepository& repository);
  bool ForgetHistory(SimulatedRepository& repository, Parent parent,
                     std::vector<git::ObjectId>& parents);
  Status CheckTip(NodeLife& life, cluster::Repository& open);
  static Result<std::optional<git::ObjectId>> FindLost(cluster::Repository& open,
                                                       const git::ObjectId& tip);
  Status Commit(NodeLife& life, SimulatedRepository& repository, service::Effect effect,
                RegisterCheck& check, const std::string& value,
                const std::function<Result<Lsn>(const ServedRequest&)>& write);
  void Validate(const NodeLife& life, const std::string& where,
                const RegisterCheck::Complaint& found);
  void ValidateRegister(const NodeLife& life, const std::string& where,
                        const RegisterCheck::Complaint& found);

  // client_lfs.cc
  Status SendLfsFile(NodeLife& life, SimulatedRepository& repository, const std::string& bytes);
  Status UploadRemoved(NodeLife& life, NodeLife& other, SimulatedRepository& repository);
  Result<git::LfsPointer> Upload(NodeLife& life, SimulatedRepository& repository);
  Result<std::optional<git::LfsPointer>> ChooseLfsFile(NodeLife& life,
                                                       SimulatedRepository& repository);
  static Result<bool> LacksLfsFile(cluster::Repository& open, const git::Object& object);
  Status ToggleLock(NodeLife& life, cluster::Repository& open, SimulatedRepository& repository);
  Result<std::optional<txn::LfsLock>> ReadLock(NodeLife& life, cluster::Repository& open,
                                               SimulatedRepository& repository);
  Status CheckLfsCopies(NodeLife& life, cluster::Repository& open, SimulatedRepository& repository);
  Result<std::string> CheckLfs(NodeLife& life, cluster::Repository& open,
                               SimulatedRepository& repository);

  RunState& place_;
  Prng prng_;
  const GreyCheck* grey_ = nullptr;
  const SimulatedRepository* repository_ = nullptr;  // Of the present request.
  bool was_gone_ = false;                            // When the request began.
  std::string where_;                                // Its register, for complaints.
};

}  // namespace quorate::sim
