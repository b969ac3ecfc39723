#include "server/data/unused_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "access/records.h"
#include "base/bytes.h"
#include "base/fault_point.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/node_mark.h"
#include "cluster/meta/event_feed.h"
#include "cluster/meta/node_table.h"
#include "cluster/recovery/recovery.h"
#include "server/data/stopped_node.h"
#include "txn/snapshot.h"

namespace quorate::server {
namespace {

constexpr std::string_view kEmptying = "emptying";

bool IsOfFirstAdministrator(std::string_view key, std::string_view value, std::string_view user) {
  const std::optional<access::Key> parsed = access::ParseKey(key);
  if (!parsed || parsed->kind != access::Key::Kind::kToken) {
    return parsed && parsed->kind == access::Key::Kind::kUser && parsed->first == user;
  }
  const Result<access::Token> token = access::DecodeToken(value);
  return token && token->user == user && token->name == "first";
}

Result<bool> HoldsNothing(StoppedNode& node, std::string_view generated) {
  const cluster::NodeSummary summary = QUORATE_TRY(cluster::Summarize(node.store(), node.logs()));
  if (summary.node != NodeId{1} || summary.replicas.size() != 1) {
    return false;
  }
  const cluster::ReplicaSummary& meta = summary.replicas.front();
  if (meta.partition != kMetaPartition || !meta.damage.empty() || meta.applied != meta.last.lsn) {
    return false;
  }
  // A key stays for each node that has ever joined, and for the number of the next repository.
  bool only_own_keys = true;
  const txn::Snapshot state =
      QUORATE_TRY(txn::Snapshot::Take(FirstStorageId(kMetaPartition), node.store()));
  QUORATE_TRY(state.ForEachKey("", [&](std::string_view key, std::string_view value) {
    only_own_keys = key.starts_with("cluster/version") || key.starts_with("cluster/lfs-bucket/") ||
                    key.starts_with(cluster::kFeedKeys) ||
                    cluster::ParseNodeKey(key) == NodeId{1} ||
                    IsOfFirstAdministrator(key, value, generated);
    return only_own_keys;
  }));
  return only_own_keys && state.lsn() == meta.applied;
}

bool HasNoPartitions(const std::string& data, env::FileSystem& files) {
  const Result<std::vector<std::string>> names = files.List(data + "/partitions");
  return names && std::ranges::all_of(*names, [](const std::string& name) {
           return name == "lost+found" || cluster::IsNodeMarkName(name);
         });
}

// A node that has only waited for others has a store, but no identity in it.
Result<bool> HasOnlyWaited(const std::string& data, env::FileSystem& files, StoppedNode& node) {
  QUORATE_TRY(
      node.Open(QUORATE_TRY(cluster::DataDirectory::Open(data, files)), {.read_only = true}));
  cluster::LocalRecords records(node.store());
  QUORATE_TRY(records.Load());
  return !records.identity().has_value();
}

// Most directories in use are told apart without opening their store.
bool OpenIfUnused(const std::string& data, std::string_view generated, StoppedNode& node) {
  env::PosixFileSystem files;
  if (!HasNoPartitions(data, files) || files.Exists(data + "/restored") ||
      files.Exists(data + "/restoring")) {
    return false;
  }
  const Result<bool> unused = !files.Exists(data + "/VERSION") ? HasOnlyWaited(data, files, node)
                              : node.Open(data, {.read_only = true}) ? HoldsNothing(node, generated)
                                                                     : false;
  return unused && *unused;
}

// `db` and `partitions` may be mounts or links, so they stay.
Status RemoveContents(const std::string& data, env::FileSystem& files) {
  for (const char* name : {"VERSION", "admin.sock", "clock", "scrub", "suspects", "views"}) {
    QUORATE_TRY(files.RemoveAll(data + "/" + name));
  }
  QUORATE_TRY(files.Sync(data));  // No VERSION may stand beside a part of a store.
  QUORATE_FAULT("server.half_emptied");
  QUORATE_TRY(cluster::RemoveNodeMark(data, files));
  QUORATE_TRY(cluster::RemoveNodeMark(data + "/partitions", files));
  for (const std::string& name : QUORATE_TRY(files.List(data + "/db"))) {
    QUORATE_TRY(name == "lost+found" ? Ok() : files.RemoveAll(fmt::format("{}/db/{}", data, name)));
  }
  QUORATE_TRY(files.Sync(data + "/db"));
  QUORATE_TRY(files.Sync(data));
  QUORATE_TRY(files.RemoveAll(fmt::format("{}/{}", data, kEmptying)));
  return files.Sync(data);
}

// A new data directory may hold no other files.
Status CheckOnlyOurFiles(const std::string& data, env::FileSystem& files) {
  for (const std::string& name : QUORATE_TRY(files.List(data))) {
    if (!cluster::MayLieInANewDirectory(name) && name != "VERSION" && name != "scrub" &&
        name != "suspects" && name != "clock" && name != kEmptying &&
        !cluster::IsNodeMarkName(name)) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("data directory {} is unused, but cannot be emptied: move '{}' out of it",
                      data, Printable(name)));
    }
  }
  return Ok();
}

}  // namespace

bool IsUnusedDirectory(const std::string& data, std::string_view generated) {
  StoppedNode node;
  return OpenIfUnused(data, generated, node);
}

// The mark alone is not trusted: a directory with data may have been copied over it.
bool IsHalfEmptied(const std::string& data) {
  env::PosixFileSystem files;
  return files.Exists(fmt::format("{}/{}", data, kEmptying)) && !files.Exists(data + "/VERSION") &&
         HasNoPartitions(data, files);
}

// Deleting is safe: the store holds only the identity of a cluster that no other node and no client has used.
Result<bool> EmptyIfUnused(const std::string& data, std::string_view generated) {
  env::PosixFileSystem files;
  StoppedNode node;
  std::unique_ptr<env::FileLock> lock;
  if (IsHalfEmptied(data)) {
    lock = QUORATE_TRY(files.Lock(data + "/LOCK"));
  } else if (OpenIfUnused(data, generated, node)) {
    QUORATE_TRY(CheckOnlyOurFiles(data, files));
    const auto mark = QUORATE_TRY(files.NewFile(fmt::format("{}/{}", data, kEmptying)));
    QUORATE_TRY(mark->Close());
    QUORATE_TRY(files.Sync(data));
  } else {
    return false;
  }
  QUORATE_TRY(RemoveContents(data, files));
  return true;
}

}  // namespace quorate::server
