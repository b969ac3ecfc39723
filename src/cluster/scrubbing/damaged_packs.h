// DamagedPacks knows which replicas of this node link a damaged pack or pack index, and replaces those links.
//
// A pack is named after its bytes. As soon as one relative has an intact file of that name, for example from a copy, one
// pass gives it to all others. It verifies the file once, and opens no sleeping replica (docs/decisions/0086).
//
// The class stores no state on disk: after a restart, the files are read again. Relink() is for one
// thread at a time. The rest is safe from any thread. Calls block on the disk.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"

namespace quorate::cluster {

class DamagedPacks {
 public:
  // The referenced objects must outlive the DamagedPacks.
  struct Deps {
    const NodeEnv& env;
    const DataDirectory& data;
    const LocalRecords& records;
    const Catalog& catalog;
    Repositories& repositories;
    std::function<std::vector<StorageId>(StorageId storage_id)> list_relatives;
    // Returns `nullopt` if the data is not a replica in use.
    std::function<std::optional<git::ObjectFormat>(StorageId storage_id)> find_format;
  };
  struct Link {
    StorageId storage_id;
    std::string path;
  };

  explicit DamagedPacks(Deps deps) : deps_(std::move(deps)) {}

  // Records that the file is damaged. Returns its links in replicas that are in use, except for
  // links that were already known.
  std::vector<Link> Add(const Link& damaged);
  // Returns the links to damaged files that forks and copies have made since the damage was
  // recorded.
  std::vector<Link> FindNewLinks();
  // Forgets the links of a replica that a check has found intact.
  void Forget(StorageId storage_id);
  // Returns whether a replica other than `storage_id` links a damaged file.
  bool HasOtherThan(StorageId storage_id) const;

  // Replaces the links for which a relative has an intact file. Returns the replicas that have no damaged link left.
  std::vector<StorageId> Relink(const std::stop_token& cancelled);
  // Returns a counter that changes before and after each replacement.
  std::uint64_t generation() const { return generation_; }

 private:
  // A key consists of the first origin of the family, and objects::NameOfCopy() of the file.
  using Key = std::pair<PartitionId, std::string>;
  using Paths = std::map<StorageId, std::string>;
  struct File {
    Paths links{};
    // The replicas that were reported, including those that a check has found intact since.
    std::set<StorageId> reported{};
  };

  std::optional<std::string> FindFile(StorageId storage_id, const std::string& name) const;
  void Trace(const Link& damaged, const std::string& name, File& file, std::vector<Link>& found)
      QUORATE_REQUIRES(mutex_);
  std::vector<Link> ListCandidates(const std::string& name, const Paths& links) const;
  void RelinkFile(const Key& key, const Paths& links, const std::stop_token& cancelled,
                  std::set<StorageId>& relinked);
  void RelinkAll(const Key& key, const Paths& links, const std::string& intact,
                 const std::stop_token& cancelled, std::set<StorageId>& relinked);
  Status RelinkOne(const Key& key, const Link& link, const std::string& intact);

  const Deps deps_;
  std::atomic<std::uint64_t> generation_{0};
  std::chrono::nanoseconds relink_due_{0};  // Only Relink() uses this member.
  mutable Mutex mutex_;
  std::map<Key, File> files_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
