// An Image is one repository as its source has it, without the bytes of objects and LFS files. Calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "exporter/receipt.h"
#include "git/object/object_id.h"
#include "txn/snapshot.h"
#include "txn/stored_tail.h"

namespace quorate::exporter {

inline constexpr RepositoryId kOnlyRepository{1};  // Of a partition.
inline constexpr const char* kHeadName = "HEAD";

struct Image {
  // Adds what can be read of `snapshot`, and then the tail. Returns the errors.
  std::vector<std::string> Read(const txn::Snapshot& snapshot, const txn::StoredTail& stored_tail);
  // The newest first, until `visit` returns false or the history is damaged.
  void ForEachMove(const std::function<bool(const txn::RefEvent&)>& visit) const;
  std::optional<txn::RefEvent> FindNewestMove() const;
  bool HasTransaction(const std::string& id) const;

  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::map<std::string, txn::RefValue>
      refs{};  // With HEAD, and with the values at the end of the tail.
  std::map<std::string, std::vector<std::string>> config{};
  std::set<Sha256Digest> lfs_files{};
  bool has_files_in_bucket = false;
  std::map<git::ObjectId, std::int64_t> purged{};  // When, in microseconds since 1970.
  std::set<git::ObjectId> refused{};               // The purge list.
  std::vector<txn::RefEvent> tail{};
  std::vector<txn::RefEvent> salvaged{};  // Moves after `state`, without what tags name.
  std::optional<txn::Snapshot> state{};
  bool has_lost_refs = false;   // The objects may have commits whose references are lost.
  bool has_lost_moves = false;  // A reference may have a value from before a purge.
  bool knows_removals = true;   // objects::Shadow
  // The store may have objects of another repository. Only those that the values of the history or `own` reach are this
  // one's.
  bool may_have_foreign_objects = false;
  std::vector<git::ObjectId> own{};
  std::optional<ExportedHistory> history{};  // Only of a replica.
};

}  // namespace quorate::exporter
