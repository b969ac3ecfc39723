// Compares the rights of a moment with a later state of the same server, and finds those that were taken away since.
// docs/decisions/0081-a-restore-repeats-revocations.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/format/server_records.h"
#include "base/ids.h"

namespace quorate::archive {

// Identifies a repository by its partition and its random id. A rename changes neither.
using RepositoryKey = std::pair<PartitionId, std::uint64_t>;
// Returns the name of each repository. It skips records that cannot be read.
std::map<RepositoryKey, std::string> FindRepositoryNames(const ServerRecords& records);

// The state of a deleted repository before its deletion, which removed its mirrors and its former
// names.
struct LastState {
  std::string name{};
  // The encoded record of the mirrors, or empty if the repository had none.
  std::string mirrors{};
};
using LastStates = std::map<RepositoryKey, LastState>;

struct Revoked {
  // The remaining value of the record, or nullopt if the record is removed.
  std::optional<std::string> value{};
  // Descriptions of the lost rights. The list is empty if no usable right is lost.
  std::vector<std::string> rights{};

  friend bool operator==(const Revoked&, const Revoked&) = default;
};

// Returns the revocations by the key of the affected record. A deleted repository that is not in
// `deleted` is presumed to have kept its name and to have had no mirror. `now_unix` is in seconds.
std::map<std::string, Revoked> FindRevoked(const ServerRecords& moment, const ServerRecords& later,
                                           const LastStates& deleted, std::int64_t now_unix);

}  // namespace quorate::archive
