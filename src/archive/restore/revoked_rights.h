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

// The partition and the random id. A rename changes neither.
using RepositoryKey = std::pair<PartitionId, std::uint64_t>;
// Skips the records that cannot be read.
std::map<RepositoryKey, std::string> FindRepositoryNames(const ServerRecords& records);

// What a deleted repository had before its deletion, which has removed its mirrors and its former names.
struct LastState {
  std::string name{};
  std::string mirrors{};  // The encoded record; empty: it had none.
};
using LastStates = std::map<RepositoryKey, LastState>;

struct Revoked {
  std::optional<std::string> value{};  // What remains of the record; nothing: it is removed.
  std::vector<std::string> rights{};   // For people. Empty if nothing usable is lost.

  friend bool operator==(const Revoked&, const Revoked&) = default;
};

// By the key of the record. A deleted repository that `deleted` lacks is presumed to have kept its name, and no mirror.
std::map<std::string, Revoked> FindRevoked(const ServerRecords& moment, const ServerRecords& later,
                                           const LastStates& deleted, std::int64_t now_unix);

}  // namespace quorate::archive
