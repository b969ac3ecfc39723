// NameRecord stores the name that this node advertises, and the other ids from which it may take over
// (placement/takeover.h). docs/formats/data_directory.md. Calls block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "kv/store.h"

namespace quorate::cluster {

struct NameRecord {
  // Returns the record that `self` has stored, or nullopt if there is none. The record of an
  // earlier id of the data directory does not count.
  static Result<std::optional<NameRecord>> Load(const kv::Store& store, const NodeIdentity& self);
  // Stores the record, without a sync.
  Status Save(kv::Store& store, const NodeIdentity& self) const;

  friend bool operator==(const NameRecord&, const NameRecord&) = default;

  std::string address{};
  NodeId newest{};                // The highest id in the catalog when the node last looked.
  std::vector<NodeId> formers{};  // The ids from which the node may take over, in ascending order.
};

}  // namespace quorate::cluster
