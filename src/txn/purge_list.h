// The purge list of a repository: the ids of purged objects and LFS files, which no write may bring back.
//
//   purged       the length of the list, and an LSN that makes each value a new one. Missing: the list is empty
//   purged/HEX   one id
//
// Each change of the list writes the first key. A write that has declared it as read therefore cannot pass a purge.
// Calls block on the store.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::objects {
class PackReceiver;
}

namespace quorate::txn {

inline constexpr std::string_view kPurgeListKey = "purged";

// Takes both object formats. An id of SHA-256 names an object and an LFS file alike.
std::optional<git::ObjectId> ParsePurgedId(std::string_view hex);

// In the order of their hexadecimal forms.
Result<std::vector<git::ObjectId>> ReadPurgeList(const Snapshot& snapshot);
Result<bool> IsOnPurgeList(const Snapshot& snapshot, const git::ObjectId& id);

// Ignores ids that are on the list already, or already missing from it. REQUIRES: cluster version 7.
Status StagePurgeList(Transaction& transaction, const std::set<git::ObjectId>& added,
                      const std::set<git::ObjectId>& removed = {});

// kInvalidArgument, with the remedy: the checked pack of `receiver`, which has so many `objects`, brings one of the list.
// The caller declares kPurgeListKey as read. Costs one look-up if the list is empty.
Status CheckBringsNoPurged(const Snapshot& snapshot, objects::PackReceiver& receiver,
                           git::ObjectFormat format, std::uint32_t objects);
// The same for an LFS file.
Status CheckBringsNoPurged(const Snapshot& snapshot, const Sha256Digest& file);

}  // namespace quorate::txn
