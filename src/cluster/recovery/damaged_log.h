// What a node does by itself when the log of its store is damaged.
//
// It may have lost entries that it acknowledged, and votes that it gave. If every group in which it votes has two other voters
// or more, a majority knows each acknowledged entry without this node. So it opens its store up to the damage, and joins its
// cluster again, as with an old copy of its disk (RollbackDetector). Otherwise it may have the only copy, and a person decides.
//
//   DATA/damaged-store/   the store before that opening, until the node has joined
//   DATA/lost-writes      made before the opening, and removed when the node knows that it joins again
//
// All of it blocks.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "cluster/recovery/recovery.h"

namespace quorate::cluster {

// Addresses of the other nodes, if they have everything that this one acknowledged; else none.
std::vector<std::string> OthersWithEverything(const NodeSummary& summary);
// The same for a store whose log is damaged, as far as it can be read. Changes nothing.
std::vector<std::string> OthersWithEverything(const DataDirectory& data, const NodeEnv& env);
// The same for an open store.
std::vector<std::string> OthersWithEverything(const DataDirectory& data, kv::Store& store,
                                              const log::LogStore& logs, env::FileSystem& files);

// The names of RocksDB's files, without its lock.
Result<std::vector<std::string>> ListStoreFiles(const DataDirectory& data, env::FileSystem& files);

// Keeps the store as it is, durably. Its tables get second names, which costs no space.
Status KeepDamagedStore(const DataDirectory& data, env::FileSystem& files);

// `others`: what OthersWithEverything() returned, or none if a person accepts the loss. Durable.
Status MarkLostWrites(const DataDirectory& data, const std::vector<std::string>& others,
                      env::FileSystem& files);

struct LostWrites {
  bool any = false;
  std::vector<std::string> others;
};
Result<LostWrites> FindLostWrites(const DataDirectory& data, env::FileSystem& files);

}  // namespace quorate::cluster
