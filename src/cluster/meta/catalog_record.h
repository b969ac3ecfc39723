// The catalog's record of one repository, and its encoding. See docs/formats/catalog.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository_identity.h"
#include "git/object/object_id.h"

namespace quorate::cluster {

struct CatalogRecord {
  // A record that is not kReady names an operation that a crash may have interrupted. The next
  // start finishes it.
  enum class State : std::uint8_t { kCreating = 1, kReady = 2, kDeleting = 3 };

  State state = State::kCreating;
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  PartitionId partition{};
  std::string default_branch{};
  // The replicas with which the group began: its first voters. Each of them creates the group with
  // exactly these. If the stored record lists none, the one replica is 1.
  std::vector<ReplicaId> first_members{};
  // The origin of an unfinished fork, and the node that creates it. Other records have neither. No
  // client finds such a fork.
  PartitionId origin{};
  NodeId forked_by{};
  RepositoryIdentity identity{};
  // The number of renames. With it, a record that was renamed and renamed back differs from the one
  // that a slow node expects.
  std::uint64_t renames = 0;
  RepositoryCreation creation{};

  bool is_unfinished_fork() const { return origin != PartitionId{}; }
  // Returns whether a group of several members is creating the repository. Another node may have
  // acknowledged such a creation, even through this node, so the group never undoes it.
  bool is_created_by_group() const {
    return state == State::kCreating && !is_unfinished_fork() && first_members.size() > 1;
  }

  std::string Encode() const;
  // Fails with kCorruption if Encode() cannot have written the bytes, or the format is newer.
  static Result<CatalogRecord> Decode(std::string_view bytes);

  friend bool operator==(const CatalogRecord&, const CatalogRecord&) = default;
};

// Returns the kAlreadyExists error for a caller that wants the name of `holder`. Its message says
// whether the name may become free.
Error NameInUse(const std::string& name, const CatalogRecord& holder);

}  // namespace quorate::cluster
