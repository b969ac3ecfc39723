// Handles a damaged write-ahead log of a node's store without an operator, where that is safe.
//
// The node may have lost entries that it acknowledged, and votes that it gave. If every group in
// which it votes has at least two other voters, a majority knows each acknowledged entry without
// this node. The node then opens its store up to the damage, and rejoins its cluster as it would
// with an old copy of its disk (RollbackDetector). Otherwise it may have the only copy, and an
// operator must decide.
//
// - DATA/damaged-store/ keeps the store as it was before that opening, until the node has joined.
// - DATA/lost-writes is created before the opening, and removed when the node knows that it
//   rejoins.
//
// All calls block.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "cluster/recovery/recovery.h"

namespace quorate::cluster {

// Returns the addresses of the other nodes if they have everything that this node acknowledged, and
// otherwise an empty list.
std::vector<std::string> OthersWithEverything(const NodeSummary& summary);
// This overload reads a store with a damaged log as far as possible. It changes nothing.
std::vector<std::string> OthersWithEverything(const DataDirectory& data, const NodeEnv& env);
// This overload reads an open store.
std::vector<std::string> OthersWithEverything(const DataDirectory& data, kv::Store& store,
                                              const log::LogStore& logs, env::FileSystem& files);

// Returns the names of RocksDB's files, without its lock file.
Result<std::vector<std::string>> ListStoreFiles(const DataDirectory& data, env::FileSystem& files);

// Saves a durable copy of the store in DATA/damaged-store/. Its tables are hard links, which cost
// no space.
Status KeepDamagedStore(const DataDirectory& data, env::FileSystem& files);

// Durably writes DATA/lost-writes. `others` is the result of OthersWithEverything(), or empty if an
// operator accepts the loss.
Status MarkLostWrites(const DataDirectory& data, const std::vector<std::string>& others,
                      env::FileSystem& files);

struct LostWrites {
  bool any = false;
  std::vector<std::string> others;
};
Result<LostWrites> FindLostWrites(const DataDirectory& data, env::FileSystem& files);

}  // namespace quorate::cluster
